package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.TestStore;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.metadata.Versioning;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;

/** Differences from S3 that users of other stores have reported. Each test names its report. */
class ReportedBugsTest {
  private static TestStore store;
  private static SignedHttp http;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    http = SignedHttp.root(store);
    TestBuckets.make(http, "plain");
    TestBuckets.makeVersioned(store, http, "versions");
    assertThat(http.put("/plain/source", "abc").status()).isEqualTo(200);
  }

  @AfterAll
  static void close() {
    store.close();
  }

  /** Download managers read by ranges. github.com/awslabs/aws-s3-transfer-manager-rs/issues/149 */
  @Test
  void a_range_has_a_checksum_only_if_it_is_one_part_or_the_whole_object() {
    var crc = "x-amz-checksum-crc32";
    var upload =
        "/plain/ranges?uploadId="
            + http.post("/plain/ranges?uploads", "", "x-amz-checksum-algorithm: CRC32")
                .element("UploadId");
    int size = 5 << 20;
    var first = http.send("PUT", upload + "&partNumber=1", TestBuckets.random(size, 1));
    var second = http.send("PUT", upload + "&partNumber=2", TestBuckets.random(100, 2));
    var part =
        "<Part><PartNumber>%d</PartNumber><ETag>%s</ETag><ChecksumCRC32>%s</ChecksumCRC32></Part>";
    var parts =
        part.formatted(1, first.header("etag"), first.header(crc))
            + part.formatted(2, second.header("etag"), second.header(crc));
    var whole =
        http.post(upload, "<CompleteMultipartUpload>" + parts + "</CompleteMultipartUpload>")
            .element("ChecksumCRC32");

    var expected =
        Map.of(
            "0-" + (size - 1),
            first.header(crc),
            size + "-",
            second.header(crc),
            "-100",
            second.header(crc),
            "0-",
            whole,
            "10-20",
            "",
            "0-" + size,
            "",
            "1-" + size,
            "");
    assertThat(List.of(first.header(crc), second.header(crc), whole)).doesNotContain("");
    expected.forEach((range, checksum) -> {
      String[] headers = {"range: bytes=" + range, "x-amz-checksum-mode: ENABLED"};
      assertThat(http.get("/plain/ranges", headers).header(crc)).as(range).isEqualTo(checksum);
      assertThat(http.head("/plain/ranges", headers).header(crc)).as(range).isEqualTo(checksum);
    });
  }

  @ParameterizedTest
  @CsvSource({
    "AES256,AES256,200",
    "aws:kms,aws:kms,200",
    "AES256,aws:kms,400 InvalidArgument",
    "aws:kms,AES256,400 InvalidArgument"
  })
  void parts_and_completion_may_repeat_the_encryption_of_their_upload(
      String ofUpload, String ofPart, String outcome) {
    var header = "x-amz-server-side-encryption: ";
    var upload = http.post("/plain/encrypted?uploads", "", header + ofUpload).element("UploadId");
    var part = "/plain/encrypted?partNumber=1&uploadId=" + upload;
    assertThat(http.put(part, "x", header + ofPart).outcome()).isEqualTo(outcome);
    assertThat(http.put(part, "", header + ofPart, "x-amz-copy-source: plain/source").outcome())
        .isEqualTo(outcome);
    assertThat(TestBuckets.complete(http, "/plain/encrypted", upload, header + ofPart).outcome())
        .isEqualTo(outcome);
  }

  /** As in LocalStack's recordings of S3, February 2026. */
  @Test
  void empty_tags_suspended_versioning_and_delete_markers_get_the_answers_of_s3() {
    TestBuckets.make(http, "small");
    http.put("/small/key", "x");
    assertThat(http.get("/small?list-type=2").header("x-amz-bucket-region")).isEqualTo("us-east-1");
    var tags = "<Tagging><TagSet>%s</TagSet></Tagging>";
    http.put("/small?tagging", tags.formatted("<Tag><Key>a</Key><Value>1</Value></Tag>"));
    assertThat(http.put("/small?tagging", tags.formatted("")).outcome()).isEqualTo("200");
    assertThat(http.get("/small?tagging").outcome()).isEqualTo("404 NoSuchTagSet");

    TestBuckets.setVersioning(store, "small", Versioning.SUSPENDED);
    var copy =
        http.put(
            "/small/key", "", "x-amz-copy-source: small/key", "x-amz-metadata-directive: REPLACE");
    assertThat(copy.header("x-amz-version-id")).isEqualTo("null");

    TestBuckets.setVersioning(store, "small", Versioning.ENABLED);
    http.delete("/small/key");
    assertThat(http.get("/small/key?tagging").outcome()).isEqualTo("405 MethodNotAllowed");
  }

  /** The AWS SDK for Go signs this header. github.com/longhorn/longhorn/issues/13756 */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"identity|gzip, br|200", "identity||200", "gzip|br|403 SignatureDoesNotMatch"})
  void a_proxy_may_replace_the_signed_accept_encoding_identity(
      String signed, String arrives, String outcome) {
    var headers =
        new Signer(TestStore.ACCESS_KEY, TestStore.SECRET_KEY, "us-east-1")
            .sign(
                "GET",
                "/plain/source",
                QueryParameters.NONE,
                Headers.builder().add("host", "localhost").add("accept-encoding", signed).build(),
                Sha256.EMPTY_HEX,
                Instant.now())
            .headers();
    var lines =
        Stream.concat(
            headers.toString().lines().filter(line -> !line.startsWith("accept-encoding:")),
            Stream.ofNullable(arrives).map(value -> "accept-encoding: " + value));
    assertThat(
            SignedHttp.anonymous(store)
                .get("/plain/source", lines.toArray(String[]::new))
                .outcome())
        .isEqualTo(outcome);
  }

  /** The AWS SDK for Java would decompress an empty body. github.com/floci-io/floci/issues/944 */
  @Test
  void the_response_to_a_put_does_not_describe_the_object() {
    var response =
        http.put(
            "/plain/z", "x", "content-encoding: gzip", "cache-control: no-cache", "expires: 0");
    assertThat(response.status()).isEqualTo(200);
    for (var name : List.of("content-encoding", "cache-control", "expires")) {
      assertThat(response.headers().has(name)).as(name).isFalse();
      assertThat(http.head("/plain/z").headers().has(name)).as(name).isTrue();
    }
  }

  /**
   * Reports: github.com/versity/versitygw/issues/1626, 1660 and 1666. The body is "hello" with its
   * CRC32.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "5;hello;0;x-amz-checksum-crc32:NhCmhg==;;|200",
        "3;hello;0;x-amz-checksum-crc32:NhCmhg==;;|400 IncompleteBody",
        "hello;0;x-amz-checksum-crc32:NhCmhg==;;|400 IncompleteBody",
        "5;hello;0;x-amz-checksum-crc32:NhCmhg==;|400 IncompleteBody",
        "5;hello;0;:NhCmhg==;;|400 MalformedTrailerError",
        "5;hello;0;x-amz-checksum-crc32;;|400 MalformedTrailerError",
      })
  void malformed_chunks_and_trailers_have_errors_of_their_own(String body, String outcome) {
    var response =
        http.put(
            "/plain/chunks",
            body.replace(";", "\r\n"),
            "x-amz-content-sha256: STREAMING-UNSIGNED-PAYLOAD-TRAILER",
            "content-encoding: aws-chunked",
            "x-amz-decoded-content-length: 5",
            "x-amz-trailer: x-amz-checksum-crc32");
    assertThat(response.outcome()).isEqualTo(outcome);
  }

  /** Some clients always send the header. github.com/localstack/localstack/pull/9635 */
  @Test
  void an_empty_range_copies_the_whole_source_into_a_part() {
    var upload = http.post("/plain/copy?uploads", "").element("UploadId");
    var part = "/plain/copy?partNumber=1&uploadId=" + upload;
    var copied = http.put(part, "", "x-amz-copy-source: plain/source", "x-amz-copy-source-range:");
    assertThat(copied.outcome()).isEqualTo("200");
    assertThat(http.get("/plain/copy?uploadId=" + upload).text()).contains("<Size>3</Size>");
  }

  /** github.com/rustfs/rustfs/issues/7456 */
  @Test
  void a_lifecycle_rule_may_only_abort_uploads() {
    var rule =
        "<Filter><Prefix>up/</Prefix></Filter><AbortIncompleteMultipartUpload>"
            + "<DaysAfterInitiation>3</DaysAfterInitiation></AbortIncompleteMultipartUpload>";
    var document =
        "<LifecycleConfiguration><Rule><ID>a</ID><Status>Enabled</Status>%s</Rule></LifecycleConfiguration>"
            .formatted(rule);
    assertThat(http.put("/plain?lifecycle", document).outcome()).isEqualTo("200");
    assertThat(http.get("/plain?lifecycle").text())
        .contains("<Prefix>up/</Prefix>", "<DaysAfterInitiation>3</DaysAfterInitiation>");
  }

  /** A page of versions may end with a prefix. github.com/pgbackrest/pgbackrest/pull/2855 */
  @Test
  void a_listing_of_versions_continues_behind_a_prefix_without_a_version_id() {
    for (var key : List.of("a/1", "a/2", "b")) {
      assertThat(http.put("/versions/" + key, "").status()).isEqualTo(200);
    }
    var first = http.get("/versions?versions&delimiter=/&max-keys=1");
    assertThat(first.element("NextKeyMarker")).isEqualTo("a/");
    assertThat(first.xml().optional("NextVersionIdMarker").orElse("")).isEmpty();
    var second = http.get("/versions?versions&delimiter=/&key-marker=a/").text();
    assertThat(second).contains("<Key>b</Key>").doesNotContain("a/1", "a/2", "<CommonPrefixes>");
  }

  /** github.com/seaweedfs/seaweedfs/issues/10984 */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"if-match: \"a\"", "if-unmodified-since: Tue, 22 Dec 2020 00:00:00 GMT"})
  void a_missing_object_is_missing_whatever_the_condition(String condition) {
    assertThat(http.get("/plain/missing", condition).outcome()).isEqualTo("404 NoSuchKey");
    assertThat(http.head("/plain/missing", condition).status()).isEqualTo(404);
  }

  /** An upload of one part that is ready to be completed. */
  private record OpenUpload(String target, String etag) {
    static OpenUpload of(String object) {
      var target = object + "?uploadId=" + http.post(object + "?uploads", "").element("UploadId");
      return new OpenUpload(target, http.put(target + "&partNumber=1", "late").header("etag"));
    }

    String complete(SignedHttp client, String... headers) {
      var parts =
          "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>%s</ETag></Part></CompleteMultipartUpload>";
      return client.post(target, parts.formatted(etag), headers).outcome();
    }
  }

  /** Hadoop's ITestS3APutIfMatchAndIfNoneMatch takes 412 for a lost race. */
  @ParameterizedTest
  @ValueSource(strings = {"/plain", "/versions"})
  void a_conditional_upload_that_lost_a_race_fails_its_condition(String bucket) {
    var first = OpenUpload.of(bucket + "/race");
    var etag = http.put(bucket + "/race", "winner").header("etag");
    assertThat(first.complete(http, "if-none-match: *")).isEqualTo("412 PreconditionFailed");

    var second = OpenUpload.of(bucket + "/race");
    http.put(bucket + "/race", "next winner");
    assertThat(second.complete(http, "if-match: " + etag)).isEqualTo("412 PreconditionFailed");
    assertThat(second.complete(http)).isEqualTo("200");
  }

  /** LocalStack's recordings of S3, February 2026. */
  @ParameterizedTest
  @ValueSource(strings = {"/plain", "/versions"})
  void a_condition_that_holds_although_the_key_has_changed_is_a_conflict(String bucket) {
    var object = bucket + "/changed";
    var etag = http.put(object, "same").header("etag");
    var rewritten = OpenUpload.of(object);
    http.put(object, "same");
    assertThat(rewritten.complete(http, "if-match: " + etag))
        .isEqualTo("409 ConditionalRequestConflict");

    var deleted = OpenUpload.of(object);
    http.delete(object);
    assertThat(deleted.complete(http, "if-none-match: *"))
        .isEqualTo("409 ConditionalRequestConflict");
    assertThat(OpenUpload.of(object).complete(http, "if-none-match: *")).isEqualTo("200");
  }

  /** github.com/minio/minio/issues/2250 */
  @Test
  void an_upload_that_has_ended_can_be_aborted_again() {
    var aborted = OpenUpload.of("/plain/ended");
    assertThat(http.delete(aborted.target).outcome()).isEqualTo("204");
    assertThat(http.delete(aborted.target).outcome()).isEqualTo("204");
    assertThat(http.delete(aborted.target.replace("ended", "other")).outcome())
        .isEqualTo("404 NoSuchUpload");

    var completed = OpenUpload.of("/plain/ended");
    assertThat(completed.complete(http)).isEqualTo("200");
    assertThat(http.delete(completed.target).outcome()).isEqualTo("204");
    assertThat(http.get("/plain/ended").text()).isEqualTo("late");
  }

  /** Scripts delete bad versions page by page. LocalStack's recordings of S3. */
  @ParameterizedTest
  @CsvSource({"one, 1, true", "two, 2, false"})
  void a_later_page_says_which_version_is_the_latest_now(String key, int listed, boolean isLatest) {
    var object = "/versions/latest/" + key;
    var good = http.put(object, "good").header("x-amz-version-id");
    for (int i = 0; i < listed; i++) {
      http.put(object, "bad");
    }
    var listing = "/versions?versions&prefix=latest/" + key;
    var marker = http.get(listing + "&max-keys=" + listed).element("NextVersionIdMarker");
    http.delete(object + "?versionId=" + marker);

    var page = http.get(listing + "&key-marker=latest/" + key + "&version-id-marker=" + marker);

    assertThat(page.xml().all("Version"))
        .extracting(each -> each.required("VersionId") + " " + each.required("IsLatest"))
        .containsExactly(good + " " + isLatest);
  }

  /** The integration tests of versitygw, and LocalStack's recordings of S3. */
  @ParameterizedTest
  @CsvSource({"versions, invalid_versionId", "plain, HPniJFCxqTsMuIH9KX8K8wEjNUgmABCD"})
  void an_id_that_no_version_can_have_is_an_invalid_argument(String bucket, String id) {
    var version = "/" + bucket + "/source?versionId=" + id;
    assertThat(
            List.of(
                http.get(version),
                http.delete(version),
                http.get(version + "&tagging"),
                http.delete(version + "&tagging"),
                http.put("/plain/copied", "", "x-amz-copy-source: " + version)))
        .extracting(SignedHttp.Response::outcome)
        .containsOnly("400 InvalidArgument");
    try (var s3 = store.sdk()) {
      var object = ObjectIdentifier.builder().key("source").versionId(id).build();
      assertThat(
              s3.deleteObjects(each -> each.bucket(bucket).delete(of -> of.objects(object)))
                  .errors())
          .extracting(error -> error.code())
          .containsExactly("NoSuchVersion");
    }
  }

  /** Creates a bucket with a policy that allows everyone an action on its objects. */
  private static void makePublic(String bucket, String action) {
    TestBuckets.make(http, bucket);
    assertThat(http.delete("/" + bucket + "?publicAccessBlock").status()).isEqualTo(204);
    var policy =
        """
        {"Version": "2012-10-17", "Statement": [{
          "Effect": "Allow", "Principal": "*", "Action": "%s", "Resource": "arn:aws:s3:::%s/*"}]}
        """
            .formatted(action, bucket);
    assertThat(http.put("/" + bucket + "?policy", policy).status()).isEqualTo(204);
  }

  /** Over HTTPS, SDKs send anonymous uploads in chunks too. versitygw's tests PublicBucket_*. */
  @Test
  void an_anonymous_upload_is_read_as_its_content_hash_says() {
    makePublic("drop-box", "s3:PutObject");
    var anonymous = SignedHttp.anonymous(store);
    var mode = "x-amz-content-sha256: ";
    var length = "x-amz-decoded-content-length: 5";
    var chunks = "5\r\nhello\r\n0\r\nx-amz-checksum-crc32:NhCmhg==\r\n\r\n";

    var stored =
        anonymous.put(
            "/drop-box/a",
            chunks,
            mode + "STREAMING-UNSIGNED-PAYLOAD-TRAILER",
            length,
            "x-amz-trailer: x-amz-checksum-crc32");
    var damaged = anonymous.put("/drop-box/a", "damaged", mode + Sha256.EMPTY_HEX);
    var signed =
        anonymous.put("/drop-box/a", chunks, mode + "STREAMING-AWS4-HMAC-SHA256-PAYLOAD", length);

    assertThat(stored.outcome()).isEqualTo("200");
    assertThat(damaged.outcome()).isEqualTo("400 XAmzContentSHA256Mismatch");
    assertThat(signed.outcome()).isEqualTo("400 InvalidRequest");
    assertThat(http.get("/drop-box/a").text()).isEqualTo("hello");
  }

  /** github.com/floci-io/floci/issues/3945 */
  @Test
  void a_condition_on_the_content_needs_the_right_to_read_it() {
    TestBuckets.make(http, "guesses");
    var policy =
        """
        {"Version": "2012-10-17", "Statement": [
          {"Effect": "Allow", "Principal": {"AWS": "%1$s"}, "Action": "s3:*", "Resource": "arn:aws:s3:::guesses/*"},
          {"Effect": "Deny", "Principal": {"AWS": "%1$s"}, "Action": "s3:GetObject", "Resource": "arn:aws:s3:::guesses/secret"}]}
        """
            .formatted(TestStore.OTHER.number());
    assertThat(http.put("/guesses?policy", policy).outcome()).isEqualTo("204");
    http.put("/guesses/open", "known");
    var writer = SignedHttp.other(store);
    var secret = "/guesses/secret";

    for (var etag : List.of(http.put(secret, "pin").header("etag"), "\"" + "0".repeat(32) + "\"")) {
      var guess = "if-match: " + etag;
      assertThat(
              List.of(
                  writer.put(secret, "x", guess).outcome(),
                  writer.put(secret, "", guess, "x-amz-copy-source: guesses/open").outcome(),
                  writer
                      .put(secret + "?renameObject", "", guess, "x-amz-rename-source: guesses/open")
                      .outcome(),
                  writer
                      .put(secret + "?annotation&annotationName=a", "x", "x-amz-object-" + guess)
                      .outcome(),
                  OpenUpload.of(secret).complete(writer, guess),
                  writer.delete(secret, guess).outcome(),
                  writer.delete(secret, "x-amz-if-match-size: 3").outcome()))
          .containsOnly("403 AccessDenied");
      try (var s3 = store.sdk(TestStore.OTHER_ACCESS_KEY, TestStore.OTHER_SECRET_KEY)) {
        var object = ObjectIdentifier.builder().key("secret").eTag(etag).build();
        assertThat(
                s3.deleteObjects(each -> each.bucket("guesses").delete(of -> of.objects(object)))
                    .errors())
            .extracting(error -> error.code())
            .containsExactly("AccessDenied");
      }
    }
    assertThat(writer.put("/guesses/open", "x", "if-match: \"a\"").status()).isEqualTo(412);
    assertThat(writer.put(secret, "x", "if-none-match: *").status()).isEqualTo(412);
    assertThat(writer.delete(secret, "if-match: *").status()).isEqualTo(204);
  }

  /** Proxies that compress make ETags weak. github.com/jshttp/fresh/issues/17 */
  @Test
  void only_if_none_match_accepts_a_weak_etag() {
    var weak = "W/" + http.head("/plain/source").header("etag");
    assertThat(http.get("/plain/source", "if-none-match: " + weak).status()).isEqualTo(304);
    assertThat(http.get("/plain/source", "if-none-match: \"a\", " + weak).status()).isEqualTo(304);
    assertThat(http.get("/plain/source", "if-none-match: W/\"a\"").status()).isEqualTo(200);
    assertThat(http.get("/plain/source", "if-match: " + weak).status()).isEqualTo(412);
  }

  /** LocalStack's recordings of S3. */
  @Test
  void if_modified_since_a_future_date_is_ignored() {
    var condition = "if-modified-since: Fri, 01 Jan 2100 00:00:00 GMT";
    assertThat(http.get("/plain/source", condition).status()).isEqualTo(200);
    assertThat(
            http.put(
                    "/plain/future",
                    "",
                    "x-amz-copy-source: plain/source",
                    "x-amz-copy-source-" + condition)
                .status())
        .isEqualTo(200);
  }

  /** github.com/versity/versitygw/issues/2075 */
  @Test
  void a_misspelt_response_parameter_is_refused() {
    var target = "/plain/source?response-content-dispositon=attachment";
    assertThat(http.get(target).outcome()).isEqualTo("400 InvalidArgument");
    assertThat(http.head(target).status()).isEqualTo(400);
  }

  /** github.com/versity/versitygw/issues/1814 */
  @ParameterizedTest
  @ValueSource(strings = {"/plain", "/plain?list-type=2"})
  void a_listing_names_the_region_also_if_it_is_refused(String listing) {
    for (var client : List.of(http, SignedHttp.other(store), SignedHttp.anonymous(store))) {
      assertThat(client.get(listing).header("x-amz-bucket-region")).isEqualTo("us-east-1");
    }
  }

  /** github.com/hashicorp/terraform-provider-aws/issues/46917 */
  @Test
  void buckets_are_in_the_global_namespace() {
    assertThat(http.put("/global", "", "x-amz-bucket-namespace: global").status()).isEqualTo(200);
    assertThat(http.put("/regional", "", "x-amz-bucket-namespace: account-regional").status())
        .isEqualTo(501);
  }

  /** LocalStack's recordings of S3. */
  @Test
  void a_content_encoding_keeps_its_blanks_without_aws_chunked() {
    http.put("/plain/encoded", "x", "content-encoding: aws-chunked, deflate, gzip");
    assertThat(http.head("/plain/encoded").header("content-encoding")).isEqualTo("deflate, gzip");
  }

  /** 'mc cp -a' asks for the tags in this way. github.com/minio/mc/issues/3717 */
  @Test
  void a_read_returns_the_tags_to_a_client_of_minio_that_may_read_them() {
    makePublic("tagged", "s3:GetObject");
    http.put("/tagged/a", "abc", "x-amz-tagging: room=7");
    var directive = "x-amz-tagging-directive: ACCESS";

    assertThat(http.get("/tagged/a", directive).header("x-amz-tagging")).isEqualTo("room=7");
    assertThat(http.get("/tagged/a").headers().has("x-amz-tagging")).isFalse();
    var anonymous = SignedHttp.anonymous(store).get("/tagged/a", directive);
    assertThat(anonymous.text()).isEqualTo("abc");
    assertThat(anonymous.headers().has("x-amz-tagging")).isFalse();
  }

  /** Mastodon sends it with each upload. github.com/mastodon/documentation/issues/952 */
  @Test
  void public_read_leaves_access_to_the_policy_where_applications_for_minio_expect_that() {
    var acl = "x-amz-acl: public-read";
    assertThat(http.put("/of-minio", "", "user-agent: MinIO (linux; amd64) minio-go/v7").status())
        .isEqualTo(200);
    makePublic("media", "s3:GetObject");

    assertThat(http.put("/of-minio/a", "x", acl).outcome()).isEqualTo("200");
    assertThat(http.post("/of-minio/b?uploads", "", acl).outcome()).isEqualTo("200");
    assertThat(http.put("/media/a", "x", acl).outcome()).isEqualTo("200");
    assertThat(http.put("/plain/a", "x", acl).outcome())
        .isEqualTo("400 AccessControlListNotSupported");
    // No grant is stored, which would take effect when ACLs are enabled.
    assertThat(http.delete("/of-minio?ownershipControls").status()).isEqualTo(204);
    assertThat(SignedHttp.anonymous(store).get("/of-minio/a").status()).isEqualTo(403);
  }

  /** github.com/hashicorp/terraform-provider-aws/issues/36768 */
  @Test
  void a_managed_policy_counts_its_users() {
    try (var iam = store.iam()) {
      var document =
          """
          {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]}
          """;
      var arn =
          iam.createPolicy(each -> each.policyName("used").policyDocument(document)).policy().arn();
      iam.createPolicy(each -> each.policyName("unused").policyDocument(document));
      for (var name : List.of("one", "two")) {
        iam.createGroup(each -> each.groupName(name));
        iam.attachGroupPolicy(each -> each.groupName(name).policyArn(arn));
      }
      iam.createUser(each -> each.userName("bounded").permissionsBoundary(arn));

      var policy = iam.getPolicy(each -> each.policyArn(arn)).policy();
      assertThat(policy.attachmentCount()).isEqualTo(2);
      assertThat(policy.permissionsBoundaryUsageCount()).isEqualTo(1);
      assertThat(iam.listPolicies(each -> each.onlyAttached(true)).policies())
          .containsExactly(policy);
      assertThat(iam.listPolicies(each -> each.pathPrefix("/other/")).policies()).isEmpty();
    }
  }
}
