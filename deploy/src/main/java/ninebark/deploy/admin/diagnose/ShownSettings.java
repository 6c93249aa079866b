package ninebark.deploy.admin.diagnose;

import com.google.re2j.Pattern;
import java.net.URL;
import java.util.Optional;
import java.util.function.Consumer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;

/**
 * The parts of the configuration and of the JVM's options that a support bundle may contain. Texts
 * are shown only if they are listed here, so a new setting is secret until it is added. Pure.
 */
final class ShownSettings {
  static final String REMOVED = "[removed]";

  /** Settings with names, files and addresses of listeners. A dot separates names in JSON. */
  private static final Pattern TEXTS =
      paths(
          "data",
          "listen",
          "admin",
          "disks",
          "logFormat",
          "tls.certificate",
          "tls.key",
          "deviceClasses.*",
          "accounts.id",
          "accounts.displayName",
          "declare.users.*.policies",
          "alerts.*.kind",
          "alerts.*.authority",
          "audit.bucket",
          "keyService.protocol",
          "keyService.key",
          "keyService.authority",
          "gateway.baseDomains",
          "gateway.http.trustedProxies",
          "gateway.minioCompatibility.corsOrigins",
          "gateway.minioCompatibility.kmsKeyName",
          "gateway.limits.region",
          "gateway.website.listen",
          "gateway.website.baseDomains",
          "gateway.ldap.user",
          "gateway.ldap.groups",
          "gateway.ldap.authority",
          "gateway.openid.clientId",
          "gateway.openid.role",
          "gateway.openidRoutes.authority",
          "gateway.destinations.*.topic",
          "gateway.destinations.*.authority",
          "classes.*.scheme.generator",
          "classes.*.deviceClass",
          "classes.*.compression",
          "cluster.credentials");

  /** Settings with a URL, whose user, path and query may be secret. */
  private static final Pattern URLS =
      paths(
          "alerts.*.url",
          "audit.webhook",
          "traces.endpoint",
          "keyService.endpoint",
          "gateway.ldap.url",
          "gateway.openid.issuer",
          "gateway.openidRoutes.issuer",
          "gateway.openidRoutes.address",
          "gateway.destinations.*.url");

  private static final Pattern URL =
      Pattern.compile("(?<scheme>[a-z+]+://)(?:(?<user>[^/?#]*)@)?(?<hosts>[^/?#]*)(?<rest>.*)");

  /** Durations are texts in JSON. */
  private static final Pattern DURATION = Pattern.compile("PT(\\d+H)?(\\d+M)?([\\d.]+S)?");

  /** Switches, sizes and modules. */
  private static final Pattern OPTIONS =
      Pattern.compile(
          "-XX:[+-]\\w+|-XX:\\w+=[\\d.]+[kKmMgG]?|-X(mx|ms|mn|ss)\\d+[kKmMgG]?|-ea"
              + "|--(add-modules|add-exports|add-opens|enable-native-access|sun-misc-unsafe-memory-access)=[\\w./,=-]+");

  private static final Pattern OPTION_NAME = Pattern.compile("(-XX:)?[\\w.-]*[=:]?");

  /** Separates the names of a path. No name contains it, while those of destinations have dots. */
  private static final String SEPARATOR = "\n";

  private ShownSettings() {}

  private static Pattern paths(String... paths) {
    return Pattern.compile(String.join("|", paths).replace(".", SEPARATOR).replace("*", ".+"));
  }

  /**
   * Returns the configuration without its secrets.
   *
   * @param hidden receives each text that is left out
   */
  static JsonNode of(JsonNode settings, Consumer<String> hidden) {
    return shown(settings, "", hidden);
  }

  private static JsonNode shown(JsonNode node, String path, Consumer<String> hidden) {
    var nodes = JsonNodeFactory.instance;
    if (node.isObject()) {
      var fields = nodes.objectNode();
      var prefix = path.isEmpty() ? "" : path + SEPARATOR;
      for (var field : node.properties()) {
        fields.set(field.getKey(), shown(field.getValue(), prefix + field.getKey(), hidden));
      }
      return fields;
    }
    if (node.isArray()) {
      var elements = nodes.arrayNode();
      node.forEach(element -> elements.add(shown(element, path, hidden)));
      return elements;
    }
    return node.isString() ? nodes.stringNode(shown(node.asString(), path, hidden)) : node;
  }

  private static String shown(String text, String path, Consumer<String> hidden) {
    if (TEXTS.matcher(path).matches() || DURATION.matcher(text).matches()) {
      return text;
    }
    var url = URL.matcher(text);
    if (!URLS.matcher(path).matches() || !url.matches()) {
      hidden.accept(text);
      return REMOVED;
    }
    Optional.ofNullable(url.group("user")).ifPresent(hidden);
    hidden.accept(url.group("rest"));
    return url.group("scheme")
        + url.group("hosts")
        + (url.group("rest").isEmpty() ? "" : "/" + REMOVED);
  }

  /** Returns an option of the JVM, or only its name. */
  static String ofOption(String option) {
    if (OPTIONS.matcher(option).matches()) {
      return option;
    }
    var name = OPTION_NAME.matcher(option);
    return (name.lookingAt() ? name.group() : "") + REMOVED;
  }
}
