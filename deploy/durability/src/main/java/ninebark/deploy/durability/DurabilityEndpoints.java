package ninebark.deploy.durability;

import java.util.Map;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Response;

/** The admin endpoint {@code GET /durability/live}, the durability of this cluster. */
public final class DurabilityEndpoints {
  public static final String LIVE = "/durability/live";

  private DurabilityEndpoints() {}

  public static Map<String, AdminEndpoint> of(DurabilityMonitor monitor) {
    return Map.of(
        LIVE, AdminEndpoint.get(AdminAction.GET_STATUS, _ -> Response.json(monitor.view())));
  }
}
