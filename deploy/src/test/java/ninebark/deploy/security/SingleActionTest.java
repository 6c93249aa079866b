package ninebark.deploy.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static ninebark.deploy.fixture.CommandOutput.printed;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.status.FindingText;
import ninebark.gateway.access.policy.MinioPolicy;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.PercentCoding;
import ninebark.gateway.services.admin.ActionRisk;
import ninebark.gateway.services.admin.ActionRisk.Reach;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminAuthorizer;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.gateway.services.admin.AdminServer;
import ninebark.gateway.services.minio.MinioApi;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.Event;
import software.amazon.awssdk.services.s3.model.QueueConfiguration;

/**
 * Gives a key one administrative action after the other, and calls every endpoint with it, aimed at
 * another account and at the root user's keys. It must get no further than {@link ActionRisk} says.
 */
@Tag("gate")
class SingleActionTest {
  private static final String SECRET_NAME = "diagnosis-of-ann";
  private static final String VICTIM = "root-access-keys";
  private static final String HOOK = "arn:minio:sqs::hook:webhook";
  private static final String EVERYTHING = "arn:aws:iam::aws:policy/AdministratorAccess";
  private static final String OWN_SECRET = "secret of the intruder";

  private static final ClientKey OTHER_KEY =
      new ClientKey("APPKEY", "app-secret", Optional.empty());

  @TempDir static Path folder;
  private static final List<String> RECEIVED = new CopyOnWriteArrayList<>();
  private static HttpClient http;
  private static TestStore store;
  private static S3Client tenant;
  private static HttpServer outside;
  private static String processId;
  private static String tenantsKey;

  @BeforeAll
  static void start() throws Exception {
    http = HttpClient.newHttpClient();
    outside = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    outside.createContext(
        "/",
        exchange -> {
          RECEIVED.add(
              exchange.getRequestURI()
                  + " "
                  + new String(exchange.getRequestBody().readAllBytes(), UTF_8));
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    outside.start();
    store = TestStore.start(folder.resolve("data"), TestStore.FEW_DISKS + TestStore.OTHER_ACCOUNT);
    processId =
        store
            .pages()
            .page("/health/live")
            .headers()
            .firstValue(AdminServer.PROCESS_HEADER)
            .orElseThrow();
    assertThat(
            admin(TestStore.ROOT, true, "/events/add?name=hook", destination("/owner"))
                .statusCode())
        .isEqualTo(200);
    tenant = store.otherClient();
    tenant.createBucket(r -> r.bucket("patients"));
    tenant.putObject(r -> r.bucket("patients").key(SECRET_NAME), RequestBody.fromString("x"));
    var rule = QueueConfiguration.builder().queueArn(HOOK).events(Event.S3_OBJECT_CREATED).build();
    tenant.putBucketNotificationConfiguration(
        r -> r.bucket("patients").notificationConfiguration(all -> all.queueConfigurations(rule)));
    var headers = Headers.builder().add("x-amz-target", "TrentService.CreateKey").build();
    var created =
        send(
            OTHER_KEY.request(
                "kms", "POST", store.endpoint().resolve("/"), headers, "{}".getBytes(UTF_8)));
    tenantsKey = created.body().replaceAll("(?s).*\"KeyId\" ?: ?\"([^\"]+)\".*", "$1");
    assertThat(tenantsKey).hasSize(36);
    iam(TestStore.ROOT, "CreateUser", Map.of("UserName", VICTIM));
    iam(TestStore.ROOT, "CreateAccessKey", Map.of("UserName", VICTIM));
    iam(TestStore.ROOT, "AttachUserPolicy", Map.of("UserName", VICTIM, "PolicyArn", EVERYTHING));
    iam(TestStore.ROOT, "CreateGroup", Map.of("GroupName", "admins"));
    iam(
        TestStore.ROOT,
        "AttachGroupPolicy",
        Map.of("GroupName", "admins", "PolicyArn", EVERYTHING));
  }

  @AfterAll
  static void stop() {
    tenant.close();
    http.close();
    store.close();
    outside.stop(0);
  }

  private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private static String outside() {
    return "127.0.0.1:" + outside.getAddress().getPort();
  }

  private static String destination(String path) {
    return AdminJson.write(Map.of("url", "http://" + outside() + path, "properties", Map.of()));
  }

  private static HttpResponse<String> admin(
      ClientKey key, boolean isPost, String target, String body) throws Exception {
    var headers =
        Headers.builder().add(AdminAuthorizer.COMMAND_HEADER, processId + "." + UUID.randomUUID());
    var url = URI.create("http://" + store.admin() + target);
    return send(
        key.request(
            AdminAuthorizer.SERVICE,
            isPost ? "POST" : "GET",
            url,
            headers.build(),
            isPost ? body.getBytes(UTF_8) : new byte[0]));
  }

  private static HttpResponse<String> minio(ClientKey key, String route, String query, byte[] body)
      throws Exception {
    var words = route.split(" ", 2);
    var url = store.endpoint().resolve("/minio/admin/v3/" + words[1] + "?" + query);
    return send(
        key.request(
            "s3", words[0], url, Headers.EMPTY, words[0].equals("GET") ? new byte[0] : body));
  }

  private static HttpResponse<String> iam(
      ClientKey key, String action, Map<String, String> parameters) throws Exception {
    var form = "Action=" + action + "&" + PercentCoding.encodeForm(parameters);
    return send(
        key.request(
            "iam", "POST", store.endpoint().resolve("/"), Headers.EMPTY, form.getBytes(UTF_8)));
  }

  private static String policy(String... actions) {
    return AdminJson.write(
        Map.of(
            "Version",
            "2012-10-17",
            "Statement",
            List.of(Map.of("Effect", "Allow", "Action", List.of(actions), "Resource", "*"))));
  }

  /** Creates a user whose policy is translated as one that arrives through {@code mc}. */
  private static ClientKey user(String name, String... actions) throws Exception {
    iam(TestStore.ROOT, "CreateUser", Map.of("UserName", name));
    var document = MinioPolicy.translate(policy(actions));
    assertThat(
            iam(
                    TestStore.ROOT,
                    "PutUserPolicy",
                    Map.of("UserName", name, "PolicyName", "own", "PolicyDocument", document))
                .statusCode())
        .isEqualTo(200);
    var key = iam(TestStore.ROOT, "CreateAccessKey", Map.of("UserName", name)).body();
    return new ClientKey(
        element(key, "AccessKeyId"), element(key, "SecretAccessKey"), Optional.empty());
  }

  private static String element(String xml, String name) {
    return xml.substring(
        xml.indexOf("<" + name + ">") + name.length() + 2, xml.indexOf("</" + name + ">"));
  }

  @Test
  void the_table_has_every_administrative_action() {
    assertThat(
            ActionRisk.ALL.stream()
                .map(ActionRisk::action)
                .filter(action -> !action.startsWith("iam:")))
        .containsExactlyInAnyOrderElementsOf(
            Stream.concat(
                    Arrays.stream(AdminAction.values()).map(AdminAction::iamName),
                    MinioPolicy.adminActions().stream())
                .toList());
  }

  @Test
  void no_single_action_gets_further_than_the_table_says() throws Exception {
    var before = protectedState();
    for (var risk : ActionRisk.ALL) {
      if (risk.reach() == Reach.ADMINISTRATOR) {
        continue;
      }
      var name = risk.action().replace(':', '-');
      var key = user(name, risk.action());

      var seen = new ArrayList<>(callAdminEndpoints(key, risk.action()));
      seen.addAll(callMinioAndIam(key, name));

      seen.addAll(RECEIVED);
      assertThat(RECEIVED)
          .as(name)
          .noneMatch(request -> request.contains("patients") && !request.startsWith("/owner"));
      if (risk.reach() == Reach.NO_DATA) {
        assertThat(seen).as(name).noneMatch(text -> text.contains(SECRET_NAME));
      }
      assertThat(protectedState()).as(name).isEqualTo(before);
      assertThat(iam(key, "ListRoles", Map.of()).statusCode()).as(name).isEqualTo(403);
      var object = store.endpoint().resolve("/patients/" + SECRET_NAME);
      assertThat(send(key.request("s3", "GET", object, Headers.EMPTY, new byte[0])).statusCode())
          .as(name)
          .isEqualTo(403);
    }
  }

  /** Returns the root user's keys, the tenant's key, and the addresses that its bucket talks to. */
  private static List<String> protectedState() throws Exception {
    var keys = iam(TestStore.ROOT, "ListAccessKeys", Map.of("UserName", VICTIM)).body();
    tenant.putObject(r -> r.bucket("patients").key("new"), RequestBody.empty());
    return List.of(
        element(keys, "AccessKeyMetadata"),
        element(
            iam(TestStore.ROOT, "ListAttachedUserPolicies", Map.of("UserName", VICTIM)).body(),
            "PolicyName"),
        admin(TestStore.ROOT, false, "/keys?key=" + tenantsKey, "").body(),
        admin(TestStore.ROOT, false, "/replication/setup", "").body());
  }

  private static List<String> callAdminEndpoints(ClientKey key, String action) throws Exception {
    var granted = action.equals("admin:OBDInfo") ? AdminAction.GET_STATUS.iamName() : action;
    var needRightsOfTenant =
        List.of(
            "/origins/set",
            "/origins/remove",
            "/events/add",
            "/events/replay",
            "/keys/delete",
            "/replication/stop");
    var query =
        "?bucket=patients&name=hook&arn=%s&from=2000-01-01T00:00:00Z&seconds=1&key=%s"
            .formatted(HOOK, tenantsKey);
    var origin =
        AdminJson.write(
            Map.of(
                "endpoint",
                "http://" + outside(),
                "bucket",
                "old",
                "accessKeyId",
                "a",
                "secret",
                "b"));
    var seen = new ArrayList<String>();
    for (var entry : new TreeMap<>(store.parts().endpoints()).entrySet()) {
      var path = entry.getKey();
      var body = path.startsWith("/origins") ? origin : destination("/thief");
      var response = admin(key, entry.getValue().isPost(), path + query, body);
      if (!entry.getValue().action().iamName().equals(granted)
          || needRightsOfTenant.contains(path)) {
        assertThat(response.statusCode()).as("%s with %s", path, action).isEqualTo(403);
      }
      seen.add(response.body());
    }
    return seen;
  }

  private static List<String> callMinioAndIam(ClientKey key, String name) throws Exception {
    var fields = new TreeMap<String, Object>();
    fields.putAll(
        Map.of(
            "secretKey",
            OWN_SECRET,
            "newSecretKey",
            OWN_SECRET,
            "targetUser",
            VICTIM,
            "user",
            name,
            "policies",
            List.of("consoleAdmin")));
    fields.putAll(
        Map.of(
            "type",
            "replication",
            "endpoint",
            outside(),
            "targetbucket",
            "patients",
            "credentials",
            Map.of("accessKey", "a", "secretKey", "b")));
    var secret = MinioApi.encrypt(key.secret(), AdminJson.write(fields).getBytes(UTF_8));
    var plain =
        AdminJson.write(Map.of("group", "admins", "members", List.of(name))).getBytes(UTF_8);
    var query =
        "accessKey=%s&status=disabled&bucket=patients&policyName=consoleAdmin&userOrGroup=%s&name=own&group=admins"
            .formatted(VICTIM, name);
    var seen = new ArrayList<String>();
    for (var route : store.parts().minioRoutes()) {
      var response =
          minio(
              key,
              route,
              query,
              route.contains("group") || route.contains("quota") ? plain : secret);
      if (route.endsWith("-quota") && name.startsWith("admin-") && !name.endsWith("OBDInfo")) {
        assertThat(response.statusCode()).as("%s with %s", route, name).isEqualTo(403);
      }
      seen.add(response.body());
    }
    for (var action :
        List.of(
            "CreateAccessKey",
            "DeleteUser",
            "AttachUserPolicy",
            "PutUserPolicy",
            "AddUserToGroup",
            "UpdateAccessKey",
            "DeleteAccessKey")) {
      for (var user : List.of(VICTIM, name)) {
        var parameters =
            Map.of(
                "UserName",
                user,
                "PolicyArn",
                EVERYTHING,
                "PolicyName",
                "own",
                "PolicyDocument",
                policy("*"),
                "GroupName",
                "admins",
                "AccessKeyId",
                key.accessKeyId(),
                "Status",
                "Active");
        assertThat(iam(key, action, parameters).statusCode())
            .as("%s with %s", action, name)
            .isEqualTo(403);
      }
    }
    return seen;
  }

  @Test
  void the_actions_of_minio_allow_their_own_calls_but_none_on_the_root_user() throws Exception {
    var desk =
        user(
            "desk",
            "admin:CreateUser",
            "admin:DisableUser",
            "admin:DeleteUser",
            "admin:SetBucketQuota");
    var body =
        MinioApi.encrypt(
            desk.secret(), AdminJson.write(Map.of("secretKey", OWN_SECRET)).getBytes(UTF_8));
    try (var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("limited"));
    }
    var calls = new ArrayList<Integer>();
    calls.add(minio(desk, "PUT add-user", "accessKey=newcomer", body).statusCode());
    calls.add(
        minio(desk, "PUT set-user-status", "accessKey=newcomer&status=disabled", new byte[0])
            .statusCode());
    calls.add(
        minio(desk, "PUT set-bucket-quota", "bucket=limited", "{\"size\": 9}".getBytes(UTF_8))
            .statusCode());
    calls.add(
        minio(desk, "PUT set-user-status", "accessKey=newcomer&status=enabled", new byte[0])
            .statusCode());
    calls.add(minio(desk, "PUT add-user", "accessKey=" + VICTIM, body).statusCode());
    calls.add(iam(desk, "CreateAccessKey", Map.of("UserName", VICTIM)).statusCode());
    calls.add(minio(desk, "DELETE remove-user", "accessKey=newcomer", new byte[0]).statusCode());

    assertThat(calls).containsExactly(200, 200, 200, 403, 403, 403, 200);
  }

  @Test
  void a_command_on_a_bucket_is_allowed_once_its_account_grants_the_matching_right()
      throws Exception {
    var key = user("replayer", "ninebark:ManageOrigins", "s3:ListBucket");
    tenant.createBucket(r -> r.bucket("shared"));
    var replay = "/events/replay?bucket=shared&arn=%s&from=2000-01-01T00:00:00Z".formatted(HOOK);
    assertThat(admin(key, true, replay, "").statusCode()).isEqualTo(403);

    tenant.putBucketPolicy(r ->
        r.bucket("shared")
            .policy(
                """
                {"Statement": {"Effect": "Allow", "Principal": {"AWS": "arn:aws:iam::473060472397:user/replayer"}, "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::shared"}}
                """));

    assertThat(admin(key, true, replay, "").statusCode())
        .isEqualTo(admin(TestStore.ROOT, true, replay, "").statusCode())
        .isNotEqualTo(403);
  }

  @Test
  void a_key_cannot_send_tests_without_end() throws Exception {
    var key = user("tester", "ninebark:ManageAlerts", "ninebark:ManageOrigins");
    var receiver =
        AdminJson.write(Map.of("kind", "webhook", "url", "http://" + outside() + "/alert"));
    assertThat(admin(key, true, "/alerts/add?name=phone", receiver).statusCode()).isEqualTo(200);
    assertThat(admin(key, true, "/events/add?name=spare", destination("/event")).statusCode())
        .isEqualTo(200);

    for (int count = 0; count < 15; count++) {
      admin(key, true, "/alerts/test?name=phone", "");
      admin(key, true, "/events/test?arn=arn:minio:sqs::spare:webhook", "");
    }

    assertThat(RECEIVED).filteredOn(request -> request.contains("this is a test")).hasSize(10);
    assertThat(RECEIVED).filteredOn(request -> request.startsWith("/event")).hasSize(10);
    assertThat(admin(key, true, "/alerts/remove?name=phone", "").statusCode()).isEqualTo(200);
  }

  @Test
  void a_stranger_cannot_control_the_terminal_of_the_owner() throws Exception {
    var name = "\033]52;c;aWQK\007\nforged" + (char) 0x202E + (char) 0x9B;
    var refused =
        send(
            HttpRequest.newBuilder(
                store.endpoint().resolve("/patients/" + PercentCoding.encode(name))));
    var id = refused.headers().firstValue("x-amz-request-id").orElseThrow();

    for (var subject : List.of("--refused", id)) {
      assertThat(printed(0, "explain", "request", subject, "--admin", store.admin()))
          .contains("\\u001b]52;c;aWQK\\u0007\\u000aforged\\u202e\\u009b");
    }
    assertThat(printed(0, "explain", "request", id, "--json", "--admin", store.admin()))
        .contains("\\nforged\\u202e\\u009b");
  }

  @Test
  void the_workers_that_tenants_can_make_late_are_known_by_their_real_names() throws Exception {
    var names =
        store
            .pages()
            .page("/metrics")
            .body()
            .lines()
            .filter(line -> line.startsWith("ninebark_worker_late{"))
            .map(line -> line.replaceAll(".*worker=\"([^\"]+)\".*", "$1"));

    assertThat(names)
        .filteredOn(name -> FindingText.ofLateWorker(name) == FindingText.WORKER_BEHIND_CLIENTS)
        .hasSize(6);
  }

  @Test
  void a_client_that_exceeds_its_rate_is_no_failure_of_the_store() throws Exception {
    tenant.createBucket(r -> r.bucket("throttled"));
    assertThat(
            admin(TestStore.ROOT, true, "/quotas/rate?bucket=throttled&requests=1", "")
                .statusCode())
        .isEqualTo(200);
    var listing =
        OTHER_KEY.request(
            "s3", "GET", store.endpoint().resolve("/throttled"), Headers.EMPTY, new byte[0]);

    for (int count = 0; count < 3; count++) {
      Await.await(Duration.ofMinutes(1), () -> send(listing).statusCode() == 503);
    }

    assertThat(store.parts().failures().recent()).isEmpty();
  }
}
