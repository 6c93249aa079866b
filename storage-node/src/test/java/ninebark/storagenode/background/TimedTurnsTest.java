package ninebark.storagenode.background;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Test;

class TimedTurnsTest {
  @Test
  void the_failure_of_a_turn_reaches_the_caller_once_and_frees_its_place() throws IOException {
    var failure = new IOException("the index is unavailable");
    TimedTurns.Turn failing =
        _ -> {
          throw failure;
        };
    try (var turns = new TimedTurns<String>()) {
      // These are more turns than may run at once.
      for (int count = 0; count < 20; count++) {
        assertThatThrownBy(() -> turns.give("photos", Waiting.TIMEOUT, failing)).isSameAs(failure);
      }

      assertThat(turns.awaitOverdue(Duration.ZERO)).isFalse();
    }
  }
}
