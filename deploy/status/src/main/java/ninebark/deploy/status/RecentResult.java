package ninebark.deploy.status;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import ninebark.storagenode.Deadline;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The result of a call that may hang, for a caller that must not. The call runs on demand, on a
 * thread of its own. If it is late, callers get the previous result.
 *
 * <p>Threads: safe. Invariant: at most one call runs, however many callers ask.
 */
public final class RecentResult<T> {
  private static final Logger LOG = LoggerFactory.getLogger(RecentResult.class);

  private final Duration maxAge;
  private final Supplier<T> source;
  private Optional<Call> newest = Optional.empty();
  private volatile Optional<T> result = Optional.empty();

  private record Call(long beganNanos, CountDownLatch end) {
    boolean isRunning() {
      return end.getCount() > 0;
    }
  }

  /**
   * @param maxAge the time for which a result is reused, from the beginning of its call
   */
  public RecentResult(Duration maxAge, Supplier<T> source) {
    this.maxAge = maxAge;
    this.source = source;
  }

  /**
   * Returns the newest result; empty if no call has returned yet.
   *
   * @param timeout counts from the beginning of a call, so a call that hangs delays only its first
   *     callers
   */
  public Optional<T> get(Duration timeout) {
    long oldestNanos = System.nanoTime() - maxAge.toNanos();
    try {
      while (true) {
        var call = runningOrBegunSince(oldestNanos);
        var left = new Deadline(call.beganNanos + timeout.toNanos()).left();
        if (!call.end.await(left.toNanos(), TimeUnit.NANOSECONDS)
            || call.beganNanos - oldestNanos >= 0) {
          return result;
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return result;
    }
  }

  /** Returns the result like {@link #get}, but nothing instead of a previous result. */
  public Optional<T> getFresh(Duration timeout) {
    return get(timeout).filter(_ -> runningTime().compareTo(timeout) < 0);
  }

  /**
   * Returns the newest result like {@link #get}, but waits for the first call however long it
   * takes. A second call beside it could overtake it, and later callers would get the older result.
   */
  public T getOrAwaitFirst(Duration timeout) {
    long askedNanos = System.nanoTime();
    if (get(timeout).isEmpty()) {
      try {
        runningOrBegunSince(askedNanos).end.await();
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }
    // If the call has failed, its repetition gives the caller the exception.
    return result.orElseGet(source);
  }

  /** Returns for how long the present call has been running; zero if there is none. */
  public synchronized Duration runningTime() {
    return newest
        .filter(Call::isRunning)
        .map(call -> Duration.ofNanos(System.nanoTime() - call.beganNanos))
        .orElse(Duration.ZERO);
  }

  private synchronized Call runningOrBegunSince(long nanos) {
    if (newest.filter(call -> call.isRunning() || call.beganNanos - nanos >= 0).isEmpty()) {
      var call = new Call(System.nanoTime(), new CountDownLatch(1));
      newest = Optional.of(call);
      Thread.ofVirtual().name(Thread.currentThread().getName()).start(() -> run(call));
    }
    return newest.orElseThrow();
  }

  private void run(Call call) {
    try {
      result = Optional.of(source.get());
    } catch (RuntimeException bug) {
      result = Optional.empty();
      LOG.error("internal error while reading the state of the store", bug);
    } finally {
      call.end.countDown();
    }
  }
}
