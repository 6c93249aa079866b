package ninebark.gateway.services.minio;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import ninebark.gateway.TestStore;
import ninebark.gateway.conformance.SignedHttp;
import ninebark.gateway.conformance.SignedHttp.Response;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.sts.StsClient;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The admin API, with requests like those of MinIO's client. */
@Tag("gate")
class MinioApiTest {
  private static final String ADMIN = "/minio/admin/v3/";
  private static final String BUCKET = "photos";
  private static final String SECRET = "a secret of a user";

  /** MinIO's patterns for objects include the bucket. */
  private static final String PHOTOS =
      """
      {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": ["s3:*"],
       "Resource": ["arn:aws:s3:::photos/*"]}]}
      """;

  private static final String READ =
      """
      {"Version": "2012-10-17", "Statement": [{"Effect": "Allow",
       "Action": ["s3:GetObject", "sts:*"], "Resource": ["arn:aws:s3:::photos/*"]}]}
      """;

  private static TestStore store;
  private static SignedHttp root;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    root = client(TestStore.ACCESS_KEY, TestStore.SECRET_KEY);
    assertThat(root.put("/" + BUCKET, "").status()).isEqualTo(200);
    assertThat(root.put("/" + BUCKET + "/k", "x").status()).isEqualTo(200);
  }

  @AfterAll
  static void close() {
    store.close();
  }

  /** Returns a client that signs with an empty region, as MinIO's admin client does. */
  private static SignedHttp client(String accessKey, String secretKey) {
    return SignedHttp.as(store, accessKey, secretKey, "");
  }

  private static Response sendSecret(String method, String call, String document) {
    var body =
        EncryptedBody.encrypt(
            TestStore.SECRET_KEY,
            document.getBytes(StandardCharsets.UTF_8),
            EncryptedBody.PBKDF2_AES);
    return root.send(method, ADMIN + call, body);
  }

  private static JsonNode secret(Response response) {
    assertThat(response.status()).describedAs(response.text()).isEqualTo(200);
    return new JsonMapper()
        .readTree(EncryptedBody.decrypt(TestStore.SECRET_KEY, response.bytes()).orElseThrow());
  }

  private static void accept(Response response) {
    assertThat(response.status()).describedAs(response.text()).isIn(200, 204);
  }

  private static void addUser(String name, String... policies) {
    accept(
        sendSecret(
            "PUT",
            "add-user?accessKey=" + name,
            "{\"secretKey\": \"%s\", \"status\": \"enabled\"}".formatted(SECRET)));
    for (var policy : policies) {
      accept(attach(name, policy));
    }
  }

  private static Response attach(String user, String policy) {
    return sendSecret(
        "POST",
        "idp/builtin/policy/attach",
        "{\"policies\": [\"%s\"], \"user\": \"%s\"}".formatted(policy, user));
  }

  private static void addKey(String user, String id, String more) {
    accept(
        sendSecret(
            "PUT",
            "add-service-account",
            "{\"targetUser\": \"%s\", \"accessKey\": \"%s\", \"secretKey\": \"%s\"%s}"
                .formatted(user, id, SECRET, more)));
  }

  private static int get(String accessKey) {
    return client(accessKey, SECRET).get("/" + BUCKET + "/k").status();
  }

  private static int put(String accessKey) {
    return client(accessKey, SECRET).put("/" + BUCKET + "/k", "x").status();
  }

  @Test
  void a_user_has_its_name_as_access_key_and_the_rights_of_its_policies() {
    accept(root.put(ADMIN + "add-canned-policy?name=photos-rw", PHOTOS));
    addUser("alice");
    assertThat(get("alice")).isEqualTo(403);
    accept(attach("alice", "photos-rw"));
    assertThat(get("alice")).isEqualTo(200);
    assertThat(client("alice", SECRET).get("/" + BUCKET).status()).isEqualTo(200);
    assertThat(attach("alice", "photos-rw").text()).contains("PolicyChangeAlreadyApplied");
    assertThat(secret(root.get(ADMIN + "list-users")).at("/alice/policyName").asString())
        .isEqualTo("photos-rw");

    accept(root.put(ADMIN + "set-user-status?accessKey=alice&status=disabled", ""));
    assertThat(get("alice")).isEqualTo(403);
    assertThat(root.get(ADMIN + "user-info?accessKey=alice").text()).contains("disabled");
    accept(root.delete(ADMIN + "remove-user?accessKey=alice"));
    assertThat(root.get(ADMIN + "user-info?accessKey=alice").status()).isEqualTo(404);
  }

  @Test
  void a_group_gives_its_members_rights_and_is_removed_when_empty() {
    addUser("bob");
    var members = "{\"group\": \"staff\", \"members\": [\"bob\"], \"isRemove\": %s}";
    accept(root.put(ADMIN + "update-group-members", members.formatted(false)));
    accept(
        root.put(
            ADMIN + "set-user-or-group-policy?policyName=readonly&userOrGroup=staff&isGroup=true",
            ""));
    assertThat(get("bob")).isEqualTo(200);
    assertThat(put("bob")).isEqualTo(403);
    var group = "{\"group\": \"staff\", \"members\": [], \"isRemove\": true}";
    assertThat(root.put(ADMIN + "update-group-members", group).text()).contains("GroupNotEmpty");
    accept(root.put(ADMIN + "update-group-members", members.formatted(true)));
    accept(root.put(ADMIN + "update-group-members", group));
    assertThat(root.get(ADMIN + "groups").text()).isEqualTo("[]");
  }

  @Test
  void a_policy_of_an_access_key_limits_its_user_and_all_sessions_of_the_key() {
    addUser("carol", "readwrite");
    addKey("carol", "carol-all", "");
    addKey("carol", "carol-read", ", \"policy\": " + READ);
    assertThat(List.of(get("carol-all"), put("carol-all"))).containsExactly(200, 200);
    assertThat(List.of(get("carol-read"), put("carol-read"))).containsExactly(200, 403);

    // Neither a session nor a policy of the bucket that names the user gives the key more rights.
    accept(
        root.put(
            "/" + BUCKET + "?policy",
            """
            {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:PutObject",
             "Principal": {"AWS": "arn:aws:iam::%s:user/carol"},
             "Resource": "arn:aws:s3:::photos/*"}]}
            """
                .formatted(TestStore.ROOT.number())));
    assertThat(put("carol-read")).isEqualTo(403);
    try (var sts =
            StsClient.builder()
                .endpointOverride(store.endpoint())
                .region(Region.US_EAST_1)
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .credentialsProvider(
                    StaticCredentialsProvider.create(
                        AwsBasicCredentials.create("carol-read", SECRET)))
                .build();
        var s3 = TestStore.sdk(store.endpoint(), session(sts))) {
      s3.getObjectAsBytes(r -> r.bucket(BUCKET).key("k"));
      org.assertj.core.api.Assertions.assertThatThrownBy(
              () -> s3.putObject(r -> r.bucket(BUCKET).key("k"), body()))
          .isInstanceOfSatisfying(
              S3Exception.class, refused -> assertThat(refused.statusCode()).isEqualTo(403));
    }

    var listed = secret(root.get(ADMIN + "list-service-accounts?user=carol")).path("accounts");
    assertThat(listed.findValuesAsString("accessKey")).containsExactly("carol-all", "carol-read");
  }

  private static software.amazon.awssdk.core.sync.RequestBody body() {
    return software.amazon.awssdk.core.sync.RequestBody.fromString("y");
  }

  private static AwsSessionCredentials session(StsClient sts) {
    var issued = sts.getSessionToken().credentials();
    return AwsSessionCredentials.create(
        issued.accessKeyId(), issued.secretAccessKey(), issued.sessionToken());
  }

  @Test
  void an_access_key_stops_working_when_it_expires() throws InterruptedException {
    addUser("dave", "readwrite");
    var expires = Instant.now().plus(Duration.ofSeconds(3));
    addKey("dave", "dave-short", ", \"expiration\": \"" + expires + "\"");
    int before = get("dave-short");
    // On a busy machine, it may have expired already.
    assertThat(before).isEqualTo(Instant.now().isBefore(expires) ? 200 : before);
    Waiting.await(() -> Instant.now().isAfter(expires));
    assertThat(get("dave-short")).isEqualTo(403);
    assertThat(get("dave")).isEqualTo(200);
  }

  @Test
  void the_root_user_can_have_further_access_keys() {
    addKey(TestStore.ACCESS_KEY, "root-second", "");
    assertThat(client("root-second", SECRET).get(ADMIN + "groups").status()).isEqualTo(200);
    assertThat(secret(root.get(ADMIN + "list-service-accounts")).toString())
        .contains("root-second", "\"parentUser\":\"" + TestStore.ACCESS_KEY);
    assertThat(secret(root.get(ADMIN + "list-users")).has(MinioUsers.ROOT_KEYS)).isFalse();
  }

  @Test
  void an_archive_of_all_identities_can_be_imported_elsewhere() {
    addUser("frank", "readwrite");
    addKey("frank", "frank-read", ", \"policy\": " + READ);
    var archive = root.get(ADMIN + "export-iam");
    assertThat(archive.status()).isEqualTo(200);
    try (var other = TestStore.start()) {
      var there = SignedHttp.as(other, TestStore.ACCESS_KEY, TestStore.SECRET_KEY, "");
      var result = there.send("PUT", ADMIN + "import-iam-v2", archive.bytes());
      assertThat(result.text()).contains("\"users\":[", "frank");
      accept(there.put("/" + BUCKET, ""));
      accept(there.put("/" + BUCKET + "/k", "x"));
      var read = SignedHttp.as(other, "frank-read", SECRET, "");
      assertThat(read.get("/" + BUCKET + "/k").status()).isEqualTo(200);
      assertThat(read.put("/" + BUCKET + "/k", "x").status()).isEqualTo(403);
    }
  }

  @Test
  void a_damaged_archive_is_refused_without_its_secrets() throws IOException {
    var archive = new ByteArrayOutputStream();
    try (var zip = new ZipOutputStream(archive)) {
      for (var file : List.of("users", "ninebark")) {
        zip.putNextEntry(new ZipEntry("iam-assets/" + file + ".json"));
        var text = file.equals("users") ? "{}" : "{\"1/user/eve\": \"{'keys': 'hidden'\"}";
        zip.write(text.getBytes(StandardCharsets.UTF_8));
      }
    }
    var refused = root.send("PUT", ADMIN + "import-iam", archive.toByteArray());
    assertThat(refused.status()).isEqualTo(400);
    assertThat(refused.text()).contains("1/user/eve").doesNotContain("hidden");
  }

  @Test
  void a_quota_limits_the_bucket() {
    var path = ADMIN + "set-bucket-quota?bucket=" + BUCKET;
    accept(root.put(path, "{\"quota\": 1000, \"quotatype\": \"hard\"}"));
    assertThat(root.get(ADMIN + "get-bucket-quota?bucket=" + BUCKET).text()).contains("1000");
    assertThat(root.put("/" + BUCKET + "/large", "x".repeat(2000)).code())
        .isEqualTo("QuotaExceeded");
    accept(root.put(path, "{\"quota\": 0, \"objects\": 7}"));
    accept(root.put(path, "{\"quota\": 0}"));
    assertThat(root.get(ADMIN + "get-bucket-quota?bucket=" + BUCKET).text())
        .isEqualTo("{\"objects\":7}");
    accept(root.put("/" + BUCKET + "/large", "x".repeat(2000)));
  }

  @Test
  void a_user_needs_rights_to_administer() {
    addUser("eve", "readwrite");
    addUser("admin", "consoleAdmin");
    for (var call :
        List.of("list-users", "groups", "list-canned-policies", "get-bucket-quota?bucket=photos")) {
      assertThat(client("eve", SECRET).get(ADMIN + call).text())
          .describedAs(call)
          .contains("AccessDenied");
      assertThat(client("admin", SECRET).get(ADMIN + call).status()).isEqualTo(200);
    }
    // The root user of another account does not own the store.
    var other = client(TestStore.OTHER_ACCESS_KEY, TestStore.OTHER_SECRET_KEY);
    assertThat(other.get(ADMIN + "get-bucket-quota?bucket=photos").status()).isEqualTo(403);
    assertThat(SignedHttp.anonymous(store).get(ADMIN + "groups").status()).isEqualTo(403);
  }

  @Test
  void changes_of_another_site_need_the_right_to_import_identities_and_encryption() {
    addUser("copier", "readwrite");
    var changes = "{\"changes\": {}}".getBytes(StandardCharsets.UTF_8);
    var copier = client("copier", SECRET);
    assertThat(copier.send("PUT", MinioApi.MERGE, MinioApi.encrypt(SECRET, changes)).text())
        .contains("ninebark:ImportIdentities");
    assertThat(root.send("PUT", MinioApi.MERGE, changes).status()).isEqualTo(400);
    accept(root.send("PUT", MinioApi.MERGE, MinioApi.encrypt(TestStore.SECRET_KEY, changes)));
  }

  @Test
  void a_function_that_the_store_lacks_is_refused_with_its_counterpart() {
    var response = root.post(ADMIN + "service?action=restart", "");
    assertThat(response.status()).isEqualTo(501);
    assertThat(response.text()).contains("Instead: stop or restart the process");
  }

  @ParameterizedTest
  @CsvSource({"live, 503", "ready, 503", "cluster, 503", "other, 404"})
  void health_addresses_need_no_credentials(String name, int status) {
    // The source of the store's state is set when the whole server has started.
    assertThat(SignedHttp.anonymous(store).get("/minio/health/" + name).status()).isEqualTo(status);
  }

  @Test
  void metrics_are_not_public_by_default() {
    var response = SignedHttp.anonymous(store).get("/minio/v2/metrics/cluster");
    assertThat(response.status()).isEqualTo(403);
    assertThat(response.text()).contains("MINIO_PROMETHEUS_AUTH_TYPE");
  }

  @Test
  void a_bucket_that_a_client_of_minio_creates_can_be_made_public() {
    var policy =
        """
        {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": ["s3:GetObject"],
         "Principal": {"AWS": ["*"]}, "Resource": ["arn:aws:s3:::%s/*"], "Sid": ""}]}
        """;
    accept(root.put("/by-mc", "", "user-agent: MinIO (linux; amd64) minio-go/v7.0.88 mc/x"));
    assertThat(root.put("/by-mc?policy", policy.formatted("by-mc")).status()).isEqualTo(204);
    accept(root.put("/by-others", "", "user-agent: aws-cli/2"));
    assertThat(root.put("/by-others?policy", policy.formatted("by-others")).status())
        .isEqualTo(403);
  }

  @Test
  void a_bucket_policy_of_minio_can_name_a_user_and_actions_that_only_minio_has() {
    addUser("policy-reader");
    accept(root.put("/by-name", ""));
    var policy =
        """
        {"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":{"AWS":["%s"]},
          "Action":["s3:ListBucket","s3:ListenNotification"],"Resource":["arn:aws:s3:::by-name"]}]}\
        """;
    accept(root.put("/by-name?policy", policy.formatted("policy-reader")));
    assertThat(root.get("/by-name?policy").text()).contains(":user/policy-reader\"");
    assertThat(client("policy-reader", SECRET).get("/by-name?list-type=2").status()).isEqualTo(200);
    assertThat(root.put("/by-name?policy", policy.formatted("missing")).status()).isEqualTo(400);
  }

  @Test
  void users_who_moved_list_the_buckets_that_they_may_use() {
    accept(root.put(ADMIN + "add-canned-policy?name=only-photos", PHOTOS));
    addUser("grace", "only-photos");
    accept(root.put("/hidden", ""));
    var grace = client("grace", SECRET);
    for (var agent : List.of("MinIO (linux; amd64) minio-go/v7", "aws-cli/2")) {
      assertThat(grace.get("/", "user-agent: " + agent).text())
          .contains("<Name>photos</Name>")
          .doesNotContain("hidden");
    }
    addUser("heidi");
    assertThat(client("heidi", SECRET).get("/").code()).isEqualTo("AccessDenied");
  }

  @Test
  void no_bucket_can_have_the_name_of_these_addresses() {
    assertThat(root.put("/minio", "").code()).isEqualTo("InvalidBucketName");
  }

  /** Adds a user with a policy of IAM that has one statement, and perhaps others. */
  private static void addUserWithStatements(String name, String statements) {
    addUser(name);
    try (var iam = store.iam()) {
      iam.putUserPolicy(r ->
          r.userName(name)
              .policyName("own")
              .policyDocument("{\"Statement\": [" + statements + "]}"));
    }
  }

  private static Response sendSecretAs(String user, String method, String call, String document) {
    var body = document.getBytes(StandardCharsets.UTF_8);
    return client(user, SECRET)
        .send(method, ADMIN + call, EncryptedBody.encrypt(SECRET, body, EncryptedBody.PBKDF2_AES));
  }

  @Test
  void who_may_disable_keys_cannot_replace_their_secrets() {
    addUser("ivan", "readwrite");
    addUserWithStatements(
        "judy",
        "{\"Effect\": \"Allow\", \"Action\": \"iam:UpdateAccessKey\", \"Resource\": \"*\"}");
    var call = "update-service-account?accessKey=ivan";
    for (var change :
        List.of(
            "\"newSecretKey\": \"known-to-judy\"",
            "\"newPolicy\": " + READ,
            "\"newExpiration\": \"2100-01-01T00:00:00Z\"")) {
      assertThat(sendSecretAs("judy", "POST", call, "{" + change + "}").text())
          .contains("AccessDenied");
    }
    accept(sendSecretAs("judy", "POST", call, "{\"newStatus\": \"off\"}"));
    assertThat(get("ivan")).isEqualTo(403);
  }

  @Test
  void a_limited_key_neither_creates_a_wider_one_nor_lifts_its_own_limit() {
    addUser("peggy", "consoleAdmin");
    addKey("peggy", "peggy-read", ", \"policy\": " + READ);
    var wider = "{%s\"accessKey\": \"peggy-all\", \"secretKey\": \"" + SECRET + "\"}";
    for (var owner : List.of("", "\"targetUser\": \"peggy\", ")) {
      var document = wider.formatted(owner);
      assertThat(sendSecretAs("peggy-read", "PUT", "add-service-account", document).status())
          .isEqualTo(403);
    }
    var update = "update-service-account?accessKey=peggy-read";
    for (var policy : List.of(PHOTOS, "{}")) {
      var document = "{\"newPolicy\": " + policy + "}";
      assertThat(sendSecretAs("peggy-read", "POST", update, document).status()).isEqualTo(403);
    }
    assertThat(List.of(put("peggy-read"), put("peggy-all"))).containsOnly(403);

    accept(sendSecretAs("peggy", "PUT", "add-service-account", wider.formatted("")));
    assertThat(put("peggy-all")).isEqualTo(200);
  }

  @Test
  void only_the_root_user_creates_the_first_of_its_further_keys() {
    root.delete(ADMIN + "remove-user?accessKey=" + MinioUsers.ROOT_KEYS);
    addUserWithStatements(
        "mallory",
        "{\"Effect\": \"Allow\", \"Action\": \"iam:CreateAccessKey\", \"Resource\": \"*\"}");
    var document = "{\"targetUser\": \"" + TestStore.ACCESS_KEY + "\"}";
    assertThat(sendSecretAs("mallory", "PUT", "add-service-account", document).status())
        .isEqualTo(404);
  }

  @Test
  void a_policy_of_iam_can_forbid_to_attach_another() {
    addUserWithStatements(
        "oscar",
        """
        {"Effect": "Allow", "Action": "iam:*", "Resource": "*"},
        {"Effect": "Deny", "Action": "iam:Attach*", "Resource": "*",
         "Condition": {"StringLike": {"iam:PolicyARN": "*/consoleAdmin"}}}
        """);
    var call = "idp/builtin/policy/attach";
    var document = "{\"policies\": [\"%s\"], \"user\": \"oscar\"}";
    accept(sendSecretAs("oscar", "POST", call, document.formatted("readonly")));
    assertThat(sendSecretAs("oscar", "POST", call, document.formatted("consoleAdmin")).text())
        .contains("AccessDenied");
    var older = "set-user-or-group-policy?userOrGroup=oscar&policyName=consoleAdmin";
    assertThat(client("oscar", SECRET).put(ADMIN + older, "").text()).contains("AccessDenied");
  }

  /** A body that is neither encrypted nor JSON would get 400 from the first attempt to read it. */
  @Test
  void a_key_without_rights_is_refused_before_its_document_is_read() {
    addUser("nobody");
    for (var call :
        List.of(
            "PUT add-service-account",
            "POST update-service-account?accessKey=nobody",
            "PUT add-user?accessKey=a",
            "PUT update-group-members",
            "PUT add-canned-policy?name=a",
            "POST idp/builtin/policy/attach",
            "POST idp/builtin/policy/detach",
            "PUT import-iam",
            "PUT tier",
            "PUT set-bucket-quota?bucket=photos",
            "PUT set-remote-target?bucket=photos")) {
      var words = call.split(" ", 2);
      var response = client("nobody", SECRET).send(words[0], ADMIN + words[1], new byte[100]);
      assertThat(response.status()).as(call).isEqualTo(403);
    }
  }
}
