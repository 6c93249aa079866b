package ninebark.deploy.admin.backup;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import ninebark.gateway.http.error.S3Error;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Request;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.lifecycle.backup.Backup;
import ninebark.lifecycle.backup.Job;
import ninebark.lifecycle.backup.Rehearsals;
import ninebark.lifecycle.backup.RestoreRequest;
import ninebark.lifecycle.backup.Restores;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.provider.ProviderAccess;
import tools.jackson.core.JacksonException;

/**
 * The admin endpoints about backups. Threads: safe.
 *
 * @param localKeyId the access key in the data folder. Only it may start, stop, restore or rehearse
 *     a backup: a stolen root access key must not shorten the retention, or add a root key
 */
public record BackupEndpoints(
    Backup backup, Restores restores, Rehearsals rehearsals, String localKeyId) {
  public static final String STATUS = "/backup";
  public static final String START = "/backup/start";
  public static final String KEEP = "/backup/keep";
  public static final String STOP = "/backup/stop";
  public static final String LIST = "/backup/list";
  public static final String CHECK = "/backup/check";
  public static final String RESTORE = "/backup/restore";
  public static final String REHEARSE = "/backup/rehearse";

  /** Follows the path of a command that goes on in the server. */
  public static final String PROGRESS = "/progress";

  static final String LINE = "line";
  public static final String ALL = "all";

  public record Start(ProviderAccess to, long keepSeconds, boolean takesOver) {}

  public Map<String, AdminEndpoint> endpoints() {
    var endpoints =
        new HashMap<>(
            Map.of(
                STATUS,
                AdminEndpoint.get(AdminAction.GET_STATUS, _ -> status()),
                LIST,
                AdminEndpoint.get(
                    AdminAction.GET_STATUS,
                    refusing(_ -> Response.json(new MomentsView(backup.days())))),
                START,
                local(this::start),
                KEEP,
                local(request ->
                    Response.json(
                        backup.defaultKeep(
                            AdminJson.read(request.document(), ProviderAccess.class)))),
                STOP,
                local(_ -> stop()),
                RESTORE,
                local(this::restore),
                CHECK,
                AdminEndpoint.post(AdminAction.MANAGE_BACKGROUND_WORK, refusing(this::check)),
                CHECK + PROGRESS,
                progress(backup.requestedCheck()),
                RESTORE + PROGRESS,
                progress(restores.job())));
    endpoints.put(REHEARSE, local(this::rehearse));
    endpoints.put(REHEARSE + PROGRESS, progress(rehearsals.job()));
    return endpoints;
  }

  /** Returns the endpoint of a command that needs the local key. */
  public AdminEndpoint local(AdminEndpoint.Handler handler) {
    return AdminEndpoint.post(
        AdminAction.MANAGE_KEYS,
        refusing(request -> {
          requireLocal(request, "");
          return handler.handle(request);
        }));
  }

  /**
   * Returns the handler of a command that could harm the backup. While there is one, it needs the
   * local key.
   */
  public AdminEndpoint.Handler protecting(AdminEndpoint.Handler handler) {
    return request -> {
      if (backup.status().isPresent()) {
        requireLocal(request, " while the store has a backup");
      }
      return handler.handle(request);
    };
  }

  private void requireLocal(Request request, String when) {
    if (!request.accessKeyId().equals(localKeyId)) {
      throw S3Error.ACCESS_DENIED.because(
          "no access key may do this%s: run the command on the server's machine, as a user who can read its data folder"
              .formatted(when));
    }
  }

  public static AdminEndpoint.Handler refusing(AdminEndpoint.Handler handler) {
    return request -> {
      try {
        return handler.handle(request);
      } catch (JacksonException invalid) {
        // The cause may quote a secret.
        return Response.error(400, "the request body is not valid");
      } catch (IOException refused) {
        return Response.error(409, Failures.describe(refused));
      }
    };
  }

  public static AdminEndpoint progress(Job job) {
    return AdminEndpoint.get(
        AdminAction.INSPECT_OBJECTS,
        request ->
            job.page(request.number(LINE, 0, Integer.MAX_VALUE, 0))
                .map(Response::json)
                .orElse(Response.error(409, "the server was restarted: repeat the command")));
  }

  private Response status() throws IOException {
    return Response.json(new BackupView(backup.status()));
  }

  private Response start(Request request) throws IOException {
    var start = AdminJson.read(request.document(), Start.class);
    boolean isLockedAtMinio =
        backup.enable(start.to, Duration.ofSeconds(start.keepSeconds), start.takesOver);
    return Response.json(new BackupView.Started(backup.status(), isLockedAtMinio));
  }

  private Response stop() throws IOException {
    return Response.json(new BackupView.Stopped(backup.disable()));
  }

  private Response check(Request request) throws IOException {
    backup.startCheck(request.parameter(ALL).isPresent());
    return status();
  }

  private Response rehearse(Request request) throws IOException {
    rehearsals.start(AdminJson.read(request.document(), Rehearsals.Request.class));
    return status();
  }

  private Response restore(Request request) throws IOException {
    restores.start(AdminJson.read(request.document(), RestoreRequest.class));
    return status();
  }
}
