package ninebark.gateway.s3.parameter;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.protocol.document.CorsDocument;
import ninebark.storagenode.text.Texts;

/**
 * The response headers of the CORS protocol. Pure.
 *
 * @see <a href="https://fetch.spec.whatwg.org/#http-cors-protocol">The CORS protocol</a>
 */
public final class CorsHeaders {
  public static final String ORIGIN = "origin";
  public static final String REQUESTED_METHOD = "access-control-request-method";
  public static final String REQUESTED_HEADERS = "access-control-request-headers";

  /** Prevents caches from serving one origin's response to another. */
  private static final String VARY =
      "Origin, Access-Control-Request-Headers, Access-Control-Request-Method";

  private CorsHeaders() {}

  /**
   * Returns the CORS headers of a response. If no rule matches, the only one is {@code Vary}, and
   * the browser withholds the response from the page.
   *
   * @param document empty for a bucket without CORS rules
   */
  public static Headers of(Optional<CorsDocument> document, String method, Headers request) {
    var origin = request.first(ORIGIN);
    if (document.isEmpty() || origin.isEmpty()) {
      return Headers.EMPTY;
    }
    // S3 also reads the preflight headers of other requests (measured by minio-go's tests).
    var requestedMethod = request.first(REQUESTED_METHOD).orElse(method);
    return document
        .get()
        .ruleFor(origin.get(), requestedMethod, requestedHeaders(request))
        .map(rule -> headers(rule, origin.get(), Optional.empty()))
        .orElseGet(() -> Headers.builder().add("vary", VARY).build());
  }

  /**
   * Returns the headers for a matching rule.
   *
   * @param requested the headers requested by a preflight; empty for other requests
   */
  public static Headers headers(
      CorsDocument.Rule rule, String origin, Optional<List<String>> requested) {
    var headers = Headers.builder();
    headers.add("access-control-allow-origin", rule.allowsAnyOrigin() ? "*" : origin);
    headers.add("access-control-allow-methods", String.join(", ", rule.methods()));
    if (requested.isPresent() && !requested.get().isEmpty()) {
      headers.add("access-control-allow-headers", String.join(", ", requested.get()));
    }
    if (!rule.exposedHeaders().isEmpty()) {
      headers.add("access-control-expose-headers", String.join(", ", rule.exposedHeaders()));
    }
    rule.maxAgeSeconds()
        .ifPresent(seconds -> headers.add("access-control-max-age", Integer.toString(seconds)));
    if (!rule.allowsAnyOrigin()) {
      headers.add("access-control-allow-credentials", "true");
    }
    return headers.add("vary", VARY).build();
  }

  public static List<String> requestedHeaders(Headers request) {
    var names = new ArrayList<String>();
    for (var list : request.all(REQUESTED_HEADERS)) {
      for (var name : list.split(",", -1)) {
        if (!name.isBlank()) {
          names.add(Texts.lowerCase(name.strip()));
        }
      }
    }
    return names;
  }
}
