package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import ninebark.gateway.TestStore;
import ninebark.gateway.protocol.request.S3Operation;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** System and user metadata of objects. */
@Covers({S3Operation.PUT_OBJECT, S3Operation.GET_OBJECT, S3Operation.HEAD_OBJECT})
class MetadataTest {
  private static TestStore store;
  private static SignedHttp http;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    http = SignedHttp.root(store);
    TestBuckets.make(http, "metadata");
  }

  @AfterAll
  static void close() {
    store.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "content-type|text/html; charset=\"utf-8\"",
        "cache-control|public, max-age=60",
        "content-disposition|attachment; filename*=UTF-8''%e2%82%ac",
        "content-language|de, en",
        "expires|Thu, 01 Dec 1994 16:00:00 GMT",
        "expires|whenever it likes",
        "content-encoding|gzip",
        "x-amz-website-redirect-location|/elsewhere"
      })
  void headers_are_returned_unchanged(String name, String value) {
    assertThat(http.put("/metadata/k", "x", name + ": " + value).status()).isEqualTo(200);
    assertThat(http.get("/metadata/k").header(name)).isEqualTo(value);
    assertThat(http.head("/metadata/k").header(name)).isEqualTo(value);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "aws-chunked|",
        "aws-chunked,gzip|gzip",
        "gzip,aws-chunked|gzip",
        "gzip, AWS-Chunked, br|gzip, br",
        "gzip|gzip"
      })
  void aws_chunked_is_removed_from_the_content_encoding(String sent, String kept) {
    http.put("/metadata/k", "x", "content-encoding: " + sent);
    assertThat(http.head("/metadata/k").header("content-encoding"))
        .isEqualTo(kept == null ? "" : kept);
  }

  @Test
  void the_default_content_type_is_binary() {
    http.put("/metadata/k", "x");
    assertThat(http.head("/metadata/k").header("content-type")).isEqualTo("binary/octet-stream");
  }

  @Test
  void user_metadata_names_are_lower_case_and_values_unchanged() {
    http.put("/metadata/k", "x", "X-Amz-Meta-MiXed: MiXed", "x-amz-meta-empty:");
    var head = http.head("/metadata/k");
    assertThat(head.header("x-amz-meta-mixed")).isEqualTo("MiXed");
    assertThat(head.headers().has("x-amz-meta-empty")).isTrue();
  }

  @Test
  void values_of_one_name_are_joined() {
    http.put("/metadata/k", "x", "x-amz-meta-a: 1", "x-amz-meta-a: 2");
    assertThat(http.head("/metadata/k").header("x-amz-meta-a")).isEqualTo("1,2");
  }

  @ParameterizedTest
  @CsvSource({"1,2047,200", "1,2048,400", "48,2000,200", "48,2001,400", "2048,0,200"})
  void user_metadata_has_up_to_2_kib(int nameBytes, int valueBytes, int status) {
    var response =
        http.put(
            "/metadata/limit",
            "x",
            "x-amz-meta-" + "n".repeat(nameBytes) + ": " + "v".repeat(valueBytes));
    assertThat(response.status()).isEqualTo(status);
    if (status == 400) {
      assertThat(response.code()).isEqualTo("MetadataTooLarge");
      assertThat(response.element("MaxSizeAllowed")).isEqualTo("2048");
      assertThat(response.element("Size")).isEqualTo(Integer.toString(nameBytes + valueBytes));
    }
  }

  @Test
  void the_metadata_limit_applies_to_multipart_uploads() {
    var response = http.post("/metadata/u?uploads", "", "x-amz-meta-n: " + "v".repeat(2048));
    assertThat(response.outcome()).isEqualTo("400 MetadataTooLarge");
  }

  /**
   * Unencoded UTF-8 is returned encoded according to RFC 2047. S3 encodes it twice, so that clients
   * decode something else than was sent.
   */
  @Test
  void non_ascii_metadata_is_returned_encoded() {
    var raw = new String("ÄMÄZÕÑ S3".getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
    http.put("/metadata/k", "x", "x-amz-meta-nonascii: " + raw, "x-amz-meta-ascii: AMAZONS3");
    var head = http.head("/metadata/k");
    assertThat(head.header("x-amz-meta-nonascii")).isEqualTo("=?UTF-8?B?w4RNw4Raw5XDkSBTMw==?=");
    assertThat(head.header("x-amz-meta-ascii")).isEqualTo("AMAZONS3");
  }

  @Test
  void encoded_metadata_is_returned_unchanged() {
    var value = "=?UTF-8?B?w4RNw4RaIFMz?=";
    http.put("/metadata/k", "x", "x-amz-meta-nonascii: " + value);
    assertThat(http.head("/metadata/k").header("x-amz-meta-nonascii")).isEqualTo(value);
  }

  @ParameterizedTest
  @ValueSource(strings = {"there", "ftp://there", "HTTP://there"})
  void a_website_redirect_must_be_a_path_or_url(String location) {
    assertThat(
            http.put("/metadata/k", "x", "x-amz-website-redirect-location: " + location).outcome())
        .isEqualTo("400 InvalidRedirectLocation");
  }

  @Test
  void a_website_redirect_has_up_to_2048_characters() {
    assertThat(
            http.put("/metadata/k", "x", "x-amz-website-redirect-location: /" + "r".repeat(2047))
                .status())
        .isEqualTo(200);
    assertThat(
            http.put("/metadata/k", "x", "x-amz-website-redirect-location: /" + "r".repeat(2048))
                .outcome())
        .isEqualTo("400 InvalidRedirectLocation");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "response-content-type|content-type",
        "response-content-language|content-language",
        "response-expires|expires",
        "response-cache-control|cache-control",
        "response-content-disposition|content-disposition",
        "response-content-encoding|content-encoding"
      })
  void a_signed_read_may_override_response_headers(String parameter, String header) {
    http.put("/metadata/over", "x", header + ": stored");
    assertThat(http.get("/metadata/over?" + parameter + "=a%20b").headers().all(header))
        .containsExactly("a b");
    assertThat(http.head("/metadata/over?" + parameter + "=other").header(header))
        .isEqualTo("other");
    assertThat(http.get("/metadata/over").header(header)).isEqualTo("stored");
  }

  @Test
  void an_anonymous_read_may_not_override_response_headers() {
    TestBuckets.make(http, "public-metadata");
    http.put("/public-metadata/k", "x");
    assertThat(http.delete("/public-metadata?publicAccessBlock").status()).isEqualTo(204);
    var policy =
        """
        {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": "*",
         "Action": "s3:GetObject", "Resource": "arn:aws:s3:::public-metadata/*"}]}\
        """;
    assertThat(http.put("/public-metadata?policy", policy).status()).isLessThan(300);
    var anonymous = SignedHttp.anonymous(store);
    assertThat(anonymous.get("/public-metadata/k").text()).isEqualTo("x");
    assertThat(anonymous.get("/public-metadata/k?response-content-type=text/html").outcome())
        .isEqualTo("400 InvalidRequest");
  }

  @Test
  void an_overridden_header_cannot_inject_lines() {
    http.put("/metadata/k", "x");
    var response = http.get("/metadata/k?response-content-type=a%0D%0Ax-evil:%20yes");
    assertThat(response.headers().has("x-evil")).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "x-amz-write-offset-bytes: 1",
    "x-amz-server-side-encryption-unknown: 1",
    "x-amz-rename-source: metadata/k",
    "x-amz-copy-source-if-match: \"x\"",
    "x-amz-copy-source-if-spoken-to: no",
    "x-amz-copy-source-range: bytes=0-1",
    "x-amz-object-if-match: \"x\""
  })
  void unsupported_headers_are_refused_by_name(String header) {
    var response = http.put("/metadata/refused", "x", header);
    assertThat(response.outcome()).isEqualTo("501 NotImplemented");
    assertThat(response.element("Header")).isEqualTo(header.substring(0, header.indexOf(':')));
    assertThat(http.head("/metadata/refused").status()).isEqualTo(404);
  }

  @Test
  void the_request_to_extract_an_archive_is_never_stored() {
    var extract = "x-amz-meta-snowball-auto-extract";
    http.put("/metadata/tar", "x", extract + ": untrue");
    assertThat(http.head("/metadata/tar").headers().has(extract)).isFalse();

    assertThat(http.post("/metadata/tar?uploads", "", extract + ": true").outcome())
        .isEqualTo("501 NotImplemented");
    assertThat(
            http.put(
                    "/metadata/tar",
                    "",
                    "x-amz-copy-source: metadata/tar",
                    "x-amz-metadata-directive: REPLACE",
                    extract + ": TRUE")
                .outcome())
        .isEqualTo("501 NotImplemented");
  }
}
