package ninebark.deploy.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Test;

class RecentResultTest {
  private static final Duration LONG = Duration.ofMinutes(10);
  private final AtomicInteger calls = new AtomicInteger();

  @Test
  void callers_share_a_call_that_hangs_and_get_the_previous_result() {
    var permits = new Semaphore(1);
    var recent =
        new RecentResult<>(
            Duration.ZERO,
            () -> {
              permits.acquireUninterruptibly();
              return calls.incrementAndGet();
            });
    assertThat(recent.get(LONG)).contains(1);
    for (int count = 0; count < 10; count++) {
      assertThat(recent.get(Duration.ofMillis(1))).contains(1);
    }
    assertThat(recent.runningTime()).isPositive();

    permits.release(100);

    assertThat(recent.get(LONG)).as("the result of the call that hung is too old").contains(3);
    assertThat(recent.runningTime()).isZero();
  }

  @Test
  void a_recent_result_is_reused() {
    var recent = new RecentResult<>(LONG, calls::incrementAndGet);
    assertThat(List.of(recent.get(LONG), recent.get(LONG))).containsOnly(Optional.of(1));
  }

  @Test
  void a_late_first_call_is_not_overtaken() throws Exception {
    var callCount = new AtomicInteger();
    var mayEnd = new CompletableFuture<Void>();
    var numbers =
        new RecentResult<>(
            Duration.ZERO,
            () -> {
              int number = callCount.incrementAndGet();
              if (number == 1) {
                mayEnd.join();
              }
              return number;
            });
    var first = new FutureTask<>(() -> numbers.getOrAwaitFirst(Duration.ZERO));
    var caller = Thread.ofPlatform().start(first);
    Waiting.await(
        () -> first.isDone() || (callCount.get() > 0 && caller.getState() == Thread.State.WAITING));
    mayEnd.complete(null);

    assertThat(first.get()).isEqualTo(1);
    assertThat(callCount).hasValue(1);
  }
}
