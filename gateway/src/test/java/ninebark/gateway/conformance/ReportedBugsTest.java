package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import ninebark.gateway.TestStore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Differences from S3 that users of other stores have reported. Each test names its report. */
@Tag("gate")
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
}
