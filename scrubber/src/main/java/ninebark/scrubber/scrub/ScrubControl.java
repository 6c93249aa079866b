package ninebark.scrubber.scrub;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import ninebark.storagenode.background.Activity;

/**
 * The operator's commands for scrubbing and the consistency check: start, pause and resume; and the
 * end of the process. Workers wait here, so that a command or the end wakes them.
 *
 * <p>Threads: safe.
 */
public final class ScrubControl {
  private final InstantSource clock;
  private final Activity activity;
  private final BooleanSupplier isBackgroundLeader;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private Optional<Instant> pausedUntil = Optional.empty();
  private int starts;
  private boolean closed;

  /**
   * @param isBackgroundLeader true while this process is the background leader
   */
  public ScrubControl(InstantSource clock, BooleanSupplier isBackgroundLeader, Activity activity) {
    this.activity = activity;
    this.clock = clock;
    this.isBackgroundLeader = isBackgroundLeader;
  }

  /** Returns when the pause ends, empty if there is none. */
  Optional<Instant> pausedUntil() {
    return locked(() -> pausedUntil.filter(until -> clock.instant().isBefore(until)));
  }

  /** Returns true during a pause, and while another process is the background leader. */
  public boolean isSuspended() {
    return pausedUntil().isPresent() || !isBackgroundLeader.getAsBoolean();
  }

  public boolean isBackgroundLeader() {
    return isBackgroundLeader.getAsBoolean();
  }

  void pauseUntil(Instant until) {
    change(() -> pausedUntil = Optional.of(until));
  }

  void resume() {
    change(() -> pausedUntil = Optional.empty());
  }

  /** Ends a pause and requests a pass at once. */
  void start() {
    change(() -> {
      pausedUntil = Optional.empty();
      starts++;
    });
  }

  /** Returns how many passes were requested. */
  public int starts() {
    return locked(() -> starts);
  }

  void close() {
    change(() -> closed = true);
  }

  boolean isClosed() {
    return locked(() -> closed);
  }

  private <T> T locked(Supplier<T> reading) {
    lock.lock();
    try {
      return reading.get();
    } finally {
      lock.unlock();
    }
  }

  private void change(Runnable change) {
    lock.lock();
    try {
      change.run();
      changed.signalAll();
      activity.noteDemand();
    } finally {
      lock.unlock();
    }
  }

  Activity activity() {
    return activity;
  }

  /** Waits like the next method, and then until the process has a reason for another round. */
  boolean await(Duration time, Activity.Watch watch) throws InterruptedException {
    await(time);
    return watch.await(activity);
  }

  /** Waits for this time, or until a pass is requested or the process ends. */
  public void await(Duration time) throws InterruptedException {
    lock.lockInterruptibly();
    try {
      int startsBefore = starts;
      long left = time.toNanos();
      while (left > 0 && !closed && starts == startsBefore) {
        left = changed.awaitNanos(left);
      }
    } finally {
      lock.unlock();
    }
  }
}
