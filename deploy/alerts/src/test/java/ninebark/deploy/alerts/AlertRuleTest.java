package ninebark.deploy.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.UUID;
import ninebark.deploy.status.DiskSubject;
import ninebark.deploy.status.Finding;
import ninebark.deploy.status.FindingText;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.file.Drive;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AlertRuleTest {
  private static final DiskLocation PLACE =
      new DiskLocation(new DiskId(new UUID(0, 1)), "node", "rack", "az", 1);

  @ParameterizedTest
  @ValueSource(strings = {"WD-3", ""})
  void a_failed_drive_is_known_by_its_folder_and_serial_number_whatever_its_device(String serial) {
    assertThat(marks("/mnt/d3", "/dev/sdd1", serial))
        .isEqualTo(marks("/mnt/d3", "/dev/sdc1", serial))
        .isEqualTo(marks("/mnt/d3", "", serial))
        .isNotEqualTo(marks("/mnt/d4", "/dev/sdd1", serial))
        .isNotEqualTo(marks("/mnt/d3", "/dev/sdd1", "WD-9"));
  }

  @Test
  void alerts_read_no_text_of_any_finding_but_the_public_one() {
    var fields = new Finding.ForAlerts("subject", "", "public", "headline");
    for (var kind : FindingText.values()) {
      var one = new Finding(Finding.Level.WARNING, "diary.txt", "", kind.name(), "diary", fields);
      var other = new Finding(Finding.Level.WARNING, "2 others: x", "", kind.name(), "y", fields);
      assertThat(AlertRule.marks(one)).isEqualTo(AlertRule.marks(other));
      assertThat(Alert.headline(one) + Alert.describe(List.of(one))).doesNotContain("diary");
    }
  }

  private static Set<String> marks(String folder, String device, String serial) {
    var disk = DiskSubject.of(PLACE.withDrive(new Drive(folder, folder, device, serial)), true);
    return AlertRule.marks(FindingText.DISK_OFFLINE.with(disk, "server", folder));
  }
}
