package ninebark.deploy.simulation.consensus;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Stops threads between two calls, for a moment or for longer than an election takes.
 *
 * <p>Each schedule chooses a few of the points that {@link ExplorerAgent} has inserted, like
 * FoundationDB's BUGGIFY. The more often a point is passed, the less likely it stops a thread, so
 * that the rare paths get most of the attention.
 */
final class Preemptions {
  private static final Duration LONGEST = Duration.ofSeconds(3);

  /** A thread that passes so many points without waiting is polling, so time must go on. */
  private static final int MAX_STEP_PASSES = 2000;

  private final Schedule schedule;
  private final int salt;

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
    share = 16 << schedule.random.nextInt(4);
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

  void pass(String point) {
    if (!checking.isEmpty() && checking.contains(Thread.currentThread())) {
      return;
    }
    stepPassCount = stepNanos == schedule.scheduler.nanoTime() ? stepPassCount + 1 : 0;
    stepNanos = schedule.scheduler.nanoTime();
    if (stepPassCount > MAX_STEP_PASSES) {
      schedule.sleep(Duration.ofMillis(20));
    }
    if (!isEnabled || ((point.hashCode() * salt) >>> 16 & (share - 1)) != 0) {
      return;
    }
    int passCount = passCounts.merge(point, 1, Integer::sum);
    if (schedule.random.nextInt(passCount + 5) < 2) {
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
}
