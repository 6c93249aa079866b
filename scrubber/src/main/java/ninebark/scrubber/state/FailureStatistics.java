package ninebark.scrubber.state;

import java.time.Duration;
import java.time.Instant;
import java.util.function.LongBinaryOperator;

/**
 * Failure statistics of a cluster; the durability model would otherwise have to assume them.
 *
 * @param since the beginning of the statistics
 * @param diskMillis the sum of the time that each disk was monitored
 * @param failedDiskCount disks that were offline for longer than the grace time
 * @param downMillis the sum of the time that failed disks were offline, with the grace time
 * @param shardMillis the sum of the time that each shard was monitored
 * @param damageCount damaged places that scrubbing found
 * @param repairCount stripes that were repaired
 * @param waitMillis the sum of the times from the report of a loss to the beginning of its repair
 * @param repairMillis the sum of the durations of repairs
 */
public record FailureStatistics(
    Instant since,
    long diskMillis,
    long failedDiskCount,
    long downMillis,
    long shardMillis,
    long damageCount,
    long repairCount,
    long waitMillis,
    long repairMillis) {

  public static FailureStatistics none(Instant now) {
    return new FailureStatistics(now, 0, 0, 0, 0, 0, 0, 0, 0);
  }

  /** A billion shards fill {@link #shardMillis} within a year, so each sum stops at its maximum. */
  public FailureStatistics plus(FailureStatistics more) {
    return combine(more, since, (sum, added) -> sum + Math.min(added, Long.MAX_VALUE - sum));
  }

  /** Returns the larger of each number, for two observers of the same disks. */
  FailureStatistics max(FailureStatistics other) {
    return combine(other, since.isBefore(other.since) ? since : other.since, Math::max);
  }

  private FailureStatistics combine(
      FailureStatistics other, Instant beginning, LongBinaryOperator both) {
    return new FailureStatistics(
        beginning,
        both.applyAsLong(diskMillis, other.diskMillis),
        both.applyAsLong(failedDiskCount, other.failedDiskCount),
        both.applyAsLong(downMillis, other.downMillis),
        both.applyAsLong(shardMillis, other.shardMillis),
        both.applyAsLong(damageCount, other.damageCount),
        both.applyAsLong(repairCount, other.repairCount),
        both.applyAsLong(waitMillis, other.waitMillis),
        both.applyAsLong(repairMillis, other.repairMillis));
  }

  /**
   * Returns the mean time from the report of a loss to the end of its repair, zero without repairs.
   */
  public Duration meanRepair() {
    return repairCount == 0
        ? Duration.ZERO
        : Duration.ofMillis((waitMillis + repairMillis) / repairCount);
  }

  /** Returns the mean time that a failed disk was offline, zero if none failed. */
  public Duration meanDowntime() {
    return failedDiskCount == 0 ? Duration.ZERO : Duration.ofMillis(downMillis / failedDiskCount);
  }
}
