package ninebark.deploy.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TestMessagesTest {
  private long nanos;
  private final TestMessages tests = new TestMessages(() -> nanos);

  private long allowedCount(String receiver) {
    return IntStream.range(0, 100).filter(_ -> tests.tryTake(receiver)).count();
  }

  @Test
  void each_receiver_gets_a_burst_of_tests_and_then_one_in_each_interval() {
    assertThat(allowedCount("phone")).isEqualTo(TestMessages.BURST);
    assertThat(allowedCount("mail")).isEqualTo(TestMessages.BURST);
    nanos += TestMessages.INTERVAL.toNanos();
    assertThat(allowedCount("phone")).isEqualTo(1);
    nanos += 1000 * TestMessages.INTERVAL.toNanos();
    assertThat(allowedCount("phone")).isEqualTo(TestMessages.BURST);
  }
}
