package ninebark.gateway.access.sigv4;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.storagenode.text.Texts;

/**
 * The parts of a request that an error may quote.
 *
 * <p>The sender of a wrong signature chooses which headers the error shows. If it is a page in a
 * browser, it must not learn what the browser or a proxy has added, such as a cookie. Proxies have
 * many names for credentials, so only the values of S3's own headers are shown.
 */
public final class ShownRequest {
  /** Stands for a value that is not quoted. */
  public static final String HIDDEN = "(not shown)";

  private static final Set<String> STANDARD =
      Set.of(
          "accept",
          "accept-encoding",
          "cache-control",
          "date",
          "expect",
          "expires",
          "host",
          "range",
          "transfer-encoding",
          "user-agent");

  private static final List<String> STANDARD_PREFIXES =
      List.of("amz-sdk-", "content-", "if-", "x-amz-");

  private ShownRequest() {}

  /** Returns a string to sign of version 2, in which each header of S3 is a line. */
  public static String lines(String toSign) {
    return toSign
        .lines()
        .map(line -> {
          var name = line.substring(0, Math.max(0, line.indexOf(':')));
          return isCredential(name) ? name + ":" + HIDDEN : line;
        })
        .collect(Collectors.joining("\n"));
  }

  static Headers headers(Headers sent) {
    var shown = Headers.builder();
    for (int at = 0; at < sent.count(); at++) {
      var name = sent.name(at);
      boolean isStandard =
          STANDARD.contains(name) || STANDARD_PREFIXES.stream().anyMatch(name::startsWith);
      shown.add(name, isStandard && !isCredential(name) ? sent.value(at) : HIDDEN);
    }
    return shown.build();
  }

  static QueryParameters query(QueryParameters sent) {
    return new QueryParameters(
        sent.all().stream()
            .map(each ->
                isCredential(Texts.lowerCase(each.name()))
                    ? new QueryParameters.Parameter(each.name(), HIDDEN)
                    : each)
            .toList());
  }

  private static boolean isCredential(String name) {
    return Stream.of("-security-token", "-customer-key", "x-amz-mfa").anyMatch(name::endsWith);
  }
}
