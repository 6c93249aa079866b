package ninebark.metadata;

import java.time.Duration;

/**
 * The clock of the index, which dates everything stored. It follows the clocks of the submitters
 * and never goes back, with one exception. After a clock that was far ahead is corrected, the
 * cluster clock returns to the correct time; otherwise all dates would stand still until that time.
 * Pure.
 *
 * @param millis current time, milliseconds since 1970
 * @param beforeJump time before the last jump ahead; 0 if there was none, or it was corrected
 * @param afterJump time after that jump
 * @param correctedAt time when a jump was corrected; rows with later dates than now were written
 *     before that
 */
public record ClusterClock(long millis, long beforeJump, long afterJump, long correctedAt) {
  public static final ClusterClock UNSET = new ClusterClock(0, 0, 0, 0);

  /** Synchronized clocks differ by less. */
  private static final long JUMP_MILLIS = Duration.ofHours(1).toMillis();

  /**
   * A shorter jump may mean that the cluster was switched off. Wrong clocks are usually years
   * ahead.
   */
  private static final long SUSPICIOUS_MILLIS = Duration.ofDays(7).toMillis();

  /**
   * Time in which a suspicious jump can be corrected before anything is deleted because of its age.
   */
  private static final long WAIT_MILLIS = Duration.ofHours(1).toMillis();

  /** Returns the clock after a command with this timestamp. */
  public ClusterClock advancedTo(long stamp) {
    if (millis > 0 && stamp - millis > JUMP_MILLIS) {
      // After several jumps, only the time before the first one is certainly correct.
      return new ClusterClock(stamp, beforeJump > 0 ? beforeJump : millis, stamp, correctedAt);
    }
    if (beforeJump > 0 && stamp >= beforeJump && afterJump - stamp > JUMP_MILLIS) {
      return new ClusterClock(stamp, 0, 0, stamp);
    }
    return new ClusterClock(Math.max(millis, stamp), beforeJump, afterJump, correctedAt);
  }

  /** Returns true within an hour after a jump of any length. */
  public boolean hasJumpedRecently() {
    return beforeJump > 0 && millis - afterJump < WAIT_MILLIS;
  }

  /** Returns the length of a recent jump that is too long for a downtime, or zero. */
  public Duration suspiciousJump() {
    return hasJumpedRecently() && afterJump - beforeJump > SUSPICIOUS_MILLIS
        ? Duration.ofMillis(afterJump - beforeJump)
        : Duration.ZERO;
  }
}
