package ninebark.deploy.admin.recover;

import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import ninebark.metadata.recovery.IndexRecovery;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Disks;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.wire.StorageNodes;

/**
 * The disks of the storage nodes, from which an index is recovered.
 *
 * @param all the caller closes them
 */
public record RecoveryNodes(Disks all, List<DiskLocation> locations)
    implements IndexRecovery.DiskAccess {
  /**
   * Waits for the nodes. All must respond, because the index would otherwise lack the data of an
   * offline node, and garbage collection would delete that data later.
   */
  public static RecoveryNodes await(StorageNodes nodes, Duration timeout) throws IOException {
    if (!nodes.awaitAll(Deadline.after(timeout))) {
      throw new IOException(
          "all storage nodes must be online, or the index would lack their data. Offline: "
              + nodes.describeOffline()
              + ". Start them. Use --without NODE for one that is lost for good");
    }
    var locations = nodes.diskLocations();
    return new RecoveryNodes(nodes.disks(locations), locations);
  }

  @Override
  public Collection<? extends ShardDisk> disks() {
    return all.all();
  }
}
