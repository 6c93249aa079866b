package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import ninebark.gateway.TestStore;
import ninebark.gateway.access.policy.Policy;
import ninebark.gateway.protocol.request.S3Operation;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Query;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Bucket policies and their evaluation. */
@Covers({
  S3Operation.PUT_BUCKET_POLICY,
  S3Operation.GET_BUCKET_POLICY,
  S3Operation.DELETE_BUCKET_POLICY,
  S3Operation.GET_BUCKET_POLICY_STATUS,
  S3Operation.PUT_PUBLIC_ACCESS_BLOCK,
  S3Operation.GET_BUCKET_ABAC,
  S3Operation.PUT_BUCKET_ABAC
})
class BucketPolicyTest {
  private static TestStore store;
  private static SignedHttp root;
  private static SignedHttp other;
  private static SignedHttp anonymous;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    root = SignedHttp.root(store);
    other = SignedHttp.other(store);
    anonymous = SignedHttp.anonymous(store);
    assertThat(root.put("/policy", "").status()).isEqualTo(200);
    assertThat(root.put("/closed", "").status()).isEqualTo(200);
    assertThat(root.put("/policy/open/a", "bytes").status()).isEqualTo(200);
    assertThat(root.put("/policy/closed/a", "bytes").status()).isEqualTo(200);
  }

  @AfterAll
  static void close() {
    store.close();
  }

  @BeforeEach
  void allowPublicPolicies() {
    assertThat(root.delete("/policy?policy").status()).isEqualTo(204);
    assertThat(root.delete("/policy?publicAccessBlock").status()).isEqualTo(204);
  }

  private static String statement(
      String effect, String principal, String action, String... resources) {
    return "{'Effect':'"
        + effect
        + "','Principal':"
        + principal
        + ",'Action':"
        + action
        + ",'Resource':['arn:aws:s3:::"
        + String.join("','arn:aws:s3:::", resources)
        + "']}";
  }

  private static String policy(String... statements) {
    return ("{'Version':'2012-10-17','Statement':[" + String.join(",", statements) + "]}")
        .replace('\'', '"');
  }

  private static void set(String... statements) {
    assertThat(root.put("/policy?policy", policy(statements)).outcome()).isEqualTo("204");
  }

  private static final String READ_OPEN =
      statement("Allow", "'*'", "'s3:GetObject'", "policy/open/*");

  @Test
  void a_policy_is_returned_unchanged() {
    var text = policy(READ_OPEN) + "\n\n";
    assertThat(root.put("/policy?policy", text).status()).isEqualTo(204);
    var response = root.get("/policy?policy");
    assertThat(response.text()).isEqualTo(text);
    assertThat(response.header("content-type")).isEqualTo("application/json");
    assertThat(root.delete("/policy?policy").status()).isEqualTo(204);
    assertThat(root.get("/policy?policy").outcome()).isEqualTo("404 NoSuchBucketPolicy");
  }

  @Test
  void a_wildcard_for_everything_means_this_bucket() {
    TestBuckets.make(root, "beside");
    assertThat(root.put("/beside/k", "x").status()).isEqualTo(200);
    assertThat(root.put("/policy/k", "x").status()).isEqualTo(200);
    for (var resource : List.of("*", "arn:aws:s3:::*")) {
      set(
          "{'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'"
              + resource
              + "'}");
      assertThat(anonymous.get("/policy/k").status()).isEqualTo(200);
      assertThat(anonymous.get("/beside/k").status()).isEqualTo(403);
    }
  }

  /** MinIO writes the Id as ID, and its clients send empty lists. */
  @Test
  void a_policy_in_the_spelling_of_minio_has_the_same_effect() {
    var read = READ_OPEN.substring(0, READ_OPEN.length() - 1);
    for (var id : List.of("'Id':'a',", "'ID':'a',", "'ID':'',")) {
      var text =
          ("{" + id + "'Version':'2012-10-17','Statement':[" + read)
              + ",'NotAction':[],'NotResource':[],'Condition':{}}]}";
      assertThat(root.put("/policy?policy", text.replace('\'', '"')).outcome()).isEqualTo("204");
      assertThat(anonymous.get("/policy/open/none").outcome()).isEqualTo("403 AccessDenied");
      assertThat(root.put("/policy/open/there", "x").status()).isEqualTo(200);
      assertThat(anonymous.get("/policy/open/there").status()).isEqualTo(200);
      assertThat(anonymous.delete("/policy/open/there").status()).isEqualTo(403);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "|first byte",
        "<Policy/>|first byte",
        "{\"Statement\":[]}|empty",
        "{\"Statement\":{\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":\"s3:GetObject\",\"Resource\":\"arn:aws:s3:::elsewhere/*\"}}|invalid"
            + " resource",
        "{\"Statement\":{\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":\"s3:GetObject\",\"Resource\":\"arn:aws:s3:::policy/*\",\"Condition\":{\"IpAddress\":{\"aws:SourceIp\":\"10.0.0.0/33\"}}}}|aws:SourceIp",
        "{\"Statement\":{\"Effect\":\"Allow\",\"Principal\":{\"AWS\":\"nobody-we-know\"},\"Action\":\"s3:GetObject\",\"Resource\":\"arn:aws:s3:::policy/*\"}}|principal"
      })
  void an_invalid_policy_is_refused_and_the_old_one_stays(String text, String why) {
    set(READ_OPEN);
    var response = root.put("/policy?policy", text == null ? "" : text);
    assertThat(response.outcome()).isEqualTo("400 MalformedPolicy");
    assertThat(response.element("Message")).contains(why);
    assertThat(root.get("/policy?policy").text()).isEqualTo(policy(READ_OPEN));
  }

  @Test
  void the_sdk_reads_the_policy_it_wrote() {
    try (var s3 = store.sdk()) {
      s3.putBucketPolicy(put -> put.bucket("policy").policy(policy(READ_OPEN)));
      assertThat(s3.getBucketPolicy(get -> get.bucket("policy")).policy())
          .isEqualTo(policy(READ_OPEN));
      assertThat(s3.getBucketPolicyStatus(get -> get.bucket("policy")).policyStatus().isPublic())
          .isTrue();
      s3.deleteBucketPolicy(delete -> delete.bucket("policy"));
    }
  }

  @Test
  void the_status_says_if_the_policy_is_public() {
    set(READ_OPEN);
    assertThat(root.get("/policy?policyStatus").element("IsPublic")).isEqualTo("true");
    set(statement("Allow", "{'AWS':'" + TestStore.OTHER + "'}", "'s3:GetObject'", "policy/*"));
    assertThat(root.get("/policy?policyStatus").element("IsPublic")).isEqualTo("false");
    set(statement("Deny", "'*'", "'s3:GetObject'", "policy/secret"));
    assertThat(root.get("/policy?policyStatus").element("IsPublic")).isEqualTo("false");
  }

  @Test
  void without_a_policy_anonymous_requests_are_denied() {
    assertThat(anonymous.get("/policy/open/a").outcome()).isEqualTo("403 AccessDenied");
    assertThat(other.get("/policy/open/a").outcome()).isEqualTo("403 AccessDenied");
    assertThat(anonymous.put("/policy/open/b", "x").outcome()).isEqualTo("403 AccessDenied");
    assertThat(anonymous.get("/policy").outcome()).isEqualTo("403 AccessDenied");
    assertThat(anonymous.get("/").outcome()).isEqualTo("403 AccessDenied");
    assertThat(anonymous.put("/nobodys", "").outcome()).isEqualTo("403 AccessDenied");
    assertThat(anonymous.get("/nowhere/a").outcome()).isEqualTo("404 NoSuchBucket");
  }

  @ParameterizedTest
  @CsvSource({
    "GET,/policy/open/a,200",
    "HEAD,/policy/open/a,200",
    "GET,/policy/closed/a,403 AccessDenied",
    "GET,/policy/open,403 AccessDenied",
    "PUT,/policy/open/b,403 AccessDenied",
    "DELETE,/policy/open/a,403 AccessDenied",
    "GET,/policy,403 AccessDenied",
    "GET,/policy?acl,403 AccessDenied",
    "GET,/policy?policy,403 AccessDenied",
    "GET,/policy/open/a?uploadId=x,403 AccessDenied",
    "POST,/policy/open/a?uploads,403 AccessDenied"
  })
  void a_public_statement_allows_its_actions_only(String method, String target, String outcome) {
    set(READ_OPEN);
    assertThat(anonymous.send(method, target, new byte[0]).outcome()).isEqualTo(outcome);
  }

  @Test
  void anonymous_reads_return_the_whole_object() {
    set(READ_OPEN);
    assertThat(anonymous.get("/policy/open/a").text()).isEqualTo("bytes");
    assertThat(anonymous.get("/policy/open/a", "range: bytes=1-2").text()).isEqualTo("yt");
  }

  @Test
  void without_list_permission_a_missing_key_is_access_denied() {
    set(READ_OPEN);
    assertThat(anonymous.get("/policy/open/none").outcome()).isEqualTo("403 AccessDenied");
    assertThat(anonymous.head("/policy/open/none").status()).isEqualTo(403);
    set(READ_OPEN, statement("Allow", "'*'", "'s3:ListBucket'", "policy"));
    assertThat(anonymous.get("/policy/open/none").outcome()).isEqualTo("404 NoSuchKey");
    assertThat(anonymous.head("/policy/open/none").status()).isEqualTo(404);
    assertThat(anonymous.get("/policy?list-type=2&prefix=open/").text())
        .contains("<Key>open/a</Key>");
    assertThat(root.get("/policy/open/none").outcome()).isEqualTo("404 NoSuchKey");
  }

  @Test
  void a_policy_can_allow_anonymous_writes() {
    set(statement("Allow", "'*'", "['s3:PutObject','s3:DeleteObject']", "policy/drop/*"));
    assertThat(anonymous.put("/policy/drop/a", "left here").status()).isEqualTo(200);
    assertThat(root.get("/policy/drop/a").text()).isEqualTo("left here");
    // The bucket's owner owns the object, because ACLs are disabled.
    assertThat(root.get("/policy?list-type=2&fetch-owner=true&prefix=drop/").text())
        .contains("<ID>" + TestStore.ROOT.value() + "</ID>");
    assertThat(anonymous.get("/policy/drop/a").outcome()).isEqualTo("403 AccessDenied");
    assertThat(anonymous.delete("/policy/drop/a").status()).isEqualTo(204);
    assertThat(root.get("/policy/drop/a").outcome()).isEqualTo("404 NoSuchKey");
  }

  @Test
  void versions_and_tags_need_their_own_actions() {
    assertThat(root.put("/policy-versions", "").status()).isEqualTo(200);
    assertThat(root.delete("/policy-versions?publicAccessBlock").status()).isEqualTo(204);
    assertThat(
            root.put(
                    "/policy-versions?versioning",
                    "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>")
                .status())
        .isEqualTo(200);
    var old = root.put("/policy-versions/a", "old").header("x-amz-version-id");
    assertThat(root.put("/policy-versions/a", "new").status()).isEqualTo(200);
    var read = policy(statement("Allow", "'*'", "'s3:GetObject'", "policy-versions/*"));
    assertThat(root.put("/policy-versions?policy", read).status()).isEqualTo(204);
    var version = "/policy-versions/a?versionId=" + old;
    assertThat(anonymous.get("/policy-versions/a").text()).isEqualTo("new");
    assertThat(anonymous.get(version).outcome()).isEqualTo("403 AccessDenied");
    assertThat(anonymous.get("/policy-versions/a?tagging").outcome()).isEqualTo("403 AccessDenied");
    assertThat(anonymous.get("/policy-versions?versions").outcome()).isEqualTo("403 AccessDenied");
    assertThat(anonymous.delete(version).outcome()).isEqualTo("403 AccessDenied");
    var both =
        policy(
            statement("Allow", "'*'", "['s3:GetObjectVersion']", "policy-versions/*"),
            statement("Allow", "'*'", "'s3:ListBucketVersions'", "policy-versions"));
    assertThat(root.put("/policy-versions?policy", both).status()).isEqualTo(204);
    assertThat(anonymous.get(version).text()).isEqualTo("old");
    assertThat(anonymous.get("/policy-versions?versions").text()).contains(old);
    assertThat(anonymous.get("/policy-versions/a").outcome()).isEqualTo("403 AccessDenied");
  }

  @ParameterizedTest
  @CsvSource({
    "GET,/policy/open/a,200",
    "GET,/policy/closed/a,200",
    "PUT,/policy/open/b,403 AccessDenied",
    "GET,/policy?policy,403 AccessDenied",
    "PUT,/policy?policy,403 AccessDenied",
    "DELETE,/policy?policy,403 AccessDenied"
  })
  void a_policy_can_allow_another_account(String method, String target, String outcome) {
    set(
        statement(
            "Allow",
            "{'AWS':'arn:aws:iam::" + TestStore.OTHER + ":root'}",
            "'s3:Get*'",
            "policy",
            "policy/*"));
    assertThat(other.send(method, target, new byte[0]).outcome()).isEqualTo(outcome);
    assertThat(anonymous.send("GET", "/policy/open/a", new byte[0]).outcome())
        .isEqualTo("403 AccessDenied");
  }

  @Test
  void delete_objects_authorizes_each_key() {
    set(
        statement(
            "Allow",
            "{'CanonicalUser':'" + TestStore.OTHER + "'}",
            "'s3:DeleteObject'",
            "policy/mass/yes/*"));
    assertThat(root.put("/policy/mass/yes/1", "x").status()).isEqualTo(200);
    assertThat(root.put("/policy/mass/no/1", "x").status()).isEqualTo(200);
    var body =
        "<Delete><Object><Key>mass/yes/1</Key></Object><Object><Key>mass/no/1</Key></Object>"
            + "</Delete>";
    var md5 = "content-md5: " + md5(body);
    var response = other.post("/policy?delete", body, md5);
    assertThat(response.status()).isEqualTo(200);
    assertThat(response.text()).contains("<Deleted><Key>mass/yes/1</Key></Deleted>");
    assertThat(response.text()).contains("<Error><Key>mass/no/1</Key><Code>AccessDenied</Code>");
    assertThat(root.head("/policy/mass/yes/1").status()).isEqualTo(404);
    assertThat(root.head("/policy/mass/no/1").status()).isEqualTo(200);
    var none = anonymous.post("/policy?delete", body, md5);
    assertThat(none.text()).doesNotContain("<Deleted>");
    assertThat(root.head("/policy/mass/no/1").status()).isEqualTo(200);
  }

  private static String md5(String text) {
    try {
      return java.util.Base64.getEncoder()
          .encodeToString(
              java.security.MessageDigest.getInstance("MD5")
                  .digest(text.getBytes(java.nio.charset.StandardCharsets.UTF_8)));
    } catch (java.security.NoSuchAlgorithmException missing) {
      throw new IllegalStateException(missing);
    }
  }

  @Test
  void a_copy_requires_permissions_on_source_and_target() {
    assertThat(other.put("/mine", "").status()).isEqualTo(200);
    var source = "x-amz-copy-source: /policy/open/a";
    assertThat(other.put("/mine/a", "", source).outcome()).isEqualTo("403 AccessDenied");
    set(statement("Allow", "{'AWS':'" + TestStore.OTHER + "'}", "'s3:GetObject'", "policy/open/*"));
    assertThat(other.put("/mine/a", "", source).status()).isEqualTo(200);
    assertThat(other.put("/policy/open/c", "", source).outcome()).isEqualTo("403 AccessDenied");
    assertThat(other.put("/mine/a", "", "x-amz-copy-source: /policy/closed/a").outcome())
        .isEqualTo("403 AccessDenied");
  }

  @Test
  void deny_applies_to_the_owner_except_for_policy_actions() {
    set(statement("Deny", "'*'", "'s3:*'", "policy", "policy/*"));
    assertThat(root.get("/policy/open/a").outcome()).isEqualTo("403 AccessDenied");
    assertThat(root.get("/policy?tagging").outcome()).isEqualTo("403 AccessDenied");
    assertThat(root.get("/policy?policy").status()).isEqualTo(200);
    set(READ_OPEN);
    assertThat(root.get("/policy/open/a").status()).isEqualTo(200);
    set(statement("Deny", "'*'", "'s3:*'", "policy", "policy/*"));
    assertThat(root.delete("/policy?policy").status()).isEqualTo(204);
    assertThat(root.get("/policy/open/a").status()).isEqualTo(200);
  }

  @Test
  void deny_overrides_allow() {
    set(READ_OPEN, statement("Deny", "'*'", "'s3:GetObject'", "policy/open/b*"));
    assertThat(root.put("/policy/open/b", "x").status()).isEqualTo(200);
    assertThat(anonymous.get("/policy/open/a").status()).isEqualTo(200);
    assertThat(anonymous.get("/policy/open/b").outcome()).isEqualTo("403 AccessDenied");
    assertThat(root.get("/policy/open/b").outcome()).isEqualTo("403 AccessDenied");
  }

  private static String block(String... names) {
    var all = new StringBuilder("<PublicAccessBlockConfiguration>");
    for (var name : names) {
      all.append("<" + name + ">true</" + name + ">");
    }
    return all + "</PublicAccessBlockConfiguration>";
  }

  @Test
  void a_new_bucket_refuses_a_public_policy() {
    var text = policy(statement("Allow", "'*'", "'s3:GetObject'", "closed/*"));
    assertThat(root.put("/closed?policy", text).outcome()).isEqualTo("403 AccessDenied");
    assertThat(root.get("/closed?policy").outcome()).isEqualTo("404 NoSuchBucketPolicy");
    assertThat(
            root.put(
                    "/closed?policy",
                    policy(
                        statement(
                            "Allow",
                            "{'AWS':'" + TestStore.OTHER + "'}",
                            "'s3:GetObject'",
                            "closed/*")))
                .status())
        .isEqualTo(204);
  }

  @Test
  void restrict_public_buckets_limits_a_public_policy_to_the_owner() {
    set(
        READ_OPEN,
        statement("Allow", "{'AWS':'" + TestStore.OTHER + "'}", "'s3:GetObject'", "policy/*"));
    assertThat(other.get("/policy/closed/a").status()).isEqualTo(200);
    assertThat(root.put("/policy?publicAccessBlock", block("RestrictPublicBuckets")).status())
        .isEqualTo(200);
    assertThat(anonymous.get("/policy/open/a").outcome()).isEqualTo("403 AccessDenied");
    assertThat(other.get("/policy/closed/a").outcome()).isEqualTo("403 AccessDenied");
    assertThat(root.get("/policy/open/a").status()).isEqualTo(200);
    assertThat(root.put("/policy?publicAccessBlock", block("BlockPublicPolicy")).status())
        .isEqualTo(200);
    assertThat(anonymous.get("/policy/open/a").status()).isEqualTo(200);
    assertThat(root.put("/policy?policy", policy(READ_OPEN)).outcome())
        .isEqualTo("403 AccessDenied");
  }

  @Test
  void a_changed_policy_applies_to_the_next_request() {
    for (int i = 0; i < 20; i++) {
      set(READ_OPEN);
      assertThat(anonymous.get("/policy/open/a").status()).isEqualTo(200);
      assertThat(root.delete("/policy?policy").status()).isEqualTo(204);
      assertThat(anonymous.get("/policy/open/a").status()).isEqualTo(403);
    }
  }

  @Test
  void an_unreadable_policy_denies_access() throws IOException {
    assertThat(root.put("/unreadable", "").status()).isEqualTo(200);
    assertThat(root.put("/unreadable/a", "x").status()).isEqualTo(200);
    var bucket =
        store.index.query(new Query.FindBucket(new BucketName("unreadable"))).orElseThrow();
    store.index.submit(new Command.PutDocument(bucket.id(), Policy.KIND.name(), "{\"Stat"));
    for (var http : List.of(anonymous, other, root)) {
      assertThat(http.get("/unreadable/a").outcome()).isEqualTo("503 ServiceUnavailable");
    }
  }

  @Test
  void an_invalid_signature_does_not_become_an_anonymous_request() {
    set(READ_OPEN);
    var stranger = SignedHttp.as(store, TestStore.ACCESS_KEY, "wrong");
    assertThat(stranger.get("/policy/open/a").outcome()).isEqualTo("403 SignatureDoesNotMatch");
    var unknown = SignedHttp.as(store, "AKIANOBODY0000000000", "wrong");
    assertThat(unknown.get("/policy/open/a").outcome()).isEqualTo("403 InvalidAccessKeyId");
    for (var query :
        List.of(
            "X-Amz-Signature=aa",
            "X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=x&X-Amz-Date=20200101T000000Z"
                + "&X-Amz-Expires=1&X-Amz-SignedHeaders=host&X-Amz-Signature=aa")) {
      assertThat(anonymous.get("/policy/open/a?" + query).status()).isIn(400, 403);
    }
  }

  // Conditions.

  private static String when(String condition, String statement) {
    return statement.substring(0, statement.length() - 1) + ",'Condition':" + condition + "}";
  }

  @Test
  void a_policy_can_require_a_client_address_that_no_header_replaces() {
    set(when("{'IpAddress':{'aws:SourceIp':'127.0.0.0/8'}}", READ_OPEN));
    assertThat(anonymous.get("/policy/open/a").status()).isEqualTo(200);
    set(when("{'IpAddress':{'aws:SourceIp':'192.0.2.0/24'}}", READ_OPEN));
    assertThat(anonymous.get("/policy/open/a").outcome()).isEqualTo("403 AccessDenied");
    for (var header :
        List.of(
            "x-forwarded-for: 192.0.2.1",
            "forwarded: for=192.0.2.1",
            "x-real-ip: 192.0.2.1",
            "client-ip: 192.0.2.1")) {
      assertThat(anonymous.get("/policy/open/a", header).outcome()).isEqualTo("403 AccessDenied");
    }
  }

  @Test
  @OneServerOnly("it needs plain HTTP")
  void a_policy_can_require_tls_that_no_header_replaces() {
    set(when("{'Bool':{'aws:SecureTransport':'true'}}", READ_OPEN));
    for (var header :
        List.of("x-forwarded-proto: https", "forwarded: proto=https", "x-forwarded-ssl: on")) {
      assertThat(anonymous.get("/policy/open/a", header).outcome()).isEqualTo("403 AccessDenied");
    }
  }

  @Test
  void a_policy_can_limit_listings_to_a_prefix() {
    set(
        when(
            "{'StringLike':{'s3:prefix':'open/*'}}",
            statement("Allow", "'*'", "'s3:ListBucket'", "policy")));
    assertThat(anonymous.get("/policy?list-type=2&prefix=open/").status()).isEqualTo(200);
    assertThat(anonymous.get("/policy?list-type=2&prefix=closed/").status()).isEqualTo(403);
    assertThat(anonymous.get("/policy?list-type=2").status()).isEqualTo(403);
  }

  @Test
  void a_policy_can_require_tags_in_headers_and_documents() {
    assertThat(root.put("/policy/tagged", "x").status()).isEqualTo(200);
    set(
        when(
            "{'StringNotEquals':{'s3:RequestObjectTag/team':'red'}}",
            statement("Deny", "'*'", "'s3:PutObjectTagging'", "policy/*")));
    for (var team : List.of("red", "blue")) {
      int status = team.equals("red") ? 200 : 403;
      assertThat(root.put("/policy/tagged", "x", "x-amz-tagging: team=" + team).status())
          .isEqualTo(status);
      var document =
          "<Tagging><TagSet><Tag><Key>team</Key><Value>"
              + team
              + "</Value></Tag></TagSet></Tagging>";
      assertThat(root.put("/policy/tagged?tagging", document).status()).isEqualTo(status);
      assertThat(anonymous.put("/policy/tagged?tagging", document).status()).isEqualTo(403);
    }
  }

  @Test
  void escapes_in_a_copy_source_do_not_avoid_a_condition() {
    set(
        when(
            "{'StringLike':{'s3:x-amz-copy-source':'policy/closed/*'}}",
            statement("Deny", "'*'", "'s3:PutObject'", "policy/*")));
    for (var source : List.of("policy/closed/a", "/policy/closed/a", "/policy/%63losed%2Fa")) {
      assertThat(root.put("/policy/copy", "", "x-amz-copy-source: " + source).outcome())
          .isEqualTo("403 AccessDenied");
    }
    assertThat(root.put("/policy/copy", "", "x-amz-copy-source: /policy/open/a").status())
        .isEqualTo(200);
  }

  @Test
  void a_policy_for_fixed_networks_is_not_public() {
    var narrow = when("{'IpAddress':{'aws:SourceIp':'10.0.0.0/8'}}", READ_OPEN);
    set(narrow);
    assertThat(root.get("/policy?policyStatus").element("IsPublic")).isEqualTo("false");
    set(when("{'IpAddress':{'aws:SourceIp':'0.0.0.0/1'}}", READ_OPEN));
    assertThat(root.get("/policy?policyStatus").element("IsPublic")).isEqualTo("true");
    assertThat(root.put("/policy?publicAccessBlock", block("BlockPublicPolicy")).status())
        .isEqualTo(200);
    set(narrow);
  }

  @Test
  void a_policy_can_test_the_tags_of_stored_objects() {
    set(when("{'StringEquals':{'s3:ExistingObjectTag/status':'public'}}", READ_OPEN));
    var anonymous = SignedHttp.anonymous(store);
    assertThat(root.put("/policy/open/tagged", "x", "x-amz-tagging: status=public").status())
        .isEqualTo(200);
    assertThat(root.put("/policy/open/untagged", "x").status()).isEqualTo(200);
    assertThat(anonymous.get("/policy/open/tagged").status()).isEqualTo(200);
    assertThat(anonymous.get("/policy/open/untagged").outcome()).isEqualTo("403 AccessDenied");
    assertThat(anonymous.get("/policy/open/missing").outcome()).isEqualTo("403 AccessDenied");
    assertThat(root.delete("/policy/open/tagged?tagging").status()).isEqualTo(204);
    assertThat(anonymous.get("/policy/open/tagged").outcome()).isEqualTo("403 AccessDenied");
  }

  @Test
  void a_policy_can_test_the_tags_of_its_bucket_if_they_control_access() {
    set(when("{'StringEquals':{'aws:ResourceTag/stage':'open'}}", READ_OPEN));
    var anonymous = SignedHttp.anonymous(store);
    var tags = "<Tagging><TagSet><Tag><Key>stage</Key><Value>open</Value></Tag></TagSet></Tagging>";
    assertThat(root.put("/policy/open/by-stage", "x").status()).isEqualTo(200);
    assertThat(root.put("/policy?tagging", tags).status()).isEqualTo(200);
    assertThat(anonymous.get("/policy/open/by-stage").outcome()).isEqualTo("403 AccessDenied");
    for (var status : List.of("Enabled", "Disabled")) {
      var document = "<AbacStatus><Status>" + status + "</Status></AbacStatus>";
      assertThat(root.put("/policy?abac", document).status()).isEqualTo(200);
      assertThat(root.get("/policy?abac").element("Status")).isEqualTo(status);
      assertThat(anonymous.get("/policy/open/by-stage").status())
          .isEqualTo(status.equals("Enabled") ? 200 : 403);
    }
  }

  /** Clients send these headers when they create an upload, and cannot send them with its parts. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "'Null':{'s3:x-amz-server-side-encryption':'true'}|x-amz-server-side-encryption: AES256",
        "'StringNotEquals':{'s3:x-amz-server-side-encryption':'AES256'}|x-amz-server-side-encryption:"
            + " AES256",
        "'StringNotEquals':{'s3:x-amz-storage-class':'STANDARD'}|x-amz-storage-class: STANDARD",
        "'StringNotEquals':{'s3:x-amz-acl':'bucket-owner-full-control'}|x-amz-acl:"
            + " bucket-owner-full-control",
        "'StringNotEquals':{'s3:RequestObjectTag/team':'red'}|x-amz-tagging: team=red",
        "'StringNotEquals':{'s3:x-amz-website-redirect-location':'/a'}|x-amz-website-redirect-location:"
            + " /a"
      })
  void parts_have_the_attributes_of_their_upload(String condition, String header) {
    assertThat(root.post("/policy/before?uploads", "").status()).isEqualTo(200);
    var earlier = root.post("/policy/before?uploads", "").element("UploadId");
    set(when("{" + condition + "}", statement("Deny", "'*'", "'s3:PutObject'", "policy/*")));
    assertThat(root.post("/policy/parts?uploads", "").outcome()).isEqualTo("403 AccessDenied");
    assertThat(root.put("/policy/before?partNumber=1&uploadId=" + earlier, "x").outcome())
        .isEqualTo("403 AccessDenied");

    var upload = root.post("/policy/parts?uploads", "", header).element("UploadId");
    var part = "/policy/parts?partNumber=%d&uploadId=" + upload;
    var first = root.put(part.formatted(1), "x".repeat(5 << 20));
    assertThat(first.status()).as(first.text()).isEqualTo(200);
    var second = root.put(part.formatted(2), "", "x-amz-copy-source: /policy/open/a");
    assertThat(second.status()).as(second.text()).isEqualTo(200);
    var document =
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>%s</ETag></Part>"
                .formatted(first.header("etag"))
            + "<Part><PartNumber>2</PartNumber><ETag>%s</ETag></Part></CompleteMultipartUpload>"
                .formatted(second.element("ETag"));
    var completed = root.post("/policy/parts?uploadId=" + upload, document);
    assertThat(completed.status()).as(completed.text()).isEqualTo(200);
  }

  @Test
  void parts_of_a_locked_upload_have_its_lock() {
    assertThat(root.put("/locking", "", "x-amz-bucket-object-lock-enabled: true").status())
        .isEqualTo(200);
    var deny =
        when(
            "{'NumericGreaterThan':{'s3:object-lock-remaining-retention-days':'10'}}",
            statement("Deny", "'*'", "'s3:PutObject'", "locking/*"));
    var mustLock =
        when(
            "{'StringNotEquals':{'s3:object-lock-mode':'GOVERNANCE'}}",
            statement("Deny", "'*'", "'s3:PutObject'", "locking/*"));
    assertThat(root.put("/locking?policy", policy(deny, mustLock)).status()).isEqualTo(204);
    var until = Instant.now().plus(Duration.ofDays(2)).truncatedTo(ChronoUnit.SECONDS);
    var upload =
        root.post(
                "/locking/k?uploads",
                "",
                "x-amz-object-lock-mode: GOVERNANCE",
                "x-amz-object-lock-retain-until-date: " + until)
            .element("UploadId");
    assertThat(root.put("/locking/k?partNumber=1&uploadId=" + upload, "x").status()).isEqualTo(200);
  }

  @Test
  void a_policy_that_locks_its_author_out_must_be_confirmed() {
    try (var iam = store.iam()) {
      iam.createUser(r -> r.userName("author"));
      iam.attachUserPolicy(
          r -> r.userName("author").policyArn("arn:aws:iam::aws:policy/AmazonS3FullAccess"));
      var key = iam.createAccessKey(r -> r.userName("author")).accessKey();
      var author = SignedHttp.as(store, key.accessKeyId(), key.secretAccessKey());
      var arn = iam.getUser(r -> r.userName("author")).user().arn();
      for (var principal : List.of("'*'", "{'AWS':'" + arn + "'}")) {
        assertThat(root.delete("/policy?policy").status()).isEqualTo(204);
        var lockOut = policy(statement("Deny", principal, "'s3:PutBucketPolicy'", "policy"));
        var refused = author.put("/policy?policy", lockOut);
        assertThat(refused.outcome()).isEqualTo("403 AccessDenied");
        assertThat(refused.element("Message")).contains("x-amz-confirm-remove-self-bucket-access");
        assertThat(root.get("/policy?policy").outcome()).isEqualTo("404 NoSuchBucketPolicy");

        var confirmation = "x-amz-confirm-remove-self-bucket-access: true";
        assertThat(author.put("/policy?policy", lockOut, confirmation).status()).isEqualTo(204);
        assertThat(author.put("/policy?policy", policy(READ_OPEN)).outcome())
            .isEqualTo("403 AccessDenied");
      }
      // The root user can always repair it.
      assertThat(root.put("/policy?policy", policy(READ_OPEN)).status()).isEqualTo(204);
      assertThat(author.put("/policy?policy", policy(READ_OPEN)).status()).isEqualTo(204);
    }
  }

  @Test
  void a_condition_on_grants_sees_all_lines_of_a_repeated_header() {
    var owner = SignedHttp.root(store);
    owner.put("/repeated", "", "x-amz-object-ownership: ObjectWriter");
    owner.delete("/repeated?publicAccessBlock");
    var policy =
        """
        {"Statement": {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject",
         "Resource": "arn:aws:s3:::repeated/*",
         "Condition": {"StringLike": {"s3:x-amz-grant-read": "*AllUsers*"}}}}
        """;
    assertThat(owner.put("/repeated?policy", policy).status()).isEqualTo(204);
    var harmless = "x-amz-grant-read: id=" + TestStore.OTHER;
    var everyone = "x-amz-grant-read: uri=http://acs.amazonaws.com/groups/global/AllUsers";
    assertThat(owner.put("/repeated/k", "x", harmless).outcome()).isEqualTo("200");
    assertThat(owner.put("/repeated/k", "x", harmless, everyone).outcome())
        .isEqualTo("403 AccessDenied");
  }
}
