package ninebark.storagenode;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A semaphore that serves its clients in turn, like {@link FairQueue}.
 *
 * <p>Threads: safe for any number.
 */
public final class FairSemaphore {
  private final ReentrantLock lock = new ReentrantLock();

  private final FairQueue<Waiter> waiters = new FairQueue<>();

  private final long permitCount;
  private long freeCount;

  private static final class Waiter {
    final Thread thread = Thread.currentThread();
    final long permits;
    final long sinceNanos = System.nanoTime();
    volatile boolean granted;

    Waiter(long permits) {
      this.permits = permits;
    }
  }

  public FairSemaphore(long permitCount) {
    this.permitCount = permitCount;
    freeCount = permitCount;
  }

  /** Waits until its client's turn comes and the permits are free. */
  public void acquire(long permits) throws InterruptedException {
    acquire(ClientId.current(), permits);
  }

  /** Waits for the turn of another client than that of this thread. */
  public void acquire(ClientId client, long permits) throws InterruptedException {
    if (permits > permitCount) {
      throw new IllegalArgumentException(
          permits + " permits requested, the semaphore has " + permitCount);
    }
    if (tryAcquire(permits)) {
      return;
    }
    var waiter = new Waiter(permits);
    lock.lock();
    try {
      waiters.add(client, waiter);
      grant();
    } finally {
      lock.unlock();
    }
    while (!waiter.granted) {
      LockSupport.park(this);
      if (Thread.interrupted()) {
        cancel(client, waiter);
        throw new InterruptedException();
      }
    }
  }

  /** Waits in spite of interrupts; the thread is marked as interrupted afterwards. */
  public void acquireUninterruptibly(long permits) {
    var _ =
        Uninterruptibly.await(() -> {
          acquire(permits);
          return permits;
        });
  }

  /** Takes permits if they are free and no request waits. */
  public boolean tryAcquire(long permits) {
    lock.lock();
    try {
      if (!waiters.isEmpty() || permits > freeCount) {
        return false;
      }
      freeCount -= permits;
      return true;
    } finally {
      lock.unlock();
    }
  }

  public void release(long permits) {
    lock.lock();
    try {
      freeCount += permits;
      grant();
    } finally {
      lock.unlock();
    }
  }

  public boolean hasWaiters() {
    lock.lock();
    try {
      return !waiters.isEmpty();
    } finally {
      lock.unlock();
    }
  }

  /** Returns for how long the oldest request of a client has waited; zero if it has none. */
  public Duration longestWait(ClientId client) {
    lock.lock();
    try {
      return Duration.ofNanos(
          waiters.oldest(client).map(oldest -> System.nanoTime() - oldest.sinceNanos).orElse(0L));
    } finally {
      lock.unlock();
    }
  }

  public long acquiredCount() {
    lock.lock();
    try {
      return permitCount - freeCount;
    } finally {
      lock.unlock();
    }
  }

  private void cancel(ClientId client, Waiter waiter) {
    lock.lock();
    try {
      if (waiter.granted) {
        freeCount += waiter.permits;
      } else {
        waiters.remove(client, waiter);
      }
      grant();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Serves requests strictly in turn: the next one blocks the others until enough permits are free.
   * Otherwise large requests would starve.
   */
  private void grant() {
    while (!waiters.isEmpty()) {
      if (waiters.peek().permits > freeCount) {
        return;
      }
      var first = waiters.remove();
      freeCount -= first.permits;
      first.granted = true;
      LockSupport.unpark(first.thread);
    }
  }
}
