package ninebark.storagenode.stripe;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CongestionTest {
  private final Congestion congestion = new Congestion();
  private long now = -5_000_000_000L;

  /** Sends twenty requests to each of three machines. */
  private void runOneSecond(int slowMachines) {
    for (int request = 0; request < 60; request++) {
      now += 1_000_000_000 / 60;
      congestion.add(request % 3 < slowMachines ? 4 : 0.02, now);
    }
  }

  @ParameterizedTest
  @CsvSource({"1, 600, 0", "3, 3, 0", "3, 9, 5", "2, 600, 12", "3, 600, 12"})
  void only_a_slow_majority_is_congestion_and_it_ends_soon_after_the_load(
      int slowMachines, int seconds, int secondsToEnd) {
    for (int second = 0; second < seconds; second++) {
      runOneSecond(slowMachines);
    }
    int waited = 0;
    for (; congestion.isPresent(now); waited++) {
      runOneSecond(0);
    }
    assertThat(waited).isEqualTo(secondsToEnd);
  }
}
