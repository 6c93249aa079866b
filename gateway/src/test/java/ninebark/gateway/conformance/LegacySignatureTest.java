package ninebark.gateway.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import ninebark.gateway.TestStore;
import ninebark.gateway.http.message.HttpDates;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.storagenode.fixture.Changed;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests signed with signature version 2, and the parts that it does not protect. */
class LegacySignatureTest {
  private static TestStore store;
  private static SignedHttp plain;

  @BeforeAll
  static void open() {
    store = TestStore.start();
    plain = SignedHttp.anonymous(store);
    assertThat(SignedHttp.root(store).put("/legacy", "").status()).isEqualTo(200);
    assertThat(SignedHttp.root(store).put("/legacy/there", "it is").status()).isEqualTo(200);
  }

  @AfterAll
  static void close() {
    store.close();
  }

  private static String hmac(String text) {
    try {
      var mac = Mac.getInstance("HmacSHA1");
      mac.init(
          new SecretKeySpec(TestStore.SECRET_KEY.getBytes(StandardCharsets.UTF_8), "HmacSHA1"));
      return Base64.getEncoder().encodeToString(mac.doFinal(text.getBytes(StandardCharsets.UTF_8)));
    } catch (java.security.GeneralSecurityException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /**
   * Sends a request with a signature in its header.
   *
   * @param resource the resource in the string to sign
   */
  private static SignedHttp.Response send(
      String method, String target, String resource, String body, String... headers) {
    var date = HttpDates.http(Instant.now());
    var amz = new ArrayList<String>();
    var type = "";
    for (var header : headers) {
      if (header.startsWith("x-amz-")) {
        amz.add(header.replace(": ", ":") + "\n");
      }
      if (header.startsWith("content-type: ")) {
        type = header.substring(14);
      }
    }
    amz.sort(null);
    var toSign = method + "\n\n" + type + "\n" + date + "\n" + String.join("", amz) + resource;
    var all = new ArrayList<>(List.of(headers));
    all.add("date: " + date);
    all.add("authorization: AWS " + TestStore.ACCESS_KEY + ":" + hmac(toSign));
    return plain.send(
        method, target, body.getBytes(StandardCharsets.UTF_8), all.toArray(String[]::new));
  }

  private static String presigned(String method, String resource, Instant expires) {
    return presigned(method, "", "", resource, expires);
  }

  /**
   * Returns the signature of a link.
   *
   * @param rest the lines of the {@code x-amz-*} headers, and the resource
   */
  private static String presigned(
      String method, String md5, String type, String rest, Instant expires) {
    var toSign = String.join("\n", method, md5, type, "" + expires.getEpochSecond(), rest);
    return "AWSAccessKeyId="
        + TestStore.ACCESS_KEY
        + "&Expires="
        + expires.getEpochSecond()
        + "&Signature="
        + PercentCoding.encode(hmac(toSign));
  }

  private static Instant soon() {
    return Instant.now().plusSeconds(300);
  }

  @Test
  void objects_are_put_read_listed_and_deleted() {
    assertThat(
            send("PUT", "/legacy/a%20b", "/legacy/a%20b", "text", "content-type: text/plain")
                .status())
        .isEqualTo(200);
    assertThat(send("GET", "/legacy/a%20b", "/legacy/a%20b", "").text()).isEqualTo("text");
    assertThat(send("HEAD", "/legacy/a%20b", "/legacy/a%20b", "").header("content-type"))
        .isEqualTo("text/plain");
    assertThat(send("GET", "/legacy?prefix=a&max-keys=5", "/legacy", "").text())
        .contains("<Key>a b</Key>");
    assertThat(send("GET", "/legacy?list-type=2&prefix=a", "/legacy", "").text())
        .contains("<KeyCount>1</KeyCount>");
    assertThat(send("GET", "/", "/", "").text()).contains("<Name>legacy</Name>");
    assertThat(send("DELETE", "/legacy/a%20b", "/legacy/a%20b", "").status()).isEqualTo(204);
  }

  /** boto3 signs one slash and requests the other; minio-go signs empty values without "=". */
  @ParameterizedTest
  @CsvSource({
    "/legacy,/legacy/",
    "/legacy/,/legacy",
    "/legacy/,/legacy/",
    "/legacy?acl,/legacy/?acl",
    "/legacy/?acl,/legacy?acl",
    "/legacy?acl=,/legacy?acl",
    "/legacy?acl=,/legacy/?acl="
  })
  void clients_may_sign_another_spelling_of_a_bucket(String target, String resource) {
    assertThat(send("GET", target, resource, "").outcome()).isEqualTo("200");
    var url = target + (target.contains("?") ? "&" : "?") + presigned("GET", resource, soon());
    assertThat(plain.get(url).outcome()).isEqualTo("200");
  }

  @ParameterizedTest
  @CsvSource({"/legacy/there,/legacy/there/", "/legacy/there/,/legacy/there", "/,/legacy/"})
  void a_trailing_slash_belongs_to_the_key(String target, String resource) {
    assertThat(send("GET", target, resource, "").outcome()).isEqualTo("403 SignatureDoesNotMatch");
  }

  @Test
  void x_amz_headers_are_signed() {
    var response =
        send(
            "PUT",
            "/legacy/meta",
            "/legacy/meta",
            "x",
            "x-amz-meta-b: 2",
            "x-amz-meta-a: 1",
            "x-amz-storage-class: STANDARD");
    assertThat(response.status()).isEqualTo(200);
    assertThat(send("HEAD", "/legacy/meta", "/legacy/meta", "").header("x-amz-meta-a"))
        .isEqualTo("1");
  }

  @Test
  void sub_resources_are_signed() {
    assertThat(send("GET", "/legacy?acl", "/legacy?acl", "").status()).isEqualTo(200);
    assertThat(send("GET", "/legacy?location", "/legacy?location", "").status()).isEqualTo(200);
    var upload = send("POST", "/legacy/parts?uploads", "/legacy/parts?uploads", "");
    var id = upload.element("UploadId");
    assertThat(id).isNotEmpty();
    var resource = "/legacy/parts?partNumber=1&uploadId=" + id;
    assertThat(send("PUT", resource, resource, "part").status()).isEqualTo(200);
    assertThat(
            send("PUT", "/legacy/parts?uploadId=" + id + "&partNumber=1", resource, "part")
                .status())
        .isEqualTo(200);
    assertThat(
            send("DELETE", "/legacy/parts?uploadId=" + id, "/legacy/parts?uploadId=" + id, "")
                .status())
        .isEqualTo(204);
  }

  @Test
  void the_bucket_in_the_host_header_is_signed() {
    assertThat(send("GET", "/there", "/legacy/there", "", "host: legacy.s3.localhost").text())
        .isEqualTo("it is");
    assertThat(send("GET", "/there", "/there", "", "host: legacy.s3.localhost").outcome())
        .isEqualTo("403 SignatureDoesNotMatch");
  }

  @Test
  void a_presigned_url_reads_and_writes() {
    assertThat(plain.get("/legacy/there?" + presigned("GET", "/legacy/there", soon())).text())
        .isEqualTo("it is");
    assertThat(plain.put("/legacy/put?" + presigned("PUT", "/legacy/put", soon()), "x").status())
        .isEqualTo(200);
    assertThat(plain.head("/legacy/there?" + presigned("GET", "/legacy/there", soon())).status())
        .isEqualTo(403);
  }

  @Test
  void response_headers_of_a_presigned_url_are_signed() {
    var override = "response-content-type=text/html";
    var signature = presigned("GET", "/legacy/there?" + override, soon());
    assertThat(
            plain
                .get("/legacy/there?response-content-type=text%2Fhtml&" + signature)
                .header("content-type"))
        .isEqualTo("text/html");
    assertThat(plain.get("/legacy/there?" + override + "x&" + signature).outcome())
        .isEqualTo("403 SignatureDoesNotMatch");
  }

  @Test
  void an_expired_url_is_refused() {
    var response =
        plain.get(
            "/legacy/there?" + presigned("GET", "/legacy/there", Instant.now().minusSeconds(2)));
    assertThat(response.outcome()).isEqualTo("403 AccessDenied");
    assertThat(response.element("Message")).isEqualTo("Request has expired");
  }

  /** Adding an unsigned parameter must not turn a URL into one for another operation. */
  @ParameterizedTest
  @CsvSource({
    "GET,/legacy/there,attributes",
    "GET,/legacy/there,legal-hold",
    "GET,/legacy/there,retention",
    "PUT,/legacy/there,legal-hold",
    "PUT,/legacy/there,retention",
    "PUT,/legacy/there,renameObject",
    "PUT,/legacy,encryption",
    "PUT,/legacy,publicAccessBlock",
    "PUT,/legacy,ownershipControls",
    "GET,/legacy,policyStatus",
    "GET,/legacy,publicAccessBlock",
    "DELETE,/legacy,encryption",
    "DELETE,/legacy,publicAccessBlock"
  })
  void unsigned_newer_parameters_are_refused(String method, String path, String parameter) {
    var target = path + "?" + presigned(method, path, soon()) + "&" + parameter;
    var response = plain.send(method, target, new byte[0]);
    assertThat(response.outcome()).isEqualTo("403 AccessDenied");
    assertThat(response.element("Message")).contains("does not cover");
    assertThat(send(method, path + "?" + parameter, path, "").outcome())
        .isEqualTo("403 AccessDenied");
  }

  @ParameterizedTest
  @ValueSource(strings = {"acl", "tagging", "versionId=null", "uploads", "cors", "policy"})
  void older_parameters_change_the_signature(String parameter) {
    var target = "/legacy/there?" + presigned("GET", "/legacy/there", soon()) + "&" + parameter;
    assertThat(plain.get(target).outcome()).isEqualTo("403 SignatureDoesNotMatch");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"x-amz-acl: private", "x-amz-meta-a: 1", "x-amz-copy-source: /legacy/there"})
  void added_headers_change_the_signature(String header) {
    var target = "/legacy/added?" + presigned("PUT", "/legacy/added", soon());
    assertThat(plain.put(target, "x", header).outcome()).isEqualTo("403 SignatureDoesNotMatch");
    assertThat(
            plain.put(target + "&" + header.replace(": ", "=").replace("/", "%2F"), "x").outcome())
        .isEqualTo("403 SignatureDoesNotMatch");
    assertThat(SignedHttp.root(store).head("/legacy/added").status()).isEqualTo(404);
  }

  @Test
  void the_digest_and_the_type_in_a_link_hold_without_their_headers() {
    var md5 = "dV+FwnI7s5OBxzeaYEFg2A==";
    var sha256 = "dw5gdiTWiSZcpsRIhNCAfZsFTSPEc8EGxyvp3gi3N2w=";
    var path = "/legacy/pinned";
    var common = path + "?content-type=image%2Fpng&";
    var checksum = "x-amz-checksum-sha256";
    for (var link :
        List.of(
            common
                + ("content-md5=" + PercentCoding.encode(md5) + "&")
                + presigned("PUT", md5, "image/png", path, soon()),
            common
                + (checksum + "=" + PercentCoding.encode(sha256) + "&")
                + presigned(
                    "PUT", "", "image/png", checksum + ":" + sha256 + "\n" + path, soon()))) {
      assertThat(plain.put(link, "evil").outcome()).isEqualTo("400 BadDigest");
      assertThat(plain.put(link, "good").outcome()).isEqualTo("200");
      assertThat(SignedHttp.root(store).head(path).header("content-type")).isEqualTo("image/png");
    }
  }

  /** Each query has the string to sign of the link, but lacks one of its restrictions. */
  @ParameterizedTest
  @CsvSource({
    "PUT, x-amz-meta-a:1|x-amz-tagging:q=1|/legacy/merged, x-amz-meta-a%3A1%0Ax-amz-tagging=q%3D1",
    "PUT, x-amz-tagging:q=a:b|/legacy/merged, x-amz-tagging%3Aq%3Da=b",
    "PUT, x-amz-date:1|x-amz-tagging:q=1|/legacy/merged, x-amz-date=1%0Ax-amz-tagging%3Aq%3D1",
    "GET, /legacy/there?response-expires=0&versionId=7, response-expires=0%26versionId%3D7",
    "GET, /legacy/there?response-expires=0&tagging, response-expires=0%26tagging",
  })
  void a_parameter_of_a_link_cannot_swallow_the_next(String method, String signed, String query) {
    var path = method.equals("PUT") ? "/legacy/merged?" : "/legacy/there?";
    var link = path + query + "&" + presigned(method, signed.replace('|', '\n'), soon());
    assertThat(plain.send(method, link, new byte[0]).outcome()).isEqualTo("400 InvalidArgument");
  }

  @Test
  void the_file_name_in_a_link_may_have_an_ampersand() {
    var name = "attachment; filename=terms&policy.pdf";
    var parameter = "/legacy/there?response-content-disposition=";
    var link = parameter + PercentCoding.encode(name) + "&";
    assertThat(plain.get(link + presigned("GET", parameter + name, soon())).text())
        .isEqualTo("it is");
  }

  @Test
  void an_unknown_access_key_and_a_wrong_signature_are_errors() {
    var date = "date: " + HttpDates.http(Instant.now());
    assertThat(plain.get("/legacy/there", date, "authorization: AWS stranger:x").outcome())
        .isEqualTo("403 InvalidAccessKeyId");
    var wrong =
        plain.get("/legacy/there", date, "authorization: AWS " + TestStore.ACCESS_KEY + ":x");
    assertThat(wrong.outcome()).isEqualTo("403 SignatureDoesNotMatch");
    assertThat(wrong.element("StringToSign")).startsWith("GET\n").endsWith("\n/legacy/there");
    assertThat(wrong.text()).doesNotContain(TestStore.SECRET_KEY);
  }

  @Test
  void other_accounts_are_denied() {
    assertThat(SignedHttp.other(store).put("/not-yours", "").status()).isEqualTo(200);
    assertThat(send("GET", "/not-yours", "/not-yours", "").outcome()).isEqualTo("403 AccessDenied");
  }

  @Test
  void signature_version_2_can_be_disabled() {
    try (var strict =
        TestStore.start(config -> Changed.with(config, "signatureVersionTwo", false))) {
      var anonymous = SignedHttp.anonymous(strict);
      var date = "date: " + HttpDates.http(Instant.now());
      assertThat(anonymous.get("/", date, "authorization: AWS key:signature").outcome())
          .isEqualTo("400 InvalidRequest");
      assertThat(anonymous.get("/b/k?" + presigned("GET", "/b/k", soon())).outcome())
          .isEqualTo("400 InvalidRequest");
      var form = new BrowserForm().allowed("key", "k").signedLegacy("b").file("a", "x");
      assertThat(SignedHttp.root(strict).put("/b-forms", "").status()).isEqualTo(200);
      assertThat(form.post(strict, "/b-forms").outcome()).isEqualTo("400 InvalidRequest");
    }
  }

  @Test
  void a_link_to_a_listing_cannot_be_made_to_show_metadata() {
    SignedHttp.root(store).put("/legacy/described", "x", "x-amz-meta-note: confidential");
    var listing = "/legacy?list-type=2&metadata=true";

    assertThat(send("GET", listing, "/legacy", "").text()).contains("confidential");
    assertThat(plain.get(listing + "&" + presigned("GET", "/legacy", soon())).text())
        .contains("described")
        .doesNotContain("confidential");
  }
}
