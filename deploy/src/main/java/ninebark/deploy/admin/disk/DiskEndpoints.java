package ninebark.deploy.admin.disk;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import ninebark.deploy.setup.plan.JoiningDisks;
import ninebark.deploy.setup.plan.Planning;
import ninebark.deploy.sizing.Addition;
import ninebark.deploy.sizing.ChangePreview;
import ninebark.deploy.status.Roster;
import ninebark.gateway.services.admin.AdminAction;
import ninebark.gateway.services.admin.AdminEndpoint;
import ninebark.gateway.services.admin.AdminEndpoint.Request;
import ninebark.gateway.services.admin.AdminEndpoint.Response;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Maintenance;
import ninebark.scrubber.rebalance.Rebalancer;
import ninebark.scrubber.rebalance.StripeRebalancer;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.Disks;
import ninebark.storagenode.DriveErrors;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.background.ParallelTasks;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.placement.FailedDisks;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.placement.ShardVerification;
import tools.jackson.core.JacksonException;

/**
 * The admin endpoints about disks: {@code GET /disks} lists them, {@code GET /disks/forecast}
 * estimates a drain or an addition, {@code GET /disks/refusals} says which commands would be
 * refused, and the others are commands, which return the same as {@code GET /disks}. The parameter
 * {@code disk=} or {@code node=} selects the disks. Threads: safe.
 *
 * @param hasLocalDisks true if all disks are in this process
 * @param untilFailed returns the time until an offline disk counts as failed
 * @param maintenance names the machines in maintenance, which count as offline even while they run
 * @param obstacleToRelease returns the reason why the index or the keys still need a disk
 * @param afterRemoval makes the index and the keys independent of disks that have left the map
 */
public record DiskEndpoints(
    CurrentClusterMap map,
    Disks disks,
    JoiningDisks joining,
    Planning planning,
    Rebalancer rebalancer,
    StripeRebalancer stripeRebalancer,
    boolean hasLocalDisks,
    Function<DiskId, Optional<Duration>> untilFailed,
    Maintenance maintenance,
    Function<DiskId, Optional<String>> obstacleToRelease,
    AfterRemoval afterRemoval,
    InstantSource clock,
    Path data) {
  public static final String LIST = "/disks";
  static final String FORECAST = "/disks/forecast";
  static final String REFUSALS = "/disks/refusals";
  static final String ADD = "/disks/add";
  static final String DRAIN = "/disks/drain";
  public static final String CANCEL = "/disks/cancel";
  public static final String REMOVE = "/disks/remove";
  public static final String FAIL = "/disks/fail";
  static final String REPLACE = "/disks/replace";
  static final String KEEP = "/disks/keep";
  static final String CLEAR = "/disks/clear";
  static final String PROBE = "/disks/probe";
  static final String START_REBALANCING = "/rebalance/start";
  static final String STOP_REBALANCING = "/rebalance/stop";
  static final String DISK = "disk";
  public static final String NODE = "node";
  static final String WHERE = "where";
  static final String DRIVES = "drives";

  public static final String FORCE = "force";
  static final String LESS_PROTECTION = "accept-less-protection";

  /** Speed of a drain beside client traffic, while none was measured. */
  private static final long ASSUMED_BYTES_PER_SECOND = 50L << 20;

  public Map<String, AdminEndpoint> endpoints() {
    Map<String, AdminEndpoint> all = new HashMap<>();
    all.put(LIST, AdminEndpoint.get(AdminAction.GET_STATUS, _ -> list()));
    all.put(
        FORECAST,
        AdminEndpoint.walk(
            AdminAction.GET_STATUS,
            request ->
                request.parameter(DRIVES).isPresent()
                    ? forecastAddition(request)
                    : select(request, this::forecast)));
    all.put(
        REFUSALS,
        AdminEndpoint.get(AdminAction.GET_STATUS, request -> select(request, this::refusals)));
    all.put(ADD, AdminEndpoint.post(AdminAction.MANAGE_DISKS, this::add));
    all.put(
        DRAIN,
        AdminEndpoint.post(
            AdminAction.MANAGE_DISKS,
            request ->
                select(
                    request, ids -> drain(ids, request.parameter(LESS_PROTECTION).isPresent()))));
    all.put(CANCEL, command(this::cancelDrain));
    all.put(CLEAR, command(this::clearErrors));
    // It changes nothing, and those who may see the status may also see a fresh one.
    all.put(PROBE, AdminEndpoint.post(AdminAction.GET_STATUS, _ -> probe()));
    all.put(REMOVE, command(this::remove));
    all.put(
        FAIL,
        AdminEndpoint.post(
            AdminAction.MANAGE_DISKS,
            request -> select(request, ids -> fail(ids, request.parameter(FORCE).isPresent()))));
    all.put(REPLACE, command(ids -> replace(ids.getFirst())));
    all.put(
        KEEP,
        command(ids -> {
          disks.cancelReplacement(ids.getFirst());
          return list();
        }));
    all.put(
        START_REBALANCING,
        AdminEndpoint.post(
            AdminAction.MANAGE_BACKGROUND_WORK,
            _ -> change(now -> Relocation.setBalancing(now, true))));
    all.put(
        STOP_REBALANCING,
        AdminEndpoint.post(
            AdminAction.MANAGE_BACKGROUND_WORK,
            _ -> change(now -> Relocation.setBalancing(now, false))));
    return all;
  }

  /** Work that must end before an operator hears that a disk is removed. */
  public interface AfterRemoval {
    void run(List<DiskId> removed) throws IOException;
  }

  private interface Command {
    Response run(List<DiskId> ids) throws IOException;
  }

  private AdminEndpoint command(Command command) {
    return AdminEndpoint.post(AdminAction.MANAGE_DISKS, request -> select(request, command));
  }

  /** Selects all disks of a node, or the one disk with this {@linkplain DiskName name}. */
  private Response select(Request request, Command command) throws IOException {
    var node = request.parameter(NODE);
    var disk = request.parameter(DISK).orElse("");
    var ids =
        map.get().disks().stream()
            .filter(place ->
                node.isPresent()
                    ? place.node().equals(node.get())
                    : DiskName.isOf(disk, place.disk().toString(), place.node(), place.drive()))
            .map(DiskLocation::disk)
            .toList();
    if (ids.isEmpty()) {
      return Response.error(
          404,
          node.map(name -> "node " + name + " has no disks in the cluster")
              .orElse("unknown disk '" + disk + "'; 'ninebark disk list' shows all"));
    }
    return node.isEmpty() && ids.size() > 1
        ? Response.error(
            400,
            "'%s' is the name of %d disks; 'ninebark disk list' shows their ids"
                .formatted(disk, ids.size()))
        : command.run(ids);
  }

  /** The reasons for which commands would be refused now. The console offers only the others. */
  private record Refusals(
      Optional<String> replace, Optional<String> fail, Optional<String> remove) {}

  private Response refusals(List<DiskId> ids) throws IOException {
    return Response.json(
        new Refusals(
            refusalToReplace(ids.getFirst()).map(Response::text),
            refusalToFail(ids),
            // The map comes first, so that a poll reads no disk that is in use.
            Relocation.remove(map.get(), ids) instanceof Relocation.Result.Refused(var reason)
                ? Optional.of(reason)
                : refusalToRemove(ids)));
  }

  private Response add(Request request) throws IOException {
    List<DiskLocation> found;
    try {
      found = joining.find(map.refresh(), request.parameter(WHERE).orElse(""));
    } catch (IOException none) {
      return Response.error(409, Failures.describe(none));
    }
    return change(now -> Relocation.add(now, found));
  }

  private Response change(Function<ClusterMap, Relocation.Result> plan) throws IOException {
    return switch (map.change(plan)) {
      case Relocation.Result.Planned _ -> list();
      case Relocation.Result.Refused(var reason) -> Response.error(409, reason);
    };
  }

  /** Drains disks. The data of offline disks is restored from the other shards instead. */
  private Response drain(List<DiskId> ids, boolean acceptsLessProtection) throws IOException {
    var planner = planning.planner();
    var stored = planning.stored();
    var offline = ids.stream().filter(this::isOffline).toList();
    if (!map.get().failed().containsAll(offline)) {
      if (planner.drain(withOfflineFailed(ids), ids, stored, acceptsLessProtection)
          instanceof Relocation.Result.Refused(var reason)) {
        return Response.error(409, reason);
      }
      var failed = fail(offline, false);
      if (failed.status() != 200) {
        return failed;
      }
    }
    return change(now -> planner.drain(now, ids, stored, acceptsLessProtection));
  }

  /** Returns the map from which a drain of these disks starts. */
  private ClusterMap withOfflineFailed(List<DiskId> ids) throws IOException {
    var now = map.refresh();
    var failed = new LinkedHashSet<>(now.failed());
    ids.stream().filter(this::isOffline).forEach(failed::add);
    return now.next(now.disks(), now.groups(), now.draining(), now.balancing(), failed);
  }

  private Response clearErrors(List<DiskId> ids) throws IOException {
    for (var id : ids) {
      disks.clearErrors(id);
    }
    return list();
  }

  /** Probes all disks at once, because each may first have to spin up. */
  private Response probe() {
    ParallelTasks.VIRTUAL.all(
        map.get().disks().stream().<Runnable>map(place -> () -> probe(place.disk())).toList());
    return list();
  }

  private void probe(DiskId id) {
    try {
      var inspector = disks.inspector(id);
      if (inspector.isPresent()) {
        inspector.get().probe();
      }
    } catch (IOException _) {
      // The state of the disk shows the failure.
    }
  }

  private Response cancelDrain(List<DiskId> ids) throws IOException {
    var failing =
        ids.stream()
            .filter(id -> disks.status(id).trend() == DriveErrors.Trend.FAILING)
            .findFirst();
    if (failing.isPresent()) {
      return Response.error(
          409,
          "disk %1$s keeps failing, so the store would drain it again; to keep it, first run 'ninebark disk clear %1$s'"
              .formatted(name(failing.get())));
    }
    var planner = planning.planner();
    var stored = planning.stored();
    return change(now -> planner.cancelDrain(now, ids, stored));
  }

  /**
   * @param force true to give up the disks even if some stripes can be read only with them
   */
  private Response fail(List<DiskId> ids, boolean force) throws IOException {
    var refusal = refusalToFail(ids);
    boolean isOverruled = force && soundDisk(ids).isEmpty();
    return refusal.isPresent() && !isOverruled
        ? Response.error(409, refusal.get())
        : change(now -> FailedDisks.markFailed(now, ids));
  }

  private Optional<DiskId> soundDisk(List<DiskId> ids) {
    return ids.stream().filter(id -> disks.status(id).state().isSound()).findFirst();
  }

  private Optional<String> refusalToFail(List<DiskId> ids) {
    var online = soundDisk(ids);
    if (online.isPresent()) {
      return Optional.of(
          "disk %1$s is online; to move its data away: 'ninebark disk drain %1$s'"
              .formatted(name(online.get())));
    }
    long fatal =
        map.get().groups().stream()
            .filter(group -> ids.stream().anyMatch(group::uses))
            .filter(group -> ShardVerification.guaranteedRedundancy(group, this::isAbsent) < 0)
            .count();
    return fatal > 0
        ? Optional.of(
            "objects in %d placement groups may be readable only with this disk: bring it back, or wait until others are restored; if it will never return, add --force"
                .formatted(fatal))
        : Optional.empty();
  }

  /** Releases a disk so that its drive can be replaced, if everything stays readable without it. */
  private Response replace(DiskId id) throws IOException {
    if (!hasLocalDisks) {
      // A maintenance may have begun at another gateway a moment ago.
      maintenance.refresh();
    }
    var refusal = refusalToReplace(id);
    if (refusal.isPresent()) {
      return refusal.get();
    }
    disks.replace(id);
    return list();
  }

  /** Returns a response with status 409 if the obstacle ends by itself, so that commands wait. */
  private Optional<Response> refusalToReplace(DiskId id) throws IOException {
    var drive = map.get().location(id).orElseThrow().drive();
    if (!drive.folder().isEmpty() && data.toRealPath().startsWith(drive.folder())) {
      return Optional.of(
          Response.error(
              400,
              ("%s also holds the index and the keys of this server. Stop the server, replace the"
                      + " drive, and mount an empty file system there. Start the server, which restores"
                      + " both from the other disks, and then repeat this step")
                  .formatted(drive)));
    }
    long weak = groupsNeeding(id, this::isAbsent);
    if (weak > 0 && !isAbsent(id)) {
      return Optional.of(
          Response.error(
              409,
              "%d placement groups need this disk until missing shards on other disks are repaired"
                  .formatted(weak)));
    }
    return obstacleInMaintenance(id)
        .or(() -> obstacleToRelease.apply(id))
        .map(reason -> Response.error(409, reason));
  }

  private long groupsNeeding(DiskId id, Predicate<DiskId> isAbsent) {
    return map.get().groups().stream()
        .filter(group -> group.uses(id))
        .filter(group ->
            remainingRedundancyWithout(id, group, isAbsent) < Math.min(1, group.scheme().m() - 1))
        .count();
  }

  /** A drive may be replaced during the maintenance of its own machine. */
  private Optional<String> obstacleInMaintenance(DiskId id) {
    if (hasLocalDisks || isAbsent(id)) {
      return Optional.empty();
    }
    var away = new TreeSet<>(maintenance.ends().keySet());
    var now = map.get();
    if (away.isEmpty() || away.contains(now.location(id).orElseThrow().node())) {
      return Optional.empty();
    }
    Predicate<DiskId> isAway =
        disk -> now.location(disk).filter(place -> away.contains(place.node())).isPresent();
    return groupsNeeding(id, isAway.or(this::isAbsent)) == 0
        ? Optional.empty()
        : Optional.of(
            "this disk can be released only after the maintenance of " + Roster.list(away));
  }

  /** Returns true if a disk cannot be read, or has lost the data that the cluster map expects. */
  private boolean isAbsent(DiskId id) {
    return disks.disk(id).filter(map.get()::isIntact).isEmpty();
  }

  private boolean isOffline(DiskId id) {
    return disks.status(id).state() == DiskState.OFFLINE;
  }

  /** Removes disks from the cluster map. Refused while any data on them may be needed. */
  private Response remove(List<DiskId> ids) throws IOException {
    var refusal = refusalToRemove(ids);
    if (refusal.isPresent()) {
      return Response.error(409, refusal.get());
    }
    var response = change(now -> Relocation.remove(now, ids));
    if (response.status() == 200) {
      afterRemoval.run(ids);
    }
    return response;
  }

  private Optional<String> refusalToRemove(List<DiskId> ids) throws IOException {
    long incomplete =
        map.get().groups().stream().filter(group -> !group.missing().isEmpty()).count();
    if (incomplete > 0 && ids.stream().anyMatch(this::isOffline)) {
      return Optional.of(
          "%d placement groups are being restored and may need the data of this disk, should it return; try again when 'ninebark status' reports no restoration"
              .formatted(incomplete));
    }
    for (var id : ids) {
      var online = disks.disk(id).filter(one -> one.state() != DiskState.OFFLINE);
      if (online.isPresent() && !online.get().list(Optional.empty(), 1).isEmpty()) {
        return Optional.of(
            "disk %1$s still holds data: drain it with 'ninebark disk drain %1$s', or wait until deleted data is freed"
                .formatted(name(id)));
      }
      var obstacle = obstacleToRelease.apply(id);
      if (obstacle.isPresent()) {
        return obstacle;
      }
    }
    return Optional.empty();
  }

  private Response forecastAddition(Request request) throws IOException {
    var now = map.refresh();
    var neighbour =
        now.disks().stream()
            .filter(
                disk -> hasLocalDisks || request.parameter(NODE).equals(Optional.of(disk.node())))
            .findFirst();
    if (neighbour.isEmpty()) {
      return Response.error(
          400, "name the machine of these drives with --node; 'ninebark node list' shows all");
    }
    try {
      var drives =
          AdminJson.read(request.parameter(DRIVES).orElseThrow(), Addition.Request.class).drives();
      var added =
          Addition.disks(drives, neighbour.get().node(), neighbour.get().az(), planning.config());
      var inside = data.toRealPath();
      boolean isOneFolder =
          hasLocalDisks
              && now.disks().stream()
                  .allMatch(disk -> Path.of(disk.drive().folder()).startsWith(inside));
      return switch (isOneFolder ? Relocation.retire(now, added) : Relocation.add(now, added)) {
        case Relocation.Result.Refused(var reason) -> Response.error(409, reason);
        case Relocation.Result.Planned(var changed) ->
            Response.json(Addition.of(planning, now, changed));
      };
    } catch (ConfigException | JacksonException invalid) {
      return Response.error(409, Failures.describe(invalid));
    }
  }

  private Response forecast(List<DiskId> ids) throws IOException {
    var planner = planning.planner();
    var stored = planning.stored();
    var now = withOfflineFailed(ids);
    return switch (planner.drain(now, ids, stored, true)) {
      case Relocation.Result.Refused(var reason) -> Response.error(409, reason);
      case Relocation.Result.Planned(var next) ->
          forecast(ids, ChangePreview.of(planning, now, next, stored));
    };
  }

  private Response forecast(List<DiskId> ids, ChangePreview preview) {
    long bytes =
        preview.reencodedBytes() + ids.stream().mapToLong(id -> disks.status(id).liveBytes()).sum();
    var time = drainTime(bytes);
    return Response.json(
        new DrainForecast(
            ids.stream().map(DiskId::toString).toList(),
            ids.stream().filter(this::isOffline).map(DiskId::toString).toList(),
            bytes,
            rebalancer.bytesPerSecond().orElse(ASSUMED_BYTES_PER_SECOND),
            rebalancer.bytesPerSecond().isPresent(),
            time.toSeconds(),
            clock.instant().plus(time),
            Optional.of(preview)));
  }

  private Duration drainTime(long bytes) {
    long speed = Math.max(1, rebalancer.bytesPerSecond().orElse(ASSUMED_BYTES_PER_SECOND));
    return Duration.ofMillis(bytes * 1000 / speed).plus(rebalancer.minMoveTime());
  }

  /** The rebalancer knows disks only by their ids. */
  private String withNames(String reason, ClusterMap now) {
    var text = reason;
    for (var place : now.disks()) {
      text = text.replace(place.disk().toString(), place.name(hasLocalDisks));
    }
    return text;
  }

  private Response list() {
    var now = map.get();
    var status = rebalancer.status();
    var waiting = new TreeMap<String, Integer>();
    status.waiting().values().stream()
        .collect(Collectors.groupingBy(reason -> reason, Collectors.summingInt(_ -> 1)))
        .forEach((reason, count) -> waiting.merge(withNames(reason, now), count, Integer::sum));
    var absent =
        now.disks().stream()
            .map(DiskLocation::disk)
            .filter(this::isAbsent)
            .collect(Collectors.toSet());
    var replaceable =
        FailedDisks.replaceable(
            now,
            now.disks().stream()
                .map(DiskLocation::disk)
                .filter(id -> untilFailed.apply(id).isPresent())
                .toList(),
            disks::status);
    return Response.json(
        new DisksView(
            now.epoch(),
            hasLocalDisks,
            now.balancing(),
            now.movingCount(),
            status.movedBytes() + stripeRebalancer.movedBytes(),
            waiting,
            now.disks().stream().map(place -> disk(now, place, absent, replaceable)).toList()));
  }

  /**
   * @param replaceable the offline disks whose data others will take over
   */
  private DisksView.Disk disk(
      ClusterMap now, DiskLocation place, Set<DiskId> absent, Set<DiskId> replaceable) {
    var id = place.disk();
    var status = disks.status(id);
    boolean draining = now.draining().contains(id);
    return new DisksView.Disk(
        id.toString(),
        place.node(),
        place.az(),
        place.drive(),
        place.weight(),
        status.state(),
        status.faultDescription(),
        status.fault().flatMap(DisksView.FaultKind::of),
        draining,
        place.isRetiring(),
        now.failed().contains(id),
        now.groupsUsing(id).stream().filter(group -> group.disks().contains(id)).count(),
        now.groupsUsing(id).stream()
            .filter(group -> group.moving().filter(move -> move.from().equals(id)).isPresent())
            .count(),
        status.liveBytes(),
        status.capacityBytes(),
        draining && !place.isRetiring()
            ? Optional.of(clock.instant().plus(drainTime(status.liveBytes())))
            : Optional.empty(),
        untilFailed.apply(id).filter(_ -> replaceable.contains(id)).map(clock.instant()::plus),
        now.groupsUsing(id).stream()
            .map(group -> remainingRedundancyWithout(id, group, absent::contains))
            .min(Comparator.naturalOrder()),
        Optional.of(now.domains().drive(id).folders().size()));
  }

  private static int remainingRedundancyWithout(
      DiskId id, PlacementGroup group, Predicate<DiskId> isAbsent) {
    return ShardVerification.guaranteedRedundancy(
        group, one -> one.equals(id) || isAbsent.test(one));
  }

  private String name(DiskId id) {
    return withNames(id.toString(), map.get());
  }
}
