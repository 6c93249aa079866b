package ninebark.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import ninebark.gateway.access.identities.ConsoleSessions;
import ninebark.gateway.access.identities.SecretBox;
import ninebark.gateway.access.sigv4.AmzDate;
import ninebark.gateway.http.HttpServer;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.gateway.services.admin.AdminServer;
import ninebark.gateway.services.console.Console;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.core.sync.RequestBody;

/** The requests of the web console: who may send them, and what their responses may do. */
@Tag("gate")
class ConsoleTest {
  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static final String HTML = "<script>alert(1)</script>";
  private static TestStore store;
  private static HttpServer admin;
  private static String login;

  @BeforeAll
  static void open() throws Exception {
    store = TestStore.start();
    admin =
        store.admin(
            Map.of(
                "/status",
                AdminEndpoint.get(
                    AdminAction.GET_STATUS, _ -> AdminEndpoint.Response.json(List.of("well"))),
                "/fail",
                AdminEndpoint.post(
                    AdminAction.MANAGE_DISKS,
                    request -> AdminEndpoint.Response.json(request.document()))));
    try (var s3 = store.sdk()) {
      s3.createBucket(r -> r.bucket("docs"));
      s3.putObject(
          r -> r.bucket("docs").key("a/page.html").contentType("text/html").cacheControl("public"),
          RequestBody.fromString(HTML));
    }
    login = logIn(TestStore.ACCESS_KEY, TestStore.SECRET_KEY);
  }

  @AfterAll
  static void close() {
    admin.close(Duration.ZERO);
    store.close();
  }

  private static HttpRequest.Builder request(String target) {
    return HttpRequest.newBuilder(
        URI.create("http://127.0.0.1:" + admin.address().getPort() + target));
  }

  private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private static HttpRequest.Builder logInRequest(String name, String secret) {
    return request("/console/session")
        .header("x-ninebark-console", "1")
        .POST(
            HttpRequest.BodyPublishers.ofString(
                """
                {"name": "%s", "secret": "%s", "code": ""}
                """
                    .formatted(name, secret)));
  }

  private static String logIn(String name, String secret) throws Exception {
    var headers = send(logInRequest(name, secret)).headers();
    assertThat(headers.allValues("set-login")).isEmpty();
    return headers.firstValue(Console.LOGIN_HEADER).orElseThrow();
  }

  private static HttpRequest.Builder call(String target) {
    return request(target).header(Console.LOGIN_HEADER, login);
  }

  private static HttpRequest.Builder post(String target, String body) {
    return call(target).POST(HttpRequest.BodyPublishers.ofString(body));
  }

  @Test
  void the_session_has_the_rights_of_its_user_everywhere() throws Exception {
    assertThat(send(call("/console/s3/docs?list-type=2")).body()).contains("a/page.html");
    assertThat(send(call("/console/ninebark/status")).body()).contains("well");
    var create = post("/console/iam/", "Action=CreateUser&Version=2010-05-08&UserName=limited");
    var user = send(create.header("x-ninebark-console", "1")).body();
    assertThat(user).contains("CreateUserResult");
    var arn = element(user, "Arn");
    var command = post("/console/ninebark/fail", "disk").header("x-ninebark-console", "1");
    assertThat(send(command).body()).contains("disk");

    var key = post("/console/iam/", "Action=CreateAccessKey&Version=2010-05-08&UserName=limited");
    var created = send(key.header("x-ninebark-console", "1")).body();
    var limited = logIn(element(created, "AccessKeyId"), element(created, "SecretAccessKey"));
    for (var target :
        List.of(
            "/console/s3/docs?list-type=2",
            "/console/ninebark/status",
            "/console/download?bucket=docs&prefix=")) {
      assertThat(send(request(target).header(Console.LOGIN_HEADER, limited)).statusCode())
          .isEqualTo(403);
    }
    var rights =
        request("/console/rights")
            .headers(Console.LOGIN_HEADER, limited, "x-ninebark-console", "1")
            .POST(
                HttpRequest.BodyPublishers.ofString(
                    """
                    {"rights": [{"action": "s3:GetObject", "bucket": "docs", "key": "a"}]}
                    """));
    assertThat(send(rights).body()).contains("false");
    put(
        "docs?policy",
        """
        {"Statement": {"Effect": "Allow", "Principal": {"AWS": "%s"}, "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::docs",
         "Condition": {"StringLike": {"s3:prefix": "a/*"}}}}
        """
            .formatted(arn)
            .getBytes(StandardCharsets.UTF_8));
    rights.POST(
        HttpRequest.BodyPublishers.ofString(
            """
            {"rights": [{"action": "s3:ListBucket", "bucket": "docs", "key": "a/"}, {"action": "s3:ListBucket", "bucket": "docs", "key": "b/"}]}
            """));
    assertThat(send(rights).body()).isEqualToIgnoringWhitespace("[true, false]");
    // The session ends with the key of its login.
    var delete =
        post(
            "/console/iam/",
            "Action=DeleteAccessKey&Version=2010-05-08&UserName=limited&AccessKeyId="
                + element(created, "AccessKeyId"));
    assertThat(send(delete.header("x-ninebark-console", "1")).statusCode()).isEqualTo(200);
    assertThat(send(request("/console/session").header(Console.LOGIN_HEADER, limited)).statusCode())
        .isEqualTo(401);
  }

  private static void put(String target, byte[] content) throws Exception {
    var request = call("/console/s3/" + target).header("x-ninebark-console", "1");
    assertThat(send(request.PUT(HttpRequest.BodyPublishers.ofByteArray(content))).statusCode())
        .as(target)
        .isBetween(200, 204);
  }

  @Test
  void a_download_unpacks_into_one_directory_and_reports_what_was_denied(@TempDir Path folder)
      throws Exception {
    put("trip", new byte[0]);
    var large = new byte[(9 << 20) + 1];
    new Random(1).nextBytes(large);
    put("trip/large", large);
    put("trip/empty/", new byte[0]);
    put("trip%2F.", new byte[1]);
    var expected =
        new ArrayList<>(
            List.of(
                "large", "%2E", "%2E./%2E./up", "%252E./x", "a/%2F/b", "..%5Cw%0A", "* ?+${<b>"));
    for (var key : List.of("../../up", "%2E./x", "a//b", "..\\w\n", "* ?+${<b>", "secret")) {
      put("trip/" + PercentCoding.encode(key), new byte[1]);
    }
    for (int number = 0; number < 260; number++) {
      expected.add("n".repeat(number / 2) + number);
      put("trip/" + expected.getLast(), new byte[number]);
    }
    put(
        "trip?policy",
        """
        {"Statement": {"Effect": "Deny", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::trip/secret"}}
        """
            .getBytes(StandardCharsets.UTF_8));
    var target = "/console/download?bucket=trip&prefix=";
    assertThat(send(request(target)).statusCode()).isEqualTo(401);
    HTTP.send(call(target).build(), HttpResponse.BodyHandlers.ofFile(folder.resolve("trip.tar")));
    var tar = new ProcessBuilder("tar", "xf", "trip.tar").directory(folder.toFile()).start();
    assertThat(tar.getErrorStream()).hasContent("");
    assertThat(tar.waitFor()).isZero();
    var top = folder.resolve("trip");
    try (var files = Files.walk(top)) {
      assertThat(files.filter(Files::isRegularFile).map(file -> top.relativize(file).toString()))
          .containsExactlyInAnyOrderElementsOf(expected);
    }
    assertThat(Files.readAllBytes(top.resolve("large"))).isEqualTo(large);
    assertThat(top.resolve("empty")).isEmptyDirectory();
    assertThat(folder.resolve("trip-MISSING.txt"))
        .content()
        .contains("read: 1.", "trip/secret: AccessDenied");
  }

  @Test
  void a_download_breaks_off_instead_of_mixing_two_versions() throws Exception {
    // More than the buffers of the connection hold.
    var content = new byte[48 << 20];
    put("docs/changing", content);
    var request = call("/console/download?bucket=docs&key=changing").build();
    try (var body = HTTP.send(request, HttpResponse.BodyHandlers.ofInputStream()).body()) {
      content[0] = 1;
      put("docs/changing", content);
      assertThatIOException().isThrownBy(() -> body.transferTo(OutputStream.nullOutputStream()));
    }
  }

  @Test
  void a_download_that_has_nothing_to_send_yet_ends_when_its_client_leaves() throws Exception {
    try (var socket = new Socket(admin.address().getAddress(), admin.address().getPort())) {
      var request =
          "GET /console/download?bucket=docs%s HTTP/1.1\r\nhost: 127.0.0.1:%d\r\nx-ninebark-login: %s\r\n\r\n"
              .formatted("&key=x".repeat(900), admin.address().getPort(), login);
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      socket.shutdownOutput();
      assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1))
          .contains("the client closed the connection")
          .doesNotContain("MISSING.txt");
    }
  }

  @Test
  void a_download_of_a_missing_bucket_says_so() throws Exception {
    assertThat(send(call("/console/download?bucket=absent&prefix=")).statusCode()).isEqualTo(404);
    assertThat(send(call("/console/download?bucket=minio&key=health/live")).statusCode())
        .as("a path of MinIO's API is no object")
        .isEqualTo(404);
  }

  private static String element(String xml, String name) {
    return xml.substring(
        xml.indexOf("<" + name + ">") + name.length() + 2, xml.indexOf("</" + name));
  }

  @Test
  void wrong_keys_are_refused_and_then_slowed_down() throws Exception {
    assertThat(send(logInRequest(TestStore.ACCESS_KEY, "wrong")).statusCode()).isEqualTo(403);
    for (int attempt = 0; attempt < 10; attempt++) {
      assertThat(send(logInRequest("nobody", "x")).statusCode()).isEqualTo(403);
    }
    assertThat(send(logInRequest("nobody", "x")).statusCode()).isEqualTo(503);
  }

  @Test
  void requests_of_other_pages_are_refused() throws Exception {
    assertThat(send(post("/console/ninebark/fail", "forged")).statusCode()).isEqualTo(403);
    var delete = call("/console/s3/docs/a/page.html").DELETE();
    assertThat(send(delete).statusCode()).isEqualTo(403);
    var foreign =
        post("/console/ninebark/fail", "forged")
            .headers("x-ninebark-console", "1", "origin", "http://127.0.0.1:1");
    assertThat(send(foreign).statusCode()).isEqualTo(403);
    var sameSite = call("/console/s3/docs/a/page.html").header("sec-fetch-site", "same-site");
    assertThat(send(sameSite).statusCode()).isEqualTo(403);
    var preflight =
        request("/console/ninebark/fail").method("OPTIONS", HttpRequest.BodyPublishers.noBody());
    assertThat(send(preflight).headers().firstValue("access-control-allow-origin")).isEmpty();
  }

  @Test
  void an_object_never_runs_as_a_page_or_script_of_the_console() throws Exception {
    for (var target :
        List.of(
            "/console/s3/docs/a/page.html",
            "/console/s3/docs/a/page.html?response-content-type=text%2Fjavascript"
                + "&response-content-disposition=inline")) {
      var response = send(call(target));
      assertThat(response.body()).isEqualTo(HTML);
      var headers = response.headers();
      assertThat(headers.allValues("content-type")).containsExactly("application/octet-stream");
      assertThat(headers.allValues("content-disposition")).containsExactly("attachment");
      assertThat(headers.allValues("cache-control")).containsExactly("no-store");
      assertThat(headers.firstValue("x-content-type-options")).contains("nosniff");
      assertThat(headers.firstValue("content-security-policy").orElse("")).contains("sandbox");
    }
  }

  @Test
  void the_page_has_a_strict_policy_and_is_small() throws Exception {
    var page = send(request("/"));
    assertThat(page.headers().firstValue("content-security-policy").orElse(""))
        .contains("default-src 'none'", "script-src 'self'", "frame-ancestors 'none'")
        .doesNotContain("unsafe");
    var files = page.body().split("\"console/files/", -1);
    long bytes = 0;
    for (int at = 1; at < files.length; at++) {
      var file =
          send(
              request("/console/files/" + files[at].substring(0, files[at].indexOf('"')))
                  .header("accept-encoding", "gzip"));
      assertThat(file.statusCode()).isEqualTo(200);
      assertThat(file.headers().firstValue("cache-control").orElse("")).contains("immutable");
      bytes += file.headers().firstValueAsLong("content-length").orElseThrow();
    }
    assertThat(bytes).isBetween(1L, 100_000L);
  }

  @Test
  void a_link_opens_one_object_and_nothing_else() throws Exception {
    var made =
        send(post(
                    "/console/link",
                    """
                    {"endpoint": "%s", "bucket": "docs", "key": "a/page.html", "version": "",
                     "seconds": 604800}
                    """
                        .formatted(store.endpoint()))
                .header("x-ninebark-console", "1"))
            .body();
    var url = made.replaceAll("(?s).*\"url\" : \"([^\"]+)\".*", "$1");
    assertThat(send(HttpRequest.newBuilder(URI.create(url))).body()).isEqualTo(HTML);
    assertThat(send(HttpRequest.newBuilder(URI.create(url.replace("page", "other")))).statusCode())
        .isEqualTo(403);
    // Its token is no login.
    var token = url.replaceAll(".*X-Amz-Security-Token=([^&]+).*", "$1");
    var stolen = request("/console/s3/docs?list-type=2").header(Console.LOGIN_HEADER, token);
    assertThat(send(stolen).statusCode()).isEqualTo(401);
  }

  @ParameterizedTest
  @ValueSource(strings = {"link", "rights"})
  void a_call_that_is_held_open_is_refused_after_its_session_has_ended(String call)
      throws Exception {
    var body =
        call.equals("link")
            ? """
            {"endpoint": "http://store", "bucket": "docs", "key": "a", "version": "", "seconds": 60}
            """
            : "{\"rights\": []}";
    int port = admin.address().getPort();
    var head =
        String.join(
            "\r\n",
            "POST /console/" + call + " HTTP/1.1",
            "host: 127.0.0.1:" + port,
            "x-ninebark-login: " + login,
            "x-ninebark-console: 1",
            "content-length: " + body.length(),
            "expect: 100-continue",
            "connection: close",
            "\r\n");
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.getOutputStream().write(head.getBytes(UTF_8));
      socket.getInputStream().skipNBytes("HTTP/1.1 100 Continue\r\n\r\n".length());
      store.clockOffset = Duration.ofDays(1);
      socket.getOutputStream().write(body.getBytes(UTF_8));

      assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8))
          .startsWith("HTTP/1.1 401");
    } finally {
      store.clockOffset = Duration.ZERO;
    }
  }

  @Test
  void a_session_in_use_is_renewed_until_it_is_twelve_hours_old() {
    var sessions = new ConsoleSessions(store.identities(), new SecretBox(new byte[32]));
    var text = login;
    var start = Instant.now();
    assertThat(sessions.open(text, start.plus(Duration.ofMinutes(61)))).isEmpty();
    assertThat(sessions.open(text + "A", start)).isEmpty();
    int renewals = 0;
    for (var now = start;
        now.isBefore(start.plus(Duration.ofHours(20)));
        now = now.plus(Duration.ofMinutes(20))) {
      var open = sessions.open(text, now);
      if (open.isEmpty()) {
        assertThat(Duration.between(start, now))
            .isBetween(Duration.ofHours(11), Duration.ofHours(13));
        break;
      }
      var renewed = sessions.renewed(open.get(), now);
      renewals += renewed.isPresent() ? 1 : 0;
      text = renewed.orElse(text);
    }
    assertThat(renewals).isBetween(10, 20);
  }

  private static String raw(int port, String... lines) throws Exception {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.getOutputStream().write(String.join("\r\n", lines).getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  private static String ticketFor(String target, String own) throws Exception {
    var made =
        request("/console/ticket")
            .headers(Console.HEADER, "1", Console.LOGIN_HEADER, own)
            .POST(HttpRequest.BodyPublishers.ofString("{\"target\": \"" + target + "\"}"));
    return AdminJson.read(send(made).body(), Map.class).get("query").toString();
  }

  private static void logOut(String own) throws Exception {
    var request =
        request("/console/session").headers(Console.HEADER, "1", Console.LOGIN_HEADER, own);
    assertThat(send(request.DELETE()).statusCode()).isEqualTo(200);
  }

  private static int statusWith(String own) throws Exception {
    return send(request("/console/ninebark/status").header(Console.LOGIN_HEADER, own)).statusCode();
  }

  @Test
  void a_cookie_is_no_login() throws Exception {
    for (var name : List.of("ninebark-" + admin.address().getPort(), Console.LOGIN_HEADER)) {
      var request =
          request("/console/s3/").headers(Console.HEADER, "1", "cookie", name + "=" + login);
      assertThat(send(request).statusCode()).isEqualTo(401);
    }
  }

  @Test
  void a_ticket_reads_one_address_for_one_minute_and_ends_with_its_login() throws Exception {
    var own = logIn(TestStore.ACCESS_KEY, TestStore.SECRET_KEY);
    var path = "/console/s3/docs/a/page.html";
    var query = ticketFor(path, own);

    assertThat(send(request(path + "?" + query)).body()).isEqualTo(HTML);
    for (var misuse :
        List.of(
            request("/console/s3/docs?" + query),
            request(path + "?acl" + query),
            request(path + "?" + query).header(Console.HEADER, "1").DELETE(),
            request(path).header(Console.LOGIN_HEADER, query.substring(query.indexOf('=') + 1)),
            request(path + "?&ticket=" + own))) {
      assertThat(send(misuse).statusCode()).isEqualTo(401);
    }
    try {
      store.clockOffset = Duration.ofMinutes(40);
      assertThat(send(request(path + "?" + query)).statusCode()).isEqualTo(401);
      var late = send(request(path + "?" + ticketFor(path, own)));
      assertThat(late.statusCode()).isEqualTo(200);
      assertThat(late.headers().firstValue(Console.LOGIN_HEADER)).as("a renewal").isEmpty();
    } finally {
      store.clockOffset = Duration.ZERO;
    }
    logOut(own);
    assertThat(send(request(path + "?" + query)).statusCode()).isEqualTo(401);
  }

  @Test
  void logging_out_ends_one_login_and_its_renewals() throws Exception {
    var own = logIn(TestStore.ACCESS_KEY, TestStore.SECRET_KEY);
    var sessions = new ConsoleSessions(store.identities(), new SecretBox(new byte[32]));
    var later = Instant.now().plus(Duration.ofMinutes(40));
    var renewed = sessions.renewed(sessions.open(own, later).orElseThrow(), later).orElseThrow();

    logOut(own);

    assertThat(List.of(statusWith(own), statusWith(renewed), statusWith(login)))
        .containsExactly(401, 401, 200);
    assertThat(sessions.isLoggedOut(sessions.open(own, later).orElseThrow())).isTrue();
  }

  @Test
  void a_login_stays_ended_however_many_follow_it() throws Exception {
    List<String> key;
    try (var iam = store.iam()) {
      iam.createUser(r -> r.userName("restless"));
      var made = iam.createAccessKey(r -> r.userName("restless")).accessKey();
      key = List.of(made.accessKeyId(), made.secretAccessKey());
    }
    var ended = new ArrayList<String>();
    while (ended.size() < 110) {
      ended.add(logIn(key.getFirst(), key.getLast()));
      logOut(ended.getLast());
    }

    for (var own : ended) {
      assertThat(statusWith(own)).isEqualTo(401);
    }
    assertThat(statusWith(logIn(key.getFirst(), key.getLast()))).isEqualTo(403);
    assertThat(statusWith(login)).isEqualTo(200);
  }

  @Test
  void an_error_repeats_no_credential_of_its_request() throws Exception {
    var now = AmzDate.format(Instant.now());
    var scope = TestStore.ACCESS_KEY + "/" + now.substring(0, 8) + "/us-east-1/s3/aws4_request";
    var names = "cookie;host;x-amz-date;x-amz-server-side-encryption-customer-key;x-proxy-user";
    var v4 =
        "AWS4-HMAC-SHA256 Credential=%s, SignedHeaders=%s, Signature=%s"
            .formatted(scope, names.replace("host;", "host;x-amz-content-sha256;"), "0".repeat(64));
    var presigned =
        ("?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential=%s&X-Amz-Date=%s&X-Amz-Expires=60"
                + "&X-Amz-SignedHeaders=authorization;%s&X-Amz-Signature=%s")
            .formatted(
                scope, now, names.replace("host;", "host;x-amz-content-sha256;"), "0".repeat(64));
    var v2 =
        "?AWSAccessKeyId=%s&Signature=x&Expires=%d"
            .formatted(TestStore.ACCESS_KEY, Instant.now().getEpochSecond() + 60);
    var ways =
        List.of(
            List.of("", v4, "SignatureDoesNotMatch"),
            List.of(presigned, "Basic hidden", "SignatureDoesNotMatch"),
            List.of(v2, "AWS hidden:x", "InvalidArgument"),
            List.of(v2, "Basic hidden", "SignatureDoesNotMatch"),
            List.of("", "AWS hidden", "InvalidArgument"));
    for (var way : ways) {
      var response =
          raw(
              store.endpoint().getPort(),
              "GET /console/x" + way.get(0) + " HTTP/1.1",
              "host: 127.0.0.1",
              "authorization: " + way.get(1),
              "cookie: a=hidden",
              "x-amz-content-sha256: UNSIGNED-PAYLOAD",
              "x-amz-date: " + now,
              "x-amz-server-side-encryption-customer-key: hidden",
              "x-proxy-user: hidden",
              "connection: close\r\n\r\n");
      assertThat(response).contains(way.get(2)).doesNotContain("hidden", "68 69 64 64 65 6e");
    }
  }

  @Test
  void objects_are_served_in_a_sandbox_unless_they_are_media() throws Exception {
    var link =
        send(
            post(
                    "/console/link",
                    """
                    {"endpoint": "%s", "bucket": "docs", "key": "typed", "version": "", "seconds": 60}
                    """
                        .formatted(store.endpoint()))
                .header(Console.HEADER, "1"));
    var url = URI.create(AdminJson.read(link.body(), Map.class).get("url").toString());
    var media = List.of("image/png", "Video/MP4", "audio/ogg; codecs=opus", "application/pdf");
    var others =
        List.of(
            "text/html",
            "image/svg+xml",
            "video/a+xml",
            "image/",
            "application/pdf;,text/html",
            "unknown");
    try (var s3 = store.sdk()) {
      for (var type : Stream.concat(media.stream(), others.stream()).toList()) {
        s3.putObject(
            r -> r.bucket("docs").key("typed").contentType(type), RequestBody.fromString(HTML));
        var policy =
            send(HttpRequest.newBuilder(url)).headers().firstValue("content-security-policy");
        assertThat(policy.filter(text -> text.startsWith("sandbox ")).isPresent())
            .as(type)
            .isEqualTo(others.contains(type));
      }
    }
    assertThat(send(HttpRequest.newBuilder(url).header("service-worker", "script")).statusCode())
        .isEqualTo(403);
  }

  @Test
  void a_page_that_points_its_name_to_this_machine_gets_neither_a_login_nor_the_data_folder()
      throws Exception {
    int port = admin.address().getPort();
    var body =
        AdminJson.write(Map.of("name", TestStore.ACCESS_KEY, "secret", TestStore.SECRET_KEY));
    var origins =
        Map.of(
            "http://evil.example",
            false,
            "http://127.0.0.1.evil.example",
            false,
            "https://proxy.example",
            true,
            "http://localhost",
            true,
            "http://[::1]",
            true);
    for (var origin : origins.keySet()) {
      var host = "host: " + URI.create(origin).getHost() + ":" + port;
      var response =
          raw(
              port,
              "POST /console/session HTTP/1.1",
              host,
              "origin: " + origin + ":" + port,
              "x-forwarded-proto: https",
              Console.HEADER + ": 1",
              "connection: close",
              "content-length: " + body.length(),
              "",
              body);
      assertThat(response.contains(Console.LOGIN_HEADER)).as(origin).isEqualTo(origins.get(origin));
      assertThat(
              raw(port, "GET /health/live HTTP/1.1", host, "connection: close\r\n\r\n")
                  .contains(AdminServer.DATA_HEADER))
          .as(origin)
          .isEqualTo(!origin.endsWith(".example"));
    }
  }
}
