package ninebark.gateway.events.destination;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.io.IOException;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import ninebark.gateway.events.destination.DestinationKind.Part;
import ninebark.gateway.http.WebConnections;
import ninebark.storagenode.trust.AuthorityTrust;

/**
 * A receiver of notifications.
 *
 * @param url scheme, host and port; the scheme says which kind of server it is
 * @param topic the place on the server: a Kafka topic, NATS subject, RabbitMQ queue, MQTT topic,
 *     Redis stream or SQS queue
 * @param secret password of the user; for a web server the key of the signatures, or its token
 * @param authority the authority of the server's certificate, as {@link AuthorityTrust#ofSetting}
 *     takes it; empty for public authorities
 * @param properties the {@link KafkaProperties}; {@code max-records} and {@code authorization} for
 *     a web server
 */
public record DestinationConfig(
    String url,
    Optional<String> topic,
    Optional<String> user,
    Optional<String> secret,
    Optional<String> authority,
    Map<String, String> properties) {
  /** Passwords have keys of their own, so that logs may contain addresses. */
  private static final Pattern URL =
      Pattern.compile("(?<scheme>[a-z+]+)://(?<hosts>[^/?#@\\s]+)(?<path>/[^\\s]*)?");

  /** Maximum time to connect to a web server, and for its response. */
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private static final String MAX_RECORDS = "max-records";
  private static final String AUTHORIZATION = "authorization";

  /** The valid properties of a web server. */
  private static final Map<String, Pattern> OF_WEBHOOK =
      Map.of(
          MAX_RECORDS, Pattern.compile("[1-9]\\d{0,2}"), AUTHORIZATION, Pattern.compile("bearer"));

  private static final Pattern TOKEN = Pattern.compile("[!-~][ -~]*");

  public DestinationConfig {
    properties = Map.copyOf(properties);
    var parts = URL.matcher(url);
    var kind =
        parts.matches()
            ? DestinationKind.of(parts.group("scheme"))
            : Optional.<DestinationKind>empty();
    if (kind.isEmpty() || (kind.get() == DestinationKind.WEBHOOK && !isHttpUrl(url))) {
      // The address may contain a secret.
      throw new IllegalArgumentException(
          "url: found another address, expected one with a host that begins with one of "
              + DestinationKind.allSchemes());
    }
    var given = EnumSet.noneOf(Part.class);
    if (parts.group("path") != null) {
      given.add(Part.PATH);
    }
    topic.filter(name -> !name.isBlank()).ifPresent(_ -> given.add(Part.TOPIC));
    user.ifPresent(_ -> given.add(Part.USER));
    secret.ifPresent(_ -> given.add(Part.SECRET));
    authority.ifPresent(_ -> given.add(Part.AUTHORITY));
    if (!properties.isEmpty()) {
      given.add(Part.PROPERTIES);
    }
    kind.get().check(given);
    if (user.isPresent() && secret.isEmpty()) {
      throw new IllegalArgumentException("secret: found nothing, expected the user's password");
    }
    if (kind.get() == DestinationKind.WEBHOOK) {
      checkWebhook(properties, secret);
    }
    if (kind.get() == DestinationKind.KAFKA) {
      properties.forEach(KafkaProperties::check);
    }
  }

  private static void checkWebhook(Map<String, String> properties, Optional<String> secret) {
    properties.forEach((name, value) -> {
      if (!OF_WEBHOOK.containsKey(name) || !OF_WEBHOOK.get(name).matcher(value).matches()) {
        throw new IllegalArgumentException(
            "properties: found %s, expected max-records with a number up to 999, or authorization: bearer"
                .formatted(properties.keySet()));
      }
    });
    if (properties.containsKey(AUTHORIZATION) && !TOKEN.matcher(secret.orElse("")).matches()) {
      throw new IllegalArgumentException(
          "secret: found none or other characters, expected a token in printable ASCII");
    }
  }

  private static boolean isHttpUrl(String url) {
    try {
      return URI.create(url).getHost() != null;
    } catch (IllegalArgumentException invalid) {
      return false;
    }
  }

  private Matcher parts() {
    var parts = URL.matcher(url);
    if (!parts.matches()) {
      throw new IllegalStateException("the constructor has checked the address");
    }
    return parts;
  }

  DestinationKind kind() {
    return DestinationKind.of(scheme()).orElseThrow();
  }

  String scheme() {
    return parts().group("scheme");
  }

  /** Returns the servers as {@code HOST:PORT}. */
  List<String> servers() {
    return Arrays.asList(parts().group("hosts").split(",", -1));
  }

  /** Returns the servers without their ports. */
  List<String> hosts() {
    return servers().stream()
        .map(server -> Pattern.compile(":\\d*$").matcher(server).replaceFirst(""))
        .toList();
  }

  /** Returns the address of the only server. */
  URI server(int defaultPort) {
    var address = URI.create("tcp://" + servers().getFirst());
    return address.getPort() < 0 ? URI.create(address + ":" + defaultPort) : address;
  }

  /** Returns the path without its first slash; empty if there is none. */
  Optional<String> path() {
    return Optional.ofNullable(parts().group("path")).map(path -> path.substring(1));
  }

  /** Returns the most records in one message. S3 sends one. */
  int maxRecords() {
    return kind() == DestinationKind.WEBHOOK
        ? Integer.parseInt(properties.getOrDefault(MAX_RECORDS, "1"))
        : 1;
  }

  /** Returns the secret if a web server gets it as a token. */
  Optional<String> token() {
    return secret.filter(_ -> properties.containsKey(AUTHORIZATION));
  }

  /** Returns the name of the topic, queue or stream. */
  String place() {
    return topic.orElseThrow();
  }

  /**
   * Returns TLS that accepts only the server's own name, also if the client library does not check
   * it.
   */
  SSLContext tls() throws IOException, GeneralSecurityException {
    return tls(authority);
  }

  /** Works like {@link #tls()}, for the given authority or else the public authorities. */
  public static SSLContext tls(Optional<String> authority)
      throws IOException, GeneralSecurityException {
    var context = SSLContext.getInstance("TLS");
    var trust =
        authority.isPresent()
            ? AuthorityTrust.ofSetting(authority.get())
            : AuthorityTrust.ofPublicAuthorities();
    context.init(null, new TrustManager[] {new ServerNameTrust(trust)}, null);
    return context;
  }

  /** Returns connections to an address of a web server. */
  WebConnections connections(URI address) throws IOException, GeneralSecurityException {
    boolean isEncrypted = address.getScheme().equals("https");
    return new WebConnections(
        address, isEncrypted ? Optional.of(tls()) : Optional.empty(), TIMEOUT);
  }

  /** Returns the scheme, the servers and the topic. Paths of web servers may be secret. */
  public String address() {
    return scheme()
        + "://"
        + String.join(",", servers())
        + topic.map(name -> " " + name).orElse("");
  }

  /** Omits the secrets. */
  @Override
  public String toString() {
    return "DestinationConfig[" + address() + "]";
  }
}
