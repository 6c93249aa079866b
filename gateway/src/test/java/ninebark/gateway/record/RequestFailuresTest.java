package ninebark.gateway.record;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RequestFailuresTest {
  private long now;
  private final RequestFailures failures = new RequestFailures(() -> now);

  @Test
  void server_errors_are_counted_for_one_to_two_minutes() {
    failures.record(200, Optional.empty());
    failures.record(404, Optional.empty());
    failures.record(501, Optional.empty());
    assertThat(failures.recent()).isEmpty();
    failures.record(200, Optional.of(new IOException("a table is damaged")));
    failures.record(503, Optional.empty());
    now += RequestFailures.PERIOD.toNanos();
    failures.record(503, Optional.of(new IOException("a disk is away")));
    assertThat(failures.recent()).contains(new RequestFailures.Recent(3, "a disk is away", false));
    now += RequestFailures.PERIOD.toNanos();
    assertThat(failures.recent().orElseThrow().count()).isEqualTo(1);
    now += RequestFailures.PERIOD.toNanos();
    assertThat(failures.recent()).isEmpty();
  }

  @Test
  void failures_are_lasting_if_they_go_on_for_a_minute() {
    for (int quarter = 0; quarter < 6; quarter++) {
      failures.record(500, Optional.empty());
      assertThat(failures.recent().orElseThrow().isLasting()).isEqualTo(quarter >= 4);
      now += RequestFailures.PERIOD.toNanos() / 4;
    }
    now += RequestFailures.PERIOD.toNanos();
    failures.record(500, Optional.empty());
    assertThat(failures.recent().orElseThrow().isLasting()).isFalse();
  }
}
