package ninebark.deploy.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.TopCommands;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import ninebark.gateway.client.ClientKey;
import ninebark.gateway.http.message.Headers;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.S3Exception;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A root key that a key service encrypts: the KMS of another store, and the protocol of Vault. */
@Tag("gate")
class KeyServiceTest {
  private static final ClientKey KEY =
      new ClientKey(StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY, Optional.empty());
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final JsonMapper JSON = JsonMapper.builder().build();

  private static TestStore service;

  @TempDir Path folder;
  private final Map<String, String> environment = new HashMap<>(TestStore.KEYS);

  @BeforeAll
  static void startService(@TempDir Path shared) throws Exception {
    service = TestStore.start(shared.resolve("service"), "");
  }

  @AfterAll
  static void stopService() {
    service.close();
  }

  @BeforeEach
  void setCredentials() {
    environment.put("AWS_ACCESS_KEY_ID", StoreProcess.ACCESS_KEY);
    environment.put("AWS_SECRET_ACCESS_KEY", StoreProcess.SECRET_KEY);
    environment.put("VAULT_TOKEN", "a-token");
  }

  private static JsonNode kms(URI endpoint, String action, Map<String, ?> parameters)
      throws Exception {
    var headers =
        Headers.builder()
            .add("content-type", "application/x-amz-json-1.1")
            .add("x-amz-target", "TrentService." + action)
            .build();
    try (var client = HttpClient.newHttpClient()) {
      var response =
          client.send(
              KEY.request(
                      "kms",
                      "POST",
                      endpoint.resolve("/"),
                      headers,
                      JSON.writeValueAsBytes(parameters))
                  .build(),
              HttpResponse.BodyHandlers.ofString());
      assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
      return response.body().isEmpty() ? JSON.createObjectNode() : JSON.readTree(response.body());
    }
  }

  /** Creates a KMS key and returns its id. */
  static String createKey(URI endpoint) throws Exception {
    return kms(endpoint, "CreateKey", Map.of()).at("/KeyMetadata/KeyId").asString();
  }

  private TestStore start(String protocol, URI endpoint, String key) throws Exception {
    return TestStore.start(
        folder.resolve("data"),
        "key-service: {protocol: %s, endpoint: \"%s\", key: %s, outage-limit: 12 s}\n"
            .formatted(protocol, endpoint, key),
        environment);
  }

  private String rootKey() throws IOException {
    return Files.readString(folder.resolve("data/root.key"));
  }

  @Test
  void a_store_works_for_a_limited_time_without_its_key_service() throws Exception {
    var endpoint = service.endpoint();
    var key = createKey(endpoint);
    try (var store = start("aws-kms", endpoint, key);
        var s3 = store.clientWithoutRetries()) {
      s3.createBucket(r -> r.bucket("papers"));
      s3.putObject(r -> r.bucket("papers").key("k"), RequestBody.fromString("text"));

      var _ = kms(endpoint, "DisableKey", Map.of("KeyId", key));
      assertThat(s3.getObjectAsBytes(r -> r.bucket("papers").key("k")).asUtf8String())
          .isEqualTo("text");
      Await.await(
          TIMEOUT,
          () -> {
            try {
              return s3.listBuckets().buckets().isEmpty();
            } catch (S3Exception refused) {
              assertThat(refused).hasMessageContaining("does not decrypt the root key");
              return true;
            }
          });
      assertThat(store.pages().json("/status").toString()).contains("DisabledException");

      var _ = kms(endpoint, "EnableKey", Map.of("KeyId", key));
      Await.await(
          TIMEOUT,
          () -> {
            try {
              return s3.getObjectAsBytes(r -> r.bucket("papers").key("k"))
                  .asUtf8String()
                  .equals("text");
            } catch (S3Exception refused) {
              return false;
            }
          });
    }
  }

  @Test
  void a_rotated_root_key_is_saved_encrypted_too() throws Exception {
    var key = createKey(service.endpoint());
    try (var store = start("aws-kms", service.endpoint(), key)) {
      var first = rootKey();
      assertThat(first).startsWith("encrypted ");
      assertThat(TopCommands.run("keys", "root", "rotate", "--admin", store.admin())).isZero();
      assertThat(rootKey()).startsWith("encrypted ").hasLineCount(1).isNotEqualTo(first);
    }
    start("aws-kms", service.endpoint(), key).close();
  }

  @Test
  void a_start_needs_the_service_and_the_key_that_encrypted_the_root_key() throws Exception {
    var endpoint = service.endpoint();
    var key = createKey(endpoint);
    var other = createKey(endpoint);
    start("aws-kms", endpoint, key).close();

    assertThatThrownBy(() -> start("aws-kms", endpoint, other))
        .hasMessageContaining("IncorrectKeyException");
    assertThatThrownBy(() -> TestStore.start(folder.resolve("data"), "", environment))
        .hasMessageContaining("expected 'key-service'");
    assertThatThrownBy(() -> start("aws-kms", URI.create("http://127.0.0.1:9"), key))
        .hasMessageContaining("does not respond");
    start("aws-kms", endpoint, key).close();
  }

  /** This server responds as Vault 1.21 does, except that it encrypts nothing. */
  @Test
  void the_key_of_an_existing_store_is_encrypted_by_vault() throws Exception {
    TestStore.start(folder.resolve("data"), "", environment).close();
    var plain = rootKey();
    var vault = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    vault.createContext(
        "/v1/secret/transit/",
        exchange -> {
          boolean isKnown =
              exchange.getRequestHeaders().getFirst("X-Vault-Token").equals("a-token");
          var request = JSON.readTree(exchange.getRequestBody().readAllBytes());
          var data =
              exchange.getRequestURI().getPath().equals("/v1/secret/transit/encrypt/ninebark")
                  ? Map.of(
                      "ciphertext",
                      "vault:v1:" + request.path("plaintext").asString(),
                      "key_version",
                      1)
                  : Map.of("plaintext", request.path("ciphertext").asString().substring(9));
          var response =
              JSON.writeValueAsString(
                      isKnown
                          ? Map.of("data", data)
                          : Map.of("errors", new String[] {"permission denied"}))
                  .getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(isKnown ? 200 : 403, response.length);
          exchange.getResponseBody().write(response);
          exchange.close();
        });
    vault.start();
    try {
      var endpoint = URI.create("http://127.0.0.1:" + vault.getAddress().getPort());
      start("vault", endpoint, "secret/transit/ninebark").close();
      assertThat(rootKey()).startsWith("encrypted vault:v1:").doesNotContain(plain.strip());
      start("vault", endpoint, "secret/transit/ninebark").close();
      environment.put("VAULT_TOKEN", "revoked");
      assertThatThrownBy(() -> start("vault", endpoint, "secret/transit/ninebark"))
          .hasMessageContaining("permission denied");
    } finally {
      vault.stop(0);
    }
  }
}
