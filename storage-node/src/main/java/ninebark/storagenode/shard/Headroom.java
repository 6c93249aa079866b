package ninebark.storagenode.shard;

import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.StripeOwner;

/**
 * The space that a write leaves free beside the disk's reserve. Compaction copies before it frees:
 * blobs into new packs, and then shards into new containers if the file system cannot punch holes.
 * So each step keeps space for the next.
 */
enum Headroom {
  UPLOAD(4),

  /** Deleted data is freed early only after a further snapshot of the index. */
  SNAPSHOT(3),
  PACK(1),
  NONE(0);

  private final int containerCount;

  Headroom(int containerCount) {
    this.containerCount = containerCount;
  }

  static Headroom of(StripeOwner owner) {
    return owner.isPackOfCopies() ? PACK : owner.isSnapshot() ? SNAPSHOT : UPLOAD;
  }

  long bytes(ShardStoreConfig config, long capacityBytes) {
    return containerCount
        * Math.min(config.containerBytes(), DiskStatus.compactionUnitBytes(capacityBytes));
  }
}
