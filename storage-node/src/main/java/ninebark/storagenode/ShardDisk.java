package ninebark.storagenode;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import ninebark.storagenode.file.Drive;

/**
 * A disk that stores shards, in this process or on a storage node.
 *
 * <p>A read returns exactly the bytes that were acknowledged, or it fails; it never returns other
 * bytes.
 *
 * <p>Threads: safe for any number; calls block (made for virtual threads) and stop with an {@link
 * java.io.InterruptedIOException} when their thread is interrupted.
 */
public interface ShardDisk extends AutoCloseable {
  DiskId id();

  /** Returns the operations that the disk accepts now. Cheap enough to call for every stripe. */
  DiskState state();

  DiskStatus status();

  /**
   * Returns the random id of the disk's store. Another id than before means that the disk was
   * emptied or replaced and has lost its shards.
   */
  UUID incarnation();

  default Drive drive() {
    return Drive.UNKNOWN;
  }

  /** Returns the disk's location with its current incarnation and drive. */
  default DiskLocation currentLocation(DiskLocation known) {
    var incarnation = incarnation();
    var drive = drive();
    // A disk that has just gone offline reports neither.
    return known
        .withIncarnation(
            incarnation.equals(DiskLocation.UNKNOWN_INCARNATION)
                ? known.incarnation()
                : incarnation)
        .withDrive(drive.equals(Drive.UNKNOWN) ? known.drive() : drive);
  }

  /**
   * Queues a shard for writing; blocks while the disk's queue is full. Replaces an existing shard
   * with the same key.
   *
   * @param deadline limits the wait for the queue
   * @param bytes native memory, in use until {@link ShardAppend#awaitReleased} returns
   */
  ShardAppend append(ShardLabel label, MemorySegment bytes, Deadline deadline) throws IOException;

  /** Queues a shard that should share its fsync with others. */
  default ShardAppend append(
      ShardLabel label, MemorySegment bytes, WriteBatch batch, Deadline deadline)
      throws IOException {
    return append(label, bytes, deadline);
  }

  /** A shard to write, with its bytes in native memory. */
  record NewShard(ShardLabel label, MemorySegment bytes) {}

  /**
   * Queues shards in their order. A local disk writes them with a single fsync.
   *
   * @param queued receives each write that has begun, also if a later one fails
   */
  default void appendAll(List<NewShard> shards, Deadline deadline, Consumer<ShardAppend> queued)
      throws IOException {
    for (var shard : shards) {
      queued.accept(append(shard.label, shard.bytes, deadline));
    }
  }

  /**
   * Reads and checks the bytes from {@code offset} that fill {@code into}.
   *
   * @param into native memory; its content is undefined when the read fails
   * @throws ShardMissingException if the disk does not hold the shard
   * @throws ShardDamagedException if the disk holds other bytes than were written, or cannot read
   *     them although it otherwise works
   */
  void read(ShardKey key, int offset, MemorySegment into) throws IOException;

  /**
   * Reads like {@link #read}, but a local disk asks its drive even if the page cache has the bytes.
   * Only such a read shows that a shard would survive a restart.
   */
  default void readFromDrive(ShardKey key, int offset, MemorySegment into) throws IOException {
    read(key, offset, into);
  }

  /**
   * Returns the bytes of a shard that are in memory, for readers that authenticate what they read.
   * Empty if the disk must be asked first; {@link #read} does so.
   */
  default Optional<CachedShard> cached(ShardKey key) {
    return Optional.empty();
  }

  /**
   * Starts to read bytes that the caller authenticates. They may be others than were written.
   *
   * @param into native memory, in use until {@code onEnd} is called
   * @param ahead the range of the shard that the caller needs soon
   * @param onEnd gets the failure, or nothing on success. Must not block
   * @return false if the disk offers only {@link #read}; {@code onEnd} is not called then
   */
  default boolean startUncheckedRead(
      ShardKey key,
      int offset,
      MemorySegment into,
      ReadAhead ahead,
      Consumer<Optional<IOException>> onEnd)
      throws IOException {
    return false;
  }

  /**
   * Starts to load a range of a shard into the page cache, for a download that will soon reach it.
   * It is only a hint: the call does not wait for the drive and never fails.
   */
  default void readAhead(ShardKey key, ReadAhead range) {}

  /**
   * Announces that these ranges and the labels of their shards are about to be read. A hard disk
   * then loads neighbouring ranges together, so that they share one seek. It is only a hint: the
   * call does not wait for the drive and never fails, and any disk may ignore it. Long ranges are
   * expected to be read soon and only once, so later hints evict them from the page cache.
   */
  default void prefetch(List<ShardRange> ranges) {}

  /** Reads and checks a shard's metadata. */
  ShardLabel label(ShardKey key) throws IOException;

  /**
   * Returns the checksums that were stored with a shard. A local disk reads only the shard's
   * header, so a stripe can be verified cheaply.
   *
   * @throws ShardMissingException if the disk does not hold the shard
   * @throws ShardDamagedException if the shard's metadata is damaged
   */
  default BlockChecksums checksums(ShardKey key) throws IOException {
    try (var arena = Arena.ofShared()) {
      var stored = arena.allocate(label(key).shardBytes());
      read(key, 0, stored);
      return BlockChecksums.of(stored);
    }
  }

  /** Erases the shards that exist; returns when the erasure is durable. */
  void erase(Collection<ShardKey> keys) throws IOException;

  /**
   * Returns at most {@code limit} shards after {@code after}, in the order of their keys. Fewer
   * than that mean the end.
   */
  List<StoredShard> list(Optional<ShardKey> after, int limit) throws IOException;

  /** Finishes queued writes, then closes the disk. */
  @Override
  void close();
}
