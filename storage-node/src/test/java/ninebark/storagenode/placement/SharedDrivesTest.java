package ninebark.storagenode.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The tree of failure domains, and the placement on drives that have several folders. */
class SharedDrivesTest {
  private static final Scheme SCHEME = Scheme.rs(4, 2);

  private static DiskLocation folder(int number, int node, String device, String hardware) {
    return new DiskLocation(
            new DiskId(new UUID(0, number)), "n" + node, "n" + node, "az" + node % 4, 1)
        .withDrive(new Drive("", "", device, hardware, DeviceClass.HDD, 100));
  }

  /** A single server deals its folders to four nominal nodes. */
  private static FailureDomains tree(int machines, int drives, int foldersEach) {
    var folders =
        IntStream.range(0, machines * drives * foldersEach)
            .mapToObj(at ->
                folder(
                    at,
                    machines == 1 ? at % 4 : at / foldersEach / drives,
                    "/dev/p" + at,
                    "S" + at / foldersEach % drives))
            .toList();
    return machines == 1 ? FailureDomains.ofServer(folders) : FailureDomains.ofCluster(folders);
  }

  private static ClusterMap placed(FailureDomains tree) {
    var placed =
        (Placement.Result.Placed) Placement.place(tree, SCHEME, 40, 0, 1, Placement.Demand.NOTHING);
    return new ClusterMap(new UUID(0, 0), 1, tree.folders(), placed.groups())
        .withCodes(
            Optional.of(new ChosenCodes(Map.of(), false)).filter(_ -> !tree.isSingleServer()));
  }

  private static int survived(ClusterMap map) {
    return FaultTolerance.of(map.groups(), map.domains()).drives();
  }

  private static ClusterMap finished(Relocation.Result begun) {
    var map = ((Relocation.Result.Planned) begun).map();
    for (int round = 0; round < 100 && Relocation.next(map, _ -> true, 100).isPresent(); round++) {
      var next = Relocation.next(map, _ -> true, 100).orElseThrow();
      assertThat(ClusterMapChange.refusal(map, next)).isEmpty();
      assertThat(survived(next)).isGreaterThanOrEqualTo(survived(map));
      map = next.withCompleted(next.shardMoves());
    }
    assertThat(Relocation.next(map, _ -> true, 100)).isEmpty();
    return map;
  }

  @Test
  void overlapping_volumes_of_a_machine_are_one_drive_and_each_file_system_counts_once() {
    var folders =
        List.of(
            folder(0, 0, "/dev/a1", "A"),
            folder(1, 0, "/dev/b1", "B"),
            folder(2, 0, "/dev/lv", "A + B"),
            folder(3, 0, "tank/x", "C"),
            folder(4, 0, "tank/y", "C"),
            folder(5, 1, "/dev/a2", "A"),
            folder(6, 1, "", ""),
            folder(7, 1, "", ""));
    var tree = FailureDomains.ofCluster(folders);
    assertThat(tree.drives())
        .extracting(drive -> drive.folders().size())
        .containsExactly(3, 2, 1, 1, 1);
    assertThat(tree.azs()).extracting(FailureDomains.Az::capacityBytes).containsExactly(400L, 300L);
    assertThat(FailureDomains.ofServer(folders).drives())
        .extracting(drive -> drive.folders().size())
        .containsExactly(4, 2, 1, 1);
  }

  @ParameterizedTest
  @CsvSource({
    "1, 1, 16, 0",
    "1, 3, 8, 1",
    "1, 6, 2, 2",
    "1, 7, 3, 2",
    "3, 1, 4, 1",
    "3, 2, 3, 2",
    "3, 2, 16, 2"
  })
  void groups_survive_as_many_drives_as_possible_also_after_a_drain(
      int machines, int drives, int foldersEach, int expected) {
    var map = placed(tree(machines, drives, foldersEach));
    assertThat(survived(map)).isEqualTo(expected);
    if (foldersEach > 2) {
      assertThat(survived(finished(Relocation.drain(map, List.of(map.disks().getFirst().disk())))))
          .isEqualTo(expected);
    }
  }

  @ParameterizedTest
  @CsvSource({"1, 6, 4", "3, 2, 3"})
  void rebalancing_spreads_groups_that_were_placed_by_folders(
      int machines, int drives, int foldersEach) {
    var tree = tree(machines, drives, foldersEach);
    var old =
        placed(tree.with(tree.folders().stream().map(one -> one.withDrive(Drive.UNKNOWN)).toList()))
            .withDisks(tree.folders());
    assertThat(survived(old)).isLessThan(2);
    assertThat(survived(finished(Relocation.setBalancing(old, true)))).isEqualTo(2);
  }
}
