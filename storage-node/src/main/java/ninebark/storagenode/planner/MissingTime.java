package ninebark.storagenode.planner;

import java.time.Duration;
import ninebark.storagenode.file.DeviceClass;

/**
 * The time for which the shards of a failed drive are missing.
 *
 * <p>The whole rebuild at full speed counts for each shard, although the average shard is back
 * after half of it. That margin covers busy clients. They halve the rate only while a stripe lacks
 * a single shard, and a stripe that lacks more is repaired without pauses. It also covers aged hard
 * disks whose shards are split, which are up to a fifth slower. DECISIONS.md of the scrubber has
 * the arithmetic.
 *
 * @param detection the time until the drive counts as failed
 * @param replacement the wait for a new drive; zero if other disks take over
 * @param bytes the data of the drive
 * @param bytesPerSecond the rate of the rebuild
 */
public record MissingTime(
    Duration detection, Duration replacement, long bytes, double bytesPerSecond) {
  /** The length of the shards of a full pack, for which the assumed rates hold. */
  public static final double FULL_SHARD_BYTES = 4 << 20;

  /** The length of the parts that the AWS CLI uploads. Each part becomes a stripe of its own. */
  public static final double PART_BYTES = 8 << 20;

  /**
   * The bytes that a hard disk could transfer in the time of the seeks that a rebuild needs for
   * each shard after many turnovers: 1.75 seeks of 10 ms at 200 MB/s.
   */
  private static final double HDD_SEEK_BYTES = 3.5e6;

  /**
   * Returns the part of the assumed rate that remains with shards of this mean length, at most 1.
   * Shards that lie side by side are rebuilt at the full rate. But a turnover may leave each shard
   * between holes and split over several extents, and the store cannot see how far that has gone,
   * so each counts with those seeks. For example, a part of 8 MiB has shards of 0.8 MiB with
   * RS(10,4), which leave 35 % of the rate.
   */
  public static double shareOfRate(DeviceClass deviceClass, double shardBytes) {
    return switch (deviceClass) {
      case HDD ->
          Math.min(1, (1 + HDD_SEEK_BYTES / FULL_SHARD_BYTES) / (1 + HDD_SEEK_BYTES / shardBytes));
      case FLASH -> 1;
    };
  }

  /**
   * Returns the rate at which one drive is rebuilt at full speed, for a store that has measured
   * none. In a cluster, many drives share a rebuild: see {@link RebuildRate}.
   */
  public static double assumedBytesPerSecond(DeviceClass deviceClass) {
    return switch (deviceClass) {
      case HDD -> 150e6;
      case FLASH -> 100e6;
    };
  }

  /** Returns the duration of the rebuild, rounded up to whole minutes. */
  public Duration rebuild() {
    return Duration.ofMinutes(Math.max(1, (long) Math.ceil(bytes / bytesPerSecond / 60)));
  }

  public Duration total() {
    return detection.plus(replacement).plus(rebuild());
  }
}
