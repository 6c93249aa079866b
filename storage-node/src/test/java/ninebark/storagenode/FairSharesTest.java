package ninebark.storagenode;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FairSharesTest {
  private final FairShares shares = new FairShares(200);

  private int takeAll(String account) {
    int taken = 0;
    while (shares.tryTake(account, 1)) {
      taken++;
    }
    return taken;
  }

  @Test
  void each_greedy_account_leaves_half_of_what_it_found() {
    assertThat(Stream.of("a", "b", "c", "d").map(this::takeAll)).containsExactly(200, 100, 50, 25);
  }

  @Test
  void what_is_released_can_be_taken_again() {
    shares.release("a", takeAll("a"));
    assertThat(takeAll("b")).isEqualTo(200);
  }
}
