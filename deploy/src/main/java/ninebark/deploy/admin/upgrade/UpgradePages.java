package ninebark.deploy.admin.upgrade;

import java.util.Map;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminPage;
import ninebark.gateway.services.admin.AdminPage.Response;
import ninebark.metadata.Index;

/** The admin pages {@code GET /upgrade} and {@code POST /upgrade/finish}, which return the same. */
public final class UpgradePages {
  static final String STATUS = "/upgrade";
  static final String FINISH = "/upgrade/finish";

  private UpgradePages() {}

  /**
   * @param release version of this server
   */
  public static Map<String, AdminPage> of(Index index, String release) {
    return Map.of(
        STATUS,
        AdminPage.get(
            AdminAction.GET_STATUS, _ -> Response.json(UpgradeView.of(release, index.upgrade()))),
        FINISH,
        AdminPage.post(
            AdminAction.MANAGE_DISKS,
            _ -> Response.json(UpgradeView.of(release, index.finishUpgrade()))));
  }
}
