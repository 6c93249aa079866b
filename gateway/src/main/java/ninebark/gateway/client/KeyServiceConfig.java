package ninebark.gateway.client;

import com.google.re2j.Pattern;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/**
 * The service that encrypts the root key.
 *
 * @param endpoint such as {@code https://vault.example:8200}
 * @param key id, alias or ARN of the key; in Vault its name, after the path of the transit engine
 *     unless that is {@code transit}
 * @param authority PEM file with the certificate of the authority that the service's certificate is
 *     from; empty for public authorities
 * @param outageLimit how long a running store works without the service; empty for 24 hours
 */
public record KeyServiceConfig(
    Protocol protocol,
    String endpoint,
    String key,
    Optional<Path> authority,
    Optional<Duration> outageLimit) {
  private static final Pattern ENDPOINT = Pattern.compile("https?://[^/?#@]+/?");
  private static final Duration DEFAULT_OUTAGE_LIMIT = Duration.ofHours(24);

  /** The protocols of key services. */
  public enum Protocol {
    /** AWS KMS, and all services that speak its protocol. */
    AWS_KMS,
    /** The transit engine of HashiCorp Vault or OpenBao. */
    VAULT
  }

  public KeyServiceConfig {
    if (!ENDPOINT.matcher(endpoint).matches()) {
      throw new IllegalArgumentException(
          "endpoint: found '" + endpoint + "', expected one such as https://vault.example:8200");
    }
    if (key.isBlank()) {
      throw new IllegalArgumentException("key: found nothing, expected the name of a key");
    }
  }

  URI uri(String path) {
    return URI.create(endpoint).resolve(path);
  }

  public Duration longestOutage() {
    return outageLimit.orElse(DEFAULT_OUTAGE_LIMIT);
  }
}
