package ninebark.deploy.status;

import java.util.Map;
import java.util.Optional;
import ninebark.gateway.record.RecentRequests;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Response;

/**
 * Serves {@code GET /status}, the state of the store, and {@code GET /status/requests}, the
 * requests of this gateway in the last hour, on the admin listener.
 */
public final class StatusEndpoints {
  public static final String STATUS = "/status";
  static final String REQUESTS = "/status/requests";

  private StatusEndpoints() {}

  /**
   * @param endpoint the URL for S3 requests to this server
   */
  public static Map<String, AdminEndpoint> of(
      String endpoint, StatusCollector collector, SpaceCollector space, RecentRequests requests) {

    return Map.of(
        STATUS,
        AdminEndpoint.get(
            AdminAction.GET_STATUS, _ -> Response.json(view(endpoint, collector, space))),
        REQUESTS,
        AdminEndpoint.get(AdminAction.GET_STATUS, _ -> Response.json(requests.periods())));
  }

  /** Returns the whole status, for which other machines are asked too. */
  public static StatusView view(String endpoint, StatusCollector collector, SpaceCollector space) {
    var now = collector.survey();
    return StatusView.of(
        endpoint, now, Optional.of(collector.forecast(now)), space.view(now.snapshot()));
  }
}
