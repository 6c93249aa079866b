package ninebark.gateway.protocol.document;

import static ninebark.gateway.http.xml.XmlShape.anyText;
import static ninebark.gateway.http.xml.XmlShape.elements;
import static ninebark.gateway.http.xml.XmlShape.many;
import static ninebark.gateway.http.xml.XmlShape.optional;
import static ninebark.gateway.http.xml.XmlShape.someText;
import static ninebark.gateway.http.xml.XmlShape.wholeNumber;

import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import ninebark.gateway.http.RequestBudget;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.xml.XmlElement;
import ninebark.gateway.http.xml.XmlShape;
import ninebark.gateway.http.xml.XmlValues;
import ninebark.storagenode.text.Texts;

/** The CORS configuration of a bucket. The first matching rule applies. Immutable. */
public record CorsDocument(List<Rule> rules) {
  /** Maximum size of the document. */
  public static final int MAX_BYTES = 64 << 10;

  public static final int MAX_RULES = 100;

  public static final DocumentKind<CorsDocument> KIND =
      DocumentKind.of("cors", CorsDocument::parse);

  public static final String ROOT = "CORSConfiguration";

  /** The methods that rules can allow. */
  public static final Set<String> METHODS = Set.of("GET", "PUT", "HEAD", "POST", "DELETE");

  /** Browsers ignore the wildcard in requests with credentials, so the usual names precede it. */
  private static final List<String> EXPOSED_BY_DEFAULT =
      List.of(
          "Accept-Ranges",
          "Content-Disposition",
          "Content-Encoding",
          "Content-Range",
          "Date",
          "ETag",
          "Location",
          "x-amz-request-id",
          "x-amz-version-id",
          "*");

  private static final int MAX_ID_CHARS = 255;
  private static final int ANY_NUMBER = Integer.MAX_VALUE;

  private static final XmlShape SHAPE =
      elements(
          many(
              "CORSRule",
              1,
              ANY_NUMBER,
              elements(
                  optional("ID", anyText()),
                  many("AllowedMethod", 1, ANY_NUMBER, someText()),
                  many("AllowedOrigin", 1, ANY_NUMBER, someText()),
                  many("AllowedHeader", 0, ANY_NUMBER, someText()),
                  many("ExposeHeader", 0, ANY_NUMBER, someText()),
                  optional("MaxAgeSeconds", wholeNumber()))));

  /**
   * A CORS rule.
   *
   * @param methods upper case
   * @param origins with at most one wildcard each
   * @param headers lower case, with at most one wildcard each
   */
  public record Rule(
      List<String> methods,
      List<String> origins,
      List<String> headers,
      List<String> exposedHeaders,
      OptionalInt maxAgeSeconds) {
    public Rule {
      methods = List.copyOf(methods);
      origins = List.copyOf(origins);
      headers = List.copyOf(headers);
      exposedHeaders = List.copyOf(exposedHeaders);
    }

    private boolean matches(
        String origin, String method, List<String> requested, RequestBudget budget) {
      return methods.contains(method)
          && matchesAny(origins, origin, budget)
          && requested.stream().allMatch(name -> matchesAny(headers, name, budget));
    }

    /** Returns true if the rule allows every origin, so that the response need not name one. */
    public boolean allowsAnyOrigin() {
      return origins.contains("*");
    }
  }

  public CorsDocument {
    rules = List.copyOf(rules);
  }

  /**
   * Returns the rules for a bucket that has none of its own, which allow any method and header, as
   * MinIO does. They name the origin instead of a wildcard, so that pages may send credentials.
   *
   * @param allowed patterns of the origins that may use such buckets
   * @return empty if the origin is not allowed
   */
  public static Optional<CorsDocument> byDefault(List<String> allowed, String origin) {
    if (origin.contains("*")
        || allowed.stream().noneMatch(pattern -> matchesWildcard(pattern, origin))) {
      return Optional.empty();
    }
    var rule =
        new Rule(
            METHODS.stream().sorted().toList(),
            List.of(origin),
            List.of("*"),
            EXPOSED_BY_DEFAULT,
            OptionalInt.empty());
    return Optional.of(new CorsDocument(List.of(rule)));
  }

  /**
   * Returns the rule that matches a request; empty also if the search exceeds its budget.
   *
   * @param requested the headers in a preflight request, lower case
   */
  public Optional<Rule> ruleFor(String origin, String method, List<String> requested) {
    var budget = RequestBudget.current();
    try {
      return rules.stream()
          .filter(rule -> rule.matches(origin, method, requested, budget))
          .findFirst();
    } catch (RequestBudget.ExceededException _) {
      return Optional.empty();
    }
  }

  private static boolean matchesAny(List<String> patterns, String text, RequestBudget budget) {
    for (var pattern : patterns) {
      budget.spendOnMatching(10L + pattern.length());
      if (matchesWildcard(pattern, text)) {
        return true;
      }
    }
    return false;
  }

  private static boolean matchesWildcard(String pattern, String text) {
    int star = pattern.indexOf('*');
    if (star < 0) {
      return pattern.equals(text);
    }
    return text.length() >= pattern.length() - 1
        && text.startsWith(pattern.substring(0, star))
        && text.endsWith(pattern.substring(star + 1));
  }

  static CorsDocument parse(String text) {
    if (text.getBytes(StandardCharsets.UTF_8).length > MAX_BYTES) {
      throw S3Error.MAX_MESSAGE_LENGTH_EXCEEDED.with("MaxMessageLengthBytes", MAX_BYTES);
    }
    var root = DocumentKind.read(text).expect(ROOT);
    SHAPE.check(root);
    var elements = root.all("CORSRule");
    if (elements.size() > MAX_RULES) {
      throw invalid(
          "The number of CORS rules should not exceed allowed limit of " + MAX_RULES + " rules.");
    }
    var ids = new HashSet<String>();
    for (var element : elements) {
      var id = element.optional("ID").orElse("");
      if (id.length() > MAX_ID_CHARS) {
        throw invalid("The rule ID should not exceed allowed limit of " + MAX_ID_CHARS + ".");
      }
      if (!id.isEmpty() && !ids.add(id)) {
        throw invalid("The configuration has two rules with the ID " + id + ".");
      }
    }
    return new CorsDocument(elements.stream().map(CorsDocument::rule).toList());
  }

  private static Rule rule(XmlElement element) {
    var methods = texts(element, "AllowedMethod");
    for (var method : methods) {
      if (!METHODS.contains(method)) {
        throw invalid(
            "Found unsupported HTTP method in CORS config. Unsupported method is " + method);
      }
    }
    var origins = texts(element, "AllowedOrigin");
    origins.forEach(origin -> checkStars("AllowedOrigin", origin));
    var headers = texts(element, "AllowedHeader");
    headers.forEach(header -> checkStars("AllowedHeader", header));
    var exposedHeaders = texts(element, "ExposeHeader");
    for (var header : exposedHeaders) {
      if (header.indexOf('*') >= 0) {
        throw invalid(
            "ExposeHeader \""
                + header
                + "\" contains wildcard. We currently do not support wildcard for ExposeHeader.");
      }
    }
    var maxAge = element.optional("MaxAgeSeconds").map(XmlValues::number);
    if (maxAge.isPresent() && maxAge.get().orElse(-1) < 0) {
      throw S3Error.MALFORMED_XML.because("MaxAgeSeconds must not be negative.");
    }
    return new Rule(
        methods,
        origins,
        headers.stream().map(header -> Texts.lowerCase(header)).toList(),
        exposedHeaders,
        maxAge.orElse(OptionalInt.empty()));
  }

  private static List<String> texts(XmlElement element, String name) {
    return element.all(name).stream().map(XmlElement::text).map(String::strip).toList();
  }

  private static void checkStars(String name, String text) {
    if (text.indexOf('*') != text.lastIndexOf('*')) {
      throw invalid(name + " \"" + text + "\" can not have more than one wildcard.");
    }
  }

  private static S3Exception invalid(String message) {
    return S3Error.INVALID_REQUEST.because(message);
  }
}
