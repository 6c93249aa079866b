package ninebark.deploy.setup.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.placement.HandoffDisks;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.planner.DeviceClasses;
import ninebark.storagenode.planner.StorePlanner;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Plans for SSDs of 1 TB beside hard disks of 8 TB. */
class MixedDrivesTest {
  private static final long TB = 1_000_000_000_000L;

  @TempDir Path folder;
  private final List<DiskLocation> disks = new ArrayList<>();
  private NinebarkConfig config = NinebarkConfig.DEFAULT;

  private void configure(String yaml) throws Exception {
    config = ConfigFile.read(Files.writeString(folder.resolve("ninebark.yaml"), yaml));
  }

  private static Drive drive(int number, DeviceClass kind, long bytes) {
    return new Drive("/mnt/d" + number, "", "/dev/d" + number, "", kind, bytes);
  }

  private List<DiskLocation> insert(int ssds, int hardDisks) {
    for (int i = 0; i < ssds + hardDisks; i++) {
      int at = disks.size();
      disks.add(
          new DiskLocation(new DiskId(new UUID(0, at)), "node-" + at % 4, "rack", "az-" + at % 4, 1)
              .withDrive(
                  i < ssds
                      ? drive(at, DeviceClass.FLASH, TB)
                      : drive(at, DeviceClass.HDD, 8 * TB)));
    }
    return disks;
  }

  private ClusterMap first(int ssds, int hardDisks) throws Exception {
    return ClusterPlan.first(new UUID(0, 1), insert(ssds, hardDisks), config);
  }

  private ClusterMap grow(ClusterMap map, int ssds, int hardDisks) throws Exception {
    var grown = Relocation.add(map, DeviceClasses.label(insert(ssds, hardDisks), config.planner()));
    return new StorePlanner(config.planner(), StorePlanner.Kind.SERVER)
        .plan(((Relocation.Result.Planned) grown).map());
  }

  /**
   * Returns the device classes to which a class writes, and checks that a restart changes nothing.
   */
  private String place(ClusterMap map, String name) throws Exception {
    assertThat(new StorePlanner(config.planner(), StorePlanner.Kind.SERVER).plan(map))
        .isEqualTo(map);
    var classes = ClusterPlan.classes(map, config);
    return Stream.of(classes.kind(name), classes.longTermKinds().get(name))
        .flatMap(kind -> map.groups(kind).stream())
        .flatMap(group -> group.disks().stream())
        .map(disk -> map.location(disk).orElseThrow().deviceClass().orElseThrow())
        .distinct()
        .sorted()
        .collect(Collectors.joining(" "));
  }

  @ParameterizedTest
  @CsvSource({"2, 6, hdd", "1, 3, hdd", "6, 6, hdd", "6, 1, flash", "2, 2, flash hdd"})
  void data_lies_on_the_kind_with_the_most_space_that_has_enough_drives(
      int ssds, int hardDisks, String expected) throws Exception {
    var map = first(ssds, hardDisks);
    assertThat(place(map, "STANDARD")).isEqualTo(expected);
    assertThat(place(map, "DEEP_ARCHIVE")).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"HDD, {}, flash", "FLASH, {}, hdd", "HDD, {flash: [/mnt/d0]}, hdd"})
  void a_new_hard_disk_joins_those_that_an_earlier_release_took_for_flash(
      DeviceClass found, String classes, String expected) throws Exception {
    var present =
        first(4, 0).disks().stream().map(disk -> disk.withDrive(drive(0, found, TB))).toList();
    configure("device-classes: " + classes);

    assertThat(DeviceClasses.labelBeside(present, insert(0, 1).subList(4, 5), config.planner()))
        .extracting(DiskLocation::deviceClass)
        .containsExactly(Optional.of(expected));
  }

  @Test
  void archives_lie_on_hard_disks_even_if_flash_is_larger() throws Exception {
    insert(5, 0).replaceAll(disk -> disk.withDrive(drive(0, DeviceClass.FLASH, 30 * TB)));
    var map = first(0, 5);
    assertThat(place(map, "STANDARD")).isEqualTo("flash");
    assertThat(place(map, "GLACIER")).isEqualTo("hdd");
  }

  @Test
  void data_moves_to_added_hard_disks_only_when_they_are_enough() throws Exception {
    var map = grow(first(6, 0), 0, 3);
    assertThat(place(map, "GLACIER")).isEqualTo("flash");
    assertThat(place(grow(map, 0, 2), "STANDARD")).isEqualTo("hdd");
  }

  @Test
  void added_ssds_get_no_shards_even_while_a_hard_disk_is_offline() throws Exception {
    var map = grow(first(0, 6), 2, 0);
    Predicate<DiskId> offline = disks.getFirst().disk()::equals;
    assertThat(Relocation.isComplete(map)).isTrue();
    assertThat(HandoffDisks.assign(map, offline.negate(), offline).orElseThrow().groups())
        .noneMatch(group -> group.uses(disks.get(6).disk()) || group.uses(disks.get(7).disk()));
  }

  @Test
  void an_ssd_that_replaces_a_hard_disk_takes_its_place() throws Exception {
    var map = first(2, 6);
    var replaced = new ArrayList<>(map.disks());
    replaced.set(7, replaced.get(7).withDrive(drive(7, DeviceClass.FLASH, 8 * TB)));
    assertThat(place(map.withDisks(replaced), "STANDARD")).isEqualTo("hdd");
  }

  @Test
  void a_disk_that_was_never_reached_counts_as_the_usual_kind() throws Exception {
    insert(2, 6);
    disks.set(7, disks.get(7).withDrive(Drive.UNKNOWN));
    assertThat(place(first(0, 0), "STANDARD")).isEqualTo("hdd");
  }

  @Test
  void folders_override_the_kernel_and_a_wide_scheme_takes_all_disks() throws Exception {
    configure(
        "{device-classes: {flash: [/mnt/d0/, /mnt/d1]}, classes: {WIDE: {scheme: 'RS(8,4)'}, FAST: {device-class: flash}}}");
    var map = first(0, 12);
    assertThat(map.disks())
        .filteredOn(disk -> disk.deviceClass().equals(Optional.of("flash")))
        .hasSize(2);
    assertThat(place(map, "FAST")).isEqualTo("flash");
    assertThat(place(map, "WIDE")).isEqualTo("flash hdd");
  }

  @ParameterizedTest
  @CsvSource({"true, 'RS(5,3)'", "false, 'RS(1,1)'"})
  void equal_device_names_on_different_machines_are_different_drives(
      boolean isCluster, String scheme) throws Exception {
    insert(0, 8)
        .replaceAll(
            disk -> disk.withDrive(drive(disks.indexOf(disk) / 4, DeviceClass.HDD, 8 * TB)));
    assertThat(ClusterPlan.standard(disks, config, isCluster).classes().kind("STANDARD"))
        .hasToString(scheme);
  }

  @Test
  void the_index_lies_on_flash_while_there_is_enough_of_it() {
    var ssd = Path.of("ssd");
    var hdd = Path.of("hdd");
    var large = drive(1, DeviceClass.HDD, 8 * TB);
    var drives = new IndexDrives(Map.of(ssd, drive(0, DeviceClass.FLASH, TB), hdd, large), config);
    var free = Map.of(ssd, TB / 100, hdd, TB);
    assertThat(drives.better(hdd, 0, free)).contains(ssd);
    assertThat(drives.better(hdd, TB / 150, free)).isEmpty();
    assertThat(drives.better(ssd, TB / 150, free)).isEmpty();
    assertThat(drives.better(ssd, 0, Map.of(ssd, 1L, hdd, TB))).contains(hdd);
    var small =
        new IndexDrives(Map.of(ssd, drive(0, DeviceClass.FLASH, TB / 100), hdd, large), config);
    assertThat(small.best(0, free)).contains(hdd);
  }
}
