package ninebark.scrubber.scrub;

import java.time.Duration;
import java.time.Instant;
import ninebark.scrubber.state.ScrubProgress;
import ninebark.storagenode.background.Backlog;

/**
 * The read rate of a disk's scrub: high enough that the pass ends within its interval, and higher
 * only while clients are idle.
 *
 * <p>Threads: safe; it has no state.
 */
final class ScrubRate {
  /** Shortest time in which a late pass catches up; a shorter one would overload the disk. */
  private static final Duration MIN_CATCH_UP = Duration.ofHours(1);

  private final long ceiling;

  ScrubRate(long ceilingBytesPerSecond) {
    ceiling = ceilingBytesPerSecond;
  }

  /** Returns the lowest rate at which the pass ends in time, in bytes per second. */
  static double floor(ScrubProgress progress, long heldBytes, Duration interval, Instant now) {
    var shortest = MIN_CATCH_UP.compareTo(interval) < 0 ? MIN_CATCH_UP : interval;
    var left = Duration.between(now, progress.began().plus(interval));
    if (left.compareTo(shortest) < 0) {
      left = shortest;
    }
    double remaining = Math.max(0, heldBytes - progress.bytes());
    return Math.max(heldBytes / seconds(interval), remaining / seconds(left));
  }

  double bytesPerSecond(
      ScrubProgress progress,
      long heldBytes,
      Duration interval,
      Instant now,
      boolean clientsAreBusy) {
    double floor = floor(progress, heldBytes, interval, now);
    return clientsAreBusy ? floor : Math.max(floor, (double) ceiling);
  }

  /**
   * Returns the share of a disk's time that a pass may take from busy clients. It is at its maximum
   * before the pass has used up the time that its interval leaves for the containers.
   *
   * @param behind how long ago the pass should have been where it is, with its interval as the
   *     allowed time
   */
  static int busySharePercent(Backlog behind) {
    long reserveMillis = behind.allowedMillis() * (100 - ScrubSpeed.SHARDS_PERCENT) / 100;
    return new Backlog(behind.ageMillis(), reserveMillis)
        .sharePercent(ScrubConfig.BUSY_SHARE_PERCENT, ScrubConfig.LATE_SHARE_PERCENT);
  }

  /** Returns how long a read of so many bytes takes at this rate. */
  static Duration due(long bytes, double bytesPerSecond) {
    double seconds = bytes / Math.max(1e-3, bytesPerSecond);
    return Duration.ofNanos((long) (Math.min(seconds, 1e9) * 1e9));
  }

  /** Returns when the pass ends at this rate. */
  static Instant finish(
      ScrubProgress progress, long heldBytes, double bytesPerSecond, Instant now) {
    double remaining = Math.max(0, heldBytes - progress.bytes());
    double seconds = remaining / Math.max(1, bytesPerSecond);
    return now.plusSeconds((long) Math.min(seconds, 1e9));
  }

  private static double seconds(Duration time) {
    return Math.max(1, time.toMillis() / 1000.0);
  }
}
