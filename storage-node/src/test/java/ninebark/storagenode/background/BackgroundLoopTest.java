package ninebark.storagenode.background;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class BackgroundLoopTest {
  private static final Duration NEVER = Duration.ofDays(1);

  @Test
  void further_rounds_run_after_failures_and_internal_errors() throws Exception {
    var rounds = new AtomicInteger();
    var third = new CountDownLatch(1);
    try (var loop =
        new BackgroundLoop(
            "test",
            Cost.CONSTANT,
            Duration.ZERO,
            () ->
                switch (rounds.incrementAndGet()) {
                  case 1 -> throw new IOException("the disk is offline");
                  case 2 -> throw new IllegalStateException("internal error");
                  default -> {
                    third.countDown();
                    yield NEVER;
                  }
                })) {
      loop.start(Activity.constant());
      third.await();
      assertThat(loop.status().failedCount()).isEqualTo(2);
    }
    assertThat(rounds).hasValue(3);
  }

  @Test
  void an_hourly_task_is_retried_after_a_minute_and_then_less_and_less_often() {
    assertThat(retryDelays(Duration.ofHours(1)).map(Duration::toMinutes))
        .containsExactly(1L, 2L, 4L, 8L, 16L, 32L, 60L, 60L);
  }

  @Test
  void a_frequent_task_is_always_retried_after_its_own_delay() {
    assertThat(retryDelays(Duration.ofSeconds(5))).containsOnly(Duration.ofSeconds(5));
  }

  private static Stream<Duration> retryDelays(Duration limit) {
    return Stream.iterate(Duration.ZERO, previous -> BackgroundLoop.nextRetryDelay(previous, limit))
        .skip(1)
        .limit(8);
  }

  @Test
  void an_interrupt_without_close_does_not_end_the_loop() throws Exception {
    var rounds = new AtomicInteger();
    var third = new CountDownLatch(1);
    try (var loop =
        new BackgroundLoop(
            "test",
            Cost.CONSTANT,
            Duration.ZERO,
            () ->
                switch (rounds.incrementAndGet()) {
                  case 1 -> throw new InterruptedException("a timeout of a library");
                  case 2 -> {
                    Thread.currentThread().interrupt();
                    yield NEVER;
                  }
                  default -> {
                    third.countDown();
                    yield NEVER;
                  }
                })) {
      loop.start(Activity.constant());
      third.await();
      // The second interrupt hits a pause. As a failure, it would be reported until the next round.
      assertThat(loop.status().failedCount()).isOne();
    }
  }

  @Test
  void close_interrupts_the_current_round_and_waits_for_its_end() throws Exception {
    var begun = new CountDownLatch(1);
    var ended = new AtomicBoolean();
    var loop =
        new BackgroundLoop(
            "test",
            Cost.CONSTANT,
            NEVER,
            () -> {
              begun.countDown();
              try {
                new CountDownLatch(1).await();
              } catch (InterruptedException stopped) {
                ended.set(true);
                throw new IOException("interrupted", stopped);
              }
              return NEVER;
            });
    loop.start(Activity.constant());
    begun.await();
    loop.close();
    assertThat(ended).isTrue();
    assertThat(loop.status().failedCount()).isZero();
  }

  @Test
  void a_loop_that_was_never_started_can_be_closed() {
    new BackgroundLoop("test", Cost.CONSTANT, NEVER, () -> NEVER).close();
  }
}
