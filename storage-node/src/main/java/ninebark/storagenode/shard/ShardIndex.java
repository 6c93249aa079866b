package ninebark.storagenode.shard;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ObjIntConsumer;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.IoError;

/**
 * Maps shards to their records in the containers. The containers are authoritative. After a crash
 * the index has an older but consistent state, and the records since {@link #indexedUpTo} are
 * replayed.
 *
 * <p>Threads: any may find and list; one applies changes.
 */
interface ShardIndex extends Closeable {
  /**
   * A set of changes that are applied atomically.
   *
   * @param shards new locations; empty for an erased shard
   * @param containers new statistics; empty for a deleted container
   * @param indexedUpTo the index contains all records before this position
   */
  record Change(
      Map<ShardKey, Optional<ShardLocation>> shards,
      Map<Integer, Optional<ContainerStats>> containers,
      Optional<LogPosition> indexedUpTo) {}

  /** The rows that the opening of a disk needs cannot be read; the index is marked as damaged. */
  final class DamagedException extends IOException {
    private static final long serialVersionUID = 1;

    DamagedException(Exception cause) {
      super("the disk's shard index cannot be read: " + Failures.describe(cause), cause);
    }
  }

  /** Returns the position before which the index contains all records. */
  LogPosition indexedUpTo() throws IOException;

  Optional<ContainerStats> container(int number) throws IOException;

  /** Passes the row and the number of every container to a visitor, oldest first. */
  void forEachContainer(ObjIntConsumer<ContainerStats> visitor) throws IOException;

  Optional<ShardLocation> find(ShardKey key) throws IOException;

  /** Returns true if a record is that of a live shard. */
  default boolean pointsTo(RecordFormat.Header header) throws IOException {
    return header.record() instanceof ContainerRecord.Shard shard
        && find(shard.key()).map(ShardLocation::position).equals(Optional.of(header.position()));
  }

  /** Returns the location of a shard if it is in memory, without waiting for the disk. */
  Optional<ShardLocation> findCached(ShardKey key);

  List<ShardLocation.Entry> list(Optional<ShardKey> after, int limit) throws IOException;

  /** Makes the changes visible, but not yet durable. */
  void apply(Change change) throws IOException;

  /** Makes all applied changes durable. */
  void flush() throws IOException;

  /** Starts making all applied changes durable, without waiting. */
  void beginFlush() throws IOException;

  /**
   * Reads all stored tables from the drive, and returns what is damaged.
   *
   * @param probe shows whether the drive works, after a read has failed
   * @throws IOException if that remains unknown
   */
  Optional<IOException> findDamage(IoError.Probe probe) throws IOException;

  /** Returns true if an operation has met signs of damage since {@link #findDamage} last began. */
  default boolean isSuspect() {
    return false;
  }

  /** Marks the index as damaged: the next start rebuilds it from the containers. */
  void markDamaged();

  @Override
  void close();
}
