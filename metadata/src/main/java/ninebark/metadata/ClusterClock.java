package ninebark.metadata;

import java.time.Duration;

/**
 * The newest date of one partition of the index, which it gives to everything stored. It follows
 * the date of the {@link StoreTime} and never goes back, with one exception. After clocks that were
 * ahead are corrected, it returns to the correct time; otherwise all dates would stand still until
 * that time. Pure.
 *
 * @param millis current time, milliseconds since 1970
 * @param beforeJump time before the last jump ahead; 0 if there was none, or it was corrected
 * @param afterJump time after that jump
 * @param correctedAt time when a jump was corrected; rows with later dates than now were written
 *     before that
 */
public record ClusterClock(long millis, long beforeJump, long afterJump, long correctedAt) {

  /** Synchronized clocks differ by less. */
  private static final long JUMP_MILLIS = Duration.ofHours(1).toMillis();

  /** Time after a jump in which the saved replies of all submitters are kept. */
  private static final long WAIT_MILLIS = Duration.ofHours(1).toMillis();

  /**
   * Returns the clock after a log entry with the store's time.
   *
   * @param isNewest false if the partition knows a later reading of the clocks. An earlier date
   *     then shows only that the entry was delayed
   */
  public ClusterClock following(long date, boolean isNewest) {
    return isNewest && millis - date > StoreTime.TOLERANCE_MILLIS
        ? new ClusterClock(date, 0, 0, date)
        : advancedTo(Math.max(millis, date));
  }

  /** Returns the clock after a log entry that has only a date. */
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
}
