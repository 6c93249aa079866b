package ninebark.deploy.admin.keys;

import java.io.IOException;
import java.time.InstantSource;
import java.util.Map;
import java.util.function.UnaryOperator;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.gateway.access.identities.IamResource.KmsKey;
import ninebark.gateway.access.identities.Identities;
import ninebark.gateway.s3.origin.Origins;
import ninebark.gateway.s3.targets.ReplicationTargets;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Request;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.gateway.services.kms.KeyUse;
import ninebark.gateway.services.kms.KeyUseMonitor;

/**
 * The admin endpoints about encryption keys. Threads: safe.
 *
 * <ul>
 *   <li>{@code GET /keys}: the KMS keys with what they protect; with {@code key=}, one of them
 *   <li>{@code POST /keys/delete} with {@code key=} and {@code days=}: destroys a key after this
 *       time
 *   <li>{@code POST /keys/rotate}: gives the root key a new version
 *   <li>{@code POST /keys/end-sessions}: does the same, and ends the sessions under all earlier
 *       versions.
 * </ul>
 */
public record KeysEndpoints(
    Identities identities,
    Origins origins,
    ReplicationTargets replicationTargets,
    RootKey rootKey,
    KeyUseMonitor uses,
    UnaryOperator<AdminEndpoint.Handler> protectingBackup,
    InstantSource clock) {
  public static final String KEYS = "/keys";
  public static final String DELETE = "/keys/delete";
  public static final String ROTATE = "/keys/rotate";
  public static final String END_SESSIONS = "/keys/end-sessions";
  public static final String KEY = "key";
  public static final String DAYS = "days";

  /**
   * The response to a rotation.
   *
   * @param secretCount the number of users and keys whose secrets are encrypted again
   */
  public record Rotation(int secretCount) {}

  public Map<String, AdminEndpoint> endpoints() {
    return Map.of(
        KEYS,
        AdminEndpoint.walk(AdminAction.GET_STATUS, this::show),
        DELETE,
        AdminEndpoint.post(AdminAction.MANAGE_KEYS, this::delete),
        ROTATE,
        AdminEndpoint.post(AdminAction.MANAGE_KEYS, protectingBackup.apply(_ -> rotate(false))),
        END_SESSIONS,
        AdminEndpoint.post(AdminAction.MANAGE_KEYS, protectingBackup.apply(_ -> rotate(true))));
  }

  private Response show(Request request) throws IOException {
    var requested = request.parameter(KEY);
    var found =
        uses.measure().stream()
            .filter(key -> requested.isEmpty() || isNamed(key, requested.get()))
            .toList();
    return found.isEmpty() && requested.isPresent()
        ? Response.error(404, "there is no KMS key " + requested.get())
        : Response.json(new KeysView(found));
  }

  private static boolean isNamed(KeyUse key, String name) {
    return key.id().equals(name) || key.arn().equals(name) || key.aliases().contains(name);
  }

  private Response delete(Request request) throws IOException {
    int days =
        request.number(
            DAYS, KmsKey.MIN_WAITING_DAYS, KmsKey.MAX_WAITING_DAYS, KmsKey.MAX_WAITING_DAYS);
    var found =
        identities.keys().stream()
            .filter(key -> key.name.equals(request.parameter(KEY).orElse("")))
            .findFirst();
    if (found.isEmpty()) {
      return Response.error(404, "there is no such KMS key");
    }
    request.sender().ifPresent(sender -> sender.require("kms:ScheduleKeyDeletion", found.get()));
    if (found.get().managed || found.get().deletion.isPresent()) {
      return Response.error(
          409,
          found.get().managed
              ? "the store manages this key, it cannot be deleted"
              : "the deletion of this key is scheduled already");
    }
    var account =
        identities
            .accounts()
            .named(found.get().account())
            .orElseThrow(() -> new IOException(found.get().arn + ": unknown account"));
    var _ =
        identities.change(
            account.id(),
            draft -> {
              var key = draft.editKey(found.get().name);
              key.scheduleDeletion(clock.instant(), days);
              return key;
            });
    return show(request);
  }

  private Response rotate(boolean endsSessions) throws IOException {
    if (rootKey.isInEnvironment()) {
      return Response.error(
          409,
          ("the root key comes from %1$s: append a comma and a new key of 64 hexadecimal digits to"
                  + " %1$s, then restart the gateways one after another. That also ends all sessions")
              .formatted(RootKey.VARIABLE));
    }
    var rotation = identities.rootKeyRotation();
    int secretCount = endsSessions ? rotation.rotateAndEndSessions() : rotation.rotate();
    origins.sealAgain();
    replicationTargets.sealAgain();
    return Response.json(new Rotation(secretCount));
  }
}
