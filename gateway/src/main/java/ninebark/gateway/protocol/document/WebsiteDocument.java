package ninebark.gateway.protocol.document;

import static ninebark.gateway.http.xml.XmlShape.anyText;
import static ninebark.gateway.http.xml.XmlShape.elements;
import static ninebark.gateway.http.xml.XmlShape.many;
import static ninebark.gateway.http.xml.XmlShape.optional;
import static ninebark.gateway.http.xml.XmlShape.required;

import com.google.re2j.Pattern;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlShape;
import ninebark.gateway.http.xml.XmlValues;

/** The website configuration of a bucket. */
public sealed interface WebsiteDocument {
  DocumentKind<WebsiteDocument> KIND = DocumentKind.xml("website", WebsiteDocument::parse);

  String ROOT = "WebsiteConfiguration";

  int MAX_RULES = 50;

  /** Contains only characters that cannot end the host part of a URL. */
  Pattern HOST_NAME = Pattern.compile("[0-9A-Za-z._:\\[\\]-]+");

  /** Redirects all requests to another host, keeping the path. */
  record RedirectAll(String hostName, Optional<String> protocol) implements WebsiteDocument {}

  /**
   * Serves objects as pages.
   *
   * @param indexSuffix the object name of a folder's page
   * @param errorKey the key of the error page
   */
  record Pages(String indexSuffix, Optional<String> errorKey, List<RoutingRule> rules)
      implements WebsiteDocument {
    public Pages {
      rules = List.copyOf(rules);
    }
  }

  /**
   * A routing rule. It applies if all its conditions hold.
   *
   * @param errorStatus the rule applies to requests that fail with this status; if empty, it
   *     applies before the object is looked up
   */
  record RoutingRule(Optional<String> keyPrefix, OptionalInt errorStatus, Redirect redirect) {
    /** Returns true if the rule applies before the object is looked up. */
    public boolean matches(String key) {
      return errorStatus.isEmpty() && hasPrefix(key);
    }

    /** Returns true if the rule applies after the request failed with {@code status}. */
    public boolean matches(String key, int status) {
      return errorStatus.isPresent() && errorStatus.getAsInt() == status && hasPrefix(key);
    }

    private boolean hasPrefix(String key) {
      return keyPrefix.map(key::startsWith).orElse(true);
    }
  }

  /** The target of a redirect. Empty parts are taken from the request. */
  record Redirect(
      Optional<String> protocol,
      Optional<String> hostName,
      Optional<KeyReplacement> change,
      int status) {}

  sealed interface KeyReplacement {
    record Key(String key) implements KeyReplacement {}

    /** Replaces the prefix in the rule's condition. */
    record Prefix(String prefix) implements KeyReplacement {}
  }

  private static XmlShape shape() {
    return elements(
        optional(
            "RedirectAllRequestsTo",
            elements(required("HostName", anyText()), optional("Protocol", anyText()))),
        optional("IndexDocument", elements(required("Suffix", anyText()))),
        optional("ErrorDocument", elements(required("Key", anyText()))),
        optional(
            "RoutingRules",
            elements(
                many(
                    "RoutingRule",
                    1,
                    Integer.MAX_VALUE,
                    elements(
                        optional(
                            "Condition",
                            elements(
                                optional("KeyPrefixEquals", anyText()),
                                optional("HttpErrorCodeReturnedEquals", anyText()))),
                        required(
                            "Redirect",
                            elements(
                                optional("Protocol", anyText()),
                                optional("HostName", anyText()),
                                optional("ReplaceKeyPrefixWith", anyText()),
                                optional("ReplaceKeyWith", anyText()),
                                optional("HttpRedirectCode", anyText()))))))));
  }

  static WebsiteDocument parse(XmlElement root) {
    shape().check(root.expect(ROOT));
    var all = root.child("RedirectAllRequestsTo");
    if (all.isPresent()) {
      if (root.children().size() > 1) {
        throw S3Error.invalidArgument(
            "RedirectAllRequestsTo cannot be provided in conjunction with other Routing Rules.",
            "RedirectAllRequestsTo",
            "");
      }
      return new RedirectAll(
          hostName(all.get().required("HostName")), protocol(all.get().optional("Protocol")));
    }
    var suffix =
        root.child("IndexDocument")
            .map(each -> each.required("Suffix"))
            .orElseThrow(() ->
                S3Error.invalidArgument(
                    "A value for IndexDocument Suffix must be provided if"
                        + " RedirectAllRequestsTo is empty",
                    "IndexDocument",
                    "null"));
    if (suffix.isBlank() || suffix.indexOf('/') >= 0) {
      throw S3Error.invalidArgument(
          "The IndexDocument Suffix is not well formed", "IndexDocument", suffix);
    }
    var error = root.child("ErrorDocument").map(each -> each.required("Key"));
    if (error.isPresent() && error.get().isBlank()) {
      throw S3Error.invalidArgument(
          "The ErrorDocument Key is not well formed", "ErrorDocument", error.get());
    }
    return new Pages(suffix, error, rules(root));
  }

  private static List<RoutingRule> rules(XmlElement root) {
    var elements =
        root.child("RoutingRules").map(each -> each.all("RoutingRule")).orElse(List.of());
    if (elements.size() > MAX_RULES) {
      throw S3Error.INVALID_REQUEST.because(
          elements.size()
              + " routing rules provided, the number of routing rules in a website"
              + " configuration is limited to "
              + MAX_RULES
              + ".");
    }
    return elements.stream().map(WebsiteDocument::rule).toList();
  }

  private static RoutingRule rule(XmlElement element) {
    var condition = element.child("Condition");
    var prefix = condition.flatMap(each -> each.optional("KeyPrefixEquals"));
    var code = condition.flatMap(each -> each.optional("HttpErrorCodeReturnedEquals"));
    if (condition.isPresent() && prefix.isEmpty() && code.isEmpty()) {
      throw S3Error.INVALID_REQUEST.because(
          "Condition cannot be empty. To redirect all requests without a condition, the condition"
              + " element shouldn't be present.");
    }
    var status = code.map(text -> status(text, 400, 599, "HTTP error code"));
    return new RoutingRule(
        prefix,
        status.map(OptionalInt::of).orElse(OptionalInt.empty()),
        redirect(element.all("Redirect").getFirst()));
  }

  private static Redirect redirect(XmlElement element) {
    if (element.children().isEmpty()) {
      throw S3Error.INVALID_REQUEST.because("The Redirect of a routing rule must not be empty.");
    }
    var prefix = element.optional("ReplaceKeyPrefixWith");
    var key = element.optional("ReplaceKeyWith");
    if (prefix.isPresent() && key.isPresent()) {
      throw S3Error.INVALID_REQUEST.because(
          "You can only define ReplaceKeyPrefix or ReplaceKey but not both.");
    }
    return new Redirect(
        protocol(element.optional("Protocol")),
        element.optional("HostName").map(WebsiteDocument::hostName),
        prefix
            .<KeyReplacement>map(KeyReplacement.Prefix::new)
            .or(() -> key.map(KeyReplacement.Key::new)),
        element
            .optional("HttpRedirectCode")
            .map(text -> status(text, 301, 399, "HTTP redirect code"))
            .orElse(301));
  }

  private static int status(String text, int min, int max, String what) {
    int value = XmlValues.number(text).orElse(-1);
    if (value < min || value > max || value == 304) {
      throw S3Error.INVALID_REQUEST.because(
          "The provided %s (%s) is not valid. Valid codes are %s"
              .formatted(what, text, max < 400 ? "3XX except 300 and 304." : "4XX or 5XX."));
    }
    return value;
  }

  private static Optional<String> protocol(Optional<String> text) {
    return text.map(protocol -> {
      if (!protocol.equals("http") && !protocol.equals("https")) {
        throw S3Error.INVALID_REQUEST.because(
            "Invalid protocol, protocol can be http or https. If not defined the protocol will"
                + " be selected automatically.");
      }
      return protocol;
    });
  }

  private static String hostName(String text) {
    if (!HOST_NAME.matcher(text).matches()) {
      throw S3Error.invalidArgument("The HostName is not well formed", "HostName", text);
    }
    return text;
  }
}
