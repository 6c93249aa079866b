package ninebark.gateway.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class RecentRequestsTest {
  @Test
  void requests_are_counted_in_their_own_minute_after_the_clock_is_set_back() {
    var now = new AtomicReference<>(Instant.parse("2030-01-01T00:00:00Z"));
    var requests = new RecentRequests(now::get);
    requests.add(200, 1, 1, 1);
    now.set(Instant.parse("2026-01-01T00:00:00Z"));
    requests.add(200, 1, 1, 1);
    assertThat(requests.periods().getLast().start()).isEqualTo(now.get());
  }

  @Test
  void each_minute_has_its_numbers_for_an_hour() {
    var now = new AtomicReference<>(Instant.parse("2026-01-01T00:00:20Z"));
    var requests = new RecentRequests(now::get);
    for (int at = 0; at < 100; at++) {
      requests.add(at == 0 ? 503 : 200, 10, 20, at < 98 ? 4_000_000 : 500_000_000);
    }
    now.set(now.get().plus(Duration.ofSeconds(45)));
    requests.add(200, 1, 1, 1_000_000);
    assertThat(requests.periods()).hasSize(2);
    var first = requests.periods().getFirst();
    assertThat(first.start()).isEqualTo("2026-01-01T00:00:00Z");
    assertThat(first.requests()).isEqualTo(100);
    assertThat(first.failures()).isEqualTo(1);
    assertThat(first.receivedBytes()).isEqualTo(1000);
    assertThat(first.sentBytes()).isEqualTo(2000);
    assertThat(first.medianMillis()).isCloseTo(4, within(0.8));
    assertThat(first.slowMillis()).isCloseTo(500, within(95.0));
    now.set(now.get().plus(Duration.ofHours(2)));
    assertThat(requests.periods()).isEmpty();
  }
}
