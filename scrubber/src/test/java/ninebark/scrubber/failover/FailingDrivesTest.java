package ninebark.scrubber.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import ninebark.erasure.Scheme;
import ninebark.scrubber.MemoryCluster;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.DriveErrors;
import org.junit.jupiter.api.Test;

class FailingDrivesTest {
  private final MemoryCluster cluster = new MemoryCluster(Scheme.rs(4, 2), 9, 12, new Random(1));
  private final List<DiskId> disks = List.copyOf(cluster.disks.keySet());

  private static List<DiskId> candidates(ClusterMap map, List<DiskId> failing) {
    return FailingDrives.candidates(
        map,
        disk -> {
          var trend = failing.contains(disk) ? DriveErrors.Trend.FAILING : DriveErrors.Trend.RISING;
          return DiskStatus.OFFLINE.withDrive(
              Optional.of(new DriveErrors(20, 0, 0, 0, trend)), Optional.empty());
        });
  }

  @Test
  void only_a_drive_that_keeps_failing_is_drained() {
    assertThat(candidates(cluster.map, disks.subList(0, 1))).containsExactly(disks.getFirst());
  }

  @Test
  void no_drive_is_drained_if_many_fail_together() {
    assertThat(candidates(cluster.map, disks.subList(0, 3))).isEmpty();
  }

  @Test
  void a_further_drive_waits_until_the_running_drain_has_ended() {
    var map = cluster.map;
    var draining = map.next(map.disks(), map.groups(), Set.of(disks.getLast()), false, Set.of());
    assertThat(candidates(draining, disks.subList(0, 1))).isEmpty();
  }
}
