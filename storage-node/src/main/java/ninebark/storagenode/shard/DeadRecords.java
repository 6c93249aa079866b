package ninebark.storagenode.shard;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import ninebark.storagenode.shard.ContainerScan.Gap;

/**
 * The records of one container that are no longer needed.
 *
 * <p>A hole cannot be undone, so no single row of the shard index decides about it. The key and the
 * length of a record come from its own header, the index must not point to it under that key, and
 * the sizes of all such records must agree with the statistics of the container. An unreadable
 * region is never dead, because it may be lost data.
 *
 * <p>Threads: one at a time.
 */
final class DeadRecords {
  private final ShardIndex index;
  private final SalvagedFile file;
  private final int number;
  private final TreeMap<Long, Gap> shards = new TreeMap<>();
  private final Set<Gap> fillers = new HashSet<>();
  private final List<Gap> tombstoneRuns = new ArrayList<>();
  private long liveBytes;
  private long unreadableBytes;

  DeadRecords(ShardIndex index, SalvagedFile file, int number) {
    this.index = index;
    this.file = file;
    this.number = number;
  }

  /** Reads the headers at some offsets. Returns true if they are all the erased shards. */
  boolean findAt(Collection<Long> offsets, ContainerStats row) throws IOException {
    for (long offset : offsets.stream().sorted().toList()) {
      var header = ContainerScan.readHeader(file, new LogPosition(number, offset));
      if (header.isPresent()
          && header.get().record() instanceof ContainerRecord.Shard
          && !index.pointsTo(header.get())) {
        shards.put(offset, header.get().region());
      }
    }
    return shards.values().stream().mapToLong(Gap::bytes).sum() == row.erasedBytes();
  }

  /** Reads all headers, and so also finds the fillers and the obsolete tombstones. */
  void findAll(ContainerStats row, Predicate<RecordFormat.Header> isObsoleteTombstone)
      throws IOException {
    shards.clear();
    ContainerScan.Visitor visitor =
        header -> {
          if (index.pointsTo(header)) {
            liveBytes += header.recordBytes();
          } else if (header.record() instanceof ContainerRecord.Shard) {
            shards.put(header.position().offset(), header.region());
          } else if (header.record() instanceof ContainerRecord.Filler) {
            fillers.add(header.region());
          } else if (isObsoleteTombstone.test(header)) {
            append(tombstoneRuns, header.region());
          }
        };
    var gaps =
        ContainerScan.walk(file, number, ContainerFormat.HEADER_BYTES, row.endOffset(), visitor);
    unreadableBytes = gaps.stream().mapToLong(Gap::bytes).sum();
  }

  /** Counts shards as live that were erased only after the container's statistics were read. */
  void keep(Collection<Long> offsets) {
    for (long offset : offsets) {
      var shard = shards.remove(offset);
      liveBytes += shard == null ? 0 : shard.bytes();
    }
  }

  /** Returns true if {@link #findAll} has found as many live bytes as there should be. */
  boolean agreesWith(ContainerStats row) {
    return liveBytes <= row.liveBytes() && row.liveBytes() <= liveBytes + unreadableBytes;
  }

  /** Returns the runs of neighbouring erased shards. */
  List<Gap> shardRuns() {
    return join(shards.values().stream());
  }

  /** Returns the runs of neighbouring dead records of all kinds. */
  List<Gap> runs() {
    return join(Stream.of(shards.values(), fillers, tombstoneRuns).flatMap(Collection::stream));
  }

  /** Returns true if a run is a single filler already. */
  boolean isFiller(Gap run) {
    return fillers.contains(run);
  }

  private static List<Gap> join(Stream<Gap> records) {
    List<Gap> runs = new ArrayList<>();
    records.sorted(Comparator.comparingLong(Gap::from)).forEachOrdered(next -> append(runs, next));
    // Only a single tombstone or filler is so short.
    runs.removeIf(run -> run.bytes() < Fillers.MIN_RUN_BYTES);
    return runs;
  }

  private static void append(List<Gap> runs, Gap next) {
    boolean isAdjacent = !runs.isEmpty() && runs.getLast().to() == next.from();
    runs.add(isAdjacent ? new Gap(runs.removeLast().from(), next.to()) : next);
  }
}
