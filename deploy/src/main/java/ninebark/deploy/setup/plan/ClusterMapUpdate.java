package ninebark.deploy.setup.plan;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.wire.StorageNodes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the cluster map up to date with the configuration when a gateway starts. Without storage
 * nodes, the disks are in this process.
 */
public record ClusterMapUpdate(
    Index index, NinebarkConfig config, DataFolder data, Optional<StorageNodes> nodes) {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterMapUpdate.class);

  private static final Duration RETRY_INTERVAL = Duration.ofMillis(500);

  /**
   * Returns the current cluster map, which the first start creates and each start extends for new
   * schemes.
   */
  public ClusterMap read() throws IOException, ConfigException {
    // Another gateway may publish a map at the same time, which then is used.
    while (true) {
      var published = index.query(new Query.ReadClusterMap());
      var current = published.isPresent() ? Optional.of(withNewDisks(published.get())) : published;
      var wanted = current.isPresent() ? extendedMap(current.get()) : firstMap();
      if (wanted.isPresent()) {
        warnOfUnknownDisks(wanted.get());
        if (wanted.equals(current)) {
          return current.get();
        }
        switch (CurrentClusterMap.publish(index, current, wanted.get())) {
          case Reply.PublishClusterMap.Published() -> {
            return wanted.get();
          }
          case Reply.PublishClusterMap.StaleEpoch(var epoch) ->
              LOG.info("another gateway has published cluster map {}", epoch);
        }
      }
    }
  }

  private Optional<ClusterMap> extendedMap(ClusterMap current) throws IOException, ConfigException {
    if (nodes.isPresent()) {
      ClusterPlan.checkNodes(current, config);
    }
    return Optional.of(ClusterPlan.extend(current, config, nodes.isPresent() && canStoreCodes()));
  }

  /** Creates the first cluster map; empty if another gateway was faster. */
  private Optional<ClusterMap> firstMap() throws IOException, ConfigException {
    if (nodes.isPresent()) {
      var locations = allDisks(nodes.get());
      var disksWithData = IndexBootstrapGuard.disksWithData(nodes.get(), locations);
      if (!disksWithData.isEmpty()) {
        if (index.query(new Query.ReadClusterMap()).isPresent()) {
          return Optional.empty();
        }
        throw new IOException(
            "disk "
                + disksWithData.iterator().next()
                + " holds shards, but the index is empty: it was lost or replaced. Restore it,"
                + " recover it with 'ninebark recover index', or start the nodes with empty disks");
      }
      return Optional.of(firstMapOfCluster(locations));
    }
    refuseLostIndex();
    var locations = ownDisks().createAll();
    return Optional.of(ClusterPlan.first(data.cluster(), locations, config));
  }

  private ListedDisks ownDisks() {
    return new ListedDisks(data, config, DiskFolders.layout(config));
  }

  private boolean canStoreCodes() throws IOException {
    return index.query(new Query.ReadFeatureLevel()) >= CurrentClusterMap.DELTA_LEVEL;
  }

  /**
   * A new cluster uses the newest feature level at once, which needs all index replicas. It waits
   * for them if its codes depend on that level.
   */
  private ClusterMap firstMapOfCluster(List<DiskLocation> disks)
      throws IOException, ConfigException {
    var empty = new ClusterMap(data.cluster(), 0, disks, List.of());
    var first = ClusterPlan.extend(empty, config, true);
    var end = Deadline.after(first.keepsSpare() ? ClusterIdentity.START_TIMEOUT : Duration.ZERO);
    var upgrade = index.finishUpgrade();
    while (!canStoreCodes()) {
      if (end.left().isZero()) {
        if (first.keepsSpare()) {
          throw new IOException(
              "the first start of this cluster needs all index replicas: "
                  + upgrade.obstacle().orElse("one of them runs an older release"));
        }
        return ClusterPlan.extend(empty, config, false);
      }
      try {
        Thread.sleep(RETRY_INTERVAL);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while waiting for the index replicas");
      }
      upgrade = index.finishUpgrade();
    }
    return first;
  }

  /** Adds the disks that the configuration has and the map lacks. */
  private ClusterMap withNewDisks(ClusterMap current) throws IOException, ConfigException {
    if (nodes.isEmpty()) {
      DiskFolders.requireAll(config, data, current);
    }
    var joining =
        nodes.isPresent() ? newDisks(nodes.get(), current) : ownDisks().createNew(current.disks());
    if (joining.isEmpty()) {
      return current;
    }
    LOG.info("{} disks join the cluster map: {}", joining.size(), joining);
    var map = new CurrentClusterMap(index, current);
    var labelled = DeviceClasses.label(joining, config);
    boolean retires =
        nodes.isEmpty()
            && !config.disks().isEmpty()
            && FirstFolder.getsDrives(data, current, joining);
    if (retires) {
      prepareRetirement(current, labelled);
    }
    return switch (map.change(
        now -> retires ? Relocation.retire(now, labelled) : Relocation.add(now, labelled))) {
      case Relocation.Result.Planned(var planned) -> planned;
      case Relocation.Result.Refused(var why) -> {
        // Another gateway that starts now may have been faster.
        if (!joining.stream()
            .allMatch(location -> map.get().location(location.disk()).isPresent())) {
          throw new IOException("the new disks cannot join: " + why);
        }
        yield map.get();
      }
    };
  }

  /**
   * Checks that the first drives of a server can provide its codes, and finishes an upgrade,
   * because release 0.1.0 would go on writing to retiring disks.
   */
  private void prepareRetirement(ClusterMap current, List<DiskLocation> drives)
      throws IOException, ConfigException {
    ClusterPlan.first(current.cluster(), drives, config);
    if (!index.upgrade().isFinished()) {
      LOG.warn("finishing the upgrade: the previous release cannot move a store onto drives");
      var upgrade = index.finishUpgrade();
      if (!upgrade.isFinished()) {
        throw new IOException(
            "the drives cannot join before the upgrade is finished: "
                + upgrade.obstacle().orElse("run 'ninebark upgrade finish'"));
      }
    }
  }

  /**
   * Returns the disks of nodes that the map lacks. Nodes that are offline join at a later start.
   */
  private List<DiskLocation> newDisks(StorageNodes connected, ClusterMap current)
      throws IOException {
    var known = current.disks().stream().map(DiskLocation::node).toList();
    boolean newNodes =
        config.cluster().nodes().stream().anyMatch(node -> !known.contains(node.name()));
    if (!newNodes) {
      return List.of();
    }
    if (!connected.awaitAll(Deadline.after(ClusterIdentity.START_TIMEOUT))) {
      LOG.warn("some storage nodes are offline; new ones among them join at a later start");
    }
    var locations =
        connected.diskLocations().stream()
            .filter(location -> !known.contains(location.node()))
            .toList();
    // A node that was removed as failed may return with its data; that must not prevent the start.
    var disksWithData = IndexBootstrapGuard.disksWithData(connected, locations);
    if (!disksWithData.isEmpty()) {
      LOG.warn(
          "disks {} hold shards, but are not in the cluster map: they do not join", disksWithData);
    }
    return locations.stream().filter(location -> !disksWithData.contains(location.disk())).toList();
  }

  /**
   * Returns the disks of all nodes. All must be online, because groups that are made without some
   * of them would never use those.
   */
  private List<DiskLocation> allDisks(StorageNodes connected) throws IOException {
    if (!connected.awaitAll(Deadline.after(ClusterIdentity.START_TIMEOUT))) {
      throw new IOException(
          "the first start needs all storage nodes; offline: " + connected.describeOffline());
    }
    return connected.diskLocations();
  }

  /** Refuses to start with an empty index beside used disks: then the index was lost. */
  private void refuseLostIndex() throws IOException {
    if (LocalDisks.wereUsed(data.root())) {
      var folders = config.disks().isEmpty() ? List.of(data.disks()) : config.disks();
      throw new IOException(
          ("the disks in %s hold data, but the index in %s is empty: it was lost or replaced."
                  + " Restore it, recover it with 'ninebark recover index', or move the disks away to"
                  + " start with an empty store")
              .formatted(
                  folders.stream().map(Path::toString).collect(Collectors.joining(", ")),
                  data.index()));
    }
  }

  /** Only warns, because a disk may have been removed, or may join later. */
  private void warnOfUnknownDisks(ClusterMap map) {
    config
        .deviceClasses()
        .forEach(
            (label, names) ->
                names.stream()
                    .filter(
                        name ->
                            map.disks().stream()
                                .noneMatch(disk -> DeviceClasses.isMatch(disk, name)))
                    .forEach(
                        name ->
                            LOG.warn(
                                "device-classes.{}: found '{}', expected a folder, node or id of 'ninebark disk list'",
                                label,
                                name)));
  }
}
