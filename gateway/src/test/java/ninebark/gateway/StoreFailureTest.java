package ninebark.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import ninebark.metadata.Command;
import ninebark.metadata.Garbage;
import ninebark.metadata.IndexBusyException;
import ninebark.metadata.Query;
import ninebark.storagenode.DiskFullException;
import ninebark.storagenode.UnwritableException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Tests the responses to clients when the store fails or writes conflict. */
@Tag("gate")
class StoreFailureTest {
  private static TestStore store;
  private static S3Client s3;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    s3 =
        S3Client.builder()
            .endpointOverride(store.endpoint())
            .region(Region.US_EAST_1)
            .forcePathStyle(true)
            .httpClientBuilder(UrlConnectionHttpClient.builder())
            .overrideConfiguration(config -> config.retryStrategy(retry -> retry.maxAttempts(1)))
            .credentialsProvider(
                StaticCredentialsProvider.create(
                    AwsBasicCredentials.create(TestStore.ACCESS_KEY, TestStore.SECRET_KEY)))
            .build();
    s3.createBucket(request -> request.bucket("trouble"));
  }

  @AfterAll
  static void close() {
    s3.close();
    store.close();
  }

  private static void put(String key, int length) {
    s3.putObject(
        request -> request.bucket("trouble").key(key), RequestBody.fromBytes(new byte[length]));
  }

  private static void refused(int status, String code, Runnable attempt) {
    assertThatThrownBy(attempt::run)
        .isInstanceOfSatisfying(
            S3Exception.class,
            failed -> {
              assertThat(failed.statusCode()).isEqualTo(status);
              assertThat(failed.awsErrorDetails().errorCode()).isEqualTo(code);
              assertThat(failed.awsErrorDetails().errorMessage()).isNotBlank();
            });
  }

  @Test
  void a_full_store_refuses_writes_and_serves_reads() {
    put("before", 100_000);
    store.stripes.writeFailure = Optional.of(new DiskFullException("full"));
    try {
      refused(507, "InsufficientStorage", () -> put("full", 100_000));
    } finally {
      store.stripes.writeFailure = Optional.empty();
    }
    assertThat(
            s3.getObjectAsBytes(request -> request.bucket("trouble").key("before")).asByteArray())
        .hasSize(100_000);
    refused(404, "NoSuchKey", () -> s3.getObject(request -> request.bucket("trouble").key("full")));
    assertThat(store.stripes.openWriters).hasValue(0);
  }

  @Test
  void too_few_disks_cause_an_error_that_clients_retry() {
    store.stripes.writeFailure = Optional.of(new UnwritableException("disks"));
    try {
      refused(503, "ServiceUnavailable", () -> put("few", 100_000));
    } finally {
      store.stripes.writeFailure = Optional.empty();
    }
  }

  @Test
  void data_corrupted_on_its_way_to_the_disks_is_never_committed() {
    int before = store.stripes.count();
    var counter = store.registry.get("ninebark.s3.bodies.altered").counter();
    double counted = counter.count();
    put("altered", 100_000);
    int stored = store.stripes.count();
    store.stripes.corrupting = true;
    try {
      refused(500, "InternalError", () -> put("altered", 3_000_000));
    } finally {
      store.stripes.corrupting = false;
    }
    assertThat(counter.count()).isEqualTo(counted + 1);
    assertThat(stored).isEqualTo(before + 1);
    assertThat(store.stripes.count()).isEqualTo(stored);
    assertThat(
            s3.getObjectAsBytes(request -> request.bucket("trouble").key("altered")).asByteArray())
        .hasSize(100_000);
  }

  @Test
  void an_unreadable_object_causes_an_error_and_no_truncated_body() {
    put("unreadable", 100_000);
    store.stripes.readFailure = Optional.of(new IOException("away"));
    try {
      refused(
          503,
          "ServiceUnavailable",
          () -> s3.getObjectAsBytes(request -> request.bucket("trouble").key("unreadable")));
    } finally {
      store.stripes.readFailure = Optional.empty();
    }
    assertThat(store.stripes.openReaders).hasValue(0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_download_that_outlasts_its_object_is_no_failure_of_the_store(boolean isDeleted)
      throws IOException {
    var own = TestStore.start();
    try (own;
        var client = own.sdk()) {
      client.createBucket(request -> request.bucket("long"));
      // More than the buffers of the connection take.
      client.putObject(
          request -> request.bucket("long").key("k"), RequestBody.fromBytes(new byte[40 << 20]));
      try (var download = client.getObject(request -> request.bucket("long").key("k"))) {
        if (isDeleted) {
          client.deleteObject(request -> request.bucket("long").key("k"));
          var garbage = own.index.query(new Query.ListGarbage(Long.MAX_VALUE, 100));
          own.index.submit(new Command.RemoveGarbage(garbage.stream().map(Garbage::id).toList()));
        }
        own.stripes.readFailure = Optional.of(new IOException("erased"));

        assertThatThrownBy(download::readAllBytes).isNotNull();
      }
    }
    assertThat(own.gateway.failures().recent().isEmpty()).isEqualTo(isDeleted);
  }

  @Test
  void errors_that_a_client_can_bring_about_are_no_failures_of_the_store() throws IOException {
    var own = TestStore.start();
    try (own;
        var client = own.sdk()) {
      client.createBucket(request -> request.bucket("tenant"));
      Runnable upload =
          () ->
              client.putObject(
                  request -> request.bucket("tenant").key("k"),
                  RequestBody.fromBytes(new byte[100_000]));

      own.stripes.writeFailure = Optional.of(new IndexBusyException("its share is full"));
      refused(503, "SlowDown", upload);
      own.stripes.writeFailure = Optional.empty();
      // So each upload seems to have taken longer than is allowed.
      own.index.submit(new Command.RaiseGcWatermark(Long.MAX_VALUE));
      refused(503, "ServiceUnavailable", upload);
    }
    assertThat(own.gateway.failures().recent()).isEmpty();
  }

  @Test
  void exactly_one_of_many_conditional_creations_succeeds() throws Exception {
    int writers = 200;
    var go = new CountDownLatch(1);
    var attempts = new ArrayList<Callable<Integer>>();
    for (int i = 0; i < writers; i++) {
      int number = i;
      attempts.add(() -> {
        go.await();
        try {
          s3.putObject(
              request -> request.bucket("trouble").key("race").ifNoneMatch("*"),
              RequestBody.fromString("writer " + number));
          return 200;
        } catch (S3Exception failed) {
          return failed.statusCode();
        }
      });
    }
    try (var pool = Executors.newFixedThreadPool(64)) {
      var results = attempts.stream().map(pool::submit).toList();
      go.countDown();
      int stored = 0;
      for (var result : results) {
        int status = result.get();
        assertThat(status).isIn(200, 412);
        stored += status == 200 ? 1 : 0;
      }
      assertThat(stored).isEqualTo(1);
    }
  }
}
