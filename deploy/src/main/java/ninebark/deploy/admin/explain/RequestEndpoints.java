package ninebark.deploy.admin.explain;

import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import ninebark.gateway.AccessExplainer;
import ninebark.gateway.record.SlowRequests;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Request;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.storagenode.ClusterMap;

/**
 * The admin endpoints about recent requests. {@code GET /explain/request?id=...} says why one was
 * refused or slow, {@code GET /explain/requests} lists the slowest, and {@code GET
 * /explain/refusals} those that were refused last.
 */
public record RequestEndpoints(
    AccessExplainer refusals, SlowRequests slowRequests, Supplier<ClusterMap> map) {
  static final String ONE = "/explain/request";
  static final String SLOWEST = "/explain/requests";
  static final String REFUSALS = "/explain/refusals";
  static final String ID = "id";
  private static final int MAX_LISTED = 20;

  public Map<String, AdminEndpoint> endpoints() {
    return Map.of(
        ONE,
        AdminEndpoint.get(AdminAction.EXPLAIN_ACCESS, this::explain),
        SLOWEST,
        AdminEndpoint.get(AdminAction.EXPLAIN_ACCESS, _ -> slowest()),
        REFUSALS,
        AdminEndpoint.get(
            AdminAction.EXPLAIN_ACCESS, _ -> Response.json(RefusalsView.of(refusals.refusals()))));
  }

  private Response explain(Request request) {
    var id = request.parameter(ID);
    var refusal =
        id.flatMap(refusals::refusal)
            .map(found ->
                AccessView.of(
                    found.action(), found.resource(), found.principal(), found.explanation()));
    var times = id.flatMap(slowRequests::find).map(found -> TimesView.of(found, map.get()));
    return refusal.isEmpty() && times.isEmpty() ? unknown(id) : json(refusal, times);
  }

  private static Response json(Optional<AccessView> refusal, Optional<TimesView> times) {
    return Response.json(new RequestView(refusal, times));
  }

  private static Response unknown(Optional<String> id) {
    return Response.error(
        404,
        ("request %s: not found on this server, which keeps the last %s that took %s ms or longer,"
                + " and those refused last; try the other gateways with --admin")
            .formatted(
                id.orElse(""), SlowRequests.MAX_REQUESTS, SlowRequests.MIN_DURATION.toMillis()));
  }

  private Response slowest() {
    var current = map.get();
    return Response.json(
        new TimesView.Slowest(
            slowRequests.slowest(MAX_LISTED).stream()
                .map(each -> TimesView.of(each, current))
                .toList()));
  }
}
