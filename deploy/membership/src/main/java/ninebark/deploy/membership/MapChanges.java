package ninebark.deploy.membership;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.ClusterMapUpdate;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.plan.Planning;
import ninebark.deploy.sizing.Addition;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.planner.DeviceClasses;
import ninebark.storagenode.planner.StorePlanner;
import ninebark.storagenode.trust.PeerLimits;
import ninebark.storagenode.trust.ProcessRole;
import ninebark.storagenode.wire.StorageNodes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes the changes of the cluster map that follow from the list of members. Each change is
 * conditional and idempotent, so any gateway could make it. But a plan takes seconds in a large
 * cluster, so only the background leader does ({@link MapUpkeep}). The exception is a starting
 * gateway, which provides the storage classes of its own configuration.
 */
public record MapChanges(
    Index index, CurrentClusterMap map, NinebarkConfig config, Supplier<Machines> machines) {
  private static final Logger LOG = LoggerFactory.getLogger(MapChanges.class);

  /** A starting gateway competes with the background work, which changes the map in bursts. */
  private static final int ATTEMPTS_AT_START = 100;

  /** The background leader has few competitors, and tries again in its next round. */
  static final int ATTEMPTS = 3;

  /** Opens the map for a starting gateway. */
  public static MapChanges open(
      Member member, Index index, StorageNodes nodes, NinebarkConfig config)
      throws IOException, ConfigException {
    var machines = member.file().syncWith(index);
    while (index.query(new Query.ReadClusterMap()).isEmpty()) {
      awaitFeatures(index);
      publishFirst(member, index, nodes, config);
    }
    var map = new CurrentClusterMap(index, index.query(new Query.ReadClusterMap()).orElseThrow());
    var changes = new MapChanges(index, map, config, member::machines);
    var self = member.self();
    if (!machines.isConverted()) {

      changes.publish(
          ATTEMPTS_AT_START,
          now ->
              now.domains().isSingleServer()
                  ? ClusterPlan.ofFirstMember(now, config, self.name(), self.az())
                  : now);
    }
    // Disks that were refused get a new chance, because the owner may have removed the reason.
    var _ = WaitingDisks.update(index, self, row -> row.needsOwner() ? WaitingDisks.NONE : row);
    // The configuration may need the new disks, so it is applied only when those are added.
    new DiskConsent(changes).reportOwn(member.file());
    if (member.file().get().newDisks().isEmpty()) {
      changes.applyConfiguration();
    }
    ClusterMapUpdate.warnOfUnknownDisks(map.get(), config);
    return changes;
  }

  /**
   * A new store uses the features of this release at once, for which it needs all index replicas.
   */
  private static void awaitFeatures(Index index) throws IOException {
    var deadline = Deadline.after(ClusterIdentity.START_TIMEOUT);
    for (var state = index.finishUpgrade(); !state.isFinished(); state = index.finishUpgrade()) {
      if (deadline.left().isZero()) {
        LOG.warn(
            "the first start waits for all index replicas: {}",
            state.obstacle().orElse("one of them is offline"));
        deadline = Deadline.after(ClusterIdentity.START_TIMEOUT);
      }
      Joining.pause();
    }
  }

  /** The first map needs all storage nodes, because its groups would never use the others. */
  private static void publishFirst(
      Member member, Index index, StorageNodes nodes, NinebarkConfig config)
      throws IOException, ConfigException {
    if (!nodes.awaitAll(Deadline.after(ClusterIdentity.START_TIMEOUT))) {
      LOG.warn("the first start waits for all storage nodes; offline: {}", nodes.describeOffline());
      return;
    }
    var locations = nodes.diskLocations();
    try (var disks = nodes.disks(locations)) {
      var used = disks.all().stream().filter(disk -> disk.status().liveBytes() > 0).findFirst();
      // Another gateway may have been faster, and have stored shards already.
      if (used.isPresent() && index.query(new Query.ReadClusterMap()).isEmpty()) {
        throw new IOException(
            "disk %s holds shards, but the index is empty: it was lost or replaced. Restore it, recover it with 'ninebark recover index', or start the nodes with empty disks"
                .formatted(used.get().id()));
      }
    }
    var _ =
        CurrentClusterMap.publish(
            index,
            Optional.empty(),
            ClusterPlan.ofFounders(member.identity().cluster(), locations, config));
  }

  /**
   * Adds disks, and gives up those of removed machines.
   *
   * @param joining results of {@link #label}
   */
  void followList(List<DiskLocation> joining) throws IOException {
    try {
      publish(
          ATTEMPTS,
          now -> {
            var changed = MemberMap.follow(now, machines.get(), joining);
            return changed.isPresent() ? planning().plan(now, changed.get()) : now;
          });
    } catch (ConfigException unusable) {
      throw new UnusableDisksException(unusable.getMessage());
    }
  }

  /** Returns the result that {@link #followList} would have. The disks must not be in the map. */
  Addition preview(List<DiskLocation> joining) throws IOException {
    try {
      var now = map.refresh();
      var changed = MemberMap.follow(now, machines.get(), joining);
      return Addition.of(planning(), now, changed.orElse(now));
    } catch (ConfigException unusable) {
      throw new UnusableDisksException(unusable.getMessage());
    }
  }

  /** The list decides where a disk is, and the configuration its device class. */
  List<DiskLocation> label(Machine machine, List<DiskLocation> joining) throws IOException {
    var all = new HashSet<>(disksOf(machine));
    joining.forEach(disk -> all.add(disk.disk()));
    if (!joining.isEmpty() && all.size() > PeerLimits.MAX_DISKS) {
      throw new UnusableDisksException(
          "a machine can have at most %d disks".formatted(PeerLimits.MAX_DISKS));
    }
    try {
      return DeviceClasses.label(
          joining.stream()
              .map(disk -> machine.locate(disk).withDeviceClass(Optional.empty()))
              .toList(),
          config.planner());
    } catch (ConfigException unusable) {
      throw new UnusableDisksException(unusable.getMessage());
    }
  }

  /** Returns the members that should store, but have no disk in the map. */
  List<Machine> membersWithoutDisks() {
    var nodes = map.get().disks().stream().map(DiskLocation::node).collect(Collectors.toSet());
    return machines.get().members(ProcessRole.STORAGE).stream()
        .filter(one -> !nodes.contains(one.name()))
        .toList();
  }

  Set<DiskId> disksOf(Machine machine) {
    return map.get().disks().stream()
        .filter(disk -> disk.node().equals(machine.name()))
        .map(DiskLocation::disk)
        .collect(Collectors.toSet());
  }

  /** Provides the storage classes that the configuration of a starting gateway names. */
  public void applyConfiguration() throws IOException, ConfigException {
    publish(ATTEMPTS_AT_START, now -> planning().plan(now, now));
  }

  /** Chooses the codes for the present disks. */
  public void updateCodes() throws IOException, ConfigException {
    publish(ATTEMPTS, now -> planning().plan(now, now));
  }

  public Planning planning() {
    return new Planning(
        index,
        config,
        machines.get().isConverted()
            ? StorePlanner.Kind.CONVERTED_CLUSTER
            : StorePlanner.Kind.CLUSTER,
        absent -> machines.get().voterAzs(absent));
  }

  /** Returns the next map, or the same map. */
  private interface Change {
    ClusterMap of(ClusterMap map) throws IOException, ConfigException;
  }

  private void publish(int attempts, Change change) throws IOException, ConfigException {
    try (var _ = map.takeTurn()) {
      for (int attempt = 0; attempt < attempts; attempt++) {
        var before = map.refresh();
        var after = change.of(before);
        if (after.epoch() == before.epoch()) {
          return;
        }
        if (CurrentClusterMap.publish(index, Optional.of(before), after)
            instanceof Reply.PublishClusterMap.Published) {
          map.refresh();
          return;
        }
      }
    }
    throw new IOException("other processes have changed the cluster map during each plan");
  }
}
