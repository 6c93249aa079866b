package ninebark.storagenode.shard;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.Random;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.file.SimulatedFiles;
import org.junit.jupiter.api.Test;

class DeviceMonitorTest {
  private final SimulatedFiles files = new SimulatedFiles(new Random(1));
  private long now;

  private DeviceMonitor device() throws IOException {
    return device(Duration.ZERO);
  }

  private DeviceMonitor device(Duration spinUpTime) throws IOException {
    ShardStore.initialize(files, SimulatedDisk.IDENTITY);
    return new DeviceMonitor(files, spinUpTime, () -> now, new ErrorCounter());
  }

  private void advance(Duration time) {
    now += time.toNanos();
  }

  @Test
  void a_device_is_busy_during_a_step_of_its_writer() throws IOException {
    var device = device();
    advance(Duration.ofHours(1));
    assertThat(device.busyTime()).isZero();
    device.stepBegan();
    advance(DeviceMonitor.STALLED_AFTER);
    assertThat(device.busyTime()).isEqualTo(DeviceMonitor.STALLED_AFTER);
    device.stepBegan();
    assertThat(device.busyTime()).isZero();
    advance(DeviceMonitor.OFFLINE_AFTER);
    device.idle();
    assertThat(device.busyTime()).isZero();
  }

  @Test
  void a_single_slow_write_is_ignored() throws IOException {
    var device = device();
    for (int seconds : new int[] {3, 3, 3}) {
      device.wroteFor(Duration.ofSeconds(seconds).toNanos());
    }
    assertThat(device.fastestRecentWrite()).isZero();
    device.wroteFor(Duration.ofSeconds(2).toNanos());
    assertThat(device.fastestRecentWrite()).isEqualTo(Duration.ofSeconds(2));
    device.wroteFor(Duration.ofMillis(1).toNanos());
    assertThat(device.fastestRecentWrite()).isEqualTo(Duration.ofMillis(1));
  }

  @Test
  void an_idle_disk_is_probed_regularly_and_sooner_after_a_slow_write() throws IOException {
    var device = device();
    assertThat(device.isProbeDue()).isFalse();
    advance(DeviceMonitor.PROBE_INTERVAL);
    assertThat(device.isProbeDue()).isTrue();
    device.probe();
    assertThat(device.isProbeDue()).isFalse();
    device.wroteFor(DeviceMonitor.SLOW_WRITE.toNanos());
    advance(Duration.ofSeconds(1));
    assertThat(device.isProbeDue()).isTrue();
  }

  @Test
  void a_drive_that_may_sleep_gets_no_probes_and_has_time_to_spin_up() throws IOException {
    var device = device(Duration.ofSeconds(30));
    advance(Duration.ofDays(1));
    assertThat(device.isProbeDue()).isFalse();
    device.stepBegan();
    advance(Duration.ofSeconds(25));
    assertThat(device.busyTime()).isZero();
    device.wroteFor(Duration.ofSeconds(25).toNanos());
    device.stepBegan();
    advance(DeviceMonitor.STALLED_AFTER);
    assertThat(device.busyTime()).as("once it is awake").isEqualTo(DeviceMonitor.STALLED_AFTER);
  }

  @Test
  void a_lost_mount_is_detected_although_open_files_still_work() throws IOException {
    var device = device();
    assertThat(device.absence()).isEmpty();
    files.loseMount();
    assertThat(device.absence()).contains(DiskFault.MISSING);
  }

  @Test
  void exceptions_are_mapped_to_faults() {
    assertThat(
            DeviceMonitor.fault(
                new IOException("sync failed", new IOException("Input/output error"))))
        .isEqualTo(DiskFault.IO_ERROR);
    assertThat(DeviceMonitor.fault(new IOException("x: Read-only file system")))
        .isEqualTo(DiskFault.READ_ONLY);
    assertThat(DeviceMonitor.fault(new java.nio.file.NoSuchFileException("x")))
        .isEqualTo(DiskFault.MISSING);
    assertThat(DeviceMonitor.fault(new java.nio.file.AccessDeniedException("x")))
        .isEqualTo(DiskFault.UNREADABLE);
  }
}
