package ninebark.deploy.admin.explain;

import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import ninebark.gateway.AccessExplainer;
import ninebark.gateway.record.SlowRequests;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminPage;
import ninebark.gateway.services.admin.AdminPage.Request;
import ninebark.gateway.services.admin.AdminPage.Response;
import ninebark.storagenode.ClusterMap;

/**
 * The admin pages about recent requests. {@code GET /explain/request?id=...} says why one was
 * refused or slow, {@code GET /explain/requests} lists the slowest, and {@code GET
 * /explain/refusals} those that were refused last.
 */
public record RequestPages(
    AccessExplainer refusals, SlowRequests slowRequests, Supplier<ClusterMap> map) {
  static final String ONE = "/explain/request";
  static final String SLOWEST = "/explain/requests";
  static final String REFUSALS = "/explain/refusals";
  static final String ID = "id";
  private static final int MAX_LISTED = 20;

  public Map<String, AdminPage> pages() {
    return Map.of(
        ONE,
        AdminPage.get(AdminAction.EXPLAIN_ACCESS, this::explain),
        SLOWEST,
        AdminPage.get(AdminAction.EXPLAIN_ACCESS, _ -> slowest()),
        REFUSALS,
        AdminPage.get(
            AdminAction.EXPLAIN_ACCESS, _ -> Response.json(RefusalsView.of(refusals.refusals()))));
  }

  private Response explain(Request request) {
    var id = request.parameter(ID);
    var refusal =
        id.flatMap(refusals::refusal)
            .map(
                found ->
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
