package ninebark.deploy.admin.recover;

import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import ninebark.deploy.setup.plan.NewDisks;
import ninebark.metadata.recovery.IndexRecovery;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Disks;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.wire.StorageNodes;

/**
 * The storage nodes from which an index is recovered: those of the configuration, and those in the
 * cluster map of a snapshot.
 *
 * <p>All of them must respond. Otherwise the index would lack the data of an offline node, and
 * garbage collection would delete that data later.
 */
public final class RecoveryNodes implements IndexRecovery.DiskAccess {
  private final StorageNodes nodes;
  private final Set<String> lost;
  private final Duration timeout;
  private final Disks disks;
  private volatile ClusterMap connected;

  private RecoveryNodes(UUID cluster, StorageNodes nodes, Set<String> lost, Duration timeout) {
    this.nodes = nodes;
    this.lost = lost;
    this.timeout = timeout;
    connected = new ClusterMap(cluster, 0, List.of(), List.of());
    disks = nodes.disks(() -> connected);
  }

  /**
   * Connects to the nodes of the configuration, except lost ones whose data is given up. Fails if
   * not all respond in time.
   */
  public static RecoveryNodes await(
      UUID cluster, StorageNodes nodes, Set<String> lost, Duration timeout) throws IOException {
    var all = new RecoveryNodes(cluster, nodes, lost, timeout);
    all.awaitAll();
    return all;
  }

  /** Returns the disks of all connected nodes; the caller closes them. */
  public Disks all() {
    return disks;
  }

  @Override
  public Collection<? extends ShardDisk> disks() {
    return disks.all();
  }

  @Override
  public List<DiskLocation> locations() {
    return connected.disks();
  }

  @Override
  public boolean connectJoined(Map<String, String> joined) throws IOException {
    var expected = new HashMap<>(joined);
    expected.keySet().removeAll(lost);
    nodes.setJoinedNodes(NewDisks.addresses(expected));
    var before = Set.copyOf(connected.disks());
    awaitAll();
    return !before.containsAll(connected.disks());
  }

  private void awaitAll() throws IOException {
    if (!nodes.awaitAll(Deadline.after(timeout))) {
      throw new IOException(
          "all storage nodes must be online, or the index would lack their data. Offline: "
              + nodes.describeOffline()
              + ". Start them. Use --without NODE for one that is lost for good");
    }
    connected =
        new ClusterMap(
            connected.cluster(), connected.epoch() + 1, nodes.diskLocations(), List.of());
  }
}
