package ninebark.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ninebark.gateway.protocol.request.AccountHeader;
import ninebark.metadata.AccountId;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Copies between stores read and write the buckets of all accounts, as no user can. */
@Tag("gate")
class ActingForAccountTest {
  private static final String BUCKET = "of-another-account";
  private static final String ALL =
      """
      {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "%s", "Resource": "*"}]}
      """;

  private static TestStore store;

  @BeforeAll
  static void start() {
    store = TestStore.start();
    try (var other = store.sdk(TestStore.OTHER_ACCESS_KEY, TestStore.OTHER_SECRET_KEY)) {
      other.createBucket(r -> r.bucket(BUCKET));
    }
  }

  @AfterAll
  static void stop() {
    store.close();
  }

  private static void list(S3Client client, String bucket, AccountId account) {
    client.listObjectsV2(r ->
        r.bucket(bucket)
            .overrideConfiguration(c -> c.putHeader(AccountHeader.NAME, account.value())));
  }

  private static void assertDenied(S3Client client, String bucket, AccountId account, String why) {
    assertThatThrownBy(() -> list(client, bucket, account))
        .isInstanceOf(S3Exception.class)
        .hasMessageContaining(why);
  }

  private static S3Client user(String name, String actions) {
    try (var iam = store.iam()) {
      iam.createUser(r -> r.userName(name));
      iam.putUserPolicy(
          r -> r.userName(name).policyName("p").policyDocument(ALL.formatted(actions)));
      var key = iam.createAccessKey(r -> r.userName(name)).accessKey();
      return store.sdk(key.accessKeyId(), key.secretAccessKey());
    }
  }

  @Test
  void the_owner_of_the_store_may_write_for_the_owner_of_a_bucket() {
    try (var root = store.sdk();
        var other = store.sdk(TestStore.OTHER_ACCESS_KEY, TestStore.OTHER_SECRET_KEY)) {
      assertThatThrownBy(() -> root.listObjectsV2(r -> r.bucket(BUCKET)))
          .hasMessageContaining("Access Denied");
      root.putObject(
          r ->
              r.bucket(BUCKET)
                  .key("k")
                  .overrideConfiguration(
                      c -> c.putHeader(AccountHeader.NAME, TestStore.OTHER.value())),
          RequestBody.fromString("text"));
      assertThat(other.getObjectAsBytes(r -> r.bucket(BUCKET).key("k")).asUtf8String())
          .isEqualTo("text");
    }
  }

  private static void create(S3Client client, String bucket, AccountId account) {
    client.createBucket(r ->
        r.bucket(bucket)
            .overrideConfiguration(c -> c.putHeader(AccountHeader.NAME, account.value())));
  }

  @Test
  void a_new_bucket_belongs_to_the_named_account() {
    try (var root = store.sdk();
        var other = store.sdk(TestStore.OTHER_ACCESS_KEY, TestStore.OTHER_SECRET_KEY)) {
      create(root, "created-for-it", TestStore.OTHER);
      other.headBucket(r -> r.bucket("created-for-it"));
      assertThatThrownBy(() -> create(root, "unknown", new AccountId("c".repeat(64))))
          .hasMessageContaining("no account cccc");
      // Who has an account at another store can copy buckets to it.
      create(other, "created-by-it", TestStore.ROOT);
      other.headBucket(r -> r.bucket("created-by-it"));
    }
  }

  @Test
  void another_account_may_not_act_for_the_owner_of_the_store() {
    try (var root = store.sdk();
        var other = store.sdk(TestStore.OTHER_ACCESS_KEY, TestStore.OTHER_SECRET_KEY)) {
      root.createBucket(r -> r.bucket("of-the-store"));
      assertDenied(other, "of-the-store", TestStore.ROOT, "Access Denied");
    }
  }

  @Test
  void a_user_needs_the_right_to_import_identities() {
    try (var allowed = user("replicator", "ninebark:ImportIdentities");
        var denied = user("writer", "s3:*")) {
      list(allowed, BUCKET, TestStore.OTHER);
      assertDenied(denied, BUCKET, TestStore.OTHER, "ninebark:ImportIdentities");
    }
  }

  @Test
  void a_request_without_a_signature_may_not() throws Exception {
    var connection = store.endpoint().resolve("/" + BUCKET).toURL().openConnection();
    connection.setRequestProperty(AccountHeader.NAME, TestStore.OTHER.value());
    assertThat(connection.getHeaderField(0)).contains("403");
  }
}
