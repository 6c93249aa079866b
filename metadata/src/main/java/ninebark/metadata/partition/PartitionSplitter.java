package ninebark.metadata.partition;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.Partition;
import ninebark.metadata.Query;
import ninebark.metadata.SplitReason;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Splits partitions of the index that are too large or have too much load for some time, and merges
 * those that stay small. Only the background leader does so, and one split at a time: each costs
 * its clients an election, and its replicas one more group. Threads: one.
 */
final class PartitionSplitter {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionSplitter.class);

  /** Measurements in a row in which a partition must need a split. */
  static final int MEASUREMENTS = 2;

  /** Measurements after a split before the next one: 10 minutes, in which the load settles. */
  static final int PAUSE = 20;

  /**
   * Measurements in a row in which two partitions must be small: an hour. So an index that was
   * split by hand has time to get its load.
   */
  static final int SMALL_MEASUREMENTS = 120;

  /** Splits the partition with this key, and returns the new one, which begins with it. */
  interface Action {
    Partition split(KeyPosition from) throws IOException;
  }

  private final Index index;
  private final Action action;
  private final BooleanSupplier isBackgroundLeader;

  /** Measurements in a row in which each partition needed a split, by its number. */
  private Map<Long, Integer> counts = Map.of();

  /** Measurements in a row in which each partition and the one before it were small. */
  private Map<Long, Integer> smallCounts = Map.of();

  private int pauseLeft;

  PartitionSplitter(Index index, Action action, BooleanSupplier isBackgroundLeader) {
    this.index = index;
    this.action = action;
    this.isBackgroundLeader = isBackgroundLeader;
  }

  /**
   * Considers a measurement of all partitions, and may split one, or merge two.
   *
   * @return true if it tried to
   */
  boolean consider(List<PartitionList.Row> measured) throws IOException {
    if (!isBackgroundLeader.getAsBoolean()) {
      counts = Map.of();
      smallCounts = Map.of();
      return false;
    }
    pauseLeft = Math.max(0, pauseLeft - 1);
    var next = new HashMap<Long, Integer>();
    for (var row : measured) {
      if (row.reason().needsSplit()) {
        next.put(row.number(), counts.getOrDefault(row.number(), 0) + 1);
      }
    }
    counts = next;
    var chosen =
        measured.stream()
            .filter(row -> counts.getOrDefault(row.number(), 0) >= MEASUREMENTS)
            .findFirst();
    if (pauseLeft == 0 && chosen.isPresent() && SplitObstacles.find(index, measured).isEmpty()) {
      // Also after a failure, so that it is not retried all the time.
      pauseLeft = PAUSE;
      split(chosen.get());
      return true;
    }
    return mergeOne(measured);
  }

  /** Returns true if a split or a merge waits for further measurements. */
  boolean isCounting() {
    return !counts.isEmpty() || !smallCounts.isEmpty();
  }

  private boolean mergeOne(List<PartitionList.Row> measured) throws IOException {
    var next = new HashMap<Long, Integer>();
    for (int at = 1; at < measured.size(); at++) {
      var row = measured.get(at);
      if (row.canBeMerged(measured.get(at - 1))) {
        next.put(row.number(), smallCounts.getOrDefault(row.number(), 0) + 1);
      }
    }
    smallCounts = next;
    var chosen =
        next.keySet().stream().filter(each -> next.get(each) >= SMALL_MEASUREMENTS).findFirst();
    if (chosen.isPresent()) {
      // Also after a failure, so that it is not retried all the time.
      next.remove(chosen.get());
      if (PartitionSplit.merge(chosen.get(), index)) {
        LOG.info("partition {} of the index stayed small, and was merged", chosen.get());
      }
    }
    return chosen.isPresent();
  }

  private void split(PartitionList.Row row) throws IOException {
    boolean byLoad = row.reason() == SplitReason.LOAD;
    var cause = byLoad ? "has too much load" : "is too large";
    var from = middle(row.number(), byLoad);
    if (from.isEmpty()) {
      LOG.warn(
          "partition {} of the index {}, but cannot be split between two keys",
          row.number(),
          cause);
      return;
    }
    var created = action.split(from.get());
    LOG.info(
        "partition {} of the index {}, so the new partition {} has its keys from {} on",
        row.number(),
        cause,
        created.number(),
        PartitionList.name(index, created.from()));
  }

  private Optional<KeyPosition> middle(long number, boolean byLoad) throws IOException {
    for (var partition : index.partitions()) {
      if (partition.query(new Query.ReadPartitionBounds()).number() == number) {
        return partition.query(new Query.FindMiddle(byLoad));
      }
    }
    return Optional.empty();
  }
}
