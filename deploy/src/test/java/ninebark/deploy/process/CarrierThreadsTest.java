package ninebark.deploy.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import jdk.management.VirtualThreadSchedulerMXBean;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
class CarrierThreadsTest {
  private static final CountDownLatch RELEASED = new CountDownLatch(1);

  /** Loading this class takes until another virtual thread has run. */
  private static final class SlowToLoad {
    static {
      try {
        RELEASED.await();
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }

    static void load() {}
  }

  @Test
  void virtual_threads_run_though_all_their_carriers_wait_for_a_class()
      throws IOException, InterruptedException {
    // The JVM replaces carriers that wait for a pipe or an fsync, but still counts them as its
    // threads.
    var silent = new ArrayList<Process>();
    try {
      for (int i = 0; i < 2 * Runtime.getRuntime().availableProcessors(); i++) {
        var process = new ProcessBuilder("cat").start();
        silent.add(process);
        Thread.startVirtualThread(() -> process.inputReader().lines().forEach(System.out::println));
      }
      var ran = Thread.startVirtualThread(() -> {});
      ran.join();
      loadSlowly();
    } finally {
      silent.forEach(process -> process.toHandle().destroy());
    }
  }

  @Test
  void waiting_carriers_are_all_replaced_but_busy_carriers_get_only_a_few_more() {
    assertThat(CarrierThreads.limit(2, 50, 50)).isEqualTo(6);
    assertThat(CarrierThreads.limit(2, 50, 2)).isEqualTo(54);
    assertThat(CarrierThreads.limit(2, 50, 0)).isEqualTo(256);
  }

  private static void loadSlowly() throws InterruptedException {
    CarrierThreads.watch(Optional.empty());
    var scheduler = ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);
    var loading = new ArrayList<Thread>();
    for (int i = 0; i < scheduler.getParallelism(); i++) {
      loading.add(Thread.startVirtualThread(SlowToLoad::load));
    }
    Waiting.await(() -> scheduler.getMountedVirtualThreadCount() >= loading.size());
    Thread.startVirtualThread(RELEASED::countDown);
    for (var thread : loading) {
      assertThat(thread.join(Duration.ofSeconds(20))).isTrue();
    }
  }
}
