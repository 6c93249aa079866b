package ninebark.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import ninebark.gateway.conformance.SignedHttp;
import ninebark.gateway.s3.backend.MinioCompatibility;
import ninebark.gateway.s3.origin.Origins;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.Query;
import ninebark.storagenode.fixture.Changed;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;
import software.amazon.awssdk.services.s3.model.Tag;

/** Applications use this store while some objects are still in the old one. */
@org.junit.jupiter.api.Tag("gate")
class ReadThroughTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static TestStore oldStore;
  private static TestStore newStore;
  private static S3Client before;
  private static S3Client after;

  private FaultyNetwork network;
  private String bucket;

  @BeforeAll
  static void start() {
    oldStore = TestStore.start();
    newStore =
        TestStore.start(config ->
            Changed.with(
                config,
                "limits",
                Changed.with(
                    config.limits(),
                    "internal",
                    Changed.with(config.limits().internal(), "originTimeout", TIMEOUT))));
    before = oldStore.sdk();
    after = newStore.sdk();
  }

  @AfterAll
  static void stop() {
    oldStore.close();
    newStore.close();
  }

  @BeforeEach
  void setOrigin() throws IOException {
    network = new FaultyNetwork(oldStore.port());
    bucket = "bucket-" + network.endpoint().getPort();
    before.createBucket(r -> r.bucket(bucket));
    after.createBucket(r -> r.bucket(bucket));
    newStore.origins().set(found(), address(TestStore.SECRET_KEY));
  }

  @AfterEach
  void close() throws IOException {
    network.close();
  }

  private Bucket found() throws IOException {
    return newStore.index.query(new Query.FindBucket(new BucketName(bucket))).orElseThrow();
  }

  private Origins.Address address(String secret) {
    return new Origins.Address(network.endpoint(), bucket, TestStore.ACCESS_KEY, secret, "");
  }

  private void put(S3Client store, String key, String body) {
    store.putObject(
        r -> r.bucket(bucket).key(key).metadata(Map.of("name", body)).tagging("a=b"),
        RequestBody.fromString(body));
  }

  private String get(String key) {
    return after.getObjectAsBytes(r -> r.bucket(bucket).key(key)).asUtf8String();
  }

  private List<String> list(String prefix, String delimiter, int pageSize) {
    var pages =
        after.listObjectsV2Paginator(
            ListObjectsV2Request.builder()
                .bucket(bucket)
                .prefix(prefix)
                .delimiter(delimiter)
                .maxKeys(pageSize)
                .build());
    return pages.stream()
        .flatMap(page ->
            Stream.concat(
                page.contents().stream().map(S3Object::key),
                page.commonPrefixes().stream().map(CommonPrefix::prefix)))
        .toList();
  }

  private static int statusOf(Callable<?> request) {
    try {
      request.call();
      return 200;
    } catch (S3Exception refused) {
      return refused.statusCode();
    } catch (Exception unexpected) {
      throw new AssertionError(unexpected);
    }
  }

  @Test
  void an_object_is_read_from_the_old_store_once_and_keeps_its_attributes() throws IOException {
    put(before, "a b/\u00fc", "body");
    var old = before.headObject(r -> r.bucket(bucket).key("a b/\u00fc"));

    var head = after.headObject(r -> r.bucket(bucket).key("a b/\u00fc"));
    assertThat(head.eTag()).isEqualTo(old.eTag());
    assertThat(head.contentLength()).isEqualTo(4);
    assertThat(get("a b/\u00fc")).isEqualTo("body");

    network.set(FaultyNetwork.State.FAILING);
    assertThat(get("a b/\u00fc")).isEqualTo("body");
    var copy = after.headObject(r -> r.bucket(bucket).key("a b/\u00fc"));
    assertThat(copy.metadata()).isEqualTo(old.metadata());
    assertThat(copy.eTag()).isEqualTo(old.eTag());
    assertThat(copy.lastModified()).isEqualTo(old.lastModified());
    assertThat(listedTime(after)).isEqualTo(listedTime(before));
    assertThat(after.getObjectTagging(r -> r.bucket(bucket).key("a b/\u00fc")).tagSet())
        .containsExactly(Tag.builder().key("a").value("b").build());
  }

  /** Returns the time of the first version, which has a fraction only in listings. */
  private Instant listedTime(S3Client store) {
    return store.listObjectVersions(r -> r.bucket(bucket)).versions().getFirst().lastModified();
  }

  @Test
  void a_range_of_a_large_object_does_not_wait_for_its_copy() {
    var body = new byte[6 << 20];
    new Random(1).nextBytes(body);
    before.putObject(r -> r.bucket(bucket).key("large"), RequestBody.fromBytes(body));

    for (int attempt = 0; attempt < 3; attempt++) {
      var range =
          after.getObjectAsBytes(r -> r.bucket(bucket).key("large").range("bytes=5000000-5999999"));
      assertThat(range.response().contentRange()).isEqualTo("bytes 5000000-5999999/6291456");
      assertThat(range.asByteArray()).isEqualTo(Arrays.copyOfRange(body, 5_000_000, 6_000_000));
      assertThat(after.getObjectAsBytes(r -> r.bucket(bucket).key("large")).asByteArray())
          .isEqualTo(body);
    }
  }

  @Test
  void listings_contain_the_objects_of_both_stores() {
    for (var key : List.of("a", "dir/1", "dir/2", "gone/1", "gone/2", "z")) {
      put(before, key, "old");
    }
    put(after, "b", "new");
    put(after, "dir/3", "new");
    put(after, "z", "new");
    after.deleteObject(r -> r.bucket(bucket).key("gone/1"));
    after.deleteObjects(r ->
        r.bucket(bucket)
            .delete(d ->
                d.objects(
                    ObjectIdentifier.builder().key("gone/2").build(),
                    ObjectIdentifier.builder().key("dir/1").build())));

    for (int pageSize : new int[] {1, 2, 1000}) {
      assertThat(list("", "", pageSize)).containsExactly("a", "b", "dir/2", "dir/3", "z");
      assertThat(list("", "/", pageSize)).containsExactlyInAnyOrder("a", "b", "dir/", "z");
      assertThat(list("dir/", "/", pageSize)).containsExactly("dir/2", "dir/3");
    }
    assertThat(get("z")).isEqualTo("new");
    assertThatThrownBy(() -> get("dir/1")).isInstanceOf(NoSuchKeyException.class);
  }

  @Test
  void a_change_here_wins_against_copies_that_run_at_the_same_time() throws Exception {
    int count = 20;
    for (int i = 0; i < count; i++) {
      put(before, "key-" + i, "old");
    }
    var readers = new ArrayList<Thread>();
    for (int i = 0; i < count; i++) {
      var key = "key-" + i;
      readers.add(Thread.ofVirtual().start(() -> statusOf(() -> get(key))));
      if (i % 2 == 0) {
        after.deleteObject(r -> r.bucket(bucket).key(key));
      } else {
        put(after, key, "new");
      }
    }
    for (var reader : readers) {
      reader.join();
    }
    for (int i = 0; i < count; i++) {
      var key = "key-" + i;
      if (i % 2 == 0) {
        assertThat(statusOf(() -> get(key))).isEqualTo(404);
      } else {
        assertThat(get(key)).isEqualTo("new");
      }
    }
    assertThat(list("", "", 1000)).hasSize(count / 2);
  }

  @Test
  void conditions_copies_and_tags_apply_to_objects_of_the_old_store() {
    for (var key : List.of("condition", "source", "tags", "match", "renamed")) {
      put(before, key, "old");
    }
    var etag = before.headObject(r -> r.bucket(bucket).key("match")).eTag();

    assertThat(
            statusOf(() ->
                after.putObject(
                    r -> r.bucket(bucket).key("condition").ifNoneMatch("*"),
                    RequestBody.fromString("new"))))
        .isEqualTo(412);
    after.putObject(
        r -> r.bucket(bucket).key("match").ifMatch(etag), RequestBody.fromString("new"));
    assertThat(get("match")).isEqualTo("new");

    after.createBucket(r -> r.bucket(bucket + "-copy"));
    after.copyObject(r ->
        r.sourceBucket(bucket)
            .sourceKey("source")
            .destinationBucket(bucket + "-copy")
            .destinationKey("copy"));
    assertThat(after.getObjectAsBytes(r -> r.bucket(bucket + "-copy").key("copy")).asUtf8String())
        .isEqualTo("old");

    var tag = Tag.builder().key("new").value("1").build();
    after.putObjectTagging(r -> r.bucket(bucket).key("tags").tagging(t -> t.tagSet(tag)));
    assertThat(after.getObjectTagging(r -> r.bucket(bucket).key("tags")).tagSet())
        .containsExactly(tag);
  }

  @Test
  void without_the_old_store_only_its_objects_are_unavailable() throws Exception {
    put(before, "copied", "old");
    put(before, "missing", "old");
    assertThat(get("copied")).isEqualTo("old");
    try (var client = withoutRetries()) {
      for (var state : List.of(FaultyNetwork.State.FAILING, FaultyNetwork.State.SILENT)) {
        network.set(state);
        var reads = new ArrayList<Future<Integer>>();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
          for (int i = 0; i < 100; i++) {
            reads.add(
                threads.submit(
                    () -> statusOf(() -> client.headObject(r -> r.bucket(bucket).key("missing")))));
          }
        }
        for (var read : reads) {
          assertThat(read.get()).isEqualTo(503);
        }
        assertThat(get("copied")).isEqualTo("old");
        assertThat(statusOf(() -> client.listObjectsV2(r -> r.bucket(bucket)))).isEqualTo(503);
        put(after, "written", "new");
        assertThat(get("written")).isEqualTo("new");
      }
      // Up to 64 requests wait for the old store at the same time, and not one after the other.
      assertThat(network.mostSilentConnections()).isGreaterThan(5);
      network.close();
      assertThat(statusOf(() -> client.headObject(r -> r.bucket(bucket).key("missing"))))
          .isEqualTo(503);
    }
  }

  private static S3Client withoutRetries() {
    return S3Client.builder()
        .endpointOverride(newStore.endpoint())
        .region(Region.US_EAST_1)
        .forcePathStyle(true)
        .httpClientBuilder(UrlConnectionHttpClient.builder())
        .credentialsProvider(
            StaticCredentialsProvider.create(
                AwsBasicCredentials.create(TestStore.ACCESS_KEY, TestStore.SECRET_KEY)))
        .overrideConfiguration(c -> c.retryStrategy(r -> r.maxAttempts(1)))
        .build();
  }

  @Test
  void a_missing_bucket_of_the_old_store_is_no_missing_object() {
    put(before, "key", "old");
    before.deleteObject(r -> r.bucket(bucket).key("key"));
    before.deleteBucket(r -> r.bucket(bucket));
    try (var client = withoutRetries()) {
      assertThat(statusOf(() -> client.headObject(r -> r.bucket(bucket).key("key"))))
          .isEqualTo(503);
    }
  }

  @Test
  void the_old_store_gives_nobody_more_rights() {
    put(before, "key", "old");
    try (var other = newStore.sdk(TestStore.OTHER_ACCESS_KEY, TestStore.OTHER_SECRET_KEY)) {
      assertThat(statusOf(() -> other.getObjectAsBytes(r -> r.bucket(bucket).key("key"))))
          .isEqualTo(403);
    }
  }

  @Test
  void an_old_store_that_drops_slashes_gives_its_objects_no_further_names() throws IOException {
    var dropsSlashes =
        new MinioCompatibility(true, List.of(), false, true, false, Optional.empty());
    try (var minio =
            TestStore.start(config -> Changed.with(config, "minioCompatibility", dropsSlashes));
        var old = minio.sdk()) {
      old.createBucket(r -> r.bucket(bucket));
      put(old, "secret", "old");
      put(old, "a b//c", "listed");
      var endpoint = URI.create("http://127.0.0.1:" + minio.port());
      newStore
          .origins()
          .set(
              found(),
              new Origins.Address(
                  endpoint, bucket, TestStore.ACCESS_KEY, TestStore.SECRET_KEY, ""));

      var http = SignedHttp.root(newStore);
      var alias = "/" + bucket + "//secret";
      assertThat(http.head(alias).status()).isEqualTo(404);
      assertThat(http.get(alias).status()).isEqualTo(404);
      assertThat(http.put("/" + bucket + "/copy", "", "x-amz-copy-source: " + alias).status())
          .isEqualTo(404);
      assertThat(http.get("/" + bucket + "/a%20b//c").text()).isEqualTo("listed");
      assertThat(list("", "", 10)).containsExactly("a b//c", "secret");
    }
  }

  @Test
  void without_its_origin_a_bucket_has_what_was_copied_and_can_be_deleted() throws IOException {
    put(before, "copied", "old");
    put(before, "missing", "old");
    assertThat(get("copied")).isEqualTo("old");
    after.deleteObject(r -> r.bucket(bucket).key("deleted"));
    assertThat(newStore.origins().address(found().id()))
        .hasValue(network.endpoint() + "/" + bucket);

    newStore.origins().remove(found().id());

    assertThat(list("", "", 1000)).containsExactly("copied");
    after.deleteObject(r -> r.bucket(bucket).key("copied"));
    after.deleteBucket(r -> r.bucket(bucket));
  }

  @Test
  void an_address_that_does_not_work_is_refused() {
    assertThatThrownBy(() -> newStore.origins().set(found(), address("wrong")))
        .hasMessageContaining("old store");
  }

  @Test
  void a_listing_ends_although_the_old_store_repeats_a_page_of_deleted_objects()
      throws IOException {
    put(before, "d/a", "old");
    after.deleteObject(r -> r.bucket(bucket).key("d/a"));
    var repeating = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    repeating.createContext(
        "/",
        exchange -> {
          var entries =
              exchange.getRequestURI().toString().contains("prefix=d")
                  ? "<IsTruncated>true</IsTruncated><Contents><Key>d/a</Key><ETag>0</ETag><Size>3</Size><LastModified>2026-01-01T00:00:00.000Z</LastModified></Contents>"
                  : "<CommonPrefixes><Prefix>d/</Prefix></CommonPrefixes>";
          var page =
              ("<ListBucketResult>" + entries + "</ListBucketResult>")
                  .getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(200, page.length);
          exchange.getResponseBody().write(page);
          exchange.close();
        });
    repeating.start();
    try {
      var endpoint = URI.create("http://127.0.0.1:" + repeating.getAddress().getPort());
      newStore
          .origins()
          .set(
              found(),
              new Origins.Address(
                  endpoint, bucket, TestStore.ACCESS_KEY, TestStore.SECRET_KEY, ""));
      assertThatThrownBy(() -> list("", "/", 10)).hasMessageContaining("takes too long to list");
    } finally {
      repeating.stop(0);
    }
  }
}
