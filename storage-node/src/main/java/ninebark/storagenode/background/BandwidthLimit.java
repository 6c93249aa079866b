package ninebark.storagenode.background;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.DoubleSupplier;

/** Limits the bytes per second that several threads together copy. Threads: safe. */
public final class BandwidthLimit {
  /** Longest unused time that later copies may catch up with. */
  private static final long MAX_CREDIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final DoubleSupplier bytesPerSecond;
  private final AtomicLong nextNanos = new AtomicLong(System.nanoTime());

  /**
   * @param bytesPerSecond 0 for no limit
   */
  public BandwidthLimit(long bytesPerSecond) {
    this(() -> (double) bytesPerSecond);
  }

  /**
   * @param bytesPerSecond returns the limit that applies now; 0 for none
   */
  public BandwidthLimit(DoubleSupplier bytesPerSecond) {
    this.bytesPerSecond = bytesPerSecond;
  }

  /** Waits until these bytes fit the limit. */
  public void await(long bytes) throws InterruptedException {
    double limit = bytesPerSecond.getAsDouble();
    if (limit == 0) {
      return;
    }
    long nanos = (long) (bytes * 1e9 / limit);
    long now = System.nanoTime();
    long until =
        nextNanos.updateAndGet(previous -> Math.max(previous, now - MAX_CREDIT_NANOS) + nanos);
    for (long remaining = until - now; remaining > 0; remaining = until - System.nanoTime()) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      LockSupport.parkNanos(remaining);
    }
  }
}
