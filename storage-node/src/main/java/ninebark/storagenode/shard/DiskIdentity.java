package ninebark.storagenode.shard;

import java.util.UUID;
import ninebark.storagenode.DiskId;

/**
 * The identity of a disk, written to its folder when its store is created. A disk that was
 * replaced, or that has lost shards without knowing which, has another incarnation. The store then
 * verifies what it holds.
 */
public record DiskIdentity(UUID cluster, DiskId disk, String node, String az, UUID incarnation) {
  /** Returns the identity of the same disk after it has lost some or all of its shards. */
  DiskIdentity afterLoss() {
    return new DiskIdentity(cluster, disk, node, az, UUID.randomUUID());
  }
}
