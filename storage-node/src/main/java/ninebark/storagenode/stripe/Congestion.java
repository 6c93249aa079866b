package ninebark.storagenode.stripe;

import java.time.Duration;

/**
 * Recognizes an overloaded store by the median time of the requests to all drives.
 *
 * <p>Under overload, queues form now at one machine and now at another, so healthy drives differ by
 * a factor of ten. Avoiding one would only add reconstructions and repairs to the load. A single
 * sick part hardly moves the median, and if it becomes the bottleneck, the other drives get faster.
 *
 * <p>Queues take time to drain, so the store counts as congested for nearly as long again as the
 * median has been high, up to a limit.
 *
 * <p>Threads: safe. Times are those of {@link System#nanoTime}.
 */
final class Congestion {
  /** The median above which the store is congested, as a share of the time that is allowed. */
  private static final double HIGH_SHARE = 0.2;

  /** A shorter burst, such as the requests that have waited for an election, is no overload. */
  private static final long MIN_NANOS = Duration.ofSeconds(4).toNanos();

  private static final long MAX_DRAIN_NANOS = Duration.ofSeconds(15).toNanos();

  /** A longer time between two requests says nothing about the load in between. */
  private static final long MAX_GAP_NANOS = Duration.ofMillis(500).toNanos();

  /** An estimate that stays near the threshold, so that some dozen requests can move it across. */
  private final MedianEstimate medianShare =
      new MedianEstimate(HIGH_SHARE / 4, HIGH_SHARE / 4, HIGH_SHARE * 2);

  private long lastNanos;
  private long leftNanos;

  /**
   * Notes a request that has succeeded.
   *
   * @param share its duration, divided by the shortest time after which it would have been late
   */
  synchronized void add(double share, long now) {
    medianShare.add(share);
    long passed = Math.max(0, now - lastNanos);
    long gained = medianShare.value() > HIGH_SHARE ? 2 * Math.min(passed, MAX_GAP_NANOS) : 0;
    leftNanos = Math.clamp(leftNanos - passed + gained, 0, MAX_DRAIN_NANOS);
    lastNanos = now;
  }

  synchronized boolean isPresent(long now) {
    return leftNanos - Math.max(0, now - lastNanos) > MIN_NANOS;
  }
}
