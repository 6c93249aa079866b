package ninebark.deploy.admin.recover;

import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import ninebark.metadata.recovery.IndexRecovery;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Disks;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.wire.StorageNodes;

/**
 * The disks of the storage nodes, from which an index is recovered.
 *
 * @param all the caller closes them
 * @param isGivenUp returns true for a node whose disks may be missing
 */
public record RecoveryNodes(Disks all, List<DiskLocation> locations, Predicate<String> isGivenUp)
    implements IndexRecovery.DiskAccess {
  /**
   * Waits for the nodes. All must respond, because the index would otherwise lack the data of an
   * offline node, and garbage collection would delete that data later.
   */
  public static RecoveryNodes await(
      StorageNodes nodes, Predicate<String> isGivenUp, Duration timeout) throws IOException {
    if (!nodes.awaitAll(Deadline.after(timeout))) {
      throw new IOException(
          "all storage nodes must be online, or the index would lack their data. Offline: "
              + nodes.describeOffline()
              + ". Start them. Use --without NODE for one that is lost for good");
    }
    var locations = nodes.diskLocations();
    return new RecoveryNodes(nodes.disks(locations), locations, isGivenUp);
  }

  @Override
  public Collection<? extends ShardDisk> disks() {
    return all.all();
  }

  /** This machine's list of members may be outdated, or may have been typed by the operator. */
  @Override
  public void requireAllOf(ClusterMap snapshot) throws IOException {
    var connected = locations.stream().map(DiskLocation::node).collect(Collectors.toSet());
    var ids = locations.stream().map(DiskLocation::disk).collect(Collectors.toSet());
    var missing =
        snapshot.disks().stream()
            .filter(disk -> !snapshot.failed().contains(disk.disk()) && !ids.contains(disk.disk()))
            .map(DiskLocation::node)
            .filter(node -> !connected.contains(node) && !isGivenUp.test(node))
            .distinct()
            .toList();
    if (!missing.isEmpty()) {
      throw new IOException(
          "the index has data on %s, which this machine's list of members lacks. Start a member that knows them, or start them with --rejoin. Use --without NODE for one that is lost for good"
              .formatted(String.join(", ", missing)));
    }
  }
}
