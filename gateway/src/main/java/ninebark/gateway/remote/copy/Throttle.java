package ninebark.gateway.remote.copy;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Limits the bytes per second that all copies together read. Threads: safe. */
public final class Throttle {
  /** Longest unused time that later reads may catch up with. */
  private static final long MAX_CREDIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final LongSupplier bytesPerSecond;
  private long nextNanos = System.nanoTime();

  /**
   * @param bytesPerSecond 0 for no limit
   */
  public Throttle(long bytesPerSecond) {
    this(() -> bytesPerSecond);
  }

  /**
   * @param bytesPerSecond returns the limit that applies now; 0 for none
   */
  public Throttle(LongSupplier bytesPerSecond) {
    this.bytesPerSecond = bytesPerSecond;
  }

  /** Waits until the bytes that were read fit the limit. */
  public void await(long bytes) throws InterruptedException {
    long limit = bytesPerSecond.getAsLong();
    if (limit == 0) {
      return;
    }
    long delay;
    synchronized (this) {
      long now = System.nanoTime();
      nextNanos =
          Math.max(nextNanos, now - MAX_CREDIT_NANOS)
              + (long) (bytes * (TimeUnit.SECONDS.toNanos(1) / (double) limit));
      delay = nextNanos - now;
    }
    if (delay > 0) {
      TimeUnit.NANOSECONDS.sleep(delay);
    }
  }
}
