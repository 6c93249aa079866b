package ninebark.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.UnaryOperator;
import ninebark.erasure.checksum.Sha256;
import ninebark.gateway.access.Account;
import ninebark.gateway.access.Accounts;
import ninebark.gateway.access.sigv4.Signer;
import ninebark.gateway.http.HttpConfig;
import ninebark.gateway.http.HttpServer;
import ninebark.gateway.http.HttpService;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.record.audit.AuditLog;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminAuthorizer;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminServer;
import ninebark.gateway.services.console.Console;
import ninebark.metadata.Index;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.services.iam.IamClient;
import software.amazon.awssdk.services.iam.model.StatusType;

/** The admin listener: open health checks, metrics with a token, pages with a signature. */
@Tag("gate")
class AdminServerTest {
  private static final String TOKEN = "a-token-for-metrics";
  private static final Signer ROOT = signer(TestStore.ACCESS_KEY, TestStore.SECRET_KEY);
  private static final Signer LOCAL = signer("LOCALKEY", "secret of this process");

  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static final List<String> REASONS = new ArrayList<>();
  private static final AtomicBoolean INDEX_IS_DOWN = new AtomicBoolean();
  private static final ReentrantLock INDEX_ANSWERS = new ReentrantLock();
  private static TestStore store;
  private static Gateway gateway;
  private static HttpServer admin;
  private static IamClient iam;

  @BeforeAll
  static void open() throws Exception {
    store = TestStore.start();
    var index =
        (Index)
            Proxy.newProxyInstance(
                Index.class.getClassLoader(),
                new Class<?>[] {Index.class},
                (_, method, arguments) -> {
                  if (method.getName().equals("query")) {
                    INDEX_ANSWERS.lock();
                    INDEX_ANSWERS.unlock();
                  }
                  if (INDEX_IS_DOWN.get()
                      && List.of(method.getExceptionTypes()).contains(IOException.class)) {
                    throw new IOException("the index has no majority");
                  }
                  return method.invoke(store.index, arguments);
                });
    gateway = store.secondGateway(index);
    admin = start();
    iam = store.iam();
  }

  private static HttpServer start() throws IOException {
    return start(UnaryOperator.identity());
  }

  private static HttpServer start(UnaryOperator<HttpService> front) throws IOException {
    var local =
        new Accounts(
            List.of(
                new Account(TestStore.ROOT, "root", Map.of("LOCALKEY", "secret of this process"))));
    return AdminServer.start(
        InetSocketAddress.createUnresolved("127.0.0.1", 0),
        HttpConfig.DEFAULT,
        Optional.empty(),
        new AdminServer.Monitoring(
            Path.of("/the data"), () -> List.copyOf(REASONS), () -> "metric 1\n", TOKEN),
        Optional.of(
            new AdminServer.ProtectedEndpoints(
                new AdminAuthorizer(
                    local,
                    gateway.identities(),
                    TestStore.ROOT,
                    (_, _, _, _, _) -> false,
                    InstantSource.system()),
                Map.of(
                    "/status",
                    AdminEndpoint.get(
                        AdminAction.GET_STATUS, _ -> AdminEndpoint.Response.json(List.of("well"))),
                    "/fail",
                    AdminEndpoint.post(
                        AdminAction.MANAGE_DISKS,
                        request ->
                            AdminEndpoint.Response.json(
                                request.parameter("disk").orElse("") + request.document()))),
                AuditLog.NONE)),
        front);
  }

  @AfterAll
  static void close() {
    iam.close();
    admin.close(Duration.ZERO);
    gateway.close(Duration.ZERO);
    store.close();
  }

  private static Signer signer(String accessKey, String secret) {
    return new Signer(accessKey, secret, "us-east-1", AdminAuthorizer.SERVICE);
  }

  private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private static URI uri(HttpServer server, String target) {
    return URI.create("http://127.0.0.1:" + server.address().getPort() + target);
  }

  private static HttpResponse<String> get(String target) throws Exception {
    return send(HttpRequest.newBuilder(uri(admin, target)));
  }

  /** Returns a request whose signature covers another body, if {@code sent} differs. */
  private static HttpRequest.Builder signed(
      Signer signer, HttpServer server, String method, String target, String sent, Headers more) {
    var uri = uri(server, target);
    var headers =
        signer
            .sign(
                method,
                uri.getPath(),
                QueryParameters.parse(uri.getRawQuery() == null ? "" : uri.getRawQuery(), 10)
                    .orElseThrow(),
                Headers.builder().add("host", uri.getAuthority()).build().and(more),
                Sha256.hex("body".getBytes(StandardCharsets.UTF_8)),
                Instant.now())
            .headers();
    var request =
        HttpRequest.newBuilder(uri).method(method, HttpRequest.BodyPublishers.ofString(sent));
    for (int at = 0; at < headers.count(); at++) {
      if (!headers.name(at).equals("host")) {
        request.header(headers.name(at), headers.value(at));
      }
    }
    return request;
  }

  private static HttpResponse<String> status(Signer signer) throws Exception {
    return send(signed(signer, admin, "GET", "/status", "body", Headers.EMPTY));
  }

  private static Headers command(HttpServer server, String text) throws Exception {
    var process = send(HttpRequest.newBuilder(uri(server, "/health/live"))).headers();
    return Headers.builder()
        .add(
            AdminAuthorizer.COMMAND_HEADER,
            process.firstValue(AdminServer.PROCESS_HEADER).orElseThrow() + "." + text)
        .build();
  }

  @Test
  void health_checks_are_open_and_metrics_need_the_token() throws Exception {
    assertThat(get("/health/live").statusCode()).isEqualTo(200);
    assertThat(get("/health/live").headers().firstValue(AdminServer.DATA_HEADER))
        .contains("/the%20data");
    REASONS.add("the index is starting");
    assertThat(get("/health/ready").statusCode()).isEqualTo(503);
    assertThat(get("/health/ready").body()).contains("the index is starting");
    REASONS.clear();
    assertThat(get("/health/ready").statusCode()).isEqualTo(200);
    assertThat(get("/metrics").statusCode()).isEqualTo(401);
    var metrics = HttpRequest.newBuilder(uri(admin, "/metrics"));
    assertThat(send(metrics.copy().header("authorization", "Bearer " + TOKEN)).body())
        .isEqualTo("metric 1\n");
    assertThat(send(metrics.copy().header("authorization", "Bearer ?")).statusCode())
        .isEqualTo(401);
    assertThat(get("/else").statusCode()).isEqualTo(404);
    assertThat(send(metrics.copy().POST(HttpRequest.BodyPublishers.noBody())).statusCode())
        .isEqualTo(405);
  }

  @Test
  void pages_need_the_signature_of_a_root_user_even_from_this_machine() throws Exception {
    assertThat(get("/status").statusCode()).isEqualTo(403);
    assertThat(status(ROOT).body()).contains("well");
    assertThat(status(LOCAL).body()).contains("well");
    assertThat(status(signer(TestStore.ACCESS_KEY, "wrong")).statusCode()).isEqualTo(403);
    assertThat(status(signer("UNKNOWN", "wrong")).statusCode()).isEqualTo(403);
    var forS3 = new Signer(TestStore.ACCESS_KEY, TestStore.SECRET_KEY, "us-east-1");
    assertThat(status(forS3).statusCode()).isEqualTo(400);
    var other = status(signer(TestStore.OTHER_ACCESS_KEY, TestStore.OTHER_SECRET_KEY));
    assertThat(other.statusCode()).isEqualTo(403);
    assertThat(other.body()).contains("another account");
  }

  @Test
  void users_need_a_policy_with_the_action_of_the_page() throws Exception {
    iam.createUser(r -> r.userName("monitor"));
    var key = iam.createAccessKey(r -> r.userName("monitor")).accessKey();
    var monitor = signer(key.accessKeyId(), key.secretAccessKey());
    assertThat(status(monitor).body()).contains("ninebark:GetStatus");
    iam.putUserPolicy(r ->
        r.userName("monitor")
            .policyName("status")
            .policyDocument(
                """
                {"Version": "2012-10-17", "Statement": [
                  {"Effect": "Allow", "Action": "ninebark:Get*", "Resource": "*",
                   "Condition": {"IpAddress": {"aws:SourceIp": "127.0.0.0/8"}}}]}
                """));
    assertThat(status(monitor).statusCode()).isEqualTo(200);
    var fail = signed(monitor, admin, "POST", "/fail", "body", command(admin, "user"));
    assertThat(send(fail).body()).contains("ninebark:ManageDisks");
    iam.updateAccessKey(
        r -> r.userName("monitor").accessKeyId(key.accessKeyId()).status(StatusType.INACTIVE));
    assertThat(status(monitor).statusCode()).isEqualTo(403);
  }

  @Test
  void a_recorded_command_cannot_be_sent_a_second_time_or_to_another_process() throws Exception {
    var fail = signed(ROOT, admin, "POST", "/fail?disk=1", "body", command(admin, "once"));
    assertThat(send(fail).body()).contains("1body");
    assertThat(send(fail).body()).contains("already");
    var other = start();
    try {
      var recorded = signed(ROOT, other, "POST", "/fail", "body", command(admin, "elsewhere"));
      assertThat(send(recorded).statusCode()).isEqualTo(403);
    } finally {
      other.close(Duration.ZERO);
    }
    assertThat(send(signed(ROOT, admin, "POST", "/fail", "body", Headers.EMPTY)).statusCode())
        .isEqualTo(403);
  }

  @Test
  void a_changed_body_is_refused() throws Exception {
    var changed = signed(ROOT, admin, "POST", "/fail", "changed", command(admin, "changed"));
    assertThat(send(changed).statusCode()).isEqualTo(400);
  }

  @Test
  void an_open_console_shows_the_status_without_waiting_for_a_silent_index() throws Exception {
    var server = start(service -> gateway.console(service, "process"));
    try {
      var key =
          "{\"name\": \"%s\", \"secret\": \"%s\", \"code\": \"\"}"
              .formatted(TestStore.ACCESS_KEY, TestStore.SECRET_KEY);
      var session =
          HttpRequest.newBuilder(uri(server, "/console/session")).header(Console.HEADER, "1");
      var login =
          send(session.POST(HttpRequest.BodyPublishers.ofString(key)))
              .headers()
              .firstValue(Console.LOGIN_HEADER)
              .orElseThrow();
      var status =
          HttpRequest.newBuilder(uri(server, "/console/ninebark/status"))
              .header(Console.LOGIN_HEADER, login)
              .timeout(Duration.ofMinutes(1));
      assertThat(send(status).statusCode()).isEqualTo(200);

      INDEX_ANSWERS.lock();
      try {
        assertThat(send(status).statusCode()).isEqualTo(200);
      } finally {
        INDEX_ANSWERS.unlock();
      }

      assertThat(send(session.header(Console.LOGIN_HEADER, login).DELETE()).statusCode())
          .isEqualTo(200);
      assertThat(send(status).statusCode()).isEqualTo(401);
    } finally {
      server.close(Duration.ZERO);
    }
  }

  @Test
  void root_users_see_the_status_while_the_index_does_not_respond() throws Exception {
    iam.createUser(r -> r.userName("waiting"));
    iam.attachUserPolicy(
        r -> r.userName("waiting").policyArn("arn:aws:iam::aws:policy/AdministratorAccess"));
    var key = iam.createAccessKey(r -> r.userName("waiting")).accessKey();
    var user = signer(key.accessKeyId(), key.secretAccessKey());
    assertThat(status(user).statusCode()).isEqualTo(200);
    INDEX_IS_DOWN.set(true);
    try {
      assertThat(status(ROOT).statusCode()).isEqualTo(200);
      assertThat(status(LOCAL).statusCode()).isEqualTo(200);
      // The user's rights may have been revoked meanwhile.
      assertThat(status(user).statusCode()).isEqualTo(503);
    } finally {
      INDEX_IS_DOWN.set(false);
    }
  }
}
