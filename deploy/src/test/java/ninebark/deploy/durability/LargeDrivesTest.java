package ninebark.deploy.durability;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.setup.plan.Planning;
import ninebark.deploy.sizing.ChangePreview;
import ninebark.erasure.Scheme;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.scrubber.repair.RepairConfig;
import ninebark.scrubber.state.FailureStatistics;
import ninebark.scrubber.state.MeasuredRebuild;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.planner.DurabilityConfig;
import ninebark.storagenode.planner.GroupBytes;
import ninebark.storagenode.planner.StorePlanner;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The choice of schemes and the live claim together, for servers with the default configuration.
 */
class LargeDrivesTest {
  private static final long TB = 1_000_000_000_000L;
  private static final NinebarkConfig CONFIG = NinebarkConfig.DEFAULT;

  private DurabilityConfig durability = CONFIG.durability();
  private Map<DeviceClass, MeasuredRebuild> measured = Map.of();

  private static ClusterMap drives(int count, DeviceClass kind, int terabytes)
      throws ConfigException {
    return ClusterPlan.first(new UUID(0, 1), disks(count, kind, terabytes), CONFIG);
  }

  private static List<DiskLocation> disks(int count, DeviceClass kind, int terabytes) {
    return IntStream.range(0, count)
        .mapToObj(i ->
            new DiskLocation(
                    new DiskId(new UUID(0, i)), "node-" + i % 4, "node-" + i % 4, "az-" + i % 4, 1)
                .withDrive(new Drive("", "", "/dev/d" + i, "", kind, terabytes * TB)))
        .toList();
  }

  private static String cell(int count, DeviceClass kind, int terabytes) throws ConfigException {
    var store = ClusterPlan.standard(disks(count, kind, terabytes), CONFIG, false);
    var upload = store.classes().kind("STANDARD").scheme();
    var code = store.classes().longTermKinds().get("STANDARD").scheme();
    return "%s%s, %d %%, %s%s"
        .formatted(
            upload.equals(code) ? "" : upload + ", ",
            code,
            (int) Math.rint(100.0 * code.k() / code.n()),
            PlannedDurability.ofFullDrives(store, CONFIG).nines(),
            upload.equals(Scheme.rs(6, 2)) ? " †" : "");
  }

  @Test
  void the_table_of_codes_on_the_page_on_disks_is_current() throws Exception {
    var rows = new StringBuilder();
    for (int count : List.of(2, 3, 4, 5, 6, 7, 8, 10, 12, 14)) {
      rows.append(
          "| %d | %s | %s | %s |\n"
              .formatted(
                  count,
                  cell(count, DeviceClass.FLASH, 2),
                  cell(count, DeviceClass.HDD, 8),
                  cell(count, DeviceClass.HDD, 16)));
    }
    var page = Path.of("docs/operations/DISKS.md");
    if (System.getProperty("ninebark.reference", "").equals("write")) {
      Files.writeString(
          page, Files.readString(page).replaceFirst("(?s)\\| 2 \\| RS.*?\n\n", rows + "\n"));
    }
    assertThat(Files.readString(page).contains(rows))
        .as("DISKS.md lacks these rows; renew it with -Dninebark.reference=write:%n%s", rows)
        .isTrue();
  }

  @Test
  void a_preview_also_shows_the_lower_nines_of_short_parts() throws Exception {
    var planning = new Planning(new MemoryIndex(), CONFIG, StorePlanner.Kind.SERVER);
    var hardDisks = drives(8, DeviceClass.HDD, 20);
    var flash = drives(8, DeviceClass.FLASH, 2);
    assertThat(ChangePreview.of(planning, hardDisks, flash, GroupBytes.NONE).text())
        .containsPattern(
            "Before: .* 11\\.\\d nines with full drives \\(10\\.\\d with parts of 8 MiB")
        .containsPattern("After: .* nines with full drives\\.");
  }

  private RepairConfig repair = CONFIG.repair();
  private int coreCount = 4;
  private long shardCount;
  private Duration timeInUploadCode = Duration.ofDays(1);

  private void measure(long megabytesPerSecond) {
    measured =
        Map.of(
            DeviceClass.HDD,
            new MeasuredRebuild(
                DeviceClass.HDD, megabytesPerSecond * 3_600_000_000L, Duration.ofHours(1)));
  }

  private DurabilityMonitor filled(ClusterMap map, int percent) {
    var drive = map.disks().getFirst().drive();
    long size = drive.capacityBytes();
    long used = size / 100 * percent;
    var status =
        new DiskStatus(DiskState.UP, Optional.empty(), size, used, size - used, used, 0, 1, 0);
    var snapshot =
        new LiveClaims.Snapshot(
            map,
            FailureStatistics.none(Instant.EPOCH),
            Rebuilds.of(map, _ -> status, measured)
                .withShards(shardCount)
                .withCountedShare(repair.countedShare())
                .withCores(coreCount, 10),
            CONFIG.repair().grace(),
            CONFIG.scrub().interval(drive.deviceClass()),
            Map.of(),
            _ -> false,
            3,
            CONFIG.snapshots().interval(),
            false,
            new LiveClaims.Reencoding(timeInUploadCode, Set.of()),
            List.of());
    var index = new MemoryIndex();
    return new DurabilityMonitor(
        _ -> snapshot,
        ClusterPlan.classes(map, CONFIG),
        durability,
        index,
        new AllBuckets(index, List::of),
        4 << 20,
        new SimpleMeterRegistry());
  }

  @Test
  void eight_full_drives_of_16_tb_have_eleven_nines_and_the_view_shows_why() throws Exception {
    var map = drives(8, DeviceClass.HDD, 16);
    assertThat(filled(map, 100).view().text(false)).contains("16 TB at 150 MB/s (assumed)");
    measure(52);
    assertThat(filled(map, 100).status().belowGoal()).as("a slow rebuild").isNotEmpty();
    measure(120);
    assertThat(filled(map, 100).view().classes()).allMatch(one -> one.nines() >= 11);
    assertThat(filled(map, 100).status().belowGoal()).isEmpty();
    assertThat(filled(map, 100).view().text(false))
        .contains(
            "Now, a failed drive takes about 37.1 h to rebuild: 16 TB at 120 MB/s (measured)",
            "first day, RS(5,3)",
            "other days, RS(5,3)",
            "15 min + 24 h + 37.1 h = 61.3 h");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "5 | HDD | 16 | RS(2,3)",
        "8 | FLASH | 16 | RS(5,3)",
        "8 | HDD | 8 | RS(5,3)",
        "8 | HDD | 16 | RS(5,3)",
        "12 | HDD | 16 | RS(6,3), then RS(8,4)",
        "16 | FLASH | 4 | RS(6,2), then RS(10,4)",
        "16 | HDD | 30 | RS(6,3), then RS(10,4)"
      })
  void the_cheapest_schemes_that_reach_the_goal_are_chosen(
      int count, DeviceClass kind, int terabytes, String schemes) throws Exception {
    var one =
        filled(drives(count, kind, terabytes), 90).view().classes().stream()
            .filter(each -> each.name().equals("STANDARD"))
            .findFirst()
            .orElseThrow();
    assertThat(one.scheme()).isEqualTo(schemes);
    assertThat(one.groups()).as("the next start chooses what the first has placed").isPositive();
    assertThat(one.nines()).isGreaterThanOrEqualTo(11);
  }

  @Test
  void the_wait_for_a_new_drive_counts_only_if_the_others_have_no_room() throws Exception {
    var map = drives(16, DeviceClass.FLASH, 4);
    assertThat(filled(map, 90).view().text(false)).contains("15 min + none + 10 h");
    assertThat(filled(map, 99).view().text(false)).doesNotContain("+ none +");
    assertThat(advice(filled(map, 99))).contains("replace a failed one within 6 h");
  }

  @Test
  void a_class_below_its_goal_gets_the_cheapest_way_up() throws Exception {
    assertThat(advice(filled(drives(4, DeviceClass.HDD, 16), 50)))
        .startsWith("add 1 drive and set the scheme of the class to RS(2,3)");
    var map = drives(8, DeviceClass.HDD, 8);
    durability = durability.withReplacementTime(Duration.ofDays(7));
    assertThat(advice(filled(map, 50))).contains("replace a failed one within 24 h");
    measure(10);
    assertThat(advice(filled(map, 50))).startsWith("set the scheme of the class to RS(3,3)");
    assertThat(advice(filled(map, 100))).as("no room for more parity").startsWith("add ");
  }

  private static String advice(DurabilityMonitor monitor) {
    return monitor.status().belowGoal().getFirst().advice();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"8 | HDD | 16 | RS(5,3)", "12 | FLASH | 2 | RS(9,3)", "14 | HDD | 16 | RS(10,4)"})
  void archives_are_compressed_and_get_the_cheapest_scheme_with_eleven_nines(
      int count, DeviceClass kind, int terabytes, String scheme) throws Exception {
    var map = drives(count, kind, terabytes);
    for (var name : List.of("GLACIER", "DEEP_ARCHIVE")) {
      assertThat(ClusterPlan.classes(map, CONFIG).longTermKinds().get(name))
          .hasToString(scheme + ", compressed");
    }
    assertThat(filled(map, 85).view().classes())
        .allMatch(one -> one.nines() >= 11 && one.groups() > 0);
  }

  @Test
  void late_reencoding_and_unpacked_data_lower_the_nines() throws Exception {
    var map = drives(12, DeviceClass.HDD, 20);
    double onTime = nines(map);
    timeInUploadCode = Duration.ofDays(100);
    double late = nines(map);
    assertThat(late).isLessThan(onTime - 1);
    assertThat(filled(map, 80).view().text(false)).contains("first 100 days, RS(6,3)");
    shardCount = 12 * 200_000_000L;
    assertThat(nines(map)).isLessThan(late - 2);
    assertThat(filled(map, 80).status().rebuildTime()).isGreaterThan(Duration.ofDays(21));
  }

  @Test
  void the_short_shards_of_small_parts_lower_the_nines_of_hard_disks_only() throws Exception {
    var map = drives(14, DeviceClass.HDD, 16);
    var flash = drives(14, DeviceClass.FLASH, 16);
    double unknown = nines(map);
    double onFlash = nines(flash);
    long bytes = 14 * 16 * TB / 100 * 80;
    shardCount = bytes / (4 << 20);
    assertThat(nines(map)).as("full packs").isEqualTo(unknown);

    // Parts of 8 MiB with RS(10,4).
    shardCount = bytes / ((8 << 20) / 10);

    assertThat(nines(map)).isBetween(unknown - 1.5, unknown - 0.7);
    assertThat(nines(flash)).isEqualTo(onFlash);
    assertThat(filled(map, 80).view().text(false))
        .contains(
            "12.8 TB at 53.2 MB/s (assumed for shards of 839 kB on average)",
            "16 TB at 53.2 MB/s (assumed for shards of 839 kB on average)");
  }

  /** The benchmark rebuilds these shards at 172 MB/s as uploaded, and at 127 after a turnover. */
  @Test
  void a_fast_rebuild_of_short_shards_does_not_count_for_the_time_after_a_turnover()
      throws Exception {
    var map = drives(8, DeviceClass.HDD, 20);
    shardCount = 8 * 16 * TB / ((8 << 20) / 5);
    measure(172);
    assertThat(filled(map, 80).view().text(false)).contains("16 TB at 102 MB/s");
    measure(80);
    assertThat(filled(map, 80).view().text(false)).contains("16 TB at 80 MB/s");
  }

  @Test
  void the_first_small_uploads_do_not_count_as_typical_of_full_drives() throws Exception {
    shardCount = 14 * 1_000_000L;
    assertThat(filled(drives(14, DeviceClass.HDD, 16), 1).view().text(false))
        .containsPattern("Now, .*assumed for shards of 160 kB")
        .containsPattern("When full, .* at 1[34]\\d MB/s \\(assumed\\)");
  }

  @Test
  void longer_pauses_for_clients_than_the_margin_covers_lower_the_rate() throws Exception {
    repair = new RepairConfig(repair.grace(), 10, 4, 10, repair.internal());
    assertThat(filled(drives(8, DeviceClass.HDD, 16), 80).view().text(false))
        .contains("at 30 MB/s");
  }

  @Test
  void a_single_core_limits_the_rate_until_one_is_measured() throws Exception {
    var map = drives(14, DeviceClass.HDD, 16);
    coreCount = 1;
    assertThat(filled(map, 80).view().text(false)).contains("at 40 MB/s (assumed)");
    measure(90);
    assertThat(filled(map, 80).view().text(false)).contains("at 90 MB/s (measured)");
  }

  @Test
  void the_status_names_the_assumed_rate_of_a_rebuild_until_one_is_measured() throws Exception {
    var map = drives(8, DeviceClass.HDD, 16);
    assertThat(filled(map, 80).status().figures().orElseThrow().assumedRebuildRate())
        .contains(150_000_000L);
    measure(90);
    assertThat(filled(map, 80).status().figures().orElseThrow().assumedRebuildRate()).isEmpty();
  }

  private double nines(ClusterMap map) {
    return filled(map, 80).status().figures().orElseThrow().nines();
  }
}
