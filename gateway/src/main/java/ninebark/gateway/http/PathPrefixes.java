package ninebark.gateway.http;

import com.google.re2j.Pattern;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The paths below which a proxy offers the store, such as {@code /s3}. The proxy forwards requests
 * unchanged, because signatures cover the whole path, and the store takes the prefix off. Requests
 * without the prefix are served as usual.
 *
 * <p>The prefixes are configured, and never taken from a header such as {@code X-Forwarded-Prefix}.
 * Otherwise the holder of a presigned URL for {@code /a/b/c} could call {@code /a} a prefix, and
 * get the object {@code c} of bucket {@code b} with the rights of the signer.
 */
public record PathPrefixes(Optional<String> s3, Optional<String> console) {
  public static final PathPrefixes NONE = new PathPrefixes(Optional.empty(), Optional.empty());

  public PathPrefixes {
    s3.ifPresent(PathPrefixes::check);
    console.ifPresent(PathPrefixes::check);
  }

  private static void check(String prefix) {
    if (!Pattern.matches("(/[\\w~-][\\w.~-]*)+", prefix)) {
      throw new IllegalArgumentException(
          "found '" + prefix + "', expected a path such as /s3, without a slash at its end");
    }
  }

  /**
   * Returns a service that also serves below a prefix.
   *
   * @param mayHavePrefix returns false for requests whose whole path has a meaning of its own
   */
  public static HttpService below(
      Optional<String> prefix, Predicate<Exchange> mayHavePrefix, HttpService service) {
    if (prefix.isEmpty()) {
      return service;
    }
    return new HttpService() {
      @Override
      public void serve(Exchange exchange) {
        if (mayHavePrefix.test(exchange)) {
          exchange.removePathPrefix(prefix.get());
        }
        service.serve(exchange);
      }

      @Override
      public FullResponse reject(Rejection rejection, String message) {
        return service.reject(rejection, message);
      }
    };
  }
}
