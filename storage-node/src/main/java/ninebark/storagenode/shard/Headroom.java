package ninebark.storagenode.shard;

import ninebark.storagenode.DiskStatus;

/**
 * The space that a write leaves free beside the disk's reserve. Compaction copies before it frees:
 * blobs into new packs, and then shards into new containers if the file system cannot punch holes.
 * So each step keeps space for the next.
 */
enum Headroom {
  UPLOAD(4),
  PACK(1),
  NONE(0);

  private final int containerCount;

  Headroom(int containerCount) {
    this.containerCount = containerCount;
  }

  long bytes(ShardStoreConfig config, long capacityBytes) {
    return containerCount
        * Math.min(config.containerBytes(), DiskStatus.compactionUnitBytes(capacityBytes));
  }
}
