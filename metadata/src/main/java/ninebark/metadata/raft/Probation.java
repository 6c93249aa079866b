package ninebark.metadata.raft;

import java.time.Duration;

/**
 * A waiting time after a fault, which doubles with each relapse.
 *
 * <p>Threads: one. The arguments are readings of {@link System#nanoTime}.
 */
final class Probation {
  /** The longest wait as a multiple of the first. After so long without a fault, none counts. */
  private static final int MAX_FACTOR = 32;

  private final long firstNanos;
  private long lengthNanos;
  private long endNanos;

  Probation(Duration first) {
    firstNanos = first.toNanos();
  }

  boolean isRunning(long now) {
    return lengthNanos > 0 && now - endNanos < 0;
  }

  /** Notes a fault. During the waiting time, that only makes the same time begin again. */
  void restart(long now) {
    if (!isRunning(now)) {
      long longest = MAX_FACTOR * firstNanos;
      lengthNanos = Math.clamp(now - endNanos < longest ? 2 * lengthNanos : 0, firstNanos, longest);
    }
    endNanos = now + lengthNanos;
  }
}
