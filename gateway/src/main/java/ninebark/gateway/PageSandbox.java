package ninebark.gateway;

import java.util.stream.Stream;
import ninebark.gateway.http.Exchange;
import ninebark.gateway.http.HttpService;
import ninebark.gateway.http.Rejection;
import ninebark.gateway.http.ResponseHead;
import ninebark.gateway.http.message.Headers;
import ninebark.storagenode.text.Texts;

/**
 * Lets browsers run the pages of the S3 endpoint without an origin. All tenants share that
 * endpoint, so a page must not set cookies for its host, install a service worker that answers the
 * links of others, or read the storage of a console that a proxy offers under the same origin.
 *
 * <p>The header does not depend on who asks, because a browser may later open a response that a
 * script has put into its cache. Threads: safe.
 */
record PageSandbox(HttpService s3) implements HttpService {
  private static final Headers SANDBOX =
      Headers.builder()
          .add(
              "content-security-policy",
              "sandbox allow-scripts allow-forms allow-modals allow-popups"
                  + " allow-popups-to-escape-sandbox allow-downloads")
          .build();

  @Override
  public void serve(Exchange exchange) {
    // No browser shows the responses to other methods as pages.
    if (exchange.method().equals("GET") || exchange.isHead() || exchange.method().equals("POST")) {
      exchange.convertResponse(PageSandbox::restrict);
    }
    if (exchange.headers().has("service-worker")) {
      exchange.respond(new ResponseHead(403, Headers.EMPTY), new byte[0]);
    } else {
      s3.serve(exchange);
    }
  }

  /** A response with status 304 has no type, and its headers would replace those in the cache. */
  private static ResponseHead restrict(ResponseHead response) {
    var types = response.headers().all("content-type");
    return response.status() == 304 || (types.size() == 1 && isMedia(types.getFirst()))
        ? response
        : new ResponseHead(response.status(), response.headers().and(SANDBOX));
  }

  /**
   * Returns true for types that run no scripts, and that some browsers do not show in a sandbox. A
   * type that ends with {@code +xml} can run scripts, and of a list of types, browsers use the
   * last.
   */
  private static boolean isMedia(String contentType) {
    if (contentType.indexOf(',') >= 0) {
      return false;
    }
    int end = contentType.indexOf(';');
    var type = Texts.lowerCase(end < 0 ? contentType : contentType.substring(0, end));
    return type.equals("application/pdf")
        || (Stream.of("image/", "video/", "audio/").anyMatch(type::startsWith)
            && isPlainName(type.substring(type.indexOf('/') + 1)));
  }

  /** Browsers guess the type from the content if they cannot parse its name. */
  private static boolean isPlainName(String subtype) {
    return !subtype.isEmpty()
        && subtype
            .chars()
            .allMatch(
                c -> (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '.');
  }

  @Override
  public FullResponse reject(Rejection rejection, String message) {
    return s3.reject(rejection, message);
  }
}
