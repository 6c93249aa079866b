package ninebark.storagenode.shard;

import ninebark.storagenode.ShardKey;

/** The location of a shard's record. */
record ShardLocation(LogPosition position, int headerBytes, int shardBytes) {
  /** Returns the offset of the shard's first byte in its container. */
  long bodyOffset() {
    return position.offset() + headerBytes;
  }

  long recordBytes() {
    return RecordFormat.recordBytes(headerBytes, shardBytes);
  }

  /** A shard with its location. */
  record Entry(ShardKey key, ShardLocation location) {}
}
