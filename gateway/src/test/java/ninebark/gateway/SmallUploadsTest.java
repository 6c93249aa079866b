package ninebark.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import ninebark.gateway.conformance.SignedHttp;
import ninebark.metadata.Command;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.iam.model.StatusType;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.Tag;

/** Small uploads at one gateway, while another gateway changes users and settings. */
@org.junit.jupiter.api.Tag("gate")
class SmallUploadsTest {
  private static final String DENIAL =
      """
      {"Version": "2012-10-17", "Statement": [{"Effect": "Deny", "Principal": "*",
        "Action": "s3:PutObject", "Resource": "arn:aws:s3:::bucket/*"}]}\
      """;

  private static TestStore store;
  private static S3Client first;
  private static Gateway second;
  private static ObservedIndex index;

  /** Counts the queries for settings, and runs an action before the next command is sent. */
  private record ObservedIndex(
      Index index, AtomicInteger queries, AtomicReference<Runnable> beforeCommand)
      implements ForwardingIndex {
    @Override
    public <R> R query(Query<R> query) throws IOException {
      if (query instanceof Query.ReadAccessState) {
        queries.incrementAndGet();
      }
      return index.query(query);
    }

    @Override
    public <R extends Reply> R submit(Command<R> command) throws IOException {
      Optional.ofNullable(beforeCommand.getAndSet(null)).ifPresent(Runnable::run);
      return index.submit(command);
    }
  }

  @BeforeAll
  static void open() throws IOException {
    store = TestStore.start();
    first = store.sdk();
    first.createBucket(request -> request.bucket("bucket"));
    index = new ObservedIndex(store.index, new AtomicInteger(), new AtomicReference<>());
    second = store.secondGateway(index);
  }

  @AfterAll
  static void close() {
    second.close(Duration.ZERO);
    store.close();
  }

  private static S3Client clientOfSecond(String accessKey, String secret) {
    return TestStore.sdk(
        URI.create("http://127.0.0.1:" + second.address().getPort()),
        AwsBasicCredentials.create(accessKey, secret));
  }

  private static void put(S3Client client, String text) {
    client.putObject(request -> request.bucket("bucket").key("k"), RequestBody.fromString(text));
  }

  @Test
  void a_new_key_works_although_another_request_has_just_learned_of_it() throws IOException {
    var learning = new AtomicReference<Runnable>();
    var overtaken =
        new ForwardingIndex() {
          @Override
          public Index index() {
            return store.index;
          }

          @Override
          public <R> R query(Query<R> query) throws IOException {
            if (query instanceof Query.ReadAccessState) {
              Optional.ofNullable(learning.getAndSet(null)).ifPresent(Runnable::run);
            }
            return store.index.query(query);
          }
        };
    var gateway = store.secondGateway(overtaken);
    try (var iam = store.iam()) {
      iam.createUser(request -> request.userName("new"));
      var key = iam.createAccessKey(request -> request.userName("new")).accessKey();
      var user =
          SignedHttp.as(store, key.accessKeyId(), key.secretAccessKey())
              .at(gateway.address().getPort());
      learning.set(() -> SignedHttp.root(store).at(gateway.address().getPort()).get("/"));

      assertThat(user.get("/bucket").outcome()).isEqualTo("403 AccessDenied");
    } finally {
      gateway.close(Duration.ZERO);
    }
  }

  private static String stored() {
    return first.getObjectAsBytes(request -> request.bucket("bucket").key("k")).asUtf8String();
  }

  /** After it, the second gateway remembers the bucket. */
  @BeforeEach
  void upload() {
    first.deleteBucketPolicy(request -> request.bucket("bucket"));
    put(clientOfSecond(TestStore.ACCESS_KEY, TestStore.SECRET_KEY), "before");
  }

  @Test
  void a_gateway_asks_for_the_settings_of_a_bucket_once() {
    var client = clientOfSecond(TestStore.ACCESS_KEY, TestStore.SECRET_KEY);
    int before = index.queries.get();
    put(client, "one");
    put(client, "two");
    assertThat(index.queries).hasValue(before);
    assertThat(stored()).isEqualTo("two");
  }

  @Test
  void a_denial_and_its_end_count_at_once() {
    var client = clientOfSecond(TestStore.ACCESS_KEY, TestStore.SECRET_KEY);
    first.putBucketPolicy(request -> request.bucket("bucket").policy(DENIAL));
    assertThatThrownBy(() -> put(client, "denied"))
        .isInstanceOfSatisfying(
            S3Exception.class, denied -> assertThat(denied.statusCode()).isEqualTo(403));
    assertThat(stored()).isEqualTo("before");
    first.deleteBucketPolicy(request -> request.bucket("bucket"));
    put(client, "allowed");
    assertThat(stored()).isEqualTo("allowed");
  }

  @Test
  void a_denial_counts_even_when_the_body_was_received_already() {
    var client = clientOfSecond(TestStore.ACCESS_KEY, TestStore.SECRET_KEY);
    index.beforeCommand.set(
        () -> first.putBucketPolicy(request -> request.bucket("bucket").policy(DENIAL)));
    assertThatThrownBy(() -> put(client, "denied")).isInstanceOf(S3Exception.class);
    assertThat(stored()).isEqualTo("before");
  }

  @Test
  void other_changes_of_settings_do_not_damage_the_body() {
    var client = clientOfSecond(TestStore.ACCESS_KEY, TestStore.SECRET_KEY);
    index.beforeCommand.set(() ->
        first.putBucketTagging(request ->
            request
                .bucket("bucket")
                .tagging(tags -> tags.tagSet(Tag.builder().key("k").value("v").build()))));
    put(client, "complete");
    assertThat(stored()).isEqualTo("complete");
  }

  @Test
  void a_key_that_another_gateway_has_disabled_uploads_nothing() {
    try (var iam = store.iam()) {
      iam.createUser(request -> request.userName("u"));
      var key = iam.createAccessKey(request -> request.userName("u")).accessKey();
      iam.putUserPolicy(request ->
          request
              .userName("u")
              .policyName("all")
              .policyDocument(
                  """
                  {"Version": "2012-10-17", "Statement": [
                    {"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]}\
                  """));
      var client = clientOfSecond(key.accessKeyId(), key.secretAccessKey());
      put(client, "by the user");
      put(client, "once more");
      iam.updateAccessKey(request ->
          request.userName("u").accessKeyId(key.accessKeyId()).status(StatusType.INACTIVE));
      assertThatThrownBy(() -> put(client, "denied")).isInstanceOf(S3Exception.class);
      assertThat(stored()).isEqualTo("once more");
    }
  }
}
