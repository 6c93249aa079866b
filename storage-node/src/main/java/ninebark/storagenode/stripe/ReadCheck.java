package ninebark.storagenode.stripe;

import ninebark.storagenode.ReadAhead;

/** The party that notices bytes that differ from the written ones. */
sealed interface ReadCheck {

  /**
   * The disks compare checksums, for which they read the header of the shard's record. A remote
   * extent is compared with its digest.
   */
  record ByDisks() implements ReadCheck {}

  /**
   * The caller authenticates the bytes.
   *
   * @param ahead the range that the caller needs soon
   */
  record ByCaller(ReadAhead ahead) implements ReadCheck {}

  /** Returns the check for one data shard of the stripe that is read. */
  default ReadCheck ofShard(int shard, int shardBytes) {
    return this instanceof ByCaller(var ahead)
        ? new ByCaller(ahead.within(shard * shardBytes, shardBytes))
        : this;
  }
}
