package ninebark.deploy.membership;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.admin.disk.DiskEndpoints;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Request;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.metadata.Index;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.trust.ProcessRole;

/** The admin endpoints with which machines join and leave a cluster. */
public final class MachineEndpoints {
  static final String INVITE = "/nodes/invite";
  static final String LIST = "/nodes";
  static final String ROLES = "roles";
  static final String MINUTES = "minutes";
  static final String REPLACE = "replace";
  static final String OWN_ADDRESS = "own-address";
  static final String OWN_AZ = "own-az";
  static final int DEFAULT_MINUTES = 60;
  private static final int MAX_MINUTES = 24 * 60;

  private MachineEndpoints() {}

  /**
   * Returns the endpoint {@code POST /nodes/invite}.
   *
   * @param local makes an endpoint that no access key may use. A token yields the root key, and
   *     would outlive the revocation of a stolen access key
   */
  public static Map<String, AdminEndpoint> invite(
      Admission admission,
      Index index,
      Supplier<ClusterMap> map,
      Function<AdminEndpoint.Handler, AdminEndpoint> local) {
    return Map.of(INVITE, local.apply(request -> invite(admission, index, map.get(), request)));
  }

  /** Returns the reason why no machine may join this store now. */
  public static Optional<String> obstacle(Index index, ClusterMap map) throws IOException {
    if (!index.upgrade().isFinished()) {
      return Optional.of(
          "the previous release cannot return after a machine has joined, so run 'ninebark upgrade"
              + " finish' first");
    }
    if (!map.retiringDisks().isEmpty()) {
      return Optional.of(
          "objects are still moving from the data folder to the drives; wait until 'ninebark"
              + " status' no longer reports that");
    }
    return Optional.empty();
  }

  private static Response invite(Admission admission, Index index, ClusterMap map, Request request)
      throws IOException {
    var obstacle = obstacle(index, map);
    if (obstacle.isPresent()) {
      return Response.error(409, obstacle.get());
    }
    int minutes = request.number(MINUTES, 1, MAX_MINUTES, DEFAULT_MINUTES);
    try {
      var made =
          admission.invite(
              Duration.ofMinutes(minutes),
              request.parameter(ROLES).map(ProcessRole::parseAll).orElse(Set.of()),
              request.parameter(REPLACE),
              request.parameter(OWN_ADDRESS).map(JoinOptions::parseAddress),
              request.parameter(OWN_AZ),
              Stream.of(JoinReview.Loss.values())
                  .filter(loss -> request.parameter(loss.option()).isPresent())
                  .collect(Collectors.toSet()));
      var inviter = made.inviter();
      return Response.json(
          new InvitationView(
              made.token().text(),
              made.expiry(),
              inviter.name(),
              inviter.az(),
              inviter.host(),
              inviter.port(),
              made.roles()));
    } catch (IllegalArgumentException invalid) {
      return Response.error(409, Failures.describe(invalid));
    }
  }

  /** Returns the endpoint {@code GET /nodes}, which lists the members. */
  public static Map<String, AdminEndpoint> list(Supplier<List<Machine>> members) {
    return Map.of(
        LIST,
        AdminEndpoint.get(
            AdminAction.MANAGE_DISKS, _ -> Response.json(new MembersView(members.get()))));
  }

  /** Returns the endpoints about disks, of which that for removals also removes members. */
  public static Map<String, AdminEndpoint> withRemoval(
      Map<String, AdminEndpoint> disks, ListChanges removal, IntSupplier missingMirrorCount) {
    var all = new HashMap<>(disks);
    all.put(
        DiskEndpoints.REMOVE,
        AdminEndpoint.post(
            AdminAction.MANAGE_DISKS,
            request -> {
              var name = request.parameter(DiskEndpoints.NODE).filter(removal::isMachine);
              if (name.isEmpty()) {
                return disks.get(DiskEndpoints.REMOVE).handler().handle(request);
              }
              if (missingMirrorCount.getAsInt() > 0
                  && removal
                      .machines()
                      .member(name.get())
                      .filter(one -> one.has(ProcessRole.INDEX))
                      .isPresent()) {
                return Response.error(
                    409,
                    "the index needs its other replicas until its mirrors on this machine are complete; see 'ninebark status'");
              }
              var refusal = removal.remove(name.get());
              return refusal.isPresent()
                  ? Response.error(409, refusal.get())
                  : disks.get(DiskEndpoints.LIST).handler().handle(request);
            }));
    return all;
  }
}
