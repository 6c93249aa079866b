package ninebark.gateway.events.destination;

import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.Base64;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import ninebark.gateway.events.feed.ChangeRefusedException;
import ninebark.gateway.http.WebConnections;
import ninebark.gateway.http.message.Headers;

/**
 * A web server that gets each message by POST, signed as <a
 * href="https://www.standardwebhooks.com">Standard Webhooks</a> describes. Redirects are not
 * followed, so no other address is reached.
 */
final class Webhook implements DestinationClient {
  private static final String ENCODED_SECRET = "whsec_";

  /** Statuses that say nothing about the message: too many requests, or no working server. */
  private static final Set<Integer> UNAVAILABLE = Set.of(429, 502, 503, 504);

  private final URI url;
  private final WebConnections server;

  /** The header with a token; empty if the secret signs the messages. */
  private final Optional<String> authorization;

  /** Empty without a secret. Guarded by itself. */
  private final Optional<Mac> signer;

  Webhook(DestinationConfig config) throws IOException, GeneralSecurityException {
    url = URI.create(config.url());
    // As at MinIO, a token with a blank names its own scheme.
    authorization = config.token().map(token -> token.contains(" ") ? token : "Bearer " + token);
    var secret = config.secret().filter(_ -> authorization.isEmpty());
    signer = secret.isPresent() ? Optional.of(signer(secret.get())) : Optional.empty();
    server = config.connections(url);
  }

  private static Mac signer(String secret) throws GeneralSecurityException {
    var key =
        secret.startsWith(ENCODED_SECRET)
            ? Base64.getDecoder().decode(secret.substring(ENCODED_SECRET.length()))
            : secret.getBytes(StandardCharsets.UTF_8);
    var mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(key, "HmacSHA256"));
    return mac;
  }

  @Override
  public String send(String id, String key, byte[] body) throws IOException, InterruptedException {
    var response = server.post(request(new EventMessage(id, key, body)));
    check(response);
    return "status " + response.status();
  }

  /** Only connects: programs for Lambda and MinIO get no test event there, and fail on it. */
  @Override
  public void check(String id, byte[] testEvent) throws IOException, InterruptedException {
    server.checkConnection();
  }

  @Override
  public void sendEach(EventMessage first, Supplier<Optional<EventMessage>> next)
      throws IOException, InterruptedException {
    check(
        server.postEach(
            request(first),
            response -> isAccepted(response) ? next.get().map(this::request) : Optional.empty()));
  }

  private WebConnections.Request request(EventMessage message) {
    var seconds = Long.toString(Instant.now().getEpochSecond());
    var headers =
        Headers.builder()
            .add("host", url.getRawAuthority())
            .add("content-type", "application/json")
            .add("webhook-id", message.id())
            .add("webhook-timestamp", seconds);
    authorization.ifPresent(value -> headers.add("authorization", value));
    signer.ifPresent(
        mac -> headers.add("webhook-signature", "v1," + signature(mac, message, seconds)));
    return new WebConnections.Request(headers.build(), message.body());
  }

  private static String signature(Mac mac, EventMessage message, String seconds) {
    synchronized (mac) {
      mac.update((message.id() + "." + seconds + ".").getBytes(StandardCharsets.UTF_8));
      return Base64.getEncoder().encodeToString(mac.doFinal(message.body()));
    }
  }

  private static boolean isAccepted(WebConnections.Response response) {
    return response.status() / 100 == 2;
  }

  private static void check(WebConnections.Response response) throws IOException {
    if (!isAccepted(response)) {
      var reason = "responded with status " + response.status();
      throw UNAVAILABLE.contains(response.status())
          ? new IOException(reason)
          : new ChangeRefusedException(reason);
    }
  }

  @Override
  public void close() {
    server.close();
  }
}
