package ninebark.deploy.admin.upgrade;

import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.metadata.Index;
import ninebark.metadata.raft.client.ClusterUpgrade;

/**
 * The admin endpoints {@code GET /upgrade} and {@code POST /upgrade/finish}, which return the same.
 */
public final class UpgradeEndpoints {
  static final String STATUS = "/upgrade";
  static final String FINISH = "/upgrade/finish";

  private UpgradeEndpoints() {}

  /**
   * @param release version of this server
   * @param obstacleOfMembers see {@link ClusterUpgrade}; always empty for a single server
   */
  public static Map<String, AdminEndpoint> of(
      Index index, String release, Supplier<Optional<String>> obstacleOfMembers) {
    return Map.of(
        STATUS,
        AdminEndpoint.get(
            AdminAction.GET_STATUS,
            _ ->
                Response.json(
                    UpgradeView.of(release, ClusterUpgrade.state(index, obstacleOfMembers)))),
        FINISH,
        AdminEndpoint.post(
            AdminAction.MANAGE_DISKS,
            _ ->
                Response.json(
                    UpgradeView.of(release, ClusterUpgrade.finish(index, obstacleOfMembers)))));
  }
}
