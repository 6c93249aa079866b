package ninebark.scrubber.repair;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.MemorySegment;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.file.DeviceClass;

/**
 * Reads long shards of a hard disk one after the other. Reads at the same time would alternate,
 * with a seek for each part, and clients would wait behind all of them.
 *
 * <p>Threads: safe.
 */
final class SequentialReads {
  /** A shorter read is one request to the drive, which sorts such requests by itself. */
  private static final int LONG_BYTES = 1 << 20;

  private final Map<DiskId, Semaphore> turns = new ConcurrentHashMap<>();

  void read(ShardDisk disk, ShardKey key, MemorySegment into) throws IOException {
    if (into.byteSize() < LONG_BYTES || disk.drive().deviceClass() != DeviceClass.HDD) {
      disk.read(key, 0, into);
      return;
    }
    var turn = turns.computeIfAbsent(disk.id(), _ -> new Semaphore(1, true));
    try {
      turn.acquire();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for disk " + disk.id());
    }
    try {
      disk.read(key, 0, into);
    } finally {
      turn.release();
    }
  }
}
