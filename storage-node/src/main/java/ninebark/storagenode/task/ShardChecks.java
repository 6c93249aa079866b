package ninebark.storagenode.task;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import ninebark.erasure.checksum.AlgebraicSignature;
import ninebark.storagenode.ShardDamagedException;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.ShardRange;
import ninebark.storagenode.StoredShard;

/** The tasks that read shards of their own disk and return only findings. */
record ShardChecks(Execution execution) {
  /** Most bytes of one read. A hard disk transfers them in a few times the duration of a seek. */
  private static final int MAX_READ_BYTES = 5 << 20;

  DiskTask.Verified verify(DiskTask.Verify task) throws InterruptedException {
    Map<Integer, DiskTask.Fault> faults = new TreeMap<>();
    for (int at = 0; at < task.shards().size(); at++) {
      var shard = task.shards().get(at);
      try {
        verify(shard.key(), shard.shardBytes());
      } catch (IOException failure) {
        faults.put(at, DiskTask.Fault.of(failure));
      }
    }
    Execution.stopIfInterrupted();
    return new DiskTask.Verified(faults);
  }

  DiskTask.Signed sign(DiskTask.Sign task) throws InterruptedException {
    Map<Integer, Long> signatures = new TreeMap<>();
    Map<Integer, DiskTask.Fault> faults = new TreeMap<>();
    for (int at = 0; at < task.shards().size(); at++) {
      try {
        signatures.put(at, signature(task.shards().get(at)));
      } catch (IOException failure) {
        faults.put(at, DiskTask.Fault.of(failure));
      }
    }
    Execution.stopIfInterrupted();
    return new DiskTask.Signed(signatures, faults);
  }

  DiskTask.RangesSigned sign(DiskTask.SignRanges task) throws IOException, InterruptedException {
    var algorithm = new AlgebraicSignature(task.divisor());
    execution.disk(execution.ownDisk()).prefetch(task.ranges());
    Map<Integer, Long> signatures = new TreeMap<>();
    for (int at = 0; at < task.ranges().size(); at++) {
      try {
        signatures.put(at, signature(task.ranges().get(at), algorithm));
      } catch (IOException _) {
        // The caller turns to other shards.
      }
    }
    Execution.stopIfInterrupted();
    return new DiskTask.RangesSigned(signatures);
  }

  long signature(StoredShard shard) throws IOException, InterruptedException {
    return signature(new ShardRange(shard.key(), 0, shard.shardBytes()), AlgebraicSignature.FIXED);
  }

  private long signature(ShardRange range, AlgebraicSignature algorithm)
      throws IOException, InterruptedException {
    var value = new long[1];
    readInPieces(ShardDisk::read, range, piece -> value[0] = algorithm.extend(value[0], piece));
    return value[0];
  }

  DiskTask.DataShardCounts countData(List<ShardKey> keys) throws IOException, InterruptedException {
    Map<Integer, Integer> counts = new TreeMap<>();
    for (int at = 0; at < keys.size(); at++) {
      var key = keys.get(at);
      try {
        counts.put(
            at, execution.call(execution.ownDisk(), disk -> disk.label(key)).storedDataCount());
      } catch (ShardMissingException | ShardDamagedException _) {
        // The caller finds no count for this shard.
      }
    }
    return new DiskTask.DataShardCounts(counts);
  }

  DiskTask.Checksums checksums(ShardKey key) throws IOException, InterruptedException {
    return new DiskTask.Checksums(
        execution.call(execution.ownDisk(), disk -> disk.checksums(key)).toList());
  }

  /**
   * Returns true if the disk has the shard, and false if it is missing or damaged.
   *
   * @throws IOException if that is unknown
   */
  boolean isReadable(ShardKey key, int shardBytes) throws IOException, InterruptedException {
    try {
      verify(key, shardBytes);
      return true;
    } catch (ShardMissingException | ShardDamagedException _) {
      return false;
    }
  }

  /** Reads the drive, because a copy in the page cache says nothing about the stored shard. */
  private void verify(ShardKey key, int shardBytes) throws IOException, InterruptedException {
    readInPieces(ShardDisk::readFromDrive, new ShardRange(key, 0, shardBytes), _ -> {});
  }

  private void readInPieces(
      DriveBudgets.Reading reading, ShardRange range, Consumer<MemorySegment> reader)
      throws IOException, InterruptedException {
    int pieceBytes = Math.min(MAX_READ_BYTES, range.length());
    try (var memory = execution.runner().readMemory.take(pieceBytes)) {
      var buffer = memory.allocate(pieceBytes);
      for (int done = 0; done < range.length(); done += pieceBytes) {
        var piece = buffer.asSlice(0, Math.min(pieceBytes, range.length() - done));
        execution.readLocally(
            reading, execution.ownDisk(), range.key(), range.offset() + done, piece);
        reader.accept(piece);
      }
    }
  }
}
