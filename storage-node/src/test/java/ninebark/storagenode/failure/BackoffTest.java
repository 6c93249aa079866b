package ninebark.storagenode.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BackoffTest {
  @Test
  void pauses_double_up_to_their_limit_and_differ_between_callers() {
    var backoff = new Backoff(Duration.ofSeconds(2), Duration.ofSeconds(10));
    long[][] secondsByRetry = {{0, 2}, {1, 4}, {2, 8}, {3, 10}, {Integer.MAX_VALUE, 10}};

    for (var row : secondsByRetry) {
      var most = Duration.ofSeconds(row[1]);
      assertThat(Stream.generate(() -> backoff.pause((int) row[0])).limit(100).distinct())
          .hasSizeGreaterThan(50)
          .allSatisfy(pause -> assertThat(pause).isBetween(most.dividedBy(2), most));
    }
  }
}
