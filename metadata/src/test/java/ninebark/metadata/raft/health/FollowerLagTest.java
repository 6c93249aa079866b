package ninebark.metadata.raft.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FollowerLagTest {
  private long nanos;
  private final FollowerLag lag = new FollowerLag(() -> nanos);

  private Set<String> laggingAt(long seconds, long leader, long follower) {
    nanos = Duration.ofSeconds(seconds).toNanos();
    return lag.observe(Map.of("leader", leader, "follower", follower));
  }

  @Test
  void a_follower_lags_while_it_lacks_one_old_entry() {
    assertThat(laggingAt(0, 10, 9)).isEmpty();
    assertThat(laggingAt(29, 10, 9)).isEmpty();
    assertThat(laggingAt(30, 10, 9)).containsExactly("follower");
    assertThat(laggingAt(31, 20, 10)).isEmpty();
  }

  @Test
  void a_follower_that_always_lacks_only_new_entries_does_not_lag() {
    for (long minute = 1; minute < 5; minute++) {
      assertThat(laggingAt(60 * minute, 1000 * minute, 1000 * minute - 500)).isEmpty();
    }
  }

  @Test
  void a_follower_that_was_offline_gets_time_to_catch_up() {
    assertThat(laggingAt(0, 10, 9)).isEmpty();
    assertThat(lag.observe(Map.of("leader", 10L))).isEmpty();
    assertThat(laggingAt(600, 10, 9)).isEmpty();
  }
}
