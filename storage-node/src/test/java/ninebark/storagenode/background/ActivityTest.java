package ninebark.storagenode.background;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class ActivityTest {
  private final Activity activity = new Activity(Duration.ZERO);

  @Test
  void no_wake_up_is_lost_between_a_round_and_the_next_wait() throws InterruptedException {
    var hasWork = new AtomicBoolean();
    var done = new Semaphore(0);
    BackgroundLoop.Round round =
        () -> {
          if (hasWork.getAndSet(false)) {
            done.release();
          }
          return Duration.ofNanos(1);
        };
    try (var loop = new BackgroundLoop("test", Cost.CONSTANT, Duration.ofDays(1), round)) {
      loop.start(activity);
      for (int count = 0; count < 2_000; count++) {
        hasWork.set(true);
        if (count % 2 == 0) {
          activity.noteChange();
        } else {
          loop.wake();
        }
        assertThat(done.tryAcquire(30, TimeUnit.SECONDS)).as("wake-up %d", count).isTrue();
      }
    }
  }

  @Test
  void a_change_causes_no_probe_but_running_demand_does() throws InterruptedException {
    var watch = new Activity.Watch();
    activity.noteChange();
    assertThat(watch.await(activity)).isFalse();
    try (var _ = activity.begin()) {
      assertThat(watch.await(activity)).isTrue();
      assertThat(watch.await(activity)).isTrue();
    }
    assertThat(watch.await(activity)).isFalse();
  }

  @Test
  void an_idle_period_does_not_excuse_what_was_outdated_before_it() {
    assertThat(activity.withoutIdlePeriod(Duration.ofDays(1))).isEqualTo(Duration.ofDays(1));
  }
}
