package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import ninebark.gateway.TestStore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.services.iam.IamClient;
import software.amazon.awssdk.services.s3.model.ObjectLockRule;

/** Requests that need other rights besides that of their own operation. */
class RequiredRightsTest {
  private static final String USER = "limited";
  private static final String NOTE = "?annotation&annotationName=note";
  private static final String MINIO = "user-agent: MinIO (linux; amd64) minio-go/v7";

  private static TestStore store;
  private static IamClient iam;
  private static SignedHttp root;
  private static SignedHttp user;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    iam = store.iam();
    root = SignedHttp.root(store);
    iam.createUser(r -> r.userName(USER));
    var key = iam.createAccessKey(r -> r.userName(USER)).accessKey();
    user = SignedHttp.as(store, key.accessKeyId(), key.secretAccessKey());
    assertThat(root.put("/rights", "").status()).isEqualTo(200);
  }

  @AfterAll
  static void close() {
    iam.close();
    store.close();
  }

  /** Allows all of S3 except one action on some resources, perhaps only under a condition. */
  private static void deny(String action, String resource, String condition) {
    var policy =
        """
        {"Version": "2012-10-17", "Statement": [
          {"Effect": "Allow", "Action": "s3:*", "Resource": "*"},
          {"Effect": "Deny", "Action": "%s", "Resource": "arn:aws:s3:::%s", "Condition": {%s}}]}
        """
            .formatted(action, resource, condition);
    iam.putUserPolicy(r -> r.userName(USER).policyName("own").policyDocument(policy));
  }

  @ParameterizedTest
  @CsvSource({
    "s3:GetObject, rights/secret/*, 403",
    "s3:DeleteObject, rights/secret/*, 403",
    "s3:PutObject, rights/mine/*, 403",
    "s3:GetObject, rights/other/*, 200",
  })
  void a_rename_needs_the_rights_to_read_delete_and_write(
      String denied, String resource, int status) {
    assertThat(root.put("/rights/secret/a", "x").status()).isEqualTo(200);
    deny(denied, resource, "");
    var source = "x-amz-rename-source: /rights/secret/a";
    assertThat(user.put("/rights/mine/a?renameObject", "", source).status()).isEqualTo(status);
  }

  @Test
  void only_a_condition_on_the_source_makes_the_deletion_of_a_rename_conditional() {
    var sourceEtag = root.put("/rights/from", "source").header("etag");
    var targetEtag = root.put("/rights/to", "target").header("etag");
    deny("s3:DeleteObject", "rights/*", "\"Null\": {\"s3:if-match\": \"true\"}");
    assertThat(rename("from", "to", "if-match: " + targetEtag)).isEqualTo(403);
    assertThat(rename("from", "to", "x-amz-rename-source-if-match: " + sourceEtag)).isEqualTo(200);
  }

  @ParameterizedTest
  @CsvSource({
    "s3:RequestObjectTag/class, secret, x-amz-tagging: class=secret",
    "s3:x-amz-storage-class, STANDARD_IA, x-amz-storage-class: STANDARD_IA",
    "s3:x-amz-website-redirect-location, /other, x-amz-website-redirect-location: /other",
  })
  void a_rename_is_decided_with_the_attributes_that_it_moves(
      String key, String value, String header) {
    assertThat(root.put("/rights/with", "x", header).status()).isEqualTo(200);
    assertThat(root.put("/rights/without", "x").status()).isEqualTo(200);
    var test = ": {\"%s\": \"%s\"}".formatted(key, value);
    deny("s3:PutObject", "rights/to/*", "\"StringEquals\"" + test);
    assertThat(rename("with", "to/a")).isEqualTo(403);
    deny("s3:PutObject", "rights/to/*", "\"StringNotEquals\"" + test);
    assertThat(rename("without", "to/a", header)).isIn(403, 501);
    assertThat(rename("with", "to/a")).isEqualTo(200);
  }

  @ParameterizedTest
  @CsvSource({"s3:GetObjectTagging, rights/tagged", "s3:PutObjectTagging, rights/to/*"})
  void a_rename_needs_the_rights_for_the_tags_that_it_moves(String denied, String resource) {
    assertThat(root.put("/rights/tagged", "x", "x-amz-tagging: a=1").status()).isEqualTo(200);
    deny(denied, resource, "");
    assertThat(rename("tagged", "to/b")).isEqualTo(403);
    assertThat(root.put("/rights/tagged", "x").status()).isEqualTo(200);
    assertThat(rename("tagged", "to/b")).isEqualTo(200);
  }

  @ParameterizedTest
  @CsvSource({"s3:GetObjectAnnotation, rights/noted", "s3:PutObjectAnnotation, rights/to/*"})
  void a_rename_needs_the_rights_for_the_annotations_that_it_moves(String denied, String resource) {
    assertThat(root.put("/rights/noted", "x").status()).isEqualTo(200);
    assertThat(root.put("/rights/noted" + NOTE, "secret").status()).isEqualTo(200);
    deny(denied, resource, "");
    assertThat(rename("noted", "to/n")).isEqualTo(403);
    assertThat(root.put("/rights/noted", "x").status()).isEqualTo(200);
    assertThat(rename("noted", "to/n")).isEqualTo(200);
  }

  @Test
  void a_rename_needs_the_right_for_the_acl_that_it_moves() {
    assertThat(root.put("/shared", "", "x-amz-object-ownership: ObjectWriter").status())
        .isEqualTo(200);
    var grant = "x-amz-grant-read: id=" + TestStore.OTHER.value();
    var source = "x-amz-rename-source: /shared/own";
    deny("s3:PutObjectAcl", "shared/closed/*", "");
    assertThat(user.put("/shared/own", "x", grant).status()).isEqualTo(200);
    assertThat(user.put("/shared/closed/a?renameObject", "", source).status()).isEqualTo(403);
    assertThat(user.put("/shared/open/a?renameObject", "", source).status()).isEqualTo(200);
    assertThat(user.put("/shared/own", "x").status()).isEqualTo(200);
    assertThat(user.put("/shared/closed/a?renameObject", "", source).status()).isEqualTo(200);
  }

  @ParameterizedTest
  @CsvSource({
    "s3:PutObjectLegalHold, hold, x-amz-object-lock-legal-hold: ON",
    "s3:PutObjectRetention, mode, x-amz-object-lock-mode: COMPLIANCE;x-amz-object-lock-retain-until-date: SOON",
    "s3:PutObjectRetention, time, x-amz-object-lock-mode: GOVERNANCE;x-amz-object-lock-retain-until-date: 2999-01-01T00:00:00Z",
  })
  void a_rename_needs_the_right_for_a_lock_beyond_the_default(
      String denied, String name, String lock) {
    var bucket = "/locked-" + name;
    assertThat(root.put(bucket, "", "x-amz-bucket-object-lock-enabled: true").status())
        .isEqualTo(200);
    try (var sdk = store.sdk()) {
      var rule =
          ObjectLockRule.builder().defaultRetention(it -> it.mode("GOVERNANCE").days(2)).build();
      sdk.putObjectLockConfiguration(r ->
          r.bucket(bucket.substring(1))
              .objectLockConfiguration(it -> it.objectLockEnabled("Enabled").rule(rule)));
    }
    var digest = "content-md5: ndTkYSaMgDT1yFZOFVxnpg==";
    var headers =
        (digest + ";" + lock)
            .replace("SOON", Instant.now().plus(Duration.ofDays(1)) + "")
            .split(";", -1);
    var source = "x-amz-rename-source: " + bucket + "/a";
    deny(denied, "locked-*/closed/*", "");

    assertThat(root.put(bucket + "/a", "x", headers).status()).isEqualTo(200);
    assertThat(user.put(bucket + "/closed/a?renameObject", "", source).status()).isEqualTo(403);
    assertThat(user.put(bucket + "/open/a?renameObject", "", source).status()).isEqualTo(200);
    assertThat(root.put(bucket + "/a", "x", digest).status()).isEqualTo(200);
    assertThat(user.put(bucket + "/closed/a?renameObject", "", source).status()).isEqualTo(200);
  }

  @Test
  void a_denial_by_the_tags_of_an_object_holds_for_its_annotations() {
    assertThat(root.put("/rights/classified", "x", "x-amz-tagging: class=secret").status())
        .isEqualTo(200);
    assertThat(root.put("/rights/ordinary", "x").status()).isEqualTo(200);
    deny("s3:*", "rights/*", "\"StringEquals\": {\"s3:ExistingObjectTag/class\": \"secret\"}");
    assertThat(useAnnotations("/rights/classified", "")).containsOnly(403);
    assertThat(useAnnotations("/rights/ordinary", "")).containsExactly(200, 200, 200, 204);
  }

  @Test
  void the_annotations_of_a_version_need_the_rights_for_versions() {
    TestBuckets.makeVersioned(store, root, "history");
    var version = "&versionId=" + root.put("/history/a", "old").header("x-amz-version-id");
    assertThat(root.put("/history/a", "new").status()).isEqualTo(200);
    deny("s3:*ObjectVersion*", "history/*", "");
    assertThat(useAnnotations("/history/a", version)).containsOnly(403);
    assertThat(useAnnotations("/history/a", "")).containsExactly(200, 200, 200, 204);
    deny("s3:*ObjectAnnotation*", "history/*", "");
    assertThat(useAnnotations("/history/a", version)).containsExactly(200, 200, 200, 204);
  }

  /** Writes, reads, lists and deletes an annotation, and returns each status. */
  private static List<Integer> useAnnotations(String path, String version) {
    return List.of(
        user.put(path + NOTE + version, "text").status(),
        user.get(path + NOTE + version).status(),
        user.get(path + "?annotation" + version).status(),
        user.send("DELETE", path + NOTE + version, new byte[0]).status());
  }

  @Test
  void a_rename_can_satisfy_a_policy_that_forbids_overwriting() {
    assertThat(root.put("/rights/once", "x").status()).isEqualTo(200);
    deny("s3:PutObject", "rights/*", "\"Null\": {\"s3:if-none-match\": \"true\"}");
    assertThat(rename("once", "to/once")).isEqualTo(403);
    assertThat(rename("once", "to/once", "if-none-match: *")).isEqualTo(200);
  }

  private static int rename(String source, String target, String... headers) {
    var all =
        Stream.concat(Stream.of("x-amz-rename-source: /rights/" + source), Stream.of(headers));
    return user.put("/rights/" + target + "?renameObject", "", all.toArray(String[]::new)).status();
  }

  @Test
  void a_copy_is_decided_with_the_tags_that_it_gets() {
    var tag = "x-amz-tagging: class=secret";
    assertThat(root.put("/rights/secret", "x", tag).status()).isEqualTo(200);
    assertThat(root.put("/rights/plain", "x").status()).isEqualTo(200);
    var source = "x-amz-copy-source: /rights/";
    var test = ": {\"s3:RequestObjectTag/class\": \"secret\"}";
    deny("s3:PutObject", "rights/to/*", "\"StringEquals\"" + test);
    assertThat(user.put("/rights/to/c", "", source + "secret").status()).isEqualTo(403);
    assertThat(user.put("/rights/to/c", "", source + "plain").status()).isEqualTo(200);
    deny("s3:PutObject", "rights/to/*", "\"StringNotEquals\"" + test);
    // Without the directive, the header has no effect.
    assertThat(user.put("/rights/to/c", "", source + "plain", tag).status()).isEqualTo(403);
    var directive = "x-amz-tagging-directive: REPLACE";
    assertThat(user.put("/rights/to/c", "", source + "plain", tag, directive).status())
        .isEqualTo(200);
  }

  @ParameterizedTest
  @CsvSource({
    "s3:PutBucketAcl, x-amz-acl: private",
    "s3:PutBucketOwnershipControls, x-amz-object-ownership: ObjectWriter",
    "s3:PutBucketObjectLockConfiguration, x-amz-bucket-object-lock-enabled: true",
    "s3:PutBucketVersioning, x-amz-bucket-object-lock-enabled: true",
  })
  void a_new_bucket_needs_the_rights_for_its_settings(String denied, String header) {
    var name = "/created-" + denied.replaceAll("[^A-Z]", "").toLowerCase(Locale.ROOT);
    deny(denied, "*", "");
    assertThat(user.put(name, "", header).outcome()).isEqualTo("403 AccessDenied");
    assertThat(user.put(name, "").status()).isEqualTo(200);
  }

  @Test
  void who_may_not_remove_a_public_access_block_creates_no_bucket_without_one() {
    deny("s3:PutBucketPublicAccessBlock", "*", "");
    assertThat(user.put("/with-block", "", MINIO).status()).isEqualTo(200);
    assertThat(root.get("/with-block?publicAccessBlock").status()).isEqualTo(200);
    deny("s3:GetObject", "*", "");
    assertThat(user.put("/without-block", "", MINIO).status()).isEqualTo(200);
    assertThat(root.get("/without-block?publicAccessBlock").status()).isEqualTo(404);
  }

  @Test
  void policies_can_test_the_tags_that_a_bucket_gets() {
    var tag = "<Tag><Key>team</Key><Value>%s</Value></Tag>";
    var tags = "<Tagging><TagSet>" + tag + "</TagSet></Tagging>";
    var configuration =
        "<CreateBucketConfiguration><Tags>" + tag + "</Tags></CreateBucketConfiguration>";
    var notBlue = "\"StringNotEquals\": {\"aws:RequestTag/team\": \"blue\"}";
    var forged = "x-amz-tagging: team=blue";

    deny("s3:PutBucketTagging", "rights", notBlue);
    assertThat(user.put("/rights?tagging", tags.formatted("red")).status()).isEqualTo(403);
    assertThat(user.put("/rights?tagging", tags.formatted("red"), forged).status())
        .isNotEqualTo(200);
    assertThat(user.put("/rights?tagging", tags.formatted("blue")).status()).isEqualTo(200);

    deny("s3:CreateBucket", "*", notBlue);
    for (var body : List.of("", configuration.formatted("red"))) {
      assertThat(user.put("/tagged", body).status()).isEqualTo(403);
      assertThat(user.put("/tagged", body, forged).status()).isNotEqualTo(200);
    }
    assertThat(user.put("/tagged", configuration.formatted("blue")).status()).isEqualTo(200);
  }

  @Test
  void policies_can_test_the_region_and_the_acl_that_a_bucket_gets() {
    var body =
        "<CreateBucketConfiguration><LocationConstraint>%s</LocationConstraint></CreateBucketConfiguration>";
    for (var key : List.of("s3:LocationConstraint", "aws:RequestedRegion")) {
      deny("s3:CreateBucket", "*", "\"StringNotEquals\": {\"" + key + "\": \"eu-west-1\"}");
      var name = "/in-" + key.substring(key.indexOf(':') + 1).toLowerCase(Locale.ROOT);
      assertThat(user.put(name, body.formatted("eu-west-2")).status()).isEqualTo(403);
      assertThat(user.put(name, "", "x-amz-bucket-region: eu-west-1").status()).isNotEqualTo(200);
      assertThat(user.put(name, body.formatted("eu-west-1")).status()).isEqualTo(200);
    }
    deny("s3:ListBucket", "*", "\"StringEquals\": {\"aws:RequestedRegion\": \"eu-west-1\"}");
    assertThat(user.get("/in-requestedregion").status()).isEqualTo(403);
    assertThat(user.get("/rights").status()).isEqualTo(200);

    for (var action : List.of("s3:CreateBucket", "s3:PutBucketAcl")) {
      deny(action, "*", "\"StringNotEquals\": {\"s3:x-amz-acl\": \"private\"}");
      assertThat(user.put("/with-acl", "", "x-amz-acl: public-read").outcome())
          .isEqualTo("403 AccessDenied");
      assertThat(user.put("/with-acl", "", "x-amz-acl: private").status()).isEqualTo(200);
    }
  }

  @ParameterizedTest
  @CsvSource({"true, 200", "false, 403"})
  void the_expected_owner_may_be_the_number_of_the_account(boolean isOwner, int status) {
    var number = (isOwner ? TestStore.ROOT : TestStore.OTHER).number();
    assertThat(root.get("/rights", "x-amz-expected-bucket-owner: " + number).status())
        .isEqualTo(status);
  }
}
