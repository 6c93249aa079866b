package ninebark.gateway.services.iam;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import ninebark.gateway.TestStore;
import ninebark.gateway.conformance.SignedHttp;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.iam.IamClient;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.sts.StsClient;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Accounts and the policies that limit them, as clients of AWS Organizations manage them. */
@Tag("gate")
class OrganizationsTest {
  private static final AwsCredentials OTHER =
      AwsBasicCredentials.create(TestStore.OTHER_ACCESS_KEY, TestStore.OTHER_SECRET_KEY);

  private static final String SERVICE_CONTROL = "SERVICE_CONTROL_POLICY";
  private static final JsonMapper JSON = new JsonMapper();

  private static TestStore store;

  @BeforeAll
  static void open() {
    store = TestStore.start();
  }

  @AfterAll
  static void close() {
    store.close();
  }

  /** Calls an action as the root user of an account, and returns its result or error. */
  private static JsonNode callAs(
      String accessKey, String secretKey, String action, String... parameters) {
    var body = JSON.createObjectNode();
    for (int i = 0; i < parameters.length; i += 2) {
      body.put(parameters[i], parameters[i + 1]);
    }
    return send(accessKey, secretKey, action, body);
  }

  private static JsonNode send(String accessKey, String secretKey, String action, JsonNode body) {
    var response =
        SignedHttp.of(store, "organizations", accessKey, secretKey)
            .post(
                "/",
                body.toString(),
                "content-type: application/x-amz-json-1.1",
                "x-amz-target: AWSOrganizationsV20161128." + action);
    return JSON.readTree(response.bytes());
  }

  /** Calls an action as the root user of the store. */
  private static JsonNode call(String action, String... parameters) {
    return callAs(TestStore.ACCESS_KEY, TestStore.SECRET_KEY, action, parameters);
  }

  private static String errorOf(JsonNode response) {
    return response.path("__type").asString("none");
  }

  /** Creates an account and returns credentials of its administrator. */
  private static AwsCredentials createAccount(String name) {
    var account =
        call("CreateAccount", "AccountName", name, "Email", name + "@example.org")
            .path("CreateAccountStatus")
            .path("AccountId")
            .asString();
    try (var sts =
        StsClient.builder()
            .endpointOverride(store.endpoint())
            .region(Region.US_EAST_1)
            .httpClientBuilder(UrlConnectionHttpClient.builder())
            .credentialsProvider(
                StaticCredentialsProvider.create(
                    AwsBasicCredentials.create(TestStore.ACCESS_KEY, TestStore.SECRET_KEY)))
            .build()) {
      var issued =
          sts.assumeRole(r ->
                  r.roleArn("arn:aws:iam::%s:role/OrganizationAccountAccessRole".formatted(account))
                      .roleSessionName("test"))
              .credentials();
      return AwsSessionCredentials.create(
          issued.accessKeyId(), issued.secretAccessKey(), issued.sessionToken());
    }
  }

  private static String numberOf(String name) {
    for (var account : call("ListAccounts").path("Accounts")) {
      if (account.path("Name").asString().equals(name)) {
        return account.path("Id").asString();
      }
    }
    throw new AssertionError("no account " + name);
  }

  private static S3Client s3(AwsCredentials credentials) {
    return TestStore.sdk(store.endpoint(), credentials);
  }

  @Test
  void a_tag_of_an_account_is_refused_if_its_key_is_too_long() {
    var body = JSON.createObjectNode().put("ResourceId", TestStore.OTHER.number());
    var tag = body.putArray("Tags").addObject().put("Key", "k".repeat(128));
    assertThat(errorOf(send(TestStore.ACCESS_KEY, TestStore.SECRET_KEY, "TagResource", body)))
        .isEqualTo("none");

    tag.put("Key", "k".repeat(129));

    assertThat(errorOf(send(TestStore.ACCESS_KEY, TestStore.SECRET_KEY, "TagResource", body)))
        .isEqualTo("InvalidInputException");
  }

  private static JsonNode createPolicy(String type, String name, String statement) {
    return call(
        "CreatePolicy",
        "Type",
        type,
        "Name",
        name,
        "Description",
        "test",
        "Content",
        "{\"Version\":\"2012-10-17\",\"Statement\":[" + statement + "]}");
  }

  private static String policy(String type, String name, String statement) {
    return createPolicy(type, name, statement)
        .path("Policy")
        .path("PolicySummary")
        .path("Id")
        .asString();
  }

  private static void assertDenied(Runnable request, String reason) {
    assertThatThrownBy(request::run)
        .isInstanceOfSatisfying(
            S3Exception.class,
            denied -> {
              assertThat(denied.statusCode()).isEqualTo(403);
              assertThat(denied).hasMessageContaining(reason);
            });
  }

  @Test
  void an_account_has_users_and_buckets_of_its_own() {
    try (var s3 = s3(createAccount("own"));
        var root = store.sdk()) {
      s3.createBucket(r -> r.bucket("own-bucket"));
      assertThat(s3.listBuckets().buckets()).hasSize(1);
      assertThat(root.listBuckets().buckets())
          .noneMatch(bucket -> bucket.name().equals("own-bucket"));
      assertDenied(() -> root.listObjectsV2(r -> r.bucket("own-bucket")), "");
    }
  }

  /** The configuration names this account, so the first start created it. */
  @Test
  void the_root_user_of_an_account_manages_its_own_access_keys() {
    try (var iam =
        IamClient.builder()
            .endpointOverride(store.endpoint())
            .region(Region.AWS_GLOBAL)
            .httpClientBuilder(UrlConnectionHttpClient.builder())
            .credentialsProvider(StaticCredentialsProvider.create(OTHER))
            .build()) {
      var key = iam.createAccessKey().accessKey();
      assertThat(iam.listAccessKeys().accessKeyMetadata()).hasSize(2);
      try (var s3 = s3(AwsBasicCredentials.create(key.accessKeyId(), key.secretAccessKey()))) {
        s3.listBuckets();
        iam.deleteAccessKey(r -> r.accessKeyId(key.accessKeyId()));
        assertDenied(s3::listBuckets, "");
      }
    }
  }

  @Test
  void a_service_control_policy_limits_even_the_administrators_of_an_account() {
    try (var s3 = s3(createAccount("limited"))) {
      s3.createBucket(r -> r.bucket("limited-bucket"));
      var policy =
          policy(
              SERVICE_CONTROL,
              "no-deletion",
              "{\"Effect\":\"Deny\",\"Action\":\"s3:DeleteBucket\",\"Resource\":\"*\"}");
      call("AttachPolicy", "PolicyId", policy, "TargetId", numberOf("limited"));
      assertDenied(
          () -> s3.deleteBucket(r -> r.bucket("limited-bucket")),
          "with an explicit deny in the service control policy");
      assertThat(errorOf(call("DeletePolicy", "PolicyId", policy)))
          .isEqualTo("PolicyInUseException");
      call("DetachPolicy", "PolicyId", policy, "TargetId", numberOf("limited"));
      s3.deleteBucket(r -> r.bucket("limited-bucket"));
      call("DeletePolicy", "PolicyId", policy);
    }
  }

  @Test
  void each_account_needs_a_service_control_policy_that_allows_something() {
    try (var s3 = s3(createAccount("allowed"))) {
      var number = numberOf("allowed");
      assertThat(errorOf(call("DetachPolicy", "PolicyId", "p-FullAWSAccess", "TargetId", number)))
          .isEqualTo("ConstraintViolationException");
      var policy =
          policy(
              SERVICE_CONTROL,
              "only-lists",
              "{\"Effect\":\"Allow\",\"Action\":\"s3:List*\",\"Resource\":\"*\"}");
      call("AttachPolicy", "PolicyId", policy, "TargetId", number);
      call("DetachPolicy", "PolicyId", "p-FullAWSAccess", "TargetId", number);
      s3.listBuckets();
      assertDenied(
          () -> s3.createBucket(r -> r.bucket("allowed-bucket")),
          "because no service control policy allows the s3:CreateBucket action");
    }
  }

  @Test
  void a_resource_control_policy_limits_everybody_who_uses_a_bucket() {
    try (var s3 = s3(createAccount("perimeter"))) {
      s3.createBucket(r -> r.bucket("perimeter-bucket"));
      s3.deletePublicAccessBlock(r -> r.bucket("perimeter-bucket"));
      s3.putBucketPolicy(r ->
          r.bucket("perimeter-bucket")
              .policy(
                  "{\"Statement\":{\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":\"s3:GetObject\",\"Resource\":\"arn:aws:s3:::perimeter-bucket/*\"}}"));
      s3.putObject(r -> r.bucket("perimeter-bucket").key("a"), RequestBody.fromString("x"));
      var anonymous = SignedHttp.anonymous(store);
      assertThat(anonymous.get("/perimeter-bucket/a").status()).isEqualTo(200);

      var policy =
          policy(
              "RESOURCE_CONTROL_POLICY",
              "perimeter",
              "{\"Effect\":\"Deny\",\"Principal\":\"*\",\"Action\":\"s3:*\",\"Resource\":\"*\",\"Condition\":{\"StringNotEqualsIfExists\":{\"aws:PrincipalOrgID\":\"%s\"},\"Null\":{\"aws:PrincipalOrgID\":\"true\"}}}"
                  .formatted(
                      call("DescribeOrganization").path("Organization").path("Id").asString()));
      call("AttachPolicy", "PolicyId", policy, "TargetId", numberOf("perimeter"));
      assertThat(anonymous.get("/perimeter-bucket/a").status()).isEqualTo(403);
      s3.getObjectAsBytes(r -> r.bucket("perimeter-bucket").key("a"));
    }
  }

  @Test
  void a_resource_control_policy_cannot_allow_anything() {
    assertThat(
            errorOf(
                createPolicy(
                    "RESOURCE_CONTROL_POLICY",
                    "allows",
                    "{\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":\"s3:*\",\"Resource\":\"*\"}")))
        .isEqualTo("MalformedPolicyDocumentException");
  }

  @Test
  void nobody_can_use_a_closed_account() {
    try (var s3 = s3(createAccount("closed"))) {
      s3.createBucket(r -> r.bucket("closed-bucket"));
      call("CloseAccount", "AccountId", numberOf("closed"));
      assertDenied(() -> s3.listObjectsV2(r -> r.bucket("closed-bucket")), "explicit deny");
      assertThat(
              call("DescribeAccount", "AccountId", numberOf("closed"))
                  .path("Account")
                  .path("Status")
                  .asString())
          .isEqualTo("SUSPENDED");
      call("ReopenAccount", "AccountId", numberOf("closed"));
      s3.listObjectsV2(r -> r.bucket("closed-bucket"));
    }
  }

  @Test
  void only_the_account_that_owns_the_store_manages_others() {
    var key = TestStore.OTHER_ACCESS_KEY;
    var secret = TestStore.OTHER_SECRET_KEY;
    assertThat(
            callAs(key, secret, "DescribeOrganization")
                .path("Organization")
                .path("MasterAccountId")
                .asString())
        .isEqualTo(TestStore.ROOT.number());
    for (var action : List.of("ListAccounts", "CreateAccount", "ReplaceRootAccessKey")) {
      assertThat(errorOf(callAs(key, secret, action))).isEqualTo("AccessDeniedException");
    }
  }

  /** Terraform's provider makes these calls for its resources. */
  @Test
  void policies_and_their_targets_are_listed() {
    var root = call("ListRoots").path("Roots").path(0).path("Id").asString();
    var policy =
        policy(
            SERVICE_CONTROL,
            "listed",
            "{\"Effect\":\"Deny\",\"Action\":\"kms:*\",\"Resource\":\"*\"}");
    call("AttachPolicy", "PolicyId", policy, "TargetId", root);
    assertThat(
            call("ListTargetsForPolicy", "PolicyId", policy)
                .path("Targets")
                .path(0)
                .path("TargetId")
                .asString())
        .isEqualTo(root);
    assertThat(
            call("ListPoliciesForTarget", "TargetId", root, "Filter", SERVICE_CONTROL)
                .path("Policies"))
        .hasSize(2);
    call("DetachPolicy", "PolicyId", policy, "TargetId", root);
    assertThat(errorOf(call("DeletePolicy", "PolicyId", policy))).isEqualTo("none");
    assertThat(errorOf(call("DescribePolicy", "PolicyId", policy)))
        .isEqualTo("PolicyNotFoundException");
  }
}
