package ninebark.deploy.admin.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class GrowthTest {
  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

  @Test
  void the_time_until_the_disks_are_full_follows_from_the_growth() {
    var growth = new Growth();
    for (int hour = 0; hour <= 48; hour++) {
      growth.add(START.plus(Duration.ofHours(hour)), 100 + hour);
    }
    var now = START.plus(Duration.ofDays(2));
    var forecast = growth.forecast(now, 148, 148 + 240).orElseThrow();
    assertThat(forecast.fullAt()).isEqualTo(now.plus(Duration.ofDays(10)));
    assertThat(forecast.since()).isEqualTo(START);
    assertThat(growth.forecast(now, 148, 1_000_000)).isEmpty();
    assertThat(growth.forecast(now, 90, 200)).isEmpty();
  }

  @Test
  void a_measurement_by_a_clock_that_was_ahead_does_not_prevent_forecasts() {
    var growth = new Growth();
    growth.add(START.plus(Duration.ofDays(1_000)), 0);
    growth.add(START, 0);
    assertThat(growth.forecast(START.plus(Duration.ofDays(2)), 100, 200)).isPresent();
  }

  @Test
  void the_growth_of_some_minutes_gives_no_forecast() {
    var growth = new Growth();
    growth.add(START, 0);
    assertThat(growth.forecast(START.plus(Duration.ofMinutes(20)), 100, 200)).isEmpty();
  }
}
