package ninebark.scrubber.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import ninebark.erasure.Scheme;
import ninebark.metadata.Command;
import ninebark.metadata.CurrentClusterMap;
import ninebark.metadata.Maintenance;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.raft.Features;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.repair.RepairConfig;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each node has one disk, and without a maintenance an offline disk is given up at once. */
class MaintenanceFailoverTest {
  private Instant now = Instant.parse("2027-01-01T00:00:00Z");
  private final MemoryCluster cluster = new MemoryCluster(Scheme.rs(4, 3), 30, 1, new Random(1));
  private final MemoryIndex index = new MemoryIndex(() -> now);
  private final List<DiskId> disks = cluster.map.groups().getFirst().disks();
  private final Map<DiskId, DiskFault> faults = new HashMap<>();
  private final Maintenance ofOperator = new Maintenance(index, () -> now);
  private CurrentClusterMap map;

  @BeforeEach
  void publishMap() throws IOException {
    index.submit(new Command.RaiseFeatureLevel(Features.LEVEL));
    index.submit(new Command.PublishClusterMap(cluster.map));
    map = new CurrentClusterMap(index, cluster.map);
  }

  private Set<String> machine(int position) {
    return Set.of(cluster.map.location(disks.get(position)).orElseThrow().node());
  }

  private void stopForMaintenance(int position) throws IOException {
    assertThat(ofOperator.start(machine(position), Duration.ofHours(2), _ -> List.of())).isEmpty();
    stop(position);
  }

  private void stop(int position) {
    cluster.disks.get(disks.get(position)).state = DiskState.OFFLINE;
  }

  /** Runs a new leader, which knows the maintenance only from the index. */
  private Set<DiskId> givenUp() throws IOException {
    return givenUp(new Maintenance(index, () -> now));
  }

  private Set<DiskId> givenUp(Maintenance ofLeader) throws IOException {
    var failover =
        new DiskFailover(
            map,
            cluster::disk,
            id -> Optional.ofNullable(faults.get(id)),
            _ -> false,
            () -> true,
            _ -> {},
            () -> {},
            ofLeader,
            RepairConfig.DEFAULT.withGrace(Duration.ZERO),
            Duration.ZERO);
    failover.update();
    failover.update();
    return map.get().failed();
  }

  @Test
  void a_machine_is_given_up_only_when_its_maintenance_has_expired() throws IOException {
    stopForMaintenance(0);
    now = now.plus(Duration.ofMinutes(119));
    assertThat(givenUp()).isEmpty();

    now = now.plus(Duration.ofMinutes(1));
    assertThat(givenUp()).containsExactly(disks.get(0));
  }

  @Test
  void or_when_it_is_ended() throws IOException {
    stopForMaintenance(0);
    ofOperator.end(machine(0));
    assertThat(givenUp()).containsExactly(disks.get(0));
  }

  @Test
  void another_disk_is_rebuilt_meanwhile() throws IOException {
    stopForMaintenance(0);
    stop(1);
    assertThat(givenUp()).containsExactly(disks.get(1));
  }

  @Test
  void a_maintenance_may_use_up_the_redundancy_alone() throws IOException {
    for (int position = 0; position < 3; position++) {
      stopForMaintenance(position);
    }
    assertThat(givenUp()).isEmpty();
  }

  @Test
  void it_protects_no_disk_whose_data_another_fault_puts_in_danger() throws IOException {
    stopForMaintenance(0);
    stopForMaintenance(1);
    stop(2);
    assertThat(givenUp()).containsExactlyInAnyOrderElementsOf(disks.subList(0, 3));
  }

  @Test
  void nor_a_drive_that_fails_while_its_machine_runs() throws IOException {
    stopForMaintenance(0);
    faults.put(disks.get(0), DiskFault.IO_ERROR);
    assertThat(givenUp()).containsExactly(disks.get(0));
  }

  @Test
  void no_maintenance_lasts_longer_than_a_week_even_if_the_clocks_were_wrong() throws IOException {
    assertThatThrownBy(() -> ofOperator.start(machine(0), Duration.ofDays(8), _ -> List.of()))
        .hasMessageContaining("at most 7 d");
    stopForMaintenance(0);
    now = now.minus(Duration.ofDays(365));
    assertThat(ofOperator.ends()).isEmpty();
  }

  @Test
  void a_mark_from_clocks_that_were_far_ahead_does_not_return_at_its_date() throws IOException {
    assertThat(ofOperator.start(machine(0), Duration.ofHours(2), _ -> List.of())).isEmpty();
    now = now.minus(Duration.ofDays(365));
    assertThat(givenUp(ofOperator)).isEmpty();

    now = now.plus(Duration.ofDays(360));
    stop(0);

    assertThat(givenUp()).containsExactly(disks.get(0));
  }

  @Test
  void of_two_operators_who_begin_at_once_the_second_sees_the_first() throws IOException {
    var obstacles =
        ofOperator.start(
            machine(0),
            Duration.ofHours(1),
            marked -> {
              var _ = ofOperator.start(machine(1), Duration.ofHours(1), _ -> List.of());
              return List.copyOf(marked);
            });

    assertThat(obstacles).containsExactlyElementsOf(machine(1));
    assertThat(ofOperator.ends().keySet()).isEqualTo(machine(1));
  }
}
