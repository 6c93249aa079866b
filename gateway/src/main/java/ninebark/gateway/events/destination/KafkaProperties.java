package ninebark.gateway.events.destination;

import static java.util.Map.entry;

import com.google.re2j.Pattern;
import java.util.Map;
import java.util.TreeSet;

/**
 * The settings of Kafka's producer that a destination may have. Others can load classes, read files
 * and variables, call further addresses, or lose events. Pure.
 *
 * @see <a href="https://kafka.apache.org/documentation/#producerconfigs">Producer configs</a>
 */
final class KafkaProperties {
  /**
   * The allowed values of a property.
   *
   * @param description for errors
   */
  private record Values(Pattern pattern, String description) {
    static Values matching(String pattern, String description) {
      return new Values(Pattern.compile(pattern, Pattern.DOTALL), description);
    }

    static Values oneOf(String... words) {
      return matching(String.join("|", words), "one of " + String.join(", ", words));
    }
  }

  private static final Values NUMBER = Values.matching("\\d{1,7}", "a number of up to 7 digits");
  private static final Values NAMES = Values.matching("[\\w., -]*", "letters, digits and . _ - ,");
  private static final Values PEM = Values.matching(".+", "a text in PEM");

  /** Other login modules read files or load code from a server. */
  private static final Values LOGIN =
      Values.matching(
          "\\s*org\\.apache\\.kafka\\.common\\.security\\.(plain\\.Plain|scram\\.Scram)LoginModule"
              + "\\s+required(\\s+(username|password|tokenauth)\\s*=\\s*"
              + "(\"([^\"\\\\\\r\\n]|\\\\[\"\\\\])*\"|'[^'\\\\\\r\\n]*'|\\w+)){1,3}\\s*;\\s*",
          "PlainLoginModule or ScramLoginModule with a username and a password");

  private static final Map<String, Values> ALLOWED =
      Map.ofEntries(
          entry("batch.size", NUMBER),
          entry("client.id", NAMES),
          // The others need libraries that are not in the jar.
          entry("compression.type", Values.oneOf("none", "gzip", "zstd")),
          entry("delivery.timeout.ms", NUMBER),
          entry("enable.idempotence", Values.oneOf("true", "false")),
          entry("linger.ms", NUMBER),
          entry("max.block.ms", NUMBER),
          entry("max.request.size", NUMBER),
          entry("request.timeout.ms", NUMBER),
          entry("sasl.jaas.config", LOGIN),
          entry("sasl.mechanism", Values.oneOf("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512")),
          entry(
              "security.protocol", Values.oneOf("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL")),
          entry("ssl.cipher.suites", NAMES),
          entry("ssl.enabled.protocols", NAMES),
          entry("ssl.key.password", Values.matching(".*", "a password")),
          entry("ssl.keystore.certificate.chain", PEM),
          entry("ssl.keystore.key", PEM),
          entry("ssl.keystore.type", Values.oneOf("PEM")),
          entry("ssl.truststore.certificates", PEM),
          entry("ssl.truststore.type", Values.oneOf("PEM")));

  private KafkaProperties() {}

  /**
   * Checks a property.
   *
   * @throws IllegalArgumentException without the value, which may be a secret
   */
  static void check(String name, String value) {
    var values = ALLOWED.get(name);
    if (values == null) {
      throw new IllegalArgumentException(
          "properties: found '%s', expected one of %s"
              .formatted(name, String.join(", ", new TreeSet<>(ALLOWED.keySet()))));
    }
    if (!values.pattern().matcher(value).matches()) {
      throw new IllegalArgumentException(
          "properties: found another value for '%s', expected %s"
              .formatted(name, values.description()));
    }
  }
}
