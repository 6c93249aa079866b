package ninebark.deploy.admin.recover;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import ninebark.deploy.admin.backup.BackupEndpoints;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Request;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.lifecycle.backup.RecoveryRequest;
import ninebark.lifecycle.tier.TierCommands;
import ninebark.metadata.RestoreHold;
import ninebark.storagenode.provider.ProviderAccess;

/**
 * The admin endpoints that recover a store, and that show and release the hold after a restore.
 * Like a restore, the changes need the access key in the data folder. Threads: safe.
 */
public record RecoveryEndpoints(BackupEndpoints backup, TierCommands tiers, HeldWork heldWork) {
  static final String START = "/recovery/start";
  static final String HOLD = "/recovery/hold";
  static final String PREVIEW = "/recovery/preview";
  static final String RESUME = "/recovery/resume";

  /** The response of the endpoints that read no objects. */
  record Hold(boolean isHeld) {}

  public Map<String, AdminEndpoint> endpoints() {
    return Map.of(
        START,
        backup.local(this::start),
        HOLD,
        AdminEndpoint.get(AdminAction.GET_STATUS, _ -> hold()),
        PREVIEW,
        AdminEndpoint.get(
            AdminAction.INSPECT_OBJECTS,
            BackupEndpoints.refusing(_ -> Response.json(heldWork.preview()))),
        RESUME,
        backup.local(_ -> resume()));
  }

  private RestoreHold.State state() throws IOException {
    return new RestoreHold(heldWork.index()).state();
  }

  private Response hold() throws IOException {
    return Response.json(new Hold(state().scope().isPresent()));
  }

  private Response start(Request request) throws IOException {
    var given = AdminJson.read(request.document(), RecoveryRequest.class);
    var sources = new HashMap<String, ProviderAccess>();
    // A recovered index still knows the addresses and access keys of its tiers.
    if (state().covers(RestoreHold.Scope.DISKS)) {
      sources.putAll(tiers.accesses());
    }
    sources.putAll(given.tiers());
    backup
        .restores()
        .recover(
            new RecoveryRequest(
                given.backup(),
                sources,
                given.moment(),
                given.rootKey(),
                given.restorePoints(),
                given.skipsTierData(),
                given.hasNoBackup()));
    return hold();
  }

  private Response resume() throws IOException {
    if (backup.restores().isRunning()) {
      throw new IOException("a restore is running; repeat the command after its end");
    }
    tiers.releaseHold();
    return hold();
  }
}
