package ninebark.scrubber.repair;

import java.time.Duration;

/**
 * Limits of repair.
 *
 * @param grace time after which an offline disk counts as failed, and its data is repaired
 *     elsewhere
 * @param networkFaultPercent if more of the disks go offline together, on several nodes, the
 *     network is suspected, and stripes that can still lose several shards are not repaired for
 *     {@code grace}
 * @param repairsAtOnce stripes, or batches of a rebuild, that are repaired at the same time for
 *     every twelve drives; fewer if their shards need too much memory
 * @param busySharePercent share of the time for repairs of stripes that lack a single shard, while
 *     clients are busy
 * @param internal limits that only tests change
 */
public record RepairConfig(
    Duration grace,
    int networkFaultPercent,
    int repairsAtOnce,
    int busySharePercent,
    Internal internal) {
  /** Disks that go offline within this time went together. */
  static final Duration NETWORK_FAULT_WINDOW = Duration.ofMinutes(10);

  /**
   * A repair that takes so many times as long as expected is stopped, and begun again without the
   * disks that it waits for.
   */
  static final int STUCK_FACTOR = 5;

  /** No repair is stopped sooner. */
  static final Duration MIN_STUCK_TIME = Duration.ofSeconds(10);

  /** Delay after a failed repair; doubled each time. */
  static final Duration RETRY_DELAY = Duration.ofSeconds(10);

  static final Duration MAX_RETRY_DELAY = Duration.ofMinutes(10);

  /**
   * Limits that are no configuration keys.
   *
   * @param queueCount the most stripes that wait; the least urgent others are left to the next
   *     consistency check
   * @param repairsPerDisk the most repairs that use the same disk
   */
  record Internal(int queueCount, int repairsPerDisk) {
    static final Internal DEFAULT = new Internal(50_000, 4);
  }

  public static final RepairConfig DEFAULT =
      new RepairConfig(Duration.ofMinutes(15), 10, 4, 50, Internal.DEFAULT);

  public RepairConfig {
    if (grace.isNegative()) {
      throw new IllegalArgumentException("grace: expected 0 s or more");
    }
    if (repairsAtOnce < 1) {
      throw new IllegalArgumentException(
          "repairs-at-once: found " + repairsAtOnce + ", expected 1 or more");
    }
    if (networkFaultPercent < 1
        || networkFaultPercent > 100
        || busySharePercent < 1
        || busySharePercent > 100) {
      throw new IllegalArgumentException(
          "network-fault-percent and busy-share-percent: found %s and %s, expected 1 to 100"
              .formatted(networkFaultPercent, busySharePercent));
    }
  }

  /**
   * Returns the part of the full rate of a rebuild on which the nines may count. Their margin
   * covers pauses for half of the time, but no longer pauses.
   */
  public double countedShare() {
    return Math.min(1, 2 * busySharePercent / 100.0);
  }

  /** Returns the same limits with another grace period. */
  public RepairConfig withGrace(Duration other) {
    return new RepairConfig(other, networkFaultPercent, repairsAtOnce, busySharePercent, internal);
  }
}
