package ninebark.deploy.admin.tier;

import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.backup.BackupEndpoints;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Request;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.lifecycle.pack.ReencodingWorker;
import ninebark.lifecycle.tier.TierCommands;
import ninebark.lifecycle.tier.TierWorker;
import ninebark.metadata.lifecycle.TierAdmin;

/** The admin endpoints about remote tiers. Threads: safe. */
public record TierEndpoints(
    TierCommands commands, TierWorker worker, ReencodingWorker reencodings) {
  static final String LIST = "/tiers";
  static final String ADD = "/tiers/add";
  static final String CHECK = "/tiers/check";
  static final String DRAIN = "/tiers/drain";
  static final String RESUME = "/tiers/resume";
  static final String REMOVE = "/tiers/remove";
  static final String NAME = "name";
  static final String KEEP_FOLDER = "keep-folder";

  private interface Change {
    void apply(String name, Request request) throws IOException;
  }

  public Map<String, AdminEndpoint> endpoints() {
    return Map.of(
        LIST,
        AdminEndpoint.get(
            AdminAction.GET_STATUS,
            _ -> {
              var usage = commands.usage();
              return Response.json(new TiersView(worker.status(), usage));
            }),
        ADD,
        change((_, request) ->
            commands.add(
                AdminJson.read(request.document(), TierAdmin.Settings.class),
                request.accessKeyId())),
        CHECK,
        change((name, request) -> worker.startCheck(name, isSet(request, BackupEndpoints.ALL))),
        CHECK + BackupEndpoints.PROGRESS,
        BackupEndpoints.progress(worker.requestedCheck()),
        DRAIN,
        change((name, _) -> drain(name)),
        RESUME,
        change(this::resume),
        REMOVE,
        change((name, request) -> commands.remove(name, isSet(request, KEEP_FOLDER))));
  }

  private static boolean isSet(Request request, String flag) {
    return request.parameter(flag).equals(Optional.of("true"));
  }

  private AdminEndpoint change(Change change) {
    return AdminEndpoint.post(
        AdminAction.MANAGE_DISKS,
        BackupEndpoints.refusing(request -> {
          change.apply(request.parameter(NAME).orElse(""), request);
          return Response.json(new TiersView(worker.status(), Map.of()));
        }));
  }

  private void drain(String name) throws IOException {
    commands.drain(name);
    boolean _ = reencodings.startClass(name);
  }

  /** It gives up versions that the store lacks, also locked ones. */
  private void resume(String name, Request request) throws IOException {
    if (!request.accessKeyId().equals(commands.localKeyId())) {
      throw new IOException("no access key may do this: run the command on the server's machine");
    }
    commands.resume(name);
  }
}
