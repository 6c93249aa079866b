package ninebark.deploy.admin.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import ninebark.deploy.admin.status.Finding;
import ninebark.deploy.admin.status.FindingText;
import ninebark.storagenode.file.Drive;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AlertRuleTest {
  @ParameterizedTest
  @ValueSource(strings = {"WD-3", ""})
  void a_failed_drive_is_known_by_its_folder_and_serial_number_whatever_its_device(String serial) {
    assertThat(marks("/mnt/d3", "/dev/sdd1", serial))
        .isEqualTo(marks("/mnt/d3", "/dev/sdc1", serial))
        .isEqualTo(marks("/mnt/d3", "", serial))
        .isNotEqualTo(marks("/mnt/d4", "/dev/sdd1", serial))
        .isNotEqualTo(marks("/mnt/d3", "/dev/sdd1", "WD-9"));
  }

  private static Set<String> marks(String folder, String device, String serial) {
    var name = new Drive(folder, folder, device, serial).toString();
    var kind = FindingText.DISK_FAULTY.name();
    return AlertRule.marks(new Finding(Finding.Level.WARNING, name, "", kind, name));
  }
}
