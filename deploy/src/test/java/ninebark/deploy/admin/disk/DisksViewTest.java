package ninebark.deploy.admin.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.file.Drive;
import org.junit.jupiter.api.Test;

class DisksViewTest {
  /** Machine 2 is offline, machine 3 is being drained, and machine 10 has one offline disk. */
  private static DisksView.Disk disk(int number) {
    int machine = number / 24;
    var folder = "/mnt/d" + number % 24;
    boolean isOffline = machine == 2 || number == 247;
    return new DisksView.Disk(
        new UUID((long) number << 32, 0).toString(),
        "m" + machine,
        "az-" + machine % 3,
        new Drive(folder, folder, "", ""),
        1,
        isOffline ? DiskState.OFFLINE : DiskState.UP,
        Optional.empty(),
        Optional.empty(),
        machine == 3,
        false,
        false,
        1,
        0,
        1L << 40,
        1L << 44,
        Optional.empty(),
        Optional.of(Instant.EPOCH).filter(_ -> isOffline),
        Optional.empty(),
        Optional.empty());
  }

  @Test
  void a_large_cluster_has_a_line_for_each_machine_and_for_each_disk_that_has_failed_alone() {
    var view =
        new DisksView(
            1,
            false,
            false,
            0,
            0,
            Map.of(),
            IntStream.range(0, 2400).mapToObj(DisksViewTest::disk).toList());

    assertThat(view.text())
        .containsPattern("m10 +az-1 +1 OFFLINE, 23 online")
        .containsPattern("m10:/mnt/d7.* OFFLINE")
        .contains("Machine m2 is offline", "Machine m3 is being drained: 24.0 TiB left");
    assertThat(view.text().lines()).hasSizeLessThan(120);
    assertThat(view.textOfEach(Optional.of("m5")).lines().filter(line -> line.startsWith("m5:")))
        .hasSize(24);
  }
}
