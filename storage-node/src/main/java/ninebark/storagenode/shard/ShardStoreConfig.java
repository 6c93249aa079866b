package ninebark.storagenode.shard;

import java.time.Duration;
import java.util.Optional;
import ninebark.storagenode.DiskStatus;

/**
 * Limits of each disk.
 *
 * @param reserveBytes free space that only deletion and compaction may use, so that a full disk can
 *     be emptied
 * @param capacityBytes the most bytes used of a disk; empty for all of them
 * @param sleep true if idle disks get no probes, so that their drives can spin down
 * @param internal sizes that only tests change
 */
public record ShardStoreConfig(
    long reserveBytes, Optional<Long> capacityBytes, boolean sleep, Internal internal) {
  /** The longest time that a hard disk takes to spin up. */
  private static final Duration SPIN_UP_TIME = Duration.ofSeconds(30);

  /** Compaction needs free space for a copy of a container, so small disks have small ones. */
  private static final int LEAST_CONTAINERS = 8;

  private static final long LEAST_CONTAINER_BYTES = 1L << 20;

  /**
   * Sizes that are no configuration keys.
   *
   * @param containerBytes a container is sealed when the next record would make it longer: short
   *     ones are deleted sooner, long ones are fewer files
   * @param preallocationBytes blocks are allocated in steps of this size, so that an fsync changes
   *     neither the length of the file nor the allocation map each time
   * @param commitBytes the most bytes of one fsync; limits how long the first of them waits, and
   *     leaves room for a whole batch of a rebuild
   * @param replayBytes the list of shards is flushed after so many bytes, of which each record
   *     counts 128 KiB more, so that a start after a crash reads few records
   * @param readerThreads the most reads at the same time; a stalled disk blocks no more threads
   */
  record Internal(
      long containerBytes,
      long preallocationBytes,
      long commitBytes,
      long replayBytes,
      int readerThreads) {
    static final Internal DEFAULT = new Internal(256L << 20, 8L << 20, 40L << 20, 256L << 20, 4);
  }

  public static final ShardStoreConfig DEFAULT =
      new ShardStoreConfig(256L << 20, Optional.empty(), false, Internal.DEFAULT);

  public ShardStoreConfig {
    if (reserveBytes < 0 || capacityBytes.filter(most -> most <= reserveBytes).isPresent()) {
      throw new IllegalArgumentException(
          "capacity-bytes: found %s bytes, expected more than reserve-bytes (%s)"
              .formatted(capacityBytes.orElse(Long.MAX_VALUE), reserveBytes));
    }
  }

  /** Returns the time to add to every timeout of a disk, because its drive may be asleep. */
  public Duration spinUpTime() {
    return sleep ? SPIN_UP_TIME : Duration.ZERO;
  }

  /** Returns the most bytes used of a disk. */
  long maxBytes() {
    return capacityBytes.orElse(Long.MAX_VALUE);
  }

  /** Returns the length at which a container is sealed. */
  long containerBytes() {
    return Math.min(internal.containerBytes, maxBytes() / LEAST_CONTAINERS);
  }

  /** Returns the largest step in which a container grows. */
  long preallocationBytes() {
    return Math.min(internal.preallocationBytes, containerBytes() / 4);
  }

  /** Returns these limits with containers that fit a device of this size. */
  ShardStoreConfig fitting(long deviceBytes) {
    return withContainerBytes(
        Math.min(
            containerBytes(),
            Math.max(
                LEAST_CONTAINER_BYTES,
                DiskStatus.compactionUnitBytes(Math.min(deviceBytes, maxBytes())))));
  }

  ShardStoreConfig withContainerBytes(long bytes) {
    return new ShardStoreConfig(
        reserveBytes,
        capacityBytes,
        sleep,
        new Internal(
            bytes,
            internal.preallocationBytes,
            internal.commitBytes,
            internal.replayBytes,
            internal.readerThreads));
  }

  ShardStoreConfig withSpace(long newReserveBytes, long newCapacityBytes) {
    return new ShardStoreConfig(newReserveBytes, Optional.of(newCapacityBytes), sleep, internal);
  }
}
