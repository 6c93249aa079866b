package ninebark.gateway.s3.targets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.LocalTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BandwidthTest {
  @ParameterizedTest
  @CsvSource({
    "1MB,3,1000000",
    "1MB@8-18,7,0",
    "1MB@8-18,8,1000000",
    "1MB@8-18,18,0",
    "1MB@22-6,23,1000000",
    "1MB@22-6,5,1000000",
    "1MB@22-6,6,0",
    "1MB@18-24,23,1000000"
  })
  void applies_in_its_hours(String text, int hour, long bytesPerSecond) {
    assertThat(Bandwidth.parse(text).at(LocalTime.of(hour, 30))).isEqualTo(bytesPerSecond);
  }

  @Test
  void refuses_hours_that_no_clock_has() {
    assertThatIllegalArgumentException().isThrownBy(() -> Bandwidth.parse("1MB@8-25"));
    assertThatIllegalArgumentException().isThrownBy(() -> Bandwidth.parse("1MB@8"));
  }
}
