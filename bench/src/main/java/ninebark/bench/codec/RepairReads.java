package ninebark.bench.codec;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import ninebark.bench.coder.Coder.Read;
import ninebark.bench.coder.CoderCall;
import ninebark.bench.coder.CoderException;
import ninebark.bench.coder.Driver;
import ninebark.bench.coder.Positions;
import ninebark.bench.coder.Shape;
import ninebark.bench.report.CodeFigures;

/**
 * The byte ranges from which a coder repairs shards in one call. Ranges that touch or overlap are
 * merged, as a drive would read them.
 */
record RepairReads(Positions lost, long shardBytes, List<Read> ranges) {
  /** Returns the ranges that the coder names for one shard, or the usual ones. */
  static RepairReads of(Driver driver, Shape shape, int lost, long shardBytes) {
    var single = Positions.of(lost);
    return declared(driver, shape, single, shardBytes)
        .orElseGet(() -> ofWhole(shape.usualRepairSources(lost), single, shardBytes));
  }

  static RepairReads ofWhole(Positions sources, Positions lost, long shardBytes) {
    return new RepairReads(
        lost, shardBytes, sources.stream().mapToObj(it -> new Read(it, 0, shardBytes)).toList());
  }

  /** Returns the ranges that the coder names, if it does. */
  static Optional<RepairReads> declared(
      Driver driver, Shape shape, Positions lost, long shardBytes) {
    List<Read> reads;
    try {
      reads = driver.repairReads(lost, shardBytes);
    } catch (UnsupportedOperationException usual) {
      return Optional.empty();
    }
    for (var read : reads) {
      if (read.shard() < 0
          || read.shard() >= shape.n()
          || lost.contains(read.shard())
          || read.offset() < 0
          || read.length() < 0
          || read.length() > shardBytes - read.offset()) {
        throw new CoderException(
            "asks for %d bytes at %d of shard %d, expected a range within another shard"
                .formatted(read.length(), read.offset(), read.shard()));
      }
    }
    return reads.isEmpty()
        ? Optional.empty()
        : Optional.of(new RepairReads(lost, shardBytes, merged(reads)));
  }

  private static List<Read> merged(List<Read> reads) {
    var merged = new ArrayList<Read>();
    var order = Comparator.comparingInt(Read::shard).thenComparingLong(Read::offset);
    for (var read : reads.stream().sorted(order).toList()) {
      if (!merged.isEmpty()
          && merged.getLast().shard() == read.shard()
          && end(merged.getLast()) >= read.offset()) {
        var last = merged.removeLast();
        long end = Math.max(end(last), end(read));
        merged.add(new Read(last.shard(), last.offset(), end - last.offset()));
      } else {
        merged.add(read);
      }
    }
    return merged;
  }

  private static long end(Read read) {
    return read.offset() + read.length();
  }

  Positions sources() {
    return Positions.of(ranges.stream().mapToInt(Read::shard));
  }

  CoderCall call() {
    return CoderCall.decode(sources(), lost);
  }

  boolean areWholeShards() {
    return ranges.stream().allMatch(range -> range.length() == shardBytes);
  }

  /**
   * Returns the cost of this repair. It runs in the AZ of the lost shard for which the least
   * crosses between AZs, and sends the other repaired shards from there.
   *
   * @param azs the AZ of each shard
   */
  CodeFigures.Repair cost(int[] azs) {
    var reads = ranges.stream().filter(range -> range.length() > 0).toList();
    long remote =
        lost.stream().mapToLong(shard -> bytesCrossing(azs, azs[shard])).min().orElseThrow();
    return new CodeFigures.Repair(
        (double) reads.stream().mapToLong(Read::length).sum() / shardBytes,
        (double) remote / shardBytes,
        reads.size(),
        (int) reads.stream().mapToInt(Read::shard).distinct().count());
  }

  private long bytesCrossing(int[] azs, int own) {
    return ranges.stream().filter(it -> azs[it.shard()] != own).mapToLong(Read::length).sum()
        + shardBytes * lost.stream().filter(shard -> azs[shard] != own).count();
  }
}
