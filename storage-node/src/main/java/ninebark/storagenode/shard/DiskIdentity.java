package ninebark.storagenode.shard;

import java.util.UUID;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;

/**
 * The identity of a disk, written to its folder when its store is created. A disk that was
 * replaced, or that has lost shards without knowing which, has another incarnation. The store then
 * verifies what it holds.
 */
public record DiskIdentity(UUID cluster, DiskId disk, String node, String az, UUID incarnation) {
  /** Returns the identity of the same disk after it has lost all of its shards. */
  DiskIdentity emptied() {
    return new DiskIdentity(cluster, disk, node, az, UUID.randomUUID());
  }

  /**
   * Returns the identity after damage has cost some shards. The drive and its other files are still
   * the same, so the disk keeps its {@linkplain DiskLocation#lineageOf lineage}.
   */
  DiskIdentity afterPartialLoss() {
    var next =
        new UUID(DiskLocation.lineageOf(incarnation), UUID.randomUUID().getLeastSignificantBits());
    return new DiskIdentity(cluster, disk, node, az, next);
  }
}
