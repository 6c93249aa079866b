package ninebark.deploy.simulation.consensus;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Stops threads between two calls, for a moment or for longer than an election takes.
 *
 * <p>Each schedule chooses a few of the points that {@link ExplorerAgent} has inserted, like
 * FoundationDB's BUGGIFY. The more often a point is passed, the less likely it stops a thread, so
 * that the rare paths get most of the attention.
 *
 * <p>A third of the schedules choose only points before locks, where most races between a check and
 * an action lie, and another third choose one kind of thread. In both cases, a thread waits while
 * an election or a snapshot changes its replica.
 */
final class Preemptions {
  private static final Duration LONGEST = Duration.ofSeconds(3);

  /** A thread that passes so many points without waiting is polling, so time must go on. */
  private static final int MAX_STEP_PASSES = 2000;

  private static final List<String> THREADS =
      List.of("StateMachineUpdater", "LeaderElection", "FollowerState", "LeaderStateImpl");

  private final Schedule schedule;
  private final int salt;
  private final boolean awaitsChanges;

  /** If present, only this kind of thread stops: at all its locks, and at a share of its calls. */
  private final Optional<String> thread;

  /** One of so many points is chosen. */
  private final int share;

  private final Map<String, Integer> passCounts = new HashMap<>();
  private boolean isEnabled;
  private final Set<Thread> checking = new HashSet<>();
  private long stepNanos;
  private int stepPassCount;

  Preemptions(Schedule schedule) {
    this.schedule = schedule;
    salt = schedule.random.nextInt() | 1;
    awaitsChanges = schedule.random.nextInt(3) > 0;
    thread =
        Optional.of(schedule.any(THREADS))
            .filter(_ -> awaitsChanges && schedule.random.nextBoolean());
    share = awaitsChanges ? 4 << schedule.random.nextInt(2) : 16 << schedule.random.nextInt(4);
  }

  void start() {
    isEnabled = true;
  }

  void end() {
    isEnabled = false;
  }

  /** Reads the state of a replica for a check, which must not be preempted. */
  <T> T without(Supplier<T> read) {
    boolean isOutermost = checking.add(Thread.currentThread());
    try {
      return read.get();
    } finally {
      if (isOutermost) {
        checking.remove(Thread.currentThread());
      }
    }
  }

  void pass(String point, boolean isBeforeLock) {
    if (!checking.isEmpty() && checking.contains(Thread.currentThread())) {
      return;
    }
    stepPassCount = stepNanos == schedule.scheduler.nanoTime() ? stepPassCount + 1 : 0;
    stepNanos = schedule.scheduler.nanoTime();
    if (stepPassCount > MAX_STEP_PASSES) {
      schedule.sleep(Duration.ofMillis(20));
    }
    if (!isEnabled || !isChosen(point, isBeforeLock)) {
      return;
    }
    int passCount = passCounts.merge(point, 1, Integer::sum);
    if (awaitsChanges) {
      long odds = 4 + (long) passCount * passCount / 4;
      // Nothing can change a replica while this thread holds its lock.
      if (schedule.random.nextLong(odds) == 0
          && schedule.machine().replicas.values().stream().noneMatch(Thread::holdsLock)) {
        stopForChange(point);
      }
    } else if (schedule.random.nextInt(passCount + 5) < 2) {
      var time = schedule.upTo(LONGEST);
      schedule.log("{} stops for {} ms in {}", schedule.machine(), time.toMillis(), point);
      if (time.toMillis() > 50) {
        schedule.faults.notice(Nemesis.Moment.PREEMPTION, schedule.machine());
      }
      var woken = new CompletableFuture<Void>();
      schedule.faults.within(time, () -> woken.complete(null));
      woken.join();
    }
  }

  private boolean isChosen(String point, boolean isBeforeLock) {
    boolean isInShare = ((point.hashCode() * salt) >>> 16 & (share - 1)) == 0;
    return thread.isPresent()
        ? (isBeforeLock || isInShare) && Thread.currentThread().getName().contains(thread.get())
        : isInShare && (isBeforeLock || !awaitsChanges);
  }

  private void stopForChange(String point) {
    schedule.log("{} stops for a change in {}", schedule.machine(), point);
    schedule.count("long stops");
    var woken = new CompletableFuture<Void>();
    schedule.faults.amidChange(schedule.machine(), LONGEST, () -> woken.complete(null));
    woken.join();
    schedule.log("{} continues in {}", schedule.machine(), point);
  }
}
