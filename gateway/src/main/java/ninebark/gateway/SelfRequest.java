package ninebark.gateway;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import ninebark.gateway.client.LocalClient;
import ninebark.gateway.record.AccessLog;
import ninebark.storagenode.failure.Failures;

/**
 * Health probe of the gateway: a signed request to its own port. Only a response to it proves that
 * clients are served. It looks up a bucket in the index; the bucket need not exist.
 *
 * <p>Threads: safe.
 */
public final class SelfRequest {
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private final LocalClient client;

  public SelfRequest(LocalClient client) {
    this.client = client;
  }

  /** Returns the reason why the gateway does not serve clients; empty if it does. */
  public Optional<String> problem() {
    try {
      var response =
          client.send("GET", "/" + AccessLog.HEALTH_BUCKET, "location", new byte[0], TIMEOUT);
      // 503 SlowDown means that this client has used up its memory limit; others are still served.
      boolean served =
          Pattern.matches("(?s)HTTP/1.1 [234].*", response) || response.contains("SlowDown");
      return served
          ? Optional.empty()
          : Optional.of(
              "the gateway responded to its own request with '"
                  + response.lines().findFirst().orElse("")
                  + "'");
    } catch (IOException failure) {
      return Optional.of(
          "the gateway did not respond to its own request: " + Failures.describe(failure));
    }
  }
}
