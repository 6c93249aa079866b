package ninebark.deploy.cluster;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.storagenode.fixture.Pace;

/**
 * Measures how long the machine runs no program, such as a virtual machine that is paused. Such a
 * time says nothing about the store.
 */
final class Standstill implements AutoCloseable {
  private static final long TICK_NANOS = 10_000_000;

  private final AtomicLong nanos = new AtomicLong();
  private final Thread clock;

  private Standstill() {
    clock = Thread.ofPlatform().daemon().unstarted(this::measure);
  }

  static Standstill measured() {
    var standstill = new Standstill();
    standstill.clock.start();
    return standstill;
  }

  private void measure() {
    long last = System.nanoTime();
    while (!Thread.currentThread().isInterrupted()) {
      Pace.pause(Duration.ofNanos(TICK_NANOS));
      long now = System.nanoTime();
      nanos.addAndGet(Math.max(0, now - last - 2 * TICK_NANOS));
      last = now;
    }
  }

  /** Returns the sum since the start. */
  Duration total() {
    return Duration.ofNanos(nanos.get());
  }

  @Override
  public void close() {
    clock.interrupt();
  }
}
