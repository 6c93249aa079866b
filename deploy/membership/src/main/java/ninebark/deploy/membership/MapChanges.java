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
import ninebark.storagenode.wire.StorageNodes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes the changes of the cluster map that follow from the list of members. Any gateway may
 * make them at any time, because each change is conditional and idempotent.
 */
public record MapChanges(
    Index index, CurrentClusterMap map, NinebarkConfig config, Supplier<Machines> machines) {
  private static final Logger LOG = LoggerFactory.getLogger(MapChanges.class);

  /** Opens the map for a starting gateway, with its own disks and with the best codes for all. */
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
          now ->
              now.domains().isSingleServer()
                  ? ClusterPlan.ofFirstMember(now, config, self.name(), self.az())
                  : now);
    }
    changes.updateOwnDisks(member.file());
    changes.updateCodes();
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

  /** Updates the map with the disks of this machine, and its file with those in the map. */
  public void updateOwnDisks(MembershipFile file) throws IOException {
    var inMap = updateDisks(file.get().self(), file.get().joiningDisks());
    file.update(now -> now.withDisksInMap(inMap));
  }

  /**
   * Adds the new disks of a member, and gives up those of removed machines.
   *
   * @return all disks of that member in the map
   */
  public Set<DiskId> updateDisks(Machine machine, List<DiskLocation> joining) throws IOException {
    try {
      var labelled = label(machine, joining);
      publish(
          now -> {
            var changed = MemberMap.follow(now, machines.get(), labelled);
            return changed.isPresent() ? planning().plan(now, changed.get()) : now;
          });
    } catch (ConfigException unusable) {
      throw new IOException(unusable.getMessage(), unusable);
    }
    return disksOf(machine);
  }

  /** Returns the result that new disks of a member would have. They must not be in the map yet. */
  Addition preview(Machine machine, List<DiskLocation> joining) throws IOException {
    try {
      var now = map.refresh();
      var changed = MemberMap.follow(now, machines.get(), label(machine, joining));
      return Addition.of(planning(), now, changed.orElse(now));
    } catch (ConfigException unusable) {
      throw new IOException(unusable.getMessage(), unusable);
    }
  }

  /** The list decides where a disk is, and the configuration its device class. */
  private List<DiskLocation> label(Machine machine, List<DiskLocation> joining)
      throws IOException, ConfigException {
    var all = new HashSet<>(disksOf(machine));
    joining.forEach(disk -> all.add(disk.disk()));
    if (!joining.isEmpty() && all.size() > PeerLimits.MAX_DISKS) {
      throw new IOException("a machine can have at most %d disks".formatted(PeerLimits.MAX_DISKS));
    }
    return DeviceClasses.label(
        joining.stream()
            .map(disk -> machine.locate(disk).withDeviceClass(Optional.empty()))
            .toList(),
        config.planner());
  }

  Set<DiskId> disksOf(Machine machine) {
    return map.get().disks().stream()
        .filter(disk -> disk.node().equals(machine.name()))
        .map(DiskLocation::disk)
        .collect(Collectors.toSet());
  }

  /** Chooses the codes for the present disks. */
  public void updateCodes() throws IOException, ConfigException {
    publish(now -> planning().plan(now, now));
  }

  public Planning planning() {
    return new Planning(
        index,
        config,
        machines.get().isConverted()
            ? StorePlanner.Kind.CONVERTED_CLUSTER
            : StorePlanner.Kind.CLUSTER);
  }

  /** Returns the next map, or the same map. */
  private interface Change {
    ClusterMap of(ClusterMap map) throws IOException, ConfigException;
  }

  private void publish(Change change) throws IOException, ConfigException {
    while (true) {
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
}
