package ninebark.storagenode.stripe;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.FailureDomains;
import org.junit.jupiter.api.Test;

/**
 * Three machines with four drives each, on a clock that the test moves. A request is late after 250
 * ms.
 */
class OutliersTest {
  private static final long MILLIS = 1_000_000;

  private final List<DiskLocation> disks =
      IntStream.range(0, 12)
          .mapToObj(i ->
              new DiskLocation(new DiskId(new UUID(0, i)), "m" + i / 4, "rack", "az" + i / 4, 1))
          .toList();
  private final Outliers outliers = new Outliers(Duration.ofSeconds(5), Duration.ofMinutes(1));
  private final Set<DiskId> offline = new HashSet<>();
  private FailureDomains tree = FailureDomains.ofCluster(disks);
  private long now = -3_000 * MILLIS;

  /** Lets a request to each of these drives take so long. */
  private void stall(int millis, int... drives) {
    for (int waited = 50; waited <= millis; waited += 50) {
      now += 50 * MILLIS;
      for (int drive : waited >= 250 ? drives : new int[0]) {
        outliers.reportLate(
            disks.get(drive).disk(), 250 * MILLIS, now, tree, disk -> !offline.contains(disk));
      }
    }
  }

  private int[] excluded() {
    return IntStream.range(0, 12)
        .filter(i -> outliers.isExcluded(disks.get(i).disk(), now))
        .toArray();
  }

  private int secondsUntilTriedAgain() {
    int seconds = 0;
    for (; excluded().length > 0; seconds++) {
      stall(1_000);
    }
    return seconds;
  }

  @Test
  void a_drive_that_stalls_for_a_second_is_excluded_for_longer_after_each_relapse() {
    stall(1_200, 5);
    assertThat(excluded()).containsExactly(5);
    for (int expected : new int[] {5, 10, 20, 40, 60, 60}) {
      assertThat(secondsUntilTriedAgain()).isEqualTo(expected);
      stall(250, 5);
    }
    stall(121_000);
    stall(250, 5);
    assertThat(excluded()).as("after the probation").isEmpty();
  }

  @Test
  void frequent_lateness_excludes_a_drive_and_occasional_lateness_does_not() {
    for (int round = 0; round < 100; round++) {
      stall(600, 1, 1, 1, 1);
      assertThat(excluded()).isEmpty();
      stall(7_000);
    }
    for (int round = 0; round < 6; round++) {
      stall(300, 1);
      stall(700);
    }
    assertThat(excluded()).containsExactly(1);
  }

  @Test
  void a_machine_is_excluded_with_half_of_its_drives_until_they_have_answered() {
    stall(30_000, 4, 6);
    assertThat(excluded()).containsExactly(4, 5, 6, 7);
    assertThat(secondsUntilTriedAgain()).isEqualTo(5);
  }

  @Test
  void a_machine_that_hangs_takes_the_place_of_one_that_was_slow_before() {
    stall(1_200, 0, 1, 2);
    stall(1_200, 4, 5, 6);
    assertThat(excluded()).containsExactly(4, 5, 6, 7);
  }

  @Test
  void a_single_server_excludes_only_the_slow_drives() {
    tree = FailureDomains.ofServer(disks);
    stall(2_000, 4, 6);
    assertThat(excluded()).containsExactly(4, 6);
  }

  @Test
  void nothing_is_excluded_while_most_drives_are_late() {
    stall(60_000, 0, 1, 2, 4, 5, 6, 8, 9);
    assertThat(excluded()).isEmpty();
  }

  @Test
  void no_second_machine_is_excluded_while_one_is_offline() {
    disks.subList(0, 4).forEach(disk -> offline.add(disk.disk()));
    stall(60_000, 4, 5, 6);
    assertThat(excluded()).isEmpty();
  }

  @Test
  void a_pause_of_this_process_excludes_nothing() {
    stall(250, 3);
    now += 2_000 * MILLIS;
    stall(250, 3);
    assertThat(excluded()).isEmpty();
  }
}
