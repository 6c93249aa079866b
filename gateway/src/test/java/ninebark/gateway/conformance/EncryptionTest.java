package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import ninebark.gateway.TestStore;
import ninebark.gateway.protocol.digest.JdkDigests;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.storagenode.fixture.Changed;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.kms.KmsClient;

/** Server-side encryption with keys of the store, of users and of clients. */
@Covers({
  S3Operation.GET_BUCKET_ENCRYPTION,
  S3Operation.PUT_BUCKET_ENCRYPTION,
  S3Operation.DELETE_BUCKET_ENCRYPTION
})
@Tag("split")
class EncryptionTest {
  private static final String SSE = "x-amz-server-side-encryption";
  private static final String HTTPS = "x-forwarded-proto: https";
  private static final String ALICE = "alice's key, which has 32 bytes.";
  private static final String BOB = "bob's key, which has 32 bytes, 2";

  private static TestStore store;
  private static SignedHttp http;

  @BeforeAll
  static void open() throws IOException {
    // The client counts as a proxy that received the requests by HTTPS.
    store =
        TestStore.start(config ->
            Changed.with(
                config,
                "http",
                Changed.with(config.http(), "trustedProxies", List.of("127.0.0.1"))));
    http = SignedHttp.root(store);
    http.put("/encrypted", "");
  }

  @AfterAll
  static void close() {
    store.close();
  }

  /** Returns the headers of SSE-C. */
  private static String[] key(String key, String... more) {
    return keyHeaders("x-amz-server-side-encryption-customer-", key, more);
  }

  private static String[] keyHeaders(String prefix, String key, String... more) {
    var bytes = key.getBytes(StandardCharsets.US_ASCII);
    var headers = Arrays.copyOf(more, more.length + 4);
    headers[more.length] = HTTPS;
    headers[more.length + 1] = prefix + "algorithm: AES256";
    headers[more.length + 2] = prefix + "key: " + Base64.getEncoder().encodeToString(bytes);
    headers[more.length + 3] =
        prefix + "key-md5: " + Base64.getEncoder().encodeToString(JdkDigests.md5().digest(bytes));
    return headers;
  }

  private static KmsClient kms() {
    return KmsClient.builder()
        .endpointOverride(store.endpoint())
        .region(Region.US_EAST_1)
        .httpClientBuilder(UrlConnectionHttpClient.builder())
        .credentialsProvider(
            StaticCredentialsProvider.create(
                AwsBasicCredentials.create(TestStore.ACCESS_KEY, TestStore.SECRET_KEY)))
        .build();
  }

  @Test
  void every_object_is_encrypted_and_every_response_says_so() {
    assertThat(http.put("/encrypted/plain", "x").header(SSE)).isEqualTo("AES256");
    assertThat(http.put("/encrypted/named", "x", SSE + ": AES256").header(SSE)).isEqualTo("AES256");
    assertThat(http.get("/encrypted/plain").header(SSE)).isEqualTo("AES256");
    assertThat(http.head("/encrypted/plain").header(SSE)).isEqualTo("AES256");
    var copy = http.put("/encrypted/copy", "", "x-amz-copy-source: encrypted/plain");
    assertThat(copy.header(SSE)).isEqualTo("AES256");
    assertThat(http.post("/encrypted/upload?uploads", "").header(SSE)).isEqualTo("AES256");
  }

  @Test
  void a_listing_has_no_metadata_that_needs_the_key_of_a_client() {
    http.put("/encrypted/noted", "x", key(ALICE, "x-amz-meta-note: with-key"));

    assertThat(http.get("/encrypted?metadata=true").text())
        .contains("noted")
        .doesNotContain("with-key");
  }

  @Test
  void an_object_with_a_clients_key_can_only_be_read_with_it() {
    var put = http.put("/encrypted/private", "secret", key(ALICE));
    assertThat(put.status()).isEqualTo(200);
    assertThat(put.header(SSE + "-customer-algorithm")).isEqualTo("AES256");
    assertThat(put.headers().has(SSE)).isFalse();
    assertThat(put.header("etag")).isNotEqualTo(http.put("/encrypted/s", "secret").header("etag"));

    assertThat(http.get("/encrypted/private", key(ALICE)).text()).isEqualTo("secret");
    assertThat(http.get("/encrypted/private").outcome()).isEqualTo("400 InvalidRequest");
    assertThat(http.get("/encrypted/private", key(BOB)).outcome()).isEqualTo("403 AccessDenied");
    assertThat(http.head("/encrypted/private", key(ALICE)).status()).isEqualTo(200);
    assertThat(http.head("/encrypted/private").status()).isEqualTo(400);
    assertThat(http.get("/encrypted/s", key(ALICE)).outcome()).isEqualTo("400 InvalidRequest");
  }

  @Test
  void copies_change_the_key() {
    http.put("/encrypted/of-alice", "from alice", key(ALICE));
    var source = "x-amz-copy-source: encrypted/of-alice";
    assertThat(http.put("/encrypted/stolen", "", source).outcome()).isEqualTo("400 InvalidRequest");
    var withSourceKey =
        keyHeaders("x-amz-copy-source-server-side-encryption-customer-", ALICE, source);
    assertThat(http.put("/encrypted/open", "", withSourceKey).status()).isEqualTo(200);
    assertThat(http.get("/encrypted/open").text()).isEqualTo("from alice");
    assertThat(http.put("/encrypted/of-bob", "", key(BOB, withSourceKey)).status()).isEqualTo(200);
    assertThat(http.get("/encrypted/of-bob", key(BOB)).text()).isEqualTo("from alice");
    assertThat(http.get("/encrypted/of-bob", key(ALICE)).status()).isEqualTo(403);
    // A copy to itself may only change the encryption.
    assertThat(http.put("/encrypted/of-alice", "", withSourceKey).status()).isEqualTo(200);
    assertThat(http.get("/encrypted/of-alice").text()).isEqualTo("from alice");
  }

  @Test
  void all_parts_of_an_upload_need_its_key() {
    var begun = http.post("/encrypted/parts?uploads", "", key(ALICE));
    var part = "/encrypted/parts?partNumber=1&uploadId=" + begun.element("UploadId");
    assertThat(http.put(part, "part").outcome()).isEqualTo("400 InvalidRequest");
    assertThat(http.put(part, "part", key(BOB)).outcome()).isEqualTo("403 AccessDenied");
    var etag = http.put(part, "part", key(ALICE)).header("etag");
    var completed =
        http.post(
            "/encrypted/parts?uploadId=" + begun.element("UploadId"),
            "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>"
                + etag
                + "</ETag></Part></CompleteMultipartUpload>");
    assertThat(completed.status()).isEqualTo(200);
    assertThat(http.get("/encrypted/parts", key(ALICE)).text()).isEqualTo("part");
    assertThat(http.get("/encrypted/parts").status()).isEqualTo(400);
  }

  @Test
  void clients_keys_need_https_and_a_correct_digest() {
    var plain = key(ALICE);
    plain[0] = "x-forwarded-proto: http";
    assertThat(http.put("/encrypted/refused", "x", plain).text()).contains("secure connection");
    var wrongDigest = key(ALICE);
    wrongDigest[3] = key(BOB)[3];
    assertThat(http.put("/encrypted/refused", "x", wrongDigest).text()).contains("MD5 hash");
    var shortKey = http.put("/encrypted/refused", "x", key("short"));
    assertThat(shortKey.text()).contains("secret key was invalid").doesNotContain("c2hvcnQ=");
  }

  @Test
  void an_object_with_a_kms_key_cannot_be_read_while_the_key_is_disabled() {
    try (var kms = kms()) {
      var key = kms.createKey().keyMetadata();
      var named = SSE + "-aws-kms-key-id: " + key.keyId();
      var put = http.put("/encrypted/kms", "of a team", SSE + ": aws:kms", named);
      assertThat(put.header(SSE)).isEqualTo("aws:kms");
      assertThat(put.header(SSE + "-aws-kms-key-id")).isEqualTo(key.arn());
      assertThat(http.get("/encrypted/kms").text()).isEqualTo("of a team");
      kms.disableKey(r -> r.keyId(key.keyId()));
      assertThat(http.get("/encrypted/kms").outcome()).isEqualTo("400 KMS.DisabledException");
      assertThat(http.head("/encrypted/kms").status()).isEqualTo(200);
      assertThat(http.put("/encrypted/k2", "x", SSE + ": aws:kms", named).status()).isEqualTo(400);
    }
  }

  @Test
  void the_bucket_decides_for_requests_that_name_no_encryption() {
    http.put("/defaults", "");
    var document =
        "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>"
            + "<SSEAlgorithm>aws:kms</SSEAlgorithm></ApplyServerSideEncryptionByDefault>"
            + "<BlockedEncryptionTypes><EncryptionType>SSE-C</EncryptionType>"
            + "</BlockedEncryptionTypes></Rule></ServerSideEncryptionConfiguration>";
    assertThat(http.put("/defaults?encryption", document).status()).isEqualTo(200);
    assertThat(http.get("/defaults?encryption").text()).isEqualTo(document);
    var put = http.put("/defaults/k", "x");
    assertThat(put.header(SSE)).isEqualTo("aws:kms");
    assertThat(put.header(SSE + "-aws-kms-key-id")).startsWith("arn:aws:kms:");
    assertThat(http.get("/defaults/k").text()).isEqualTo("x");
    assertThat(http.put("/defaults/c", "x", key(ALICE)).outcome()).isEqualTo("403 AccessDenied");
    assertThat(http.delete("/defaults?encryption").status()).isEqualTo(204);
    assertThat(http.put("/defaults/k", "x").header(SSE)).isEqualTo("AES256");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "aws:kms:dsse||501 NotImplemented",
        "AES128||400 InvalidArgument",
        "AES256|alias/x|400 InvalidArgument",
        "aws:kms|alias/none|400 KMS.NotFoundException"
      })
  void impossible_combinations_are_refused(String algorithm, String kmsKey, String outcome) {
    var headers =
        kmsKey == null
            ? new String[] {SSE + ": " + algorithm}
            : new String[] {SSE + ": " + algorithm, SSE + "-aws-kms-key-id: " + kmsKey};
    assertThat(http.put("/encrypted/impossible", "x", headers).outcome()).isEqualTo(outcome);
  }

  private static String context(String json) {
    return SSE
        + "-context: "
        + Base64.getEncoder()
            .encodeToString(json.replace('`', '"').getBytes(StandardCharsets.UTF_8));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "aws:kms|{}|200",
        "aws:kms|null|200",
        "AES256|{}|200",
        "aws:kms|{`a`: `ü`}|200",
        "AES256|{`a`: `b`}|400",
        "aws:kms|{`a`: 1}|400",
        "aws:kms|[]|400",
        "aws:kms|{|400",
        "aws:kms|{`a`: `b`, `a`: `c`}|400",
        "aws:kms|{`AWS:s3:arn`: `forged`}|400"
      })
  void a_context_is_empty_or_has_strings_for_a_kms_key(String algorithm, String json, int status) {
    assertThat(http.put("/encrypted/context", "x", SSE + ": " + algorithm, context(json)).status())
        .isEqualTo(status);
  }

  @Test
  void the_policy_of_a_key_tests_the_context_at_each_use() {
    var policy =
        """
        {"Version": "2012-10-17", "Statement": [
         {"Effect": "Allow", "Principal": {"AWS": "ACCOUNT"}, "Action": "kms:*", "Resource": "*"},
         {"Effect": "Deny", "Principal": "*", "Action": ["kms:Decrypt", "kms:GenerateDataKey"],
          "Resource": "*", "Condition": {"StringNotEquals": {"kms:EncryptionContext:team": "red"}}}]}
        """
            .replace("ACCOUNT", TestStore.ROOT.number());
    try (var kms = kms()) {
      var id = kms.createKey(r -> r.policy(policy)).keyMetadata().keyId();
      String[] red = {SSE + ": aws:kms", SSE + "-aws-kms-key-id: " + id, context("{`team`:`red`}")};
      var blue = context("{`team`:`blue`}");
      assertThat(http.put("/encrypted/red", "x", red[0], red[1]).status()).isEqualTo(403);
      assertThat(http.put("/encrypted/red", "x", red[0], red[1], blue).status()).isEqualTo(403);
      assertThat(http.put("/encrypted/red", "x", red).header(SSE + "-context"))
          .isEqualTo("eyJ0ZWFtIjoicmVkIn0=");
      assertThat(http.get("/encrypted/red").text()).isEqualTo("x");

      var upload = http.post("/encrypted/red?uploads", "", red).element("UploadId");
      for (var other : List.of(blue, SSE + "-aws-kms-key-id: alias/aws/s3")) {
        assertThat(TestBuckets.complete(http, "/encrypted/red", upload, other).status())
            .isEqualTo(400);
      }
      assertThat(TestBuckets.complete(http, "/encrypted/red", upload, key(BOB)).status())
          .isEqualTo(400);
      assertThat(TestBuckets.complete(http, "/encrypted/red", upload, red).status()).isEqualTo(200);
      assertThat(http.get("/encrypted/red").text()).isEqualTo("part");

      kms.putKeyPolicy(r -> r.keyId(id).policy(policy.replace("red", "blue")));
      assertThat(http.get("/encrypted/red").status()).isEqualTo(403);
      assertThat(
              http.put(
                      "/encrypted/blue",
                      "",
                      "x-amz-copy-source: encrypted/red",
                      red[0],
                      red[1],
                      blue)
                  .status())
          .isEqualTo(403);
    }
  }
}
