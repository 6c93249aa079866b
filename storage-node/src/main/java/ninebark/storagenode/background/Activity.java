package ninebark.storagenode.background;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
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
 * #SETTLING_TIME} afterwards. Its workers then run at their own intervals. Otherwise it is
 * <em>idle</em>, and a worker runs a round only after a change, at a due time that it has named,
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

  /** The time between two checks of an idle process, which find faults that send no signal. */
  public static final Duration CHECK_INTERVAL = Duration.ofHours(1);

  /**
   * The time between two questions to a peer while the process is idle. Such questions touch no
   * drive.
   */
  public static final Duration PEER_INTERVAL = Duration.ofSeconds(30);

  private final long startNanos = System.nanoTime();
  private final AtomicInteger demandCount = new AtomicInteger();
  private final AtomicLong changeCount = new AtomicLong();
  private final Queue<Thread> waiting = new ConcurrentLinkedQueue<>();
  private final Duration settlingTime;
  private final AtomicLong lastDemandNanos = new AtomicLong();
  private volatile Optional<IdlePeriod> lastIdlePeriod = Optional.empty();
  private volatile boolean letsDrivesSleep;

  /** The time from the last demand before an idle period to the demand that has ended it. */
  private record IdlePeriod(long fromNanos, long untilNanos) {}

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

  /** Returns an activity that is never idle, for parts that run outside a server. */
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
    noteDemand();
    demandCount.incrementAndGet();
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
    long before = lastDemandNanos.get();
    if (isIdle()) {
      lastIdlePeriod = Optional.of(new IdlePeriod(before, elapsedNanos()));
    }
    long ageNanos = time.compareTo(settlingTime) < 0 ? settlingTime.minus(time).toNanos() : 0;
    lastDemandNanos.accumulateAndGet(elapsedNanos() - ageNanos, Math::max);
    noteChange();
  }

  /** Returns the time until the process becomes idle, unless it gets further demand. */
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

  public boolean isIdle() {
    return demandCount.get() == 0 && awakeTime().isZero();
  }

  /**
   * Sets whether the owner wants the drives left alone while the process is idle, before the
   * workers start.
   */
  public void letDrivesSleep(boolean maySleep) {
    letsDrivesSleep = maySleep;
  }

  public boolean letsDrivesSleep() {
    return letsDrivesSleep;
  }

  /** Returns true if the process is idle, and its drives may have spun down. */
  public boolean isAsleep() {
    return letsDrivesSleep && isIdle();
  }

  /**
   * Returns a time as it counts for regular work that wakes the drives. While they sleep, it is the
   * beginning of its day in UTC, so that all such work becomes due together, once a day.
   */
  public Instant forSchedule(Instant time) {
    return isAsleep() ? time.truncatedTo(ChronoUnit.DAYS) : time;
  }

  /**
   * Returns for how long something that was up to date a while ago may have been outdated. Clients
   * change nothing during an idle period, so the time until the end of that period does not count.
   *
   * @return zero if the process is idle, and has had no demand within this age
   */
  public Duration withoutIdlePeriod(Duration age) {
    long now = elapsedNanos();
    var period =
        isIdle() ? Optional.of(new IdlePeriod(lastDemandNanos.get(), now)) : lastIdlePeriod;
    return period
        .filter(last -> age.compareTo(Duration.ofNanos(now - last.fromNanos)) <= 0)
        .map(last -> Duration.ofNanos(now - last.untilNanos))
        .filter(awake -> awake.compareTo(age) < 0)
        .orElse(age);
  }

  /** A check has a second round, which notices the probes of the first that have not returned. */
  private static Duration untilCheck(long elapsedNanos) {
    long sinceCheck = elapsedNanos % CHECK_INTERVAL.toNanos();
    return (sinceCheck < SETTLING_TIME.toNanos() ? SETTLING_TIME : CHECK_INTERVAL)
        .minusNanos(sinceCheck);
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
    private long seenCheckCount;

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

    /**
     * Returns when there is a reason for the next round; at once while the process is awake.
     *
     * @return true if that round should probe, because the process is awake or a check has begun
     */
    public boolean await(Activity activity) throws InterruptedException {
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
      boolean isAwake = !activity.isIdle();
      long now = activity.elapsedNanos();
      dueIn(isAwake ? Duration.ZERO : untilCheck(now));
      long checkCount = seenCheckCount;
      seenCheckCount = now / CHECK_INTERVAL.toNanos();
      return isAwake || seenCheckCount != checkCount;
    }

    private long nanosToWait(Activity activity) {
      return activity.changeCount.get() == seenChangeCount
          ? dueNanos.get() - (System.nanoTime() - startNanos)
          : 0;
    }
  }
}
