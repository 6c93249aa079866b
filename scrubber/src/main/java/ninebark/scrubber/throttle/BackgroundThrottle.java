package ninebark.scrubber.throttle;

/**
 * Limits background work to a share of the time. After some work it pauses; because the work takes
 * longer while clients use the disks, so does the pause.
 */
public final class BackgroundThrottle {
  private BackgroundThrottle() {}

  /**
   * Returns how long to pause after some work.
   *
   * @param percent the share of the time that may be worked, 1 to 100
   */
  public static long pauseNanos(long workedNanos, int percent) {
    return (long) ((double) workedNanos * (100 - percent) / percent);
  }
}
