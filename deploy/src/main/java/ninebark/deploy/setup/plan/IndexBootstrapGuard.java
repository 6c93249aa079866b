package ninebark.deploy.setup.plan;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import ninebark.metadata.folder.IndexFolder;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.wire.StorageNodes;

/**
 * Keeps replicas without a folder from forming an empty index while the disks hold data: two of
 * three replicas that lost their folders would be a majority without any data.
 */
public final class IndexBootstrapGuard {
  private IndexBootstrapGuard() {}

  /**
   * Refuses to start a replica without a folder although disks hold data. Nodes that are still
   * offline after the timeout are not checked.
   */
  public static void check(Path index, StorageNodes nodes, Duration timeout) throws IOException {
    if (IndexFolder.exists(index)) {
      return;
    }
    var _ = nodes.awaitAll(Deadline.after(timeout));
    var disksWithData = disksWithData(nodes, nodes.diskLocations());
    if (!disksWithData.isEmpty()) {
      throw new IOException(
          ("the index replica is missing in %s, but disk %s holds shards, so this cluster has an"
                  + " index. If other replicas hold it, start this process with cluster.index-joins: it"
                  + " resyncs if 'ninebark index list' shows it; otherwise add it with 'ninebark"
                  + " index add'. If all replicas are lost, run 'ninebark"
                  + " recover index' for one of them first")
              .formatted(index, disksWithData.iterator().next()));
    }
  }

  static Set<DiskId> disksWithData(StorageNodes nodes, List<DiskLocation> locations) {
    try (var disks = nodes.disks(locations)) {
      return disks.all().stream()
          .filter(disk -> disk.status().liveBytes() > 0)
          .map(ShardDisk::id)
          .collect(Collectors.toSet());
    }
  }
}
