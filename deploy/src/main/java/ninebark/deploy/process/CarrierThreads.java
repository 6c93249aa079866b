package ninebark.deploy.process;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import jdk.management.VirtualThreadSchedulerMXBean;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.background.Activity;

/**
 * Adds carrier threads, which run the virtual threads, while all of them are waiting.
 *
 * <p>There are only as many carriers as processors, and a virtual thread that waits while a class
 * is loaded, or in RocksDB for a device that does not respond, keeps its carrier. All carriers can
 * even wait for a lock of the class loader, and the owner of the lock for a carrier. The JVM does
 * not resolve this (JEP 491, "Future Work"): a process with two processors would stand still for
 * ever, most likely with its first requests.
 *
 * <p>If the carriers compute instead of waiting, only a few are added. Dozens of them would take
 * the processors from the JVM's compilers, and the slow code would then keep them busy.
 *
 * <p>Threads: one of its own.
 */
public final class CarrierThreads {
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

  /**
   * The interval while no virtual thread runs. This thread cannot wait for a signal of demand,
   * because the virtual thread that would send it may be the one that gets no carrier.
   */
  private static final Duration QUIET_INTERVAL = Duration.ofSeconds(1);

  private static final Duration QUIET_AFTER = Duration.ofSeconds(3);

  /** Far longer than a virtual thread waits for a carrier on a busy machine. */
  private static final Duration MAX_DELAY = Duration.ofMillis(200);

  /** The most carriers that the JVM allows by default. */
  private static final int MAX_CARRIERS = 256;

  /**
   * So many carriers for each processor may compute, which lets requests pass a long computation.
   */
  private static final int MAX_BUSY_FACTOR = 3;

  private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();
  private Map<Long, Long> cpuNanos = Map.of();
  private long countedNanos = System.nanoTime();
  private final VirtualThreadSchedulerMXBean scheduler =
      ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);
  private final int usualCount = scheduler.getParallelism();

  private final Optional<StallWatchdog> watchdog;

  /** Set by each probe, also by one that starts only after its check has given up. */
  private final AtomicBoolean hasProbeRun = new AtomicBoolean();

  /** The CPU time of all carriers between the last two calls of {@link #countBusy}. */
  private long usedNanos;

  private CarrierThreads(Optional<StallWatchdog> watchdog) {
    this.watchdog = watchdog;
  }

  /**
   * Starts to watch the virtual threads of this process until it ends.
   *
   * @param watchdog learns whether they can start; empty for a command, which may compute for long
   */
  public static void watch(Optional<StallWatchdog> watchdog) {
    Thread.ofPlatform()
        .daemon()
        .name("carrier-threads")
        .start(() -> new CarrierThreads(watchdog).keepRunning());
  }

  private void keepRunning() {
    try {
      var quiet = Deadline.after(Activity.SETTLING_TIME);
      while (true) {
        if (isInUse() && quiet.left().compareTo(QUIET_AFTER) < 0) {
          quiet = Deadline.after(QUIET_AFTER);
        }
        if (quiet.left().isZero()) {
          Thread.sleep(QUIET_INTERVAL);
          continue;
        }
        boolean canRun = canRun();
        int mounted = scheduler.getMountedVirtualThreadCount();
        int most = limit(usualCount, mounted, countBusy());
        if (hasProbeRun.getAndSet(false)) {
          watchdog.ifPresent(StallWatchdog::noteProgress);
        } else {
          watchdog.ifPresent(
              each -> each.noteStall(MAX_DELAY.plus(CHECK_INTERVAL), Duration.ofNanos(usedNanos)));
        }
        if (!canRun) {
          // Carriers that wait for an fsync do not count as mounted, but the limit includes them.
          long needed = (long) scheduler.getPoolSize() + mounted;
          scheduler.setParallelism(Math.clamp(needed, usualCount, most));
          // Only a task in an almost empty queue starts a carrier, and a new thread has another
          // queue.
          Thread.ofPlatform().daemon().start(() -> Thread.startVirtualThread(() -> {}));
        } else if (scheduler.getParallelism() > usualCount) {
          // Some carriers may still wait.
          scheduler.setParallelism(
              Math.min(scheduler.getParallelism(), Math.min(usualCount + mounted, most)));
        }
        Thread.sleep(CHECK_INTERVAL);
      }
    } catch (InterruptedException ended) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean isInUse() {
    return scheduler.getMountedVirtualThreadCount() > 0
        || scheduler.getQueuedVirtualThreadCount() > 0;
  }

  /**
   * Returns the most carriers, given how many have a virtual thread, and how many of those compute.
   */
  static int limit(int usualCount, int mountedCount, int busyCount) {
    int waitingCount = Math.max(0, mountedCount - busyCount);
    return busyCount < usualCount
        ? MAX_CARRIERS
        : Math.min(MAX_CARRIERS, MAX_BUSY_FACTOR * usualCount + waitingCount);
  }

  /**
   * Returns the number of carriers that have used a processor since the last call. It is zero if
   * they have left most of the CPU time unused, as they do while they wait for hard disks.
   */
  private int countBusy() {
    var root = Thread.currentThread().getThreadGroup();
    while (root.getParent() != null) {
      root = root.getParent();
    }
    var all = new Thread[root.activeCount()];
    var now = new HashMap<Long, Long>();
    int busy = 0;
    usedNanos = 0;
    for (var thread : Arrays.copyOf(all, root.enumerate(all))) {
      if (thread.getClass().getName().equals("jdk.internal.misc.CarrierThread")) {
        long nanos = threads.getThreadCpuTime(thread.threadId());
        now.put(thread.threadId(), nanos);
        long used = nanos - cpuNanos.getOrDefault(thread.threadId(), nanos);
        if (used > 0) {
          busy++;
          usedNanos += used;
        }
      }
    }
    cpuNanos = now;
    long passedNanos = System.nanoTime() - countedNanos;
    countedNanos += passedNanos;
    return usedNanos < usualCount * passedNanos / 4 ? 0 : busy;
  }

  /** Returns true if a new virtual thread soon gets a carrier. */
  private boolean canRun() throws InterruptedException {
    var hasRun = new CountDownLatch(1);
    Thread.startVirtualThread(() -> {
      hasProbeRun.set(true);
      hasRun.countDown();
    });
    return hasRun.await(MAX_DELAY.toNanos(), TimeUnit.NANOSECONDS);
  }
}
