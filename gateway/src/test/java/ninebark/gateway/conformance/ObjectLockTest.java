package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import ninebark.gateway.TestStore;
import ninebark.gateway.protocol.request.S3Operation;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.ObjectLockLegalHoldStatus;
import software.amazon.awssdk.services.s3.model.ObjectLockMode;
import software.amazon.awssdk.services.s3.model.ObjectLockRetentionMode;

/** Object Lock: retention, legal holds and default retention. */
@Covers({
  S3Operation.GET_OBJECT_LOCK_CONFIGURATION,
  S3Operation.PUT_OBJECT_LOCK_CONFIGURATION,
  S3Operation.GET_OBJECT_RETENTION,
  S3Operation.PUT_OBJECT_RETENTION,
  S3Operation.GET_OBJECT_LEGAL_HOLD,
  S3Operation.PUT_OBJECT_LEGAL_HOLD
})
@Tag("split")
class ObjectLockTest {
  /** A date after the end of every test. */
  private static final Instant SOON = Instant.parse("2120-01-01T00:00:00Z");

  private static final Instant LATER = SOON.plus(1, ChronoUnit.DAYS);
  private static final String BYPASS = "x-amz-bypass-governance-retention: true";
  private static final String ON = "<LegalHold><Status>ON</Status></LegalHold>";
  private static final String OFF = "<LegalHold><Status>OFF</Status></LegalHold>";

  private static TestStore store;
  private static SignedHttp http;
  private static int buckets;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    http = SignedHttp.root(store);
  }

  @AfterAll
  static void close() {
    store.close();
  }

  private static String plain() {
    var name = "bucket-" + ++buckets;
    TestBuckets.make(http, name);
    return "/" + name;
  }

  private static String locking() {
    var name = "bucket-" + ++buckets;
    var response = http.put("/" + name, "", "x-amz-bucket-object-lock-enabled: true");
    assertThat(response.status()).isEqualTo(200);
    return "/" + name;
  }

  private static String put(String target, String... headers) {
    var all = new ArrayList<>(List.of(headers));
    all.add("content-md5: " + md5("x"));
    var response = http.put(target, "x", all.toArray(String[]::new));
    assertThat(response.status()).as(response.text()).isEqualTo(200);
    return response.header("x-amz-version-id");
  }

  private static String md5(String body) {
    try {
      return Base64.getEncoder()
          .encodeToString(
              MessageDigest.getInstance("MD5").digest(body.getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException missing) {
      throw new IllegalStateException(missing);
    }
  }

  private static SignedHttp.Response set(String target, String document, String... headers) {
    var all = new ArrayList<>(List.of(headers));
    all.add("content-md5: " + md5(document));
    return http.put(target, document, all.toArray(String[]::new));
  }

  private static String retention(String mode, Instant until) {
    return "<Retention><Mode>"
        + mode
        + "</Mode><RetainUntilDate>"
        + until
        + "</RetainUntilDate></Retention>";
  }

  @Test
  void a_bucket_created_with_object_lock_is_versioned() {
    var bucket = locking();
    assertThat(http.get(bucket + "?object-lock").element("ObjectLockEnabled")).isEqualTo("Enabled");
    assertThat(http.get(bucket + "?versioning").element("Status")).isEqualTo("Enabled");
  }

  @Test
  void a_bucket_without_object_lock_has_no_lock_configuration() {
    assertThat(http.get(plain() + "?object-lock").outcome())
        .isEqualTo("404 ObjectLockConfigurationNotFoundError");
  }

  @Test
  void object_lock_can_be_enabled_for_versioned_buckets_only() {
    var bucket = plain();
    var document =
        "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>";
    assertThat(set(bucket + "?object-lock", document).outcome())
        .isEqualTo("409 InvalidBucketState");
    http.put(
        bucket + "?versioning",
        "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
    assertThat(set(bucket + "?object-lock", document).status()).isEqualTo(200);
    assertThat(
            http.put(
                    bucket + "?versioning",
                    "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>")
                .outcome())
        .isEqualTo("409 InvalidBucketState");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "<Mode>GOVERNANCE</Mode><Days>1</Days>|200",
        "<Mode>COMPLIANCE</Mode><Years>2</Years>|200",
        "<Mode>COMPLIANCE</Mode><Years>100</Years>|200",
        "<Mode>COMPLIANCE</Mode><Years>101</Years>|400 InvalidRetentionPeriod",
        "<Mode>GOVERNANCE</Mode><Days>0</Days>|400 InvalidRetentionPeriod",
        "<Mode>GOVERNANCE</Mode><Days>-1</Days>|400 InvalidRetentionPeriod",
        "<Mode>GOVERNANCE</Mode><Days>36501</Days>|400 InvalidRetentionPeriod",
        "<Mode>GOVERNANCE</Mode><Days>1</Days><Years>1</Years>|400 MalformedXML",
        "<Mode>GOVERNANCE</Mode>|400 MalformedXML",
        "<Days>1</Days>|400 MalformedXML",
        "<Mode>governance</Mode><Days>1</Days>|400 MalformedXML",
        "<Mode>GOVERNANCE</Mode><Days>x</Days>|400 MalformedXML",
      })
  void an_invalid_default_retention_is_refused(String retention, String outcome) {
    var bucket = locking();
    var response =
        set(
            bucket + "?object-lock",
            "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>"
                + "<DefaultRetention>"
                + retention
                + "</DefaultRetention></Rule></ObjectLockConfiguration>");
    assertThat(response.status() == 200 ? "200" : response.outcome()).isEqualTo(outcome);
    boolean kept = http.get(bucket + "?object-lock").text().contains("<DefaultRetention>");
    assertThat(kept).isEqualTo(response.status() == 200);
  }

  @Test
  void the_default_retention_applies_unless_the_request_sets_one() {
    var bucket = locking();
    set(
        bucket + "?object-lock",
        "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>"
            + "<DefaultRetention><Mode>GOVERNANCE</Mode><Days>3</Days></DefaultRetention></Rule>"
            + "</ObjectLockConfiguration>");
    put(bucket + "/k");
    var head = http.head(bucket + "/k");
    assertThat(head.header("x-amz-object-lock-mode")).isEqualTo("GOVERNANCE");
    assertThat(Instant.parse(head.header("x-amz-object-lock-retain-until-date")))
        .isBetween(
            Instant.now().plus(71, ChronoUnit.HOURS), Instant.now().plus(73, ChronoUnit.HOURS));
    put(
        bucket + "/own",
        "x-amz-object-lock-mode: COMPLIANCE",
        "x-amz-object-lock-retain-until-date: " + SOON);
    assertThat(http.head(bucket + "/own").header("x-amz-object-lock-mode")).isEqualTo("COMPLIANCE");
  }

  @Test
  void a_lock_is_set_by_put_and_returned_by_reads() {
    var bucket = locking();
    put(
        bucket + "/k",
        "x-amz-object-lock-mode: GOVERNANCE",
        "x-amz-object-lock-retain-until-date: " + SOON,
        "x-amz-object-lock-legal-hold: ON");
    var head = http.head(bucket + "/k");
    assertThat(head.header("x-amz-object-lock-mode")).isEqualTo("GOVERNANCE");
    assertThat(Instant.parse(head.header("x-amz-object-lock-retain-until-date"))).isEqualTo(SOON);
    assertThat(head.header("x-amz-object-lock-legal-hold")).isEqualTo("ON");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "x-amz-object-lock-mode: GOVERNANCE||400 InvalidArgument",
        "x-amz-object-lock-retain-until-date: 2999-01-01T00:00:00Z||400 InvalidArgument",
        "x-amz-object-lock-mode: NONE|x-amz-object-lock-retain-until-date: 2999-01-01T00:00:00Z|400"
            + " InvalidArgument",
        "x-amz-object-lock-mode: GOVERNANCE|x-amz-object-lock-retain-until-date:"
            + " 2001-01-01T00:00:00Z|400 InvalidArgument",
        "x-amz-object-lock-mode: GOVERNANCE|x-amz-object-lock-retain-until-date: tomorrow|400"
            + " InvalidArgument",
        "x-amz-object-lock-legal-hold: true||400 InvalidArgument",
      })
  void invalid_lock_headers_are_refused_and_nothing_is_stored(
      String first, String second, String outcome) {
    var bucket = locking();
    var headers =
        second == null
            ? new String[] {first, "content-md5: " + md5("x")}
            : new String[] {first, second, "content-md5: " + md5("x")};
    assertThat(http.put(bucket + "/k", "x", headers).outcome()).isEqualTo(outcome);
    assertThat(http.get(bucket + "/k").outcome()).isEqualTo("404 NoSuchKey");
  }

  @Test
  void a_lock_requires_a_digest_of_the_body_or_tls_whatever_the_client_calls_itself() {
    var bucket = locking();
    var hold = "x-amz-object-lock-legal-hold: ON";
    var unsigned = "x-amz-content-sha256: UNSIGNED-PAYLOAD";
    for (var agent : List.of("user-agent: curl", "user-agent: MinIO (linux; amd64)")) {
      assertThat(http.put(bucket + "/k", "x", hold, unsigned, agent).outcome())
          .isEqualTo(TestStore.IS_SPLIT ? "200" : "400 InvalidRequest");
    }
    var otherHash = "x-amz-content-sha256: " + "0".repeat(64);
    assertThat(http.put(bucket + "/k", "x", hold, otherHash).outcome())
        .isEqualTo("400 XAmzContentSHA256Mismatch");
    assertThat(http.put(bucket + "/k", "x", hold, unsigned, "content-md5: " + md5("x")).outcome())
        .isEqualTo("200");
    assertThat(http.put(bucket + "/signed", "x", hold).outcome()).isEqualTo("200");
    assertThat(http.head(bucket + "/signed").header("x-amz-object-lock-legal-hold"))
        .isEqualTo("ON");
    assertThat(http.put(bucket + "/k?legal-hold", ON).outcome()).isEqualTo("400 InvalidRequest");
  }

  @Test
  void locks_are_refused_without_object_lock() {
    var bucket = plain();
    http.put(bucket + "/k", "x");
    assertThat(
            http.put(
                    bucket + "/l",
                    "x",
                    "content-md5: " + md5("x"),
                    "x-amz-object-lock-legal-hold: ON")
                .outcome())
        .isEqualTo("400 InvalidRequest");
    assertThat(set(bucket + "/k?retention", retention("GOVERNANCE", SOON)).outcome())
        .isEqualTo("400 InvalidRequest");
    assertThat(set(bucket + "/k?legal-hold", ON).outcome()).isEqualTo("400 InvalidRequest");
    assertThat(http.get(bucket + "/k?retention").outcome()).isEqualTo("400 InvalidRequest");
    assertThat(http.get(bucket + "/k?legal-hold").outcome()).isEqualTo("400 InvalidRequest");
  }

  @Test
  void a_legal_hold_prevents_deletion_by_anyone() {
    var bucket = locking();
    var version = put(bucket + "/k", "x-amz-object-lock-legal-hold: ON");
    assertThat(http.delete(bucket + "/k?versionId=" + version, BYPASS).outcome())
        .isEqualTo("403 AccessDenied");
    assertThat(set(bucket + "/k?legal-hold", OFF).status()).isEqualTo(200);
    assertThat(http.get(bucket + "/k?legal-hold").element("Status")).isEqualTo("OFF");
    assertThat(http.delete(bucket + "/k?versionId=" + version).status()).isEqualTo(204);
  }

  @Test
  void governance_retention_can_be_bypassed_with_permission() {
    var bucket = locking();
    var version = put(bucket + "/k");
    assertThat(set(bucket + "/k?retention", retention("GOVERNANCE", SOON)).status()).isEqualTo(200);
    assertThat(http.get(bucket + "/k?retention").element("Mode")).isEqualTo("GOVERNANCE");
    assertThat(http.delete(bucket + "/k?versionId=" + version).outcome())
        .isEqualTo("403 AccessDenied");
    assertThat(http.delete(bucket + "/k?versionId=" + version, BYPASS).status()).isEqualTo(204);
  }

  @Test
  void compliance_retention_cannot_be_bypassed() {
    var bucket = locking();
    var version = put(bucket + "/k");
    set(bucket + "/k?retention", retention("COMPLIANCE", LATER));
    assertThat(http.delete(bucket + "/k?versionId=" + version, BYPASS).outcome())
        .isEqualTo("403 AccessDenied");
    for (var weaker :
        List.of(
            retention("COMPLIANCE", SOON),
            retention("GOVERNANCE", LATER.plus(1, ChronoUnit.DAYS)),
            "<Retention/>")) {
      assertThat(set(bucket + "/k?retention", weaker, BYPASS).outcome())
          .as(weaker)
          .isEqualTo("403 AccessDenied");
    }
    var longer = LATER.plus(5, ChronoUnit.DAYS);
    assertThat(set(bucket + "/k?retention", retention("COMPLIANCE", longer)).status())
        .isEqualTo(200);
    assertThat(Instant.parse(http.get(bucket + "/k?retention").element("RetainUntilDate")))
        .isEqualTo(longer);
  }

  @Test
  void shortening_governance_retention_requires_bypass() {
    var bucket = locking();
    put(bucket + "/k");
    set(bucket + "/k?retention", retention("GOVERNANCE", SOON));
    assertThat(set(bucket + "/k?retention", retention("GOVERNANCE", LATER)).status())
        .isEqualTo(200);
    assertThat(set(bucket + "/k?retention", retention("GOVERNANCE", SOON)).outcome())
        .isEqualTo("403 AccessDenied");
    assertThat(set(bucket + "/k?retention", retention("GOVERNANCE", SOON), BYPASS).status())
        .isEqualTo(200);
    assertThat(set(bucket + "/k?retention", "<Retention/>", BYPASS).status()).isEqualTo(200);
    assertThat(http.get(bucket + "/k?retention").outcome())
        .isEqualTo("404 NoSuchObjectLockConfiguration");
  }

  /** The change cannot be undone, so the right to set a date is not enough. */
  @Test
  void governance_becomes_compliance_only_with_the_right_to_bypass_it() {
    var bucket = locking();
    put(bucket + "/k");
    set(bucket + "/k?retention", retention("GOVERNANCE", SOON));
    try (var iam = store.iam()) {
      iam.createUser(r -> r.userName("keeper"));
      iam.putUserPolicy(r ->
          r.userName("keeper")
              .policyName("p")
              .policyDocument(
                  "{\"Statement\":{\"Effect\":\"Allow\",\"Action\":\"s3:PutObjectRetention\",\"Resource\":\"*\"}}"));
      var key = iam.createAccessKey(r -> r.userName("keeper")).accessKey();
      var keeper = SignedHttp.as(store, key.accessKeyId(), key.secretAccessKey());
      var document = retention("COMPLIANCE", LATER);
      var digest = "content-md5: " + md5(document);

      assertThat(keeper.put(bucket + "/k?retention", document, digest).outcome())
          .isEqualTo("403 AccessDenied");
      assertThat(keeper.put(bucket + "/k?retention", document, digest, BYPASS).outcome())
          .isEqualTo("403 AccessDenied");
    }
    assertThat(http.get(bucket + "/k?retention").element("Mode")).isEqualTo("GOVERNANCE");
    assertThat(set(bucket + "/k?retention", retention("COMPLIANCE", SOON), BYPASS).status())
        .isEqualTo(200);
  }

  @Test
  void there_is_nothing_to_bypass_in_a_bucket_without_object_lock() {
    var bucket = plain();
    put(bucket + "/k");
    var document = "<Delete><Object><Key>k</Key></Object></Delete>";
    // The clean-up of ceph/s3-tests always sends the header.
    assertThat(http.delete(bucket + "/k", BYPASS).outcome()).isEqualTo("204");
    put(bucket + "/k");
    assertThat(
            http.post(bucket + "?delete", document, "content-md5: " + md5(document), BYPASS)
                .outcome())
        .isEqualTo("200");
    assertThat(http.get(bucket + "/k").status()).isEqualTo(404);
    assertThat(http.delete(bucket + "/k", BYPASS.replace("true", "false")).status()).isEqualTo(204);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "retention|<Retention><Mode>GOVERNANCE</Mode></Retention>|400 MalformedXML",
        "retention|<Retention><Mode>X</Mode><RetainUntilDate>2999-01-01T00:00:00Z</RetainUntilDate></Retention>|400"
            + " MalformedXML",
        "retention|<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>2001-01-01T00:00:00Z</RetainUntilDate></Retention>|400"
            + " InvalidArgument",
        "retention|<Hold/>|400 MalformedXML",
        "legal-hold|<LegalHold/>|400 MalformedXML",
        "legal-hold|<LegalHold><Status>on</Status></LegalHold>|400 MalformedXML",
        "legal-hold|<LegalHold><Status>ON</Status><More/></LegalHold>|400 MalformedXML",
      })
  void invalid_lock_documents_are_refused(String resource, String document, String outcome) {
    var bucket = locking();
    put(bucket + "/k");
    assertThat(set(bucket + "/k?" + resource, document).outcome()).isEqualTo(outcome);
  }

  @Test
  void overwriting_and_delete_markers_keep_the_locked_version() {
    var bucket = locking();
    var version = put(bucket + "/k", "x-amz-object-lock-legal-hold: ON");
    put(bucket + "/k");
    assertThat(http.delete(bucket + "/k").status()).isEqualTo(204);
    assertThat(http.get(bucket + "/k?versionId=" + version).text()).isEqualTo("x");
    assertThat(http.get(bucket + "/k?legal-hold&versionId=" + version).element("Status"))
        .isEqualTo("ON");
  }

  @Test
  void delete_objects_skips_locked_versions() {
    var bucket = locking();
    var locked = put(bucket + "/a", "x-amz-object-lock-legal-hold: ON");
    var free = put(bucket + "/b");
    var body =
        "<Delete><Object><Key>a</Key><VersionId>"
            + locked
            + "</VersionId></Object><Object><Key>b</Key><VersionId>"
            + free
            + "</VersionId></Object></Delete>";
    var response = http.post(bucket + "?delete", body, "content-md5: " + md5(body)).text();
    assertThat(response).contains("<Code>AccessDenied</Code>", "<VersionId>" + locked);
    assertThat(http.get(bucket + "/a").status()).isEqualTo(200);
    assertThat(http.get(bucket + "/b").status()).isEqualTo(404);
  }

  @Test
  void a_delete_marker_has_no_lock() {
    var bucket = locking();
    var marker = http.delete(bucket + "/k").header("x-amz-version-id");
    assertThat(http.get(bucket + "/k?retention&versionId=" + marker).status()).isEqualTo(405);
    assertThat(set(bucket + "/k?legal-hold", ON).status()).isEqualTo(405);
  }

  @Test
  void copies_and_multipart_uploads_can_be_locked() {
    var bucket = locking();
    put(bucket + "/k");
    var copy =
        http.put(
            bucket + "/copy",
            "",
            "x-amz-copy-source: " + bucket + "/k",
            "x-amz-object-lock-legal-hold: ON");
    assertThat(copy.status()).as(copy.text()).isEqualTo(200);
    assertThat(http.head(bucket + "/copy").header("x-amz-object-lock-legal-hold")).isEqualTo("ON");
    try (var s3 = store.sdk()) {
      var name = bucket.substring(1);
      var upload =
          s3.createMultipartUpload(r ->
                  r.bucket(name)
                      .key("parts")
                      .objectLockMode(ObjectLockMode.GOVERNANCE)
                      .objectLockRetainUntilDate(SOON))
              .uploadId();
      var etag =
          s3.uploadPart(
                  r -> r.bucket(name).key("parts").uploadId(upload).partNumber(1),
                  RequestBody.fromString("x"))
              .eTag();
      s3.completeMultipartUpload(r ->
          r.bucket(name)
              .key("parts")
              .uploadId(upload)
              .multipartUpload(
                  m -> m.parts(List.of(CompletedPart.builder().partNumber(1).eTag(etag).build()))));
      assertThat(s3.getObjectRetention(r -> r.bucket(name).key("parts")).retention().mode())
          .isEqualTo(ObjectLockRetentionMode.GOVERNANCE);
      s3.putObjectLegalHold(r ->
          r.bucket(name).key("parts").legalHold(hold -> hold.status(ObjectLockLegalHoldStatus.ON)));
      assertThat(s3.getObjectLegalHold(r -> r.bucket(name).key("parts")).legalHold().status())
          .isEqualTo(ObjectLockLegalHoldStatus.ON);
    }
  }

  @Test
  void reading_the_lock_of_a_missing_version_fails() {
    var bucket = locking();
    assertThat(http.get(bucket + "/k?retention").outcome()).isEqualTo("404 NoSuchKey");
    assertThat(set(bucket + "/k?legal-hold", ON).outcome()).isEqualTo("404 NoSuchKey");
    put(bucket + "/k");
    assertThat(http.get(bucket + "/k?retention").outcome())
        .isEqualTo("404 NoSuchObjectLockConfiguration");
  }
}
