package ninebark.storagenode.task;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskTimeoutException;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.file.DeviceClass;

/**
 * Limits the reads that all tasks together have queued at each drive, so that a client's read never
 * waits behind many of them.
 *
 * <p>A long read of a hard disk takes the whole budget. Long reads at the same time would
 * alternate, with a seek for each part.
 *
 * <p>Threads: safe.
 */
final class DriveBudgets {
  private static final int READS_AT_ONCE = 8;

  /** A shorter read is one request to the drive, which sorts such requests by itself. */
  private static final int LONG_BYTES = 1 << 20;

  private final Map<DiskId, Semaphore> budgets = new ConcurrentHashMap<>();

  /** One of the ways in which a disk reads a range of a shard. */
  interface Reading {
    void read(ShardDisk disk, ShardKey key, int offset, MemorySegment into) throws IOException;
  }

  void read(
      Reading reading,
      ShardDisk disk,
      ShardKey key,
      int offset,
      MemorySegment into,
      Deadline deadline)
      throws IOException, InterruptedException {
    boolean isAlone =
        into.byteSize() >= LONG_BYTES && disk.drive().deviceClass() == DeviceClass.HDD;
    int permits = isAlone ? READS_AT_ONCE : 1;
    var budget = budgets.computeIfAbsent(disk.id(), _ -> new Semaphore(READS_AT_ONCE, true));
    if (!budget.tryAcquire(permits, deadline.left().toNanos(), TimeUnit.NANOSECONDS)) {
      throw new DiskTimeoutException("disk " + disk.id() + ": earlier reads did not end in time");
    }
    try {
      reading.read(disk, key, offset, into);
    } catch (IllegalArgumentException otherLength) {
      throw new IOException("shard " + key + " is shorter than expected", otherLength);
    } finally {
      budget.release(permits);
    }
  }
}
