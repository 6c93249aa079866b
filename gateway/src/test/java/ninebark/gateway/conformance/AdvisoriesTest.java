package ninebark.gateway.conformance;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import java.io.ByteArrayOutputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.gateway.TestStore;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.conformance.SignedHttp.Response;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Attacks that have worked on other S3 servers. The page EVIDENCE.md names the advisory of each.
 */
class AdvisoriesTest {
  private static final String DENIED = "403 AccessDenied";
  private static final String EXTRACT = "x-amz-meta-snowball-auto-extract: true";
  private static final String SECRET = "/private/secret";
  private static final Headers HOST = Headers.builder().add("host", "localhost").build();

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
    TestBuckets.make(root, "private");
    assertThat(root.put(SECRET, "pin", "cache-control: max-age=7").status()).isEqualTo(200);
    assertThat(other.put("/theirs", "").status()).isEqualTo(200);
  }

  @AfterAll
  static void close() {
    store.close();
  }

  private static String link(String secretKey, String method, String path) {
    return path
        + "?"
        + new Signer(TestStore.ACCESS_KEY, secretKey, "us-east-1")
            .presign(method, path, QueryParameters.NONE, HOST, Duration.ofHours(1), Instant.now());
  }

  private static String[] join(List<String> some, List<String> more) {
    return Stream.concat(some.stream(), more.stream()).toArray(String[]::new);
  }

  private static String keyCount(String bucket) {
    return root.get("/" + bucket + "?list-type=2").element("KeyCount");
  }

  /** Returns a tar archive with one empty file. */
  private static byte[] archive(String name) {
    var bytes = new byte[3 * 512];
    System.arraycopy(name.getBytes(UTF_8), 0, bytes, 0, name.length());
    Arrays.fill(bytes, 124, 135, (byte) '0');
    Arrays.fill(bytes, 148, 156, (byte) ' ');
    bytes[156] = '0';
    int sum = IntStream.range(0, 512).map(at -> bytes[at]).sum();
    System.arraycopy(String.format(Locale.ROOT, "%06o\0", sum).getBytes(UTF_8), 0, bytes, 148, 7);
    return bytes;
  }

  private static String digest(String algorithm, byte[] bytes) throws Exception {
    return Base64.getEncoder().encodeToString(MessageDigest.getInstance(algorithm).digest(bytes));
  }

  @Test
  void no_kind_of_upload_and_no_encoding_of_its_body_skips_the_signature() throws Exception {
    TestBuckets.make(root, "uploads");
    var data = archive("file");
    var chunks = new ByteArrayOutputStream();
    chunks.writeBytes((Integer.toHexString(data.length) + "\r\n").getBytes(UTF_8));
    chunks.writeBytes(data);
    chunks.writeBytes(
        ("\r\n0\r\nx-amz-checksum-sha256:" + digest("SHA-256", data) + "\r\n\r\n").getBytes(UTF_8));
    var forger = SignedHttp.as(store, TestStore.ACCESS_KEY, "guessed");
    var upload = root.post("/uploads/key?uploads", "").element("UploadId");
    var part = "/uploads/key?partNumber=1&uploadId=" + upload;
    var forgedLink = link("guessed", "PUT", "/uploads/key");

    for (var mode :
        List.of(
            "UNSIGNED-PAYLOAD",
            "STREAMING-AWS4-HMAC-SHA256-PAYLOAD",
            "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER",
            "STREAMING-UNSIGNED-PAYLOAD-TRAILER")) {
      var body = chunks.toByteArray();
      for (var kind : List.of(List.<String>of(), List.of(EXTRACT))) {
        var headers = join(encoding(mode, data.length), kind);
        assertThat(
                Stream.of(
                    forger.send("PUT", "/uploads/key", body, headers),
                    forger.send("PUT", part, body, headers),
                    anonymous.send("PUT", "/uploads/key", body, headers),
                    anonymous.send("PUT", forgedLink, body, headers),
                    anonymous.send("PUT", forgedLink, body, "x-amz-content-sha256: " + mode)))
            .extracting(Response::status)
            .as("%s %s", mode, kind)
            .containsOnly(403);
      }
    }
    assertThat(keyCount("uploads")).isEqualTo("0");
    assertThat(root.get("/uploads/key?uploadId=" + upload).text()).doesNotContain("<Part>");

    var honest =
        join(encoding("STREAMING-UNSIGNED-PAYLOAD-TRAILER", data.length), List.of(EXTRACT));
    assertThat(root.send("PUT", "/uploads/key", chunks.toByteArray(), honest).outcome())
        .isEqualTo("200");
    assertThat(root.head("/uploads/file").status()).isEqualTo(200);
  }

  private static List<String> encoding(String mode, int length) {
    return List.of(
        "x-amz-content-sha256: " + mode,
        "content-encoding: aws-chunked",
        "x-amz-decoded-content-length: " + length,
        "x-amz-trailer: x-amz-checksum-sha256");
  }

  @Test
  void nothing_that_is_added_to_a_link_for_an_upload_gives_it_another_effect() {
    TestBuckets.make(root, "links");
    var link = link(TestStore.SECRET_KEY, "PUT", "/links/key");
    for (var header :
        List.of(
            "x-amz-copy-source: " + SECRET,
            "x-amz-acl: public-read",
            "x-amz-grant-read: id=" + TestStore.OTHER.value(),
            "x-amz-tagging: public=true",
            "x-amz-website-redirect-location: /elsewhere",
            EXTRACT)) {
      assertThat(anonymous.put(link, "", header).outcome()).as(header).isEqualTo(DENIED);
      var nameAndValue = header.split(": ", 2);
      var parameter = "&" + nameAndValue[0] + "=" + PercentCoding.encode(nameAndValue[1]);
      assertThat(anonymous.put(link + parameter, "").outcome())
          .as(parameter)
          .isEqualTo("403 SignatureDoesNotMatch");
    }
    assertThat(keyCount("links")).isEqualTo("0");
    assertThat(anonymous.put(link, "").outcome()).isEqualTo("200");
  }

  @Test
  void a_part_is_copied_only_from_a_source_that_the_caller_may_read() {
    assertThat(other.put("/theirs/own", "x").status()).isEqualTo(200);
    var upload = other.post("/theirs/key?uploads", "").element("UploadId");
    var part = "/theirs/key?partNumber=1&uploadId=" + upload;
    var source = "x-amz-copy-source: " + SECRET;
    assertThat(other.put(part, "", source).outcome()).isEqualTo(DENIED);
    assertThat(other.put(part, "", source, "x-amz-copy-source-range: bytes=0-0").outcome())
        .isEqualTo(DENIED);
    assertThat(other.put(part, "", "x-amz-copy-source: /theirs/own").outcome()).isEqualTo("200");
  }

  @Test
  void a_denial_of_the_bypass_protects_a_locked_version_on_every_path() throws Exception {
    assertThat(root.put("/locked", "", "x-amz-bucket-object-lock-enabled: true").status())
        .isEqualTo(200);
    var version =
        root.put(
                "/locked/key",
                "",
                "content-md5: " + digest("MD5", new byte[0]),
                "x-amz-object-lock-mode: GOVERNANCE",
                "x-amz-object-lock-retain-until-date: 2120-01-01T00:00:00Z")
            .header("x-amz-version-id");
    var policy =
        """
        {"Version": "2012-10-17", "Statement": [
          {"Effect": "Allow", "Principal": {"AWS": "%1$s"}, "Action": "s3:*",
           "Resource": ["arn:aws:s3:::locked", "arn:aws:s3:::locked/*"]},
          {"Effect": "%2$s", "Principal": {"AWS": "%1$s"}, "Action": "s3:BypassGovernanceRetention",
           "Resource": "arn:aws:s3:::locked/key"}]}
        """;
    var account = TestStore.OTHER.number();
    assertThat(root.put("/locked?policy", policy.formatted(account, "Deny")).status())
        .isEqualTo(204);

    var bypass = "x-amz-bypass-governance-retention: true";
    var target = "/locked/key?versionId=" + version;
    var list = "<Delete><Object><Key>key</Key><VersionId>%s</VersionId></Object></Delete>";
    assertThat(other.delete(target, bypass).outcome()).isEqualTo(DENIED);
    assertThat(withDigest("POST", "/locked?delete", list.formatted(version), bypass).text())
        .contains("AccessDenied");
    assertThat(withDigest("PUT", target + "&retention", "<Retention/>", bypass).outcome())
        .isEqualTo(DENIED);
    assertThat(root.head(target).header("x-amz-object-lock-mode")).isEqualTo("GOVERNANCE");

    assertThat(root.put("/locked?policy", policy.formatted(account, "Allow")).status())
        .isEqualTo(204);
    assertThat(other.delete(target, bypass).outcome()).isEqualTo("204");
  }

  private static Response withDigest(String method, String target, String document, String header)
      throws Exception {
    var body = document.getBytes(UTF_8);
    return other.send(method, target, body, "content-md5: " + digest("MD5", body), header);
  }

  @Test
  void a_condition_tells_a_stranger_nothing_about_a_private_object() {
    var head = root.head(SECRET);
    var upload = other.post("/theirs/copy?uploads", "").element("UploadId");
    var conditions = new ArrayList<String>();
    for (var etag : List.of(head.header("etag"), "\"0\"", "*")) {
      conditions.addAll(List.of("if-match: " + etag, "if-none-match: " + etag));
    }
    for (var date : List.of(head.header("last-modified"), "Sat, 01 Jan 2000 00:00:00 GMT")) {
      conditions.addAll(List.of("if-modified-since: " + date, "if-unmodified-since: " + date));
    }
    conditions.add("range: bytes=99-");

    var responses = new ArrayList<Response>();
    for (var path : List.of(SECRET, "/private/missing")) {
      for (var condition : conditions) {
        for (var stranger : List.of(anonymous, other)) {
          responses.add(stranger.get(path, condition));
          responses.add(stranger.head(path, condition));
          responses.add(stranger.get(path + "?partNumber=2", condition));
          responses.add(
              stranger.get(path + "?attributes", condition, "x-amz-object-attributes: ETag"));
        }
        if (condition.startsWith("if-")) {
          var source =
              new String[] {"x-amz-copy-source: " + path, "x-amz-copy-source-" + condition};
          responses.add(other.put("/theirs/copy", "", source));
          responses.add(other.put("/theirs/copy?partNumber=1&uploadId=" + upload, "", source));
        }
      }
    }
    assertThat(responses).extracting(Response::status).containsOnly(403);
    for (var name : List.of("etag", "last-modified", "cache-control", "content-range")) {
      assertThat(responses).extracting(each -> each.header(name)).as(name).containsOnly("");
    }
  }

  @Test
  void dots_in_a_source_or_in_an_archive_do_not_lead_into_another_bucket() {
    for (var dots : List.of("..", "%2e%2e", "a/../..")) {
      var path = "/theirs/" + dots + SECRET;
      assertThat(other.get(path).outcome()).isEqualTo("404 NoSuchKey");
      assertThat(other.put("/theirs/copy", "", "x-amz-copy-source: " + path).outcome())
          .isEqualTo("404 NoSuchKey");
    }
    var prefix = "x-amz-meta-minio-snowball-prefix: ../private";
    assertThat(
            List.of(
                other.send("PUT", "/theirs/a.tar", archive(".." + SECRET), EXTRACT).outcome(),
                other.send("PUT", "/theirs/a.tar", archive("secret"), EXTRACT, prefix).outcome()))
        .containsOnly("200");
    assertThat(root.get(SECRET).text()).isEqualTo("pin");
    assertThat(keyCount("private")).isEqualTo("1");
  }

  @Test
  void the_headers_of_a_replica_give_an_ordinary_upload_nothing_of_a_replica() {
    var versioning = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
    assertThat(other.put("/replicas", "").status()).isEqualTo(200);
    assertThat(other.put("/replicas?versioning", versioning).status()).isEqualTo(200);
    var etag = other.put("/replicas/key", "text").header("etag");
    for (var header :
        List.of(
            "x-amz-replication-status: REPLICA",
            "x-minio-source-replication-request: true",
            "x-minio-source-mtime: 2000-01-01T00:00:00Z",
            "x-minio-source-etag: " + "0".repeat(32),
            "x-minio-replication-server-side-encryption-sealed-key: AAAA",
            "x-minio-internal-server-side-encryption-iv: AAAA")) {
      assertThat(other.put("/replicas/key", "text", header).outcome())
          .as(header)
          .isIn("200", "501 NotImplemented");
      var stored = other.get("/replicas/key");
      assertThat(stored.text()).as(header).isEqualTo("text");
      assertThat(stored.header("etag")).as(header).isEqualTo(etag);
      assertThat(stored.header("last-modified")).as(header).doesNotContain(" 2000 ");
      assertThat(stored.header(header.substring(0, header.indexOf(':')))).as(header).isEmpty();
    }
  }

  @Test
  void a_line_break_in_a_cors_rule_adds_no_header_to_a_response() {
    TestBuckets.make(root, "cors");
    var rules =
        "<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET"
            + "</AllowedMethod><ExposeHeader>a%sset-cookie: b</ExposeHeader></CORSRule>"
            + "</CORSConfiguration>";
    var request = new String[] {"origin: https://a", "access-control-request-method: GET"};
    // The last two become line breaks if a server keeps only the low byte of a character.
    for (var lineBreak : List.of("&#13;&#10;", "&#10;", "&#13;", "&#x10D;&#x10A;")) {
      assertThat(root.put("/cors?cors", rules.formatted(lineBreak)).status()).isEqualTo(200);
      for (var method : List.of("OPTIONS", "GET")) {
        var response = anonymous.send(method, "/cors/key", new byte[0], request);
        assertThat(response.header("set-cookie")).isEmpty();
        // This client drops a carriage return, so a gap shows that the server has replaced it.
        assertThat(response.header("access-control-expose-headers"))
            .matches("(?s)a.+set-cookie: b");
      }
    }
  }

  @Test
  void no_level_of_the_log_has_a_signature_a_token_a_password_or_a_key() throws Exception {
    var text = new StringBuffer();
    var recorder =
        new AppenderBase<ILoggingEvent>() {
          @Override
          protected void append(ILoggingEvent event) {
            text.append(event.getFormattedMessage())
                .append(ThrowableProxyUtil.asString(event.getThrowableProxy()));
          }
        };
    recorder.start();
    var all = (Logger) LoggerFactory.getLogger("ninebark");
    var access = (Logger) LoggerFactory.getLogger("ninebark.access");
    var accessLevel = access.getLevel();
    all.addAppender(recorder);
    all.setAdditive(false);
    all.setLevel(Level.TRACE);
    access.setLevel(Level.TRACE);
    try {
      var link = link(TestStore.SECRET_KEY, "GET", SECRET);
      var key = "confidential".repeat(3).substring(0, 32).getBytes(UTF_8);
      var encodedKey = Base64.getEncoder().encodeToString(key);
      var sse = "x-amz-server-side-encryption-customer-";
      var responses =
          List.of(
              anonymous.get(link, "referer: http://localhost" + link),
              anonymous.get(link + "&X-Amz-Security-Token=confidential"),
              anonymous.get(SECRET + "?AWSAccessKeyId=a&Expires=9999999999&Signature=confidential"),
              anonymous.get(SECRET, "authorization: Bearer confidential", "cookie: confidential"),
              root.get(SECRET, "x-amz-security-token: confidential"),
              anonymous.post(
                  "/?Action=AssumeRoleWithLDAPIdentity&Version=2011-06-15&LDAPUsername=a"
                      + "&LDAPPassword=confidential",
                  ""),
              anonymous.post(
                  "/?Action=AssumeRoleWithWebIdentity&Version=2011-06-15"
                      + "&WebIdentityToken=confidential",
                  ""),
              other.put(
                  "/theirs/encrypted",
                  "x",
                  sse + "algorithm: AES256",
                  sse + "key: " + encodedKey,
                  sse + "key-md5: " + digest("MD5", key)));
      for (var response : responses) {
        var id = response.header("x-amz-request-id");
        assertThat(id).isNotEmpty();
        Waiting.await(() -> text.indexOf("\"" + id + "\"") >= 0);
      }
      assertThat(text.toString())
          .doesNotContain("confidential", encodedKey, link.substring(link.lastIndexOf('=') + 1));
    } finally {
      access.setLevel(accessLevel);
      all.setLevel(null);
      all.setAdditive(true);
      all.detachAppender(recorder);
    }
  }
}
