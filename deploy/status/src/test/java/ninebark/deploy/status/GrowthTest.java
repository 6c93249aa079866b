package ninebark.deploy.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import ninebark.gateway.services.admin.AdminJson;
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

  private static String outlook(Growth growth, Duration later, long usedBytes, long capacityBytes) {
    var outlook = growth.outlook(START.plus(later), usedBytes, capacityBytes);
    return outlook.when() + ", " + outlook.basis();
  }

  @Test
  void the_owner_always_gets_an_answer_and_its_basis() {
    var growth = new Growth();
    growth.add(START, 100);
    var week = Duration.ofDays(7);
    assertThat(outlook(growth, Duration.ofMinutes(59), 107, 200)).startsWith("not known yet");
    assertThat(outlook(growth, week, 107, 147))
        .isEqualTo("in about 40 days, if the data keeps growing as in the last 7 days");
    assertThat(outlook(growth, week, 107, 1_200)).startsWith("in roughly 3 years,");
    assertThat(outlook(growth, week, 107, Long.MAX_VALUE)).startsWith("in more than 10 years,");
    assertThat(outlook(growth, week, 100, 200))
        .isEqualTo("not in sight, because the data has not grown in the last 7 days");
    assertThat(outlook(growth, week, 200, 200)).startsWith("now,");
    assertThat(AdminJson.write(growth.outlook(START.plus(week), 200, 200)))
        .as("the field by which the console warns")
        .contains("\"isFull\" : true");
    assertThat(growth.outlook(START.plus(week), 199, 200).isFull()).isFalse();
  }

  @Test
  void a_long_idle_time_keeps_the_forecast_and_older_growth_is_forgotten() {
    var growth = new Growth();
    growth.add(START, 0);
    growth.add(START.plus(Duration.ofDays(30)), 30);
    assertThat(outlook(growth, Duration.ofDays(30), 30, 40)).startsWith("in about 10 days");
    growth.add(START.plus(Duration.ofDays(37)), 30);
    assertThat(outlook(growth, Duration.ofDays(37), 30, 40)).startsWith("not in sight");
  }
}
