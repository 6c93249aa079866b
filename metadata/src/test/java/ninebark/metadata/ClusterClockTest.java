package ninebark.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class ClusterClockTest {
  private static final long NOW = 1_800_000_000_000L;
  private static final long MINUTE = Duration.ofMinutes(1).toMillis();
  private static final long YEAR = Duration.ofDays(365).toMillis();

  private final ClusterClock set = new ClusterClock(0, 0, 0, 0).advancedTo(NOW);

  @Test
  void the_cluster_clock_follows_the_submitters_and_ignores_small_steps_back() {
    assertThat(set.advancedTo(NOW + MINUTE).millis()).isEqualTo(NOW + MINUTE);
    assertThat(set.advancedTo(NOW - MINUTE).millis()).isEqualTo(NOW);
    assertThat(set.advancedTo(0).millis())
        .describedAs("a clock that lost its battery")
        .isEqualTo(NOW);
    assertThat(set.hasJumpedRecently()).isFalse();
  }

  @Test
  void the_cluster_clock_returns_after_a_wrong_jump_ahead() {
    var wrong = set.advancedTo(NOW + 5 * YEAR).advancedTo(NOW + 5 * YEAR + MINUTE);
    assertThat(wrong.millis()).isEqualTo(NOW + 5 * YEAR + MINUTE);
    assertThat(wrong.hasJumpedRecently()).isTrue();
    var right = wrong.advancedTo(NOW + 2 * MINUTE);
    assertThat(right.millis()).isEqualTo(NOW + 2 * MINUTE);
    assertThat(right.correctedAt()).isEqualTo(NOW + 2 * MINUTE);
    assertThat(right.hasJumpedRecently()).isFalse();
    assertThat(right.advancedTo(NOW).millis()).isEqualTo(NOW + 2 * MINUTE);
  }

  @Test
  void after_several_wrong_clocks_the_time_before_the_first_is_kept() {
    var wrong = set.advancedTo(NOW + YEAR).advancedTo(NOW + 9 * YEAR);
    assertThat(wrong.advancedTo(NOW + MINUTE).millis()).isEqualTo(NOW + MINUTE);
  }

  @Test
  void a_small_step_back_after_a_downtime_is_no_correction() {
    var morning = set.advancedTo(NOW + 600 * MINUTE);

    assertThat(morning.advancedTo(NOW + 590 * MINUTE).millis()).isEqualTo(NOW + 600 * MINUTE);
  }

  @Test
  void only_the_newest_reading_of_the_clocks_can_correct_the_date() {
    assertThat(set.following(NOW - 10 * MINUTE, false)).isEqualTo(set);
    assertThat(set.following(NOW - 10 * MINUTE, true).millis()).isEqualTo(NOW - 10 * MINUTE);
    assertThat(set.following(NOW - 1, true)).isEqualTo(set);
  }

  @Test
  void a_clock_jump_is_accepted_after_an_hour() {
    var later =
        set.advancedTo(NOW + YEAR)
            .advancedTo(NOW + YEAR + 30 * MINUTE)
            .advancedTo(NOW + YEAR + 61 * MINUTE);
    assertThat(later.hasJumpedRecently()).isFalse();
  }
}
