package ninebark.metadata.ratis;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.AwaitForSignal;

/**
 * A signal that is kept until its thread waits. Ratis' own signal is lost if it comes just before
 * the wait, so the thread that applies entries looks for new ones ten times a second. With this
 * signal, each wait that finds nothing doubles the next one.
 *
 * <p>Threads: one waits, and any may signal.
 */
final class KeptSignal extends AwaitForSignal {
  private static final int MAX_FACTOR = 100;

  private final Semaphore signals = new Semaphore(0);
  private int factor = 1;

  KeptSignal() {
    super("updater");
  }

  @Override
  public boolean await(long time, TimeUnit unit) throws InterruptedException {
    boolean isSignalled = signals.tryAcquire(time * factor, unit);
    signals.drainPermits();
    factor = isSignalled ? 1 : Math.min(MAX_FACTOR, 2 * factor);
    return isSignalled;
  }

  @Override
  public void signal() {
    signals.release();
  }
}
