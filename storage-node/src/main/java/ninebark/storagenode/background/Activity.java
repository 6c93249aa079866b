package ninebark.storagenode.background;

import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Tells the workers of a process whether there can be anything to do, and lets them wait until
 * there is.
 *
 * <p>A process is <em>awake</em> while it has demand, such as a request or a repair, and for {@link
 * #SETTLING_TIME} afterwards. Its workers then run at their own intervals. Otherwise it
 * <em>rests</em>, and a worker runs a round only after a change, at a due time that it has named,
 * and in the hourly check, which all workers share.
 *
 * <p>A worker does not say which changes concern it, so it cannot forget one. The few entrances of
 * a process report all changes here, and each is followed by a round of every worker. A change does
 * not keep the process awake, so the rounds end as soon as no worker writes any more.
 *
 * <p>Threads: safe for any number; only {@link Watch#await} blocks.
 */
public final class Activity {
  /** Longer than the timeouts after which a request's drive or peer counts as failed. */
  public static final Duration SETTLING_TIME = Duration.ofMinutes(1);

  /** The time between two checks of a resting process, which find faults that send no signal. */
  public static final Duration CHECK_INTERVAL = Duration.ofHours(1);

  /** The time between two questions to a peer at rest. Such questions touch no drive. */
  public static final Duration PEER_INTERVAL = Duration.ofSeconds(15);

  private final long startNanos = System.nanoTime();
  private final AtomicInteger demandCount = new AtomicInteger();
  private final AtomicLong changeCount = new AtomicLong();
  private final Queue<Thread> waiting = new ConcurrentLinkedQueue<>();
  private final Duration settlingTime;
  private final AtomicLong lastDemandNanos = new AtomicLong();

  /** Work in progress, which keeps the process awake. It must be closed exactly once. */
  public interface Demand extends AutoCloseable {
    @Override
    void close();
  }

  /** Creates the activity of a process that has just started, and is therefore awake. */
  public Activity() {
    this(SETTLING_TIME);
  }

  public Activity(Duration settlingTime) {
    this.settlingTime = settlingTime;
  }

  /** Returns an activity that never rests, for parts that run outside a server. */
  public static Activity constant() {
    var activity = new Activity();
    var _ = activity.begin();
    return activity;
  }

  private long elapsedNanos() {
    return System.nanoTime() - startNanos;
  }

  /** Keeps the process awake until the result is closed, and for the settling time afterwards. */
  public Demand begin() {
    demandCount.incrementAndGet();
    noteChange();
    return () -> {
      noteDemand();
      demandCount.decrementAndGet();
    };
  }

  /** Keeps the process awake for the settling time. */
  public void noteDemand() {
    stayAwake(settlingTime);
  }

  /** Keeps the process awake for the rest of a settling time that has begun in another process. */
  public void stayAwake(Duration time) {
    long ageNanos = time.compareTo(settlingTime) < 0 ? settlingTime.minus(time).toNanos() : 0;
    lastDemandNanos.accumulateAndGet(elapsedNanos() - ageNanos, Math::max);
    noteChange();
  }

  /** Returns the time until the process rests, unless it gets further demand. */
  public Duration awakeTime() {
    long ageNanos = demandCount.get() > 0 ? 0 : elapsedNanos() - lastDemandNanos.get();
    return Duration.ofNanos(Math.max(0, settlingTime.toNanos() - ageNanos));
  }

  /** Gives each worker one more round. The change must already be visible to them. */
  public void noteChange() {
    changeCount.incrementAndGet();
    for (var thread = waiting.poll(); thread != null; thread = waiting.poll()) {
      LockSupport.unpark(thread);
    }
  }

  public boolean isResting() {
    return demandCount.get() == 0 && awakeTime().isZero();
  }

  /**
   * The waiting of one worker. Most workers use it through {@link BackgroundLoop}.
   *
   * <p>Threads: one awaits, and any may name due times. Invariant: whatever happens after {@link
   * #await} has returned makes its next call return, so no wake-up is lost during a round.
   */
  public static final class Watch {
    private final long startNanos = System.nanoTime();

    /** Counted from the start of this watch. The first round is due at once. */
    private final AtomicLong dueNanos = new AtomicLong();

    private volatile Thread waiter;
    private long seenChangeCount;

    /** Asks for a round after this time at the latest. The next round cancels the request. */
    public void dueIn(Duration delay) {
      // The hourly check comes earlier than any longer delay.
      if (delay.compareTo(CHECK_INTERVAL) <= 0) {
        long due = System.nanoTime() - startNanos + (delay.isNegative() ? 0 : delay.toNanos());
        if (due < dueNanos.getAndAccumulate(due, Math::min)) {
          LockSupport.unpark(waiter);
        }
      }
    }

    /** Returns when there is a reason for the next round; at once while the process is awake. */
    public void await(Activity activity) throws InterruptedException {
      while (nanosToWait(activity) > 0) {
        waiter = Thread.currentThread();
        activity.waiting.add(waiter);
        // This second look sees all that has happened before the thread could be woken.
        LockSupport.parkNanos(this, nanosToWait(activity));
        activity.waiting.remove(waiter);
        waiter = null;
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
      }
      dueNanos.set(Long.MAX_VALUE);
      seenChangeCount = activity.changeCount.get();
      dueIn(
          activity.isResting()
              ? CHECK_INTERVAL.minusNanos(activity.elapsedNanos() % CHECK_INTERVAL.toNanos())
              : Duration.ZERO);
    }

    private long nanosToWait(Activity activity) {
      return activity.changeCount.get() == seenChangeCount
          ? dueNanos.get() - (System.nanoTime() - startNanos)
          : 0;
    }
  }
}
