package ninebark.deploy.security;

import static ninebark.deploy.fixture.CommandOutput.printed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.regex.Pattern;
import java.util.zip.ZipInputStream;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.iam.IamClient;
import software.amazon.awssdk.services.kms.KmsClient;
import software.amazon.awssdk.services.s3.model.S3Exception;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Changes settings, identities and keys of a store, and finds them in its audit log. */
@Tag("gate")
class AuditTest {
  private static final JsonMapper JSON = new JsonMapper();
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private static final String ACCOUNT =
      "accounts: [{id: %s, display-name: app, keys: [{access-key: APPKEY, secret-key: account-secret}]}]"
          .formatted("ab".repeat(32));

  @TempDir Path folder;

  private List<JsonNode> log() {
    var lines = new ArrayList<JsonNode>();
    try (var files = Files.list(folder.resolve("data/audit"))) {
      for (var file : files.sorted().toList()) {
        var text = Files.readString(file);
        // The last line may be incomplete while it is written.
        text.substring(0, text.lastIndexOf('\n') + 1)
            .lines()
            .forEach(line -> lines.add(JSON.readTree(line)));
      }
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    return lines;
  }

  /** Returns the different actions in the order of their first lines. */
  private List<String> actions() {
    return log().stream().map(AuditTest::action).distinct().toList();
  }

  private static String action(JsonNode line) {
    return line.get("decision").asString() + " " + line.get("action").asString();
  }

  private JsonNode firstLine(String action) {
    return log().stream().filter(line -> action(line).equals(action)).findFirst().orElseThrow();
  }

  /** Events are written after the response, so the event of the next action could come first. */
  private void awaitLogged(String action) throws Exception {
    Await.await(TIMEOUT, () -> actions().contains(action));
  }

  /** Returns the number of denied reads. Equal denials within a minute share a line. */
  private int deniedReadCount() {
    return log().stream()
        .filter(line -> action(line).equals("denied s3:GetObject"))
        .mapToInt(line -> line.path("times").asInt(1))
        .sum();
  }

  @Test
  void changes_and_denials_are_in_the_log_without_secrets() throws Exception {
    String secret;
    try (var store = TestStore.start(folder.resolve("data"), ACCOUNT);
        var s3 = store.client();
        var iam =
            IamClient.builder()
                .endpointOverride(store.endpoint())
                .region(Region.AWS_GLOBAL)
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .credentialsProvider(keys())
                .build();
        var kms =
            KmsClient.builder()
                .endpointOverride(store.endpoint())
                .region(Region.US_EAST_1)
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .credentialsProvider(keys())
                .build()) {
      s3.createBucket(r -> r.bucket("audited"));
      awaitLogged("allowed s3:CreateBucket");
      s3.putObject(r -> r.bucket("audited").key("data"), RequestBody.fromString("x"));
      s3.listObjectsV2(r -> r.bucket("audited"));
      iam.createUser(r -> r.userName("alice"));
      awaitLogged("allowed iam:CreateUser");
      iam.listUsers();
      var key = iam.createAccessKey(r -> r.userName("alice")).accessKey();
      secret = key.secretAccessKey();
      awaitLogged("allowed iam:CreateAccessKey");
      kms.createKey(r -> r.description("d"));
      awaitLogged("allowed kms:CreateKey");
      try (var alice = store.client(key.accessKeyId(), secret);
          var wrong = store.client(key.accessKeyId(), "wrong")) {
        for (int i = 0; i < 3; i++) {
          assertThatThrownBy(() -> alice.getObject(r -> r.bucket("audited").key("data")))
              .isInstanceOf(S3Exception.class);
        }
        awaitLogged("denied s3:GetObject");
        assertThatThrownBy(wrong::listBuckets).isInstanceOf(S3Exception.class);
        awaitLogged("denied s3:ListBuckets");
      }
      assertThat(logIn(store, StoreProcess.SECRET_KEY)).isEqualTo(200);
      awaitLogged("allowed ninebark:console-login");
      assertThat(logIn(store, "guessed")).isEqualTo(403);
      awaitLogged("denied ninebark:console-login");
      assertNoSecrets(store, secret);
      printed(0, "disk", "rebalance", "stop", "--admin", store.admin());
      awaitLogged("allowed ninebark:rebalance/stop");
    }
    // On a slow disk, the last lines are written after the store has closed.
    awaitLogged("allowed ninebark:stop");
    Await.await(TIMEOUT, () -> deniedReadCount() == 3);
    System.out.println(log());
    assertThat(actions())
        .containsExactly(
            "allowed ninebark:start",
            "allowed s3:CreateBucket",
            "allowed iam:CreateUser",
            "allowed iam:CreateAccessKey",
            "allowed kms:CreateKey",
            "denied s3:GetObject",
            "denied s3:ListBuckets",
            "allowed ninebark:console-login",
            "denied ninebark:console-login",
            "allowed ninebark:rebalance/stop",
            "allowed ninebark:stop");
    var user = firstLine("allowed iam:CreateUser");
    assertThat(user.get("principal").asString()).endsWith(":root");
    assertThat(user.get("parameters").get("UserName").asString()).isEqualTo("alice");
    assertThat(user.get("requestId").asString()).hasSize(16);
    assertThat(firstLine("denied s3:GetObject").get("principal").asString())
        .endsWith(":user/alice");
    assertThat(firstLine("denied s3:ListBuckets").has("principal"))
        .as("the signature was wrong")
        .isFalse();
    assertThat(log().toString()).doesNotContain(secret, StoreProcess.SECRET_KEY);

    var audit = folder.resolve("data/audit").toString();
    assertThat(printed(0, "check", "audit", audit))
        .startsWith("unbroken: lines 1 to " + log().size());
  }

  /** Looks for secrets in a support bundle. */
  private void assertNoSecrets(TestStore store, String secret) throws Exception {
    LoggerFactory.getLogger(AuditTest.class)
        .warn("a careless line with {}", StoreProcess.SECRET_KEY);
    var bundle = folder.resolve("bundle.zip");
    printed(0, "diagnose", bundle.toString(), "--seconds", "1", "--admin", store.admin());
    var texts = new HashMap<String, String>();
    try (var archive = new ZipInputStream(Files.newInputStream(bundle))) {
      for (var file = archive.getNextEntry(); file != null; file = archive.getNextEntry()) {
        texts.put(file.getName(), new String(archive.readAllBytes(), StandardCharsets.ISO_8859_1));
      }
    }
    var keys = new ArrayList<>(List.of(secret, StoreProcess.SECRET_KEY));
    for (var file : List.of("root.key", "admin.key", "metrics.token")) {
      var text = Files.readString(folder.resolve("data").resolve(file));
      Pattern.compile("\\b[A-Za-z0-9+/]{40,}")
          .matcher(text)
          .results()
          .forEach(k -> keys.add(k.group()));
    }
    assertThat(keys).hasSizeGreaterThanOrEqualTo(5);
    assertThat(texts.keySet())
        .contains("status.json", "config.json", "metrics.txt", "threads.txt", "profile.jfr");
    texts.forEach((name, text) -> {
      assertThat(text.length()).as(name).isPositive();
      assertThat(keys.stream().noneMatch(text::contains)).as("no secrets in " + name).isTrue();
    });
    assertThat(texts.get("log.txt")).contains("a careless line with [removed]");
    assertThat(texts.get("config.json")).contains("keepBytes").doesNotContain("account-secret");
  }

  /** Logs in to the console, and returns the status of the response. */
  private static int logIn(TestStore store, String secret) throws Exception {
    try (var client = HttpClient.newHttpClient()) {
      var request =
          HttpRequest.newBuilder(URI.create("http://" + store.admin() + "/console/session"))
              .header("x-ninebark-console", "1")
              .POST(
                  HttpRequest.BodyPublishers.ofString(
                      "{\"name\":\"%s\",\"secret\":\"%s\",\"code\":\"\"}"
                          .formatted(StoreProcess.ACCESS_KEY, secret)));
      return client.send(request.build(), HttpResponse.BodyHandlers.discarding()).statusCode();
    }
  }

  private static StaticCredentialsProvider keys() {
    return StaticCredentialsProvider.create(
        AwsBasicCredentials.create(StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY));
  }
}
