package ninebark.storagenode.planner;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.fixture.PlannedStore;
import ninebark.storagenode.placement.FailedDisks;
import ninebark.storagenode.placement.Relocation;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The codes of clusters with hard disks of 20 TB. */
class ClusterCodesTest {
  private static final PlannerConfig DEFAULT = config(DurabilityConfig.DEFAULT);

  /** Returns the disks of an AZ, with up to twelve in each node. */
  private static List<DiskLocation> az(int az, int diskCount) {
    return IntStream.range(0, diskCount)
        .mapToObj(at -> {
          var node = "node-" + az + "-" + at / 12;
          var drive = new Drive("", "", "", az + "-" + at, DeviceClass.HDD, 20_000_000_000_000L);
          return new DiskLocation(new DiskId(new UUID(az, at)), node, node, "az-" + az, 1)
              .withDrive(drive)
              .withDeviceClass(Optional.of("hdd"));
        })
        .toList();
  }

  private static ClusterMap withoutGroups(int azCount, int disksPerAz) {
    var disks =
        IntStream.rangeClosed(1, azCount)
            .boxed()
            .flatMap(az -> az(az, disksPerAz).stream())
            .toList();
    return new ClusterMap(new UUID(1, 1), 0, disks, List.of());
  }

  private static PlannerConfig config(DurabilityConfig durability) {
    return PlannedStore.config(StorageClassConfig.DEFAULTS, durability);
  }

  private static PlannerConfig withSpare(boolean isWanted) {
    return config(DEFAULT.durability().withSurvivesAzAndDisk(isWanted));
  }

  private static String codes(ClusterMap map, PlannerConfig config) {
    var planner = new ClassPlanner(map, config);
    assertThat(config.classes())
        .allSatisfy((name, one) ->
            assertThat(planner.refusal(one, planner.kinds(name).upload())).isEmpty());
    var standard = planner.kinds("STANDARD");
    return standard.upload() + " " + standard.longTerm();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "3 | 36 |       | RS(5,4) RS(7,5)",
        "3 |  4 |       | RS(5,4) RS(7,5)",
        "3 |  3 |       | RS(5,4) RS(5,4)",
        "3 |  2 |       | RS(3,3) RS(3,3)",
        "3 |  1 |       | RS(1,2) RS(1,2)",
        "3 | 36 | false | RS(6,3) RS(8,4)",
        "4 | 36 |       | RS(6,3) RS(10,4)",
        "4 | 36 | true  | RS(5,3) RS(8,4)",
        "5 | 12 | true  | RS(6,3) RS(10,4)",
        "2 |  8 |       | RS(3,3) RS(3,3)",
        "2 |  8 | true  | RS(3,5) RS(4,6)",
        "2 |  1 | true  | RS(1,1) RS(1,1)"
      })
  void a_new_cluster_gets_a_spare_shard_where_the_usual_codes_survive_no_az(
      int azCount, int disksPerAz, Boolean setting, String expected) throws ConfigException {
    var config = setting == null ? DEFAULT : withSpare(setting);
    var map =
        new StorePlanner(config, StorePlanner.Kind.CLUSTER)
            .plan(withoutGroups(azCount, disksPerAz));

    assertThat(codes(map, config)).isEqualTo(expected);
    assertThat(new StorePlanner(config, StorePlanner.Kind.CLUSTER).plan(map))
        .as("the next start")
        .isSameAs(map);
  }

  @Test
  void uploads_get_two_parity_shards_where_many_drives_rebuild_fast_enough()
      throws ConfigException {
    var large = withoutGroups(4, 36);
    var map =
        large.withDisks(
            large.disks().stream()
                .map(disk ->
                    disk.withDrive(
                        new Drive("", "", "", "" + disk.disk(), DeviceClass.HDD, 4L << 40)))
                .toList());
    var slow = config(DEFAULT.durability().withLinkGbitPerSecond(0.5));

    assertThat(codes(new StorePlanner(DEFAULT, StorePlanner.Kind.CLUSTER).plan(map), DEFAULT))
        .isEqualTo("RS(6,2) RS(10,4)");
    assertThat(codes(new StorePlanner(slow, StorePlanner.Kind.CLUSTER).plan(map), slow))
        .isEqualTo("RS(6,3) RS(10,4)");
  }

  @Test
  void an_upgraded_cluster_keeps_its_codes_until_the_owner_asks_for_a_spare_shard()
      throws ConfigException {
    var old =
        new StorePlanner(withSpare(false), StorePlanner.Kind.CLUSTER).plan(withoutGroups(3, 8));

    var upgraded = new StorePlanner(DEFAULT, StorePlanner.Kind.CONVERTED_CLUSTER).plan(old);
    assertThat(codes(upgraded, DEFAULT))
        .isEqualTo(codes(old, DEFAULT))
        .isEqualTo("RS(6,3) RS(8,4)");
    assertThat(
            codes(
                planned(
                    new StorePlanner(withSpare(true), StorePlanner.Kind.CONVERTED_CLUSTER)
                        .changeCodes(upgraded, Map.of(), GroupBytes.NONE, true)),
                DEFAULT))
        .isEqualTo("RS(5,4) RS(7,5)");
  }

  @Test
  void a_start_changes_no_code_while_an_az_is_lost_or_being_replaced() throws ConfigException {
    var map = new StorePlanner(DEFAULT, StorePlanner.Kind.CLUSTER).plan(withoutGroups(3, 8));
    var lost = az(3, 8).stream().map(DiskLocation::disk).toList();
    var empty = new DiskStatus(DiskState.UP, Optional.empty(), 9, 0, 9, 0, 0, 1, 0);
    var repaired =
        FailedDisks.replaceFailed(
                planned(FailedDisks.markFailed(map, lost)),
                disk -> lost.contains(disk) ? DiskStatus.OFFLINE : empty)
            .orElseThrow();
    var replaced = planned(Relocation.add(repaired, az(4, 8)));

    for (var each : List.of(repaired, replaced, planned(Relocation.remove(replaced, lost)))) {
      assertThat(new StorePlanner(DEFAULT, StorePlanner.Kind.CLUSTER).plan(each)).isSameAs(each);
      assertThat(codes(each, DEFAULT)).isEqualTo("RS(5,4) RS(7,5)");
    }
  }

  private static ClusterMap planned(Relocation.Result result) {
    return ((Relocation.Result.Planned) result).map();
  }

  @Test
  void the_rate_of_a_rebuild_is_that_of_the_drives_or_of_the_links() {
    var scheme = Scheme.rs(7, 5);
    // Three machines have too few drives to be faster than a single new drive.
    assertThat(new RebuildRate(DeviceClass.HDD, 24, 3, 3, 10e9).ofDrive(scheme))
        .isCloseTo(150e6, within(1e6));
    // The machine that writes receives a byte from each other AZ, over 45 % of its link.
    assertThat(new RebuildRate(DeviceClass.HDD, 24, 3, 3, 1e9).ofDrive(scheme)).isEqualTo(28.125e6);
    // In a large cluster, a drive writes each of the twelve positions.
    var large = new RebuildRate(DeviceClass.HDD, 7200, 300, 3, 25e9);
    assertThat(large.ofDrive(scheme)).isCloseTo(240e6, within(1e6));
    assertThat(large.ofNewDrive(scheme)).isEqualTo(150e6);
  }
}
