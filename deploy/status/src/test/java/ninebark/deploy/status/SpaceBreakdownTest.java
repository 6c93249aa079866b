package ninebark.deploy.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.metadata.AccessTier;
import ninebark.metadata.Ledger;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import org.junit.jupiter.api.Test;

/** Three drives with RS(2,1), whose shards hold 200 MB of referenced data. */
class SpaceBreakdownTest {
  private static final long MB = 1_000_000;
  private static final GroupId GROUP = new GroupId(0);

  private final List<DiskLocation> places =
      IntStream.range(0, 3)
          .mapToObj(number ->
              new DiskLocation(
                  new DiskId(new UUID(number, number)),
                  "node-" + number,
                  "rack",
                  "az-" + number,
                  1))
          .toList();
  private final ClusterMap map =
      new ClusterMap(
          new UUID(1, 1),
          0,
          places,
          List.of(
              new PlacementGroup(
                  GROUP, Scheme.rs(2, 1), places.stream().map(DiskLocation::disk).toList())));
  private Map<String, Long> lengths = Map.of("STANDARD", 200 * MB);
  private Optional<Ledger.Leftovers> leftovers = Optional.of(Ledger.Leftovers.NONE);
  private long garbageBytes;
  private long deletedBlobBytes;
  private long bytesPerDisk = 100 * MB;
  private int measuredCount = 3;
  private boolean lacksHoles;
  private long erasedPerDisk;
  private long freedPerDisk;

  @Test
  void leaked_shards_are_neither_objects_nor_deleted_nor_files_of_other_programs() {
    deletedBlobBytes = 20 * MB;
    bytesPerDisk += 30 * MB;
    assertThat(parts())
        .isEqualTo(
            Map.of(
                "objects",
                200L,
                "parity",
                100L,
                "deleted, in packs",
                30L,
                "overhead",
                3L,
                "unreferenced",
                57L));
  }

  @Test
  void versions_in_a_remote_tier_take_no_space_even_when_they_are_old_or_deleted() {
    lengths = Map.of("STANDARD", 200 * MB, "REMOTE", 900 * MB);
    leftovers =
        Optional.of(new Ledger.Leftovers(Map.of("STANDARD", 50 * MB, "REMOTE", 800 * MB), 0, 0, 0));
    garbageBytes = 70 * MB;
    assertThat(parts()).isEqualTo(Map.of("objects", 150L, "old versions", 50L, "parity", 100L));
  }

  @Test
  void restored_objects_have_their_whole_size_although_old_versions_share_their_data() {
    lengths = Map.of("STANDARD", 380 * MB);
    leftovers = Optional.of(new Ledger.Leftovers(Map.of("STANDARD", 200 * MB), 0, 0, 0));
    assertThat(parts()).isEqualTo(Map.of("objects", 180L, "old versions", 20L, "parity", 100L));
  }

  @Test
  void compressed_data_is_divided_by_its_lengths() {
    lengths = Map.of("GLACIER", 900 * MB);
    leftovers = Optional.of(new Ledger.Leftovers(Map.of("GLACIER", 300 * MB), 100 * MB, 0, 0));
    assertThat(parts())
        .isEqualTo(
            Map.of(
                "objects", 120L, "old versions", 60L, "unfinished uploads", 20L, "parity", 100L));
  }

  @Test
  void deleted_parts_are_no_objects_before_an_upgrade_is_finished() {
    lengths = Map.of("STANDARD", 120 * MB);
    leftovers = Optional.empty();
    garbageBytes = 80 * MB;
    assertThat(parts()).isEqualTo(Map.of("objects", 120L, "parity", 60L, "deleted", 120L));
    assertThat(view().text()).contains("ninebark upgrade finish");
  }

  @Test
  void silent_disks_and_file_systems_without_holes_are_named() {
    assertThat(view().notes()).isEmpty();
    measuredCount = 2;
    lacksHoles = true;
    assertThat(parts()).isEqualTo(Map.of("objects", 200L));
    assertThat(view().text()).contains("leaves out 1 disk", "cannot punch holes");
  }

  @Test
  void without_holes_only_as_much_is_erased_as_the_file_system_still_holds() {
    lacksHoles = true;
    erasedPerDisk = 50 * MB;
    assertThat(parts()).isEqualTo(Map.of("objects", 200L, "parity", 100L, "erased", 150L));
    assertThat(view().text()).contains("returns by copying");

    freedPerDisk = 20 * MB;
    assertThat(parts()).isEqualTo(Map.of("objects", 200L, "parity", 100L, "erased", 90L));
  }

  @Test
  void the_padding_of_deleted_data_is_no_object() {
    lengths = Map.of();
    garbageBytes = 200 * MB - 3_000;
    assertThat(parts()).isEqualTo(Map.of("deleted", 300L));
  }

  private Map<String, Long> parts() {
    return view().parts().stream()
        .filter(part -> part.bytes() != 0)
        .collect(Collectors.toMap(SpaceView.Part::name, part -> part.bytes() / MB));
  }

  private SpaceView view() {
    var classes =
        lengths.entrySet().stream()
            .map(one ->
                new Ledger.ClassTotal(
                    one.getKey(), AccessTier.FREQUENT_ACCESS, 1, one.getValue(), one.getValue()))
            .toList();
    var totals =
        new Ledger.Totals(
            List.of(
                new Ledger.GroupTotal(
                    GROUP, 2, 0, 100 * MB, 200 * MB + deletedBlobBytes, deletedBlobBytes)),
            classes);
    var contents =
        new SpaceBreakdown.Contents(
            totals, false, leftovers, garbageBytes, 0, Set.of("REMOTE"), Set.of("GLACIER"));
    var fileSystems =
        places.stream()
            .limit(measuredCount)
            .map(place ->
                new MachineSpace.Disk(
                    place.disk().toString(),
                    bytesPerDisk + erasedPerDisk,
                    bytesPerDisk,
                    erasedPerDisk,
                    lacksHoles))
            .map(disk ->
                new MachineSpace.FileSystem(
                    disk.usedBytes(),
                    disk.usedBytes() - freedPerDisk,
                    0,
                    0,
                    new MachineSpace.OtherFiles(0, 0, 0),
                    List.of(disk)))
            .toList();
    return new SpaceBreakdown(map, contents, fileSystems).view(Optional.empty(), "");
  }
}
