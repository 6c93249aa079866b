package ninebark.deploy.admin.node;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.admin.disk.DiskEndpoints;
import ninebark.deploy.admin.maintenance.MaintenanceEndpoints;
import ninebark.deploy.membership.JoinOptions;
import ninebark.deploy.membership.JoinReview;
import ninebark.deploy.membership.ListChanges;
import ninebark.deploy.membership.MemberServer;
import ninebark.deploy.membership.MembersView;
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
  static final String ACCEPT = "/nodes/accept";
  static final String REMOVE_STOLEN = "/nodes/remove-stolen";
  static final String YES = "yes";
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
      MemberServer server,
      Index index,
      Supplier<ClusterMap> map,
      Function<AdminEndpoint.Handler, AdminEndpoint> local) {
    return Map.of(INVITE, local.apply(request -> invite(server, index, map.get(), request)));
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

  private static Response invite(MemberServer server, Index index, ClusterMap map, Request request)
      throws IOException {
    var obstacle = obstacle(index, map);
    if (obstacle.isPresent()) {
      return Response.error(409, obstacle.get());
    }
    int minutes = request.number(MINUTES, 1, MAX_MINUTES, DEFAULT_MINUTES);
    try {
      var terms =
          new MemberServer.Terms(
              Duration.ofMinutes(minutes),
              request.parameter(ROLES).map(ProcessRole::parseAll).orElse(Set.of()),
              request.parameter(REPLACE),
              acceptedLosses(request));
      var made =
          server.invite(
              terms,
              request.parameter(OWN_ADDRESS).map(JoinOptions::parseAddress),
              request.parameter(OWN_AZ));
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

  private static Set<JoinReview.Loss> acceptedLosses(Request request) {
    return Stream.of(JoinReview.Loss.values())
        .filter(loss -> request.parameter(loss.option()).isPresent())
        .collect(Collectors.toSet());
  }

  /**
   * Returns the endpoints {@code GET /nodes}, which lists the members, and {@code POST
   * /nodes/accept}, which shows or adds the disks that wait for consent.
   *
   * @param cluster empty in a single server
   */
  public static Map<String, AdminEndpoint> members(Optional<ListChanges> cluster) {
    return Map.of(
        LIST,
        AdminEndpoint.get(
            AdminAction.MANAGE_DISKS,
            _ ->
                Response.json(
                    cluster.isPresent()
                        ? cluster.get().member().view()
                        : MembersView.OF_SINGLE_SERVER)),
        ACCEPT,
        AdminEndpoint.post(AdminAction.MANAGE_DISKS, request -> accept(cluster, request)));
  }

  private static Response accept(Optional<ListChanges> cluster, Request request)
      throws IOException {
    var name = request.parameter(DiskEndpoints.NODE).orElse("");
    var machine = cluster.flatMap(list -> list.member().machines().member(name));
    if (machine.isEmpty()) {
      return unknownMachine(name);
    }
    var consent = cluster.orElseThrow().consent();
    try {
      return Response.json(
          request.parameter(YES).isPresent()
              ? consent.accept(machine.get(), acceptedLosses(request))
              : consent.preview(machine.get()));
    } catch (IllegalArgumentException refused) {
      return Response.error(409, Failures.describe(refused));
    }
  }

  /** Returns the endpoints about disks, of which that for removals also removes members. */
  public static Map<String, AdminEndpoint> withRemoval(
      Map<String, AdminEndpoint> disks,
      ListChanges cluster,
      MaintenanceEndpoints maintenance,
      IntSupplier missingMirrorCount) {
    var all = new HashMap<>(disks);
    all.put(
        DiskEndpoints.REMOVE,
        AdminEndpoint.post(
            AdminAction.MANAGE_DISKS,
            request -> remove(disks, cluster, maintenance, missingMirrorCount, request)));
    return all;
  }

  private static Response remove(
      Map<String, AdminEndpoint> disks,
      ListChanges cluster,
      MaintenanceEndpoints maintenance,
      IntSupplier missingMirrorCount,
      Request request)
      throws IOException {
    var name = request.parameter(DiskEndpoints.NODE).filter(cluster::isMachine);
    if (name.isEmpty()) {
      return disks.get(DiskEndpoints.REMOVE).handler().handle(request);
    }
    if (missingMirrorCount.getAsInt() > 0 && hasReplica(cluster, name.get())) {
      return Response.error(
          409,
          "the index needs its other replicas until its mirrors on this machine are complete; see"
              + " 'ninebark status'");
    }
    var duringMaintenance = maintenance.obstacleToRemoval(name.get());
    if (duringMaintenance.isPresent()) {
      return Response.error(409, duringMaintenance.get());
    }
    var obstacle =
        request.parameter(DiskEndpoints.FORCE).isPresent()
            ? Optional.<String>empty()
            : cluster.obstacleInData(name.get());
    return disksUnless(
        obstacle.isPresent() ? obstacle : cluster.remove(name.get(), /* isStolen= */ false),
        disks,
        request);
  }

  private static boolean hasReplica(ListChanges cluster, String name) throws IOException {
    return cluster.machines().member(name).filter(one -> one.has(ProcessRole.INDEX)).isPresent();
  }

  /**
   * Returns the endpoint {@code POST /nodes/remove-stolen}.
   *
   * @param cluster empty in a single server
   * @param local as in {@link #invite}. The removal of a stolen machine gives up data that still
   *     exists, so a stolen access key must not suffice for it
   */
  public static Map<String, AdminEndpoint> removalOfStolen(
      Map<String, AdminEndpoint> disks,
      Optional<ListChanges> cluster,
      Function<AdminEndpoint.Handler, AdminEndpoint> local) {
    return Map.of(REMOVE_STOLEN, local.apply(request -> removeStolen(disks, cluster, request)));
  }

  private static Response removeStolen(
      Map<String, AdminEndpoint> disks, Optional<ListChanges> cluster, Request request)
      throws IOException {
    var name = request.parameter(DiskEndpoints.NODE).orElse("");
    if (cluster.isEmpty() || !cluster.get().isMachine(name)) {
      return unknownMachine(name);
    }
    return disksUnless(cluster.get().remove(name, /* isStolen= */ true), disks, request);
  }

  /** Responds to a removal with its refusal, or else with the list of disks. */
  private static Response disksUnless(
      Optional<String> refusal, Map<String, AdminEndpoint> disks, Request request)
      throws IOException {
    return refusal.isPresent()
        ? Response.error(409, refusal.get())
        : disks.get(DiskEndpoints.LIST).handler().handle(request);
  }

  private static Response unknownMachine(String name) {
    return Response.error(
        404, "found no machine '%s'; 'ninebark node list' shows all".formatted(name));
  }
}
