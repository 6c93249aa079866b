package ninebark.deploy.admin.explain;

import java.time.Instant;
import java.util.List;
import ninebark.deploy.setup.text.Table;
import ninebark.gateway.access.Authorizer;
import ninebark.gateway.record.RecentRefusals;

/**
 * The accesses that one gateway refused last, the latest first, as {@code GET /explain/refusals}
 * returns them.
 */
record RefusalsView(List<Refusal> refusals) {
  private static final int MAX_PRINTED = 20;

  /**
   * @param request the id in the error that the client received
   */
  record Refusal(
      Instant at,
      String request,
      String principal,
      String action,
      String resource,
      String reason) {}

  static RefusalsView of(List<RecentRefusals.Refusal> refusals) {
    return new RefusalsView(
        refusals.stream()
            .map(each ->
                new Refusal(
                    each.at(),
                    each.requestId(),
                    each.principal(),
                    each.action(),
                    each.resource(),
                    switch (each.explanation().decision()) {
                      case Authorizer.Decision.Deny(var _, var reason) -> reason;
                      // The policies changed between the decision and its explanation.
                      case Authorizer.Decision.Allow() -> "";
                    }))
            .toList());
  }

  String text() {
    if (refusals.isEmpty()) {
      return "No request was refused since the start of this server.\n";
    }
    var table = new Table("request", "refused", "principal", "action", "resource");
    refusals.stream()
        .limit(MAX_PRINTED)
        .forEach(each ->
            table.row(each.request(), each.at(), each.principal(), each.action(), each.resource()));
    return table.text() + "\nFor the reason: ninebark explain request ID\n";
  }
}
