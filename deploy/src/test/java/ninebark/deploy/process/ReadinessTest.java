package ninebark.deploy.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReadinessTest {
  private Duration now = Duration.ZERO;
  private List<String> problems = List.of();
  private final Readiness readiness = new Readiness(() -> problems, () -> now.toNanos());
  private final WatchedIndex index = new WatchedIndex(null, Duration.ZERO, () -> now.toNanos());

  /** Each character is a second with a passed check (+), a failed check (-) or none (.). */
  @ParameterizedTest
  @CsvSource({
    "..., 0",
    "---+, 0",
    "++, 5",
    "+....+...., 5",
    "+.........+, 0",
    "+++......, 0",
    "++------, 0"
  })
  void a_stop_waits_only_for_a_balancer_that_uses_the_machine(String seconds, int notice) {
    assertThat(readiness.check()).containsExactly("the server is starting");
    readiness.beginServing();
    for (var second : seconds.split("", 0)) {
      problems = second.equals("-") ? List.of("broken") : List.of();
      if (!second.equals(".")) {
        assertThat(readiness.check()).isEqualTo(problems);
      }
      now = now.plusSeconds(1);
    }
    assertThat(readiness.beginStopping()).hasSeconds(notice);
    assertThat(readiness.check()).containsExactly("the server is stopping");
  }

  @Test
  void a_write_stalls_until_any_write_completes() throws IOException {
    assertThat(stallAfter(3600)).as("idle").isEmpty();
    assertThat(index.watch(() -> stallAfter(4))).as("an election").isEmpty();
    index.watch(() -> {
      assertThat(stallAfter(7)).contains("no write of this machine has completed for 7 s");
      index.watch(() -> stallAfter(0));
      assertThat(stallAfter(1)).isEmpty();
      return null;
    });
  }

  @Test
  void a_stall_lasts_from_a_timeout_to_the_retry_but_not_for_ever() throws IOException {
    failAfter(30);
    assertThat(stallAfter(4)).isPresent();
    assertThat(index.watch(() -> stallAfter(2))).isPresent();
    assertThat(stallAfter(0)).isEmpty();
    failAfter(30);
    assertThat(stallAfter(6)).as("a balancer sends no further write").isEmpty();
  }

  @Test
  void refused_writes_are_no_stall() {
    for (int count = 0; count < 10; count++) {
      failAfter(0);
      assertThat(stallAfter(1)).isEmpty();
    }
  }

  private Optional<String> stallAfter(int seconds) {
    now = now.plusSeconds(seconds);
    return index.stall();
  }

  private void failAfter(int seconds) {
    assertThatIOException()
        .isThrownBy(() ->
            index.watch(() -> {
              now = now.plusSeconds(seconds);
              throw new IOException("failed");
            }));
  }
}
