package ninebark.gateway.protocol.request;

import com.google.re2j.Pattern;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.http.error.S3Exception;
import ninebark.gateway.http.message.Headers;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.protocol.request.S3Operation.Method;

/** Maps requests to rows of the operation table. Pure. */
public final class Router {
  /**
   * Query parameters that select an operation. A request is refused if the row does not accept
   * them; S3 ignores unknown parameters, and so does Ninebark.
   */
  private static final Set<String> SELECTORS =
      Arrays.stream(S3Operation.values())
          .flatMap(row -> row.selectors().stream())
          .filter(name -> !name.equals("id"))
          .collect(Collectors.toUnmodifiableSet());

  /**
   * Query parameters that select the target. Operations that do not support them must refuse them.
   */
  private static final Set<String> TARGET_PARAMETERS = Set.of("versionId");

  /** The names of subresources, as opposed to those of headers and of numbers that evade caches. */
  private static final Pattern SUBRESOURCE = Pattern.compile("[a-z][A-Za-z0-9-]+");

  private static final Map<Method, List<S3Operation>> ROWS = rows();

  private Router() {}

  private static Map<Method, List<S3Operation>> rows() {
    var rows = new EnumMap<Method, List<S3Operation>>(Method.class);
    for (var row : S3Operation.values()) {
      rows.computeIfAbsent(row.method(), method -> new ArrayList<>()).add(row);
    }
    // The row with the most conditions comes first, so the first match is the most specific.
    var conditions =
        Comparator.<S3Operation>comparingInt(
            row -> row.requiredQuery().size() + row.headers().size());
    rows.values().forEach(each -> each.sort(conditions.reversed()));
    return rows;
  }

  /**
   * Returns the operation of a request.
   *
   * @throws S3Exception if no row matches, or if the row does not support a parameter
   */
  public static S3Operation route(
      String method, Address address, QueryParameters query, Headers headers) {
    var knownMethod = method(method);
    if (knownMethod.isPresent()) {
      for (var row : ROWS.getOrDefault(knownMethod.get(), List.of())) {
        if (row.matches(address, knownMethod.get(), query, headers)) {
          // A preflight repeats the parameters of the request that it asks about.
          if (row != S3Operation.PREFLIGHT) {
            rejectUnsupported(row, query);
          }
          return row;
        }
      }
    }
    rejectSelectors(query);
    throw S3Error.METHOD_NOT_ALLOWED
        .with("Method", method)
        .with("ResourceType", address.resource().name())
        .withHeader("allow", allowed(address));
  }

  private static void rejectUnsupported(S3Operation row, QueryParameters query) {
    for (var parameter : query.all()) {
      var name = parameter.name();
      boolean selects =
          SELECTORS.contains(name)
              || TARGET_PARAMETERS.contains(name)
              || mayBeUnknownSubresource(row, parameter);
      if (selects && !row.accepts(name)) {
        throw S3Error.queryNotImplemented(name);
      }
    }
  }

  /**
   * Returns true for a parameter that may select an operation newer than the table, in a request
   * that would otherwise write or delete a whole object or bucket. Subresources have no value.
   */
  private static boolean mayBeUnknownSubresource(
      S3Operation row, QueryParameters.Parameter parameter) {
    return (row.method() == Method.PUT || row.method() == Method.DELETE)
        && row.selectors().isEmpty()
        && parameter.value().isEmpty()
        && !parameter.name().startsWith("x-")
        && SUBRESOURCE.matcher(parameter.name()).matches();
  }

  private static void rejectSelectors(QueryParameters query) {
    for (var parameter : query.all()) {
      if (SELECTORS.contains(parameter.name())) {
        throw S3Error.queryNotImplemented(parameter.name());
      }
    }
  }

  private static Optional<Method> method(String name) {
    for (var method : Method.values()) {
      if (method.name().equals(name)) {
        return Optional.of(method);
      }
    }
    return Optional.empty();
  }

  private static String allowed(Address address) {
    var methods = new TreeSet<String>();
    for (var row : S3Operation.values()) {
      if (row.resource() == address.resource()
          && row.isOfControl() == address.isOfControl()
          && row.selectors().isEmpty()) {
        methods.add(row.method().name());
      }
    }
    return String.join(", ", methods);
  }
}
