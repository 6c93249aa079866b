package ninebark.deploy.admin.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ObservationTest {
  private static Observation drive(boolean isOnline, long damageCount) {
    return new Observation(
        List.of(new Observation.Drive("az-1/disk-1", isOnline, false, damageCount)), List.of());
  }

  @Test
  void new_damage_is_reported() {
    assertThat(drive(true, 1).changesSince(drive(true, 0)))
        .containsExactly("detected: a wrong checksum on az-1/disk-1");
  }

  @Test
  void earlier_damage_is_not_reported_again_when_a_drive_returns() {
    assertThat(drive(true, 1).changesSince(drive(false, 0)))
        .containsExactly("detected: az-1/disk-1 is online");
  }
}
