package ninebark.storagenode.failure;

import java.time.Duration;

/**
 * The time for which a drive, a machine or a leader is avoided after a fault. It doubles with each
 * relapse.
 *
 * <p>Threads: safe. The arguments are readings of {@link System#nanoTime}.
 */
public final class Probation {
  private final long firstNanos;
  private final long longestNanos;
  private long lengthNanos;
  private long endNanos;

  /**
   * @param longest the limit of the time. A fault that comes so long after its end is no relapse
   */
  public Probation(Duration first, Duration longest) {
    firstNanos = first.toNanos();
    longestNanos = Math.max(firstNanos, longest.toNanos());
  }

  public synchronized boolean isRunning(long now) {
    return lengthNanos > 0 && now - endNanos < 0;
  }

  /** Returns true while it runs, and for as long as a further fault would be a relapse. */
  public boolean isRecent(long now) {
    return isRunning(now - longestNanos);
  }

  public synchronized boolean hasRelapsed() {
    return lengthNanos > firstNanos;
  }

  /** Notes a fault, which has no effect while the time runs. */
  public synchronized void start(long now) {
    if (!isRunning(now)) {
      lengthNanos = isRecent(now) ? Math.min(2 * lengthNanos, longestNanos) : firstNanos;
      endNanos = now + lengthNanos;
    }
  }

  /** Notes a fault. While the time runs, that makes the same time begin again. */
  public synchronized void restart(long now) {
    start(now);
    endNanos = now + lengthNanos;
  }

  /** Notes that the fault lasts, so that at least the time of a first fault remains. */
  public synchronized void prolong(long now) {
    endNanos = now + Math.max(endNanos - now, firstNanos);
  }
}
