package ninebark.deploy.admin.durability;

import java.util.Map;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminPage;
import ninebark.gateway.services.admin.AdminPage.Response;

/** The admin page {@code GET /durability/live}, the durability of this cluster. */
public final class DurabilityPages {
  static final String LIVE = "/durability/live";

  private DurabilityPages() {}

  public static Map<String, AdminPage> of(DurabilityMonitor monitor) {
    return Map.of(LIVE, AdminPage.get(AdminAction.GET_STATUS, _ -> Response.json(monitor.view())));
  }
}
