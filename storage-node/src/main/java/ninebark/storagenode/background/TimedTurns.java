package ninebark.storagenode.background;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import ninebark.storagenode.Deadline;

/**
 * Gives turns to the buckets of a worker, so that no bucket's work holds up that of the others.
 *
 * <p>Turns normally follow each other, and each should end at its deadline. But some work cannot
 * stop half way, such as the copy of a huge object. So each turn has a thread, and a turn that is
 * overdue goes on beside the turns of the next buckets.
 *
 * <p>Threads: one gives the turns.
 *
 * @param <K> identifies a bucket
 */
public final class TimedTurns<K> implements AutoCloseable {
  /** The usual length of a turn. */
  public static final Duration LENGTH = Duration.ofSeconds(1);

  /** Bounds the memory and threads of overdue turns. A further turn waits until one has ended. */
  private static final int MAX_AT_ONCE = 8;

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

  private final Map<K, Thread> running = new ConcurrentHashMap<>();
  private final Semaphore free = new Semaphore(MAX_AT_ONCE);
  private final AtomicReference<Exception> failure = new AtomicReference<>();

  /** The work of one bucket. */
  public interface Turn {
    void run(Deadline end) throws IOException;
  }

  /**
   * Runs a turn until it ends or is overdue. It skips a bucket whose last turn is still running.
   *
   * @throws IOException if this turn or an overdue turn has failed
   */
  public void give(K bucket, Duration length, Turn turn) throws IOException {
    if (running.containsKey(bucket)) {
      return;
    }
    try {
      free.acquire();
    } catch (InterruptedException _) {
      throw interrupted();
    }
    var end = Deadline.after(length);
    var thread =
        Thread.ofVirtual()
            .name(Thread.currentThread().getName())
            .unstarted(() -> run(bucket, turn, end));
    running.put(bucket, thread);
    thread.start();
    await(List.of(thread), end);
  }

  private void run(K bucket, Turn turn, Deadline end) {
    try {
      turn.run(end);
    } catch (IOException | RuntimeException cause) {
      failure.compareAndSet(null, cause);
    } finally {
      running.remove(bucket);
      free.release();
    }
  }

  /** Waits up to this time for the overdue turns, and returns true if some are still running. */
  public boolean awaitOverdue(Duration time) throws IOException {
    await(List.copyOf(running.values()), Deadline.after(time));
    return !running.isEmpty();
  }

  private void await(List<Thread> turns, Deadline end) throws IOException {
    if (!join(turns, end)) {
      throw interrupted();
    }
    switch (failure.getAndSet(null)) {
      case null -> {}
      case IOException expected -> throw expected;
      case Exception bug -> throw (RuntimeException) bug;
    }
  }

  /** Returns false if the caller was interrupted. */
  private static boolean join(List<Thread> turns, Deadline end) {
    try {
      for (var turn : turns) {
        boolean _ = turn.join(end.left());
      }
      return true;
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private static InterruptedIOException interrupted() {
    Thread.currentThread().interrupt();
    return new InterruptedIOException("interrupted while waiting for the turn of a bucket");
  }

  /** Interrupts the running turns, and waits for them unless their device does not respond. */
  @Override
  public void close() {
    var turns = List.copyOf(running.values());
    // An interrupt lasts until the device that the turn uses has responded.
    turns.forEach(turn -> Thread.ofPlatform().daemon().name("interrupter").start(turn::interrupt));
    boolean _ = join(turns, Deadline.after(CLOSE_TIMEOUT));
  }
}
