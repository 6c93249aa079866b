package ninebark.deploy.process;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import jdk.management.VirtualThreadSchedulerMXBean;

/**
 * Adds carrier threads, which run the virtual threads, while all of them are waiting.
 *
 * <p>There are only as many carriers as processors, and a virtual thread that waits while a class
 * is loaded, or in RocksDB for a device that does not respond, keeps its carrier. All carriers can
 * even wait for a lock of the class loader, and the owner of the lock for a carrier. The JVM does
 * not resolve this (JEP 491, "Future Work"): a process with two processors would stand still for
 * ever, most likely with its first requests.
 *
 * <p>Threads: one of its own.
 */
public final class CarrierThreads {
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

  /** Far longer than a virtual thread waits for a carrier on a busy machine. */
  private static final Duration MAX_DELAY = Duration.ofMillis(200);

  /** The most carriers that the JVM allows by default. */
  private static final int MAX_CARRIERS = 256;

  private final VirtualThreadSchedulerMXBean scheduler =
      ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);
  private final int usualCount = scheduler.getParallelism();

  private CarrierThreads() {}

  /** Starts to watch the virtual threads of this process until it ends. */
  public static void watch() {
    Thread.ofPlatform()
        .daemon()
        .name("carrier-threads")
        .start(() -> new CarrierThreads().keepRunning());
  }

  private void keepRunning() {
    try {
      while (true) {
        boolean canRun = canRun();
        int mounted = scheduler.getMountedVirtualThreadCount();
        if (!canRun) {
          // Carriers that wait for a sync do not count as mounted, but the limit includes them.
          long needed = (long) scheduler.getPoolSize() + mounted;
          scheduler.setParallelism(Math.clamp(needed, usualCount, MAX_CARRIERS));
          // Only a task in an almost empty queue starts a carrier, and a new thread has another
          // queue.
          Thread.ofPlatform().daemon().start(() -> Thread.startVirtualThread(() -> {}));
        } else if (scheduler.getParallelism() > usualCount) {
          // Some carriers may still wait.
          scheduler.setParallelism(Math.min(scheduler.getParallelism(), usualCount + mounted));
        }
        Thread.sleep(CHECK_INTERVAL);
      }
    } catch (InterruptedException ended) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns true if a new virtual thread soon gets a carrier. */
  private static boolean canRun() throws InterruptedException {
    var hasRun = new CountDownLatch(1);
    Thread.startVirtualThread(hasRun::countDown);
    return hasRun.await(MAX_DELAY.toNanos(), TimeUnit.NANOSECONDS);
  }
}
