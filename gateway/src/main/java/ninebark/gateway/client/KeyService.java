package ninebark.gateway.client;

import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import ninebark.gateway.http.client.AddressRule;
import ninebark.gateway.http.client.WebClient;
import ninebark.gateway.http.message.Headers;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trust.AuthorityTrust;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Client of a service that encrypts the root key under a key that never leaves it. Threads: safe.
 *
 * <p>It reads its credentials for each request, so they can be replaced while the store runs: for
 * AWS KMS those of the AWS CLI, for Vault the token in {@code VAULT_TOKEN} or {@code
 * ~/.vault-token}.
 *
 * @see <a href="https://docs.aws.amazon.com/kms/latest/APIReference/API_Decrypt.html">AWS KMS</a>
 * @see <a href="https://developer.hashicorp.com/vault/api-docs/secret/transit">Vault transit</a>
 */
public final class KeyService {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final int MAX_RESPONSE_BYTES = 1 << 20;
  private static final String DEFAULT_REGION = "us-east-1";
  private static final JsonMapper JSON = JsonMapper.builder().build();

  /** Authenticated by AWS KMS, so that no ciphertext of another purpose is accepted. */
  private static final Map<String, String> CONTEXT = Map.of("purpose", "ninebark root key");

  private final KeyServiceConfig config;
  private final Map<String, String> environment;
  private final WebClient client;

  public KeyService(KeyServiceConfig config, Map<String, String> environment) throws IOException {
    this.config = config;
    this.environment = environment;
    var tls =
        config.authority().isPresent()
            ? Optional.of(trusting(config.authority().get()))
            : Optional.<SSLContext>empty();
    client = new WebClient(AddressRule.DECLARED, tls, TIMEOUT, MAX_RESPONSE_BYTES);
  }

  private static SSLContext trusting(Path authority) throws IOException {
    try {
      var context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {AuthorityTrust.read(authority)}, null);
      return context;
    } catch (GeneralSecurityException lacking) {
      throw new IOException("this JDK has no TLS: " + Failures.describe(lacking), lacking);
    }
  }

  public KeyServiceConfig config() {
    return config;
  }

  /** Encrypts a text. The result has no spaces. */
  public String encrypt(String text) throws IOException {
    var plaintext = Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.US_ASCII));
    return switch (config.protocol()) {
      case AWS_KMS ->
          kms(
              "Encrypt",
              Map.of("KeyId", config.key(), "Plaintext", plaintext, "EncryptionContext", CONTEXT),
              "CiphertextBlob");
      case VAULT -> vault("encrypt", Map.of("plaintext", plaintext), "ciphertext");
    };
  }

  /**
   * Decrypts a text.
   *
   * @throws IOException if the service is offline or refuses
   */
  public String decrypt(String encrypted) throws IOException {
    var plaintext =
        switch (config.protocol()) {
          case AWS_KMS ->
              kms(
                  "Decrypt",
                  Map.of(
                      "KeyId",
                      config.key(),
                      "CiphertextBlob",
                      encrypted,
                      "EncryptionContext",
                      CONTEXT),
                  "Plaintext");
          case VAULT -> vault("decrypt", Map.of("ciphertext", encrypted), "plaintext");
        };
    try {
      return new String(Base64.getDecoder().decode(plaintext), StandardCharsets.US_ASCII);
    } catch (IllegalArgumentException malformed) {
      throw new IOException(config.endpoint() + ": sent no valid plaintext", malformed);
    }
  }

  private String kms(String action, Map<String, Object> parameters, String result)
      throws IOException {
    var key =
        AwsKeys.find(environment, Optional.empty())
            .orElseThrow(() ->
                new IOException(
                    "key service: found no access key; set AWS_ACCESS_KEY_ID and"
                        + " AWS_SECRET_ACCESS_KEY"));
    var region =
        Optional.ofNullable(environment.get("AWS_REGION"))
            .or(() -> Optional.ofNullable(environment.get("AWS_DEFAULT_REGION")))
            .orElse(DEFAULT_REGION);
    var headers =
        Headers.builder()
            .add("content-type", "application/x-amz-json-1.1")
            .add("x-amz-target", "TrentService." + action)
            .build();
    var body = JSON.writeValueAsBytes(parameters);
    return send(key.request(region, "kms", "POST", config.uri("/"), headers, body))
        .path(result)
        .asString("");
  }

  private String vault(String action, Map<String, Object> parameters, String result)
      throws IOException {
    int name = config.key().lastIndexOf('/');
    var engine = name < 0 ? "transit" : config.key().substring(0, name);
    var path = "/v1/" + engine + "/" + action + "/" + config.key().substring(name + 1);
    var request =
        HttpRequest.newBuilder(config.uri(path))
            .header("X-Vault-Token", vaultToken())
            .POST(HttpRequest.BodyPublishers.ofByteArray(JSON.writeValueAsBytes(parameters)));
    return send(request).path("data").path(result).asString("");
  }

  private String vaultToken() throws IOException {
    var token = environment.getOrDefault("VAULT_TOKEN", "");
    var file = Path.of(environment.getOrDefault("HOME", "."), ".vault-token");
    if (token.isEmpty() && Files.isReadable(file)) {
      token = Files.readString(file).strip();
    }
    if (token.isEmpty()) {
      throw new IOException("key service: found no token; set VAULT_TOKEN, or write it to " + file);
    }
    return token;
  }

  private JsonNode send(HttpRequest.Builder request) throws IOException {
    WebClient.Response<String> response;
    try {
      response = client.send(request, TIMEOUT, HttpResponse.BodyHandlers.ofString());
    } catch (InterruptedException interrupted) {
      throw Interruptibly.failure("interrupted while waiting for " + config.endpoint());
    } catch (IOException offline) {
      throw new IOException(
          "key service "
              + config.endpoint()
              + ": does not respond ("
              + Failures.describe(offline)
              + ")",
          offline);
    }
    JsonNode body;
    try {
      body = JSON.readTree(response.body());
    } catch (JacksonException invalid) {
      body = JSON.createObjectNode();
    }
    if (response.statusCode() != 200) {
      throw new IOException(
          "key service %s: refused to use the key %s, status %d %s"
              .formatted(config.endpoint(), config.key(), response.statusCode(), reason(body)));
    }
    return body;
  }

  /** Returns the reason that a service gives for a refusal. */
  private static String reason(JsonNode body) {
    if (body.has("errors")) {
      return body.path("errors").toString();
    }
    var message = body.path("message").asString(body.path("Message").asString(""));
    return (body.path("__type").asString("") + " " + message).strip();
  }
}
