package ninebark.deploy.setup.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.sizing.Addition;
import ninebark.erasure.Scheme;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.fixture.PlannedStore;
import ninebark.storagenode.placement.Relocation;
import ninebark.storagenode.planner.GroupBytes;
import ninebark.storagenode.planner.StorePlanner;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClusterPlanTest {
  private static final UUID CLUSTER = new UUID(0, 1);

  @TempDir Path folder;

  private Path write(String yaml) throws IOException {
    return Files.writeString(folder.resolve("ninebark.yaml"), yaml);
  }

  private static Map<String, String> refusals(ClusterMap map, NinebarkConfig config) {
    var classes = ClusterPlan.classes(map, config);
    return classes.byName().keySet().stream()
        .filter(name -> classes.refusal(name).isPresent())
        .collect(Collectors.toMap(name -> name, name -> classes.refusal(name).orElseThrow()));
  }

  private static ClusterMap mapOf(NinebarkConfig config) throws ConfigException {
    return ClusterPlan.first(
        CLUSTER, ClusterPlan.imaginaryDisks(DiskFolders.layout(config)), config);
  }

  private NinebarkConfig withDisks(int count) throws Exception {
    return ConfigFile.read(
        write(
            IntStream.range(0, count)
                .mapToObj(disk -> "/mnt/d" + disk)
                .collect(Collectors.joining(", ", "disks: [", "]"))));
  }

  @ParameterizedTest
  @CsvSource({
    "2, 'RS(1,1)', 'RS(1,1)'",
    "3, 'RS(1,2)', 'RS(1,2)'",
    "4, 'RS(2,2)', 'RS(2,2)'",
    "5, 'RS(2,2)', 'RS(2,2)'",
    "6, 'RS(4,2)', 'RS(3,3)'",
    "7, 'RS(4,2)', 'RS(3,3)'",
    "8, 'RS(6,2)', 'RS(5,3)'",
    "13, 'RS(6,2)', 'RS(6,3)'",
    "14, 'RS(6,2)', 'RS(10,4)'",
    "24, 'RS(6,2)', 'RS(10,4)'"
  })
  void the_schemes_fit_the_number_of_disks(int disks, String scheme, String longTerm)
      throws Exception {
    var config = withDisks(disks);
    var classes = ClusterPlan.classes(mapOf(config), config);
    assertThat(classes.kind("STANDARD")).hasToString(scheme);
    assertThat(classes.longTermKinds())
        .hasSize(8)
        .allSatisfy((_, kind) -> assertThat(kind.scheme()).hasToString(longTerm));
  }

  @Test
  void the_tests_of_the_planner_use_the_default_settings() {
    var config = NinebarkConfig.DEFAULT;
    assertThat(PlannedStore.config(config.classes(), config.durability()))
        .isEqualTo(config.planner());
  }

  @Test
  void disks_that_are_added_permit_a_better_scheme() throws Exception {
    var disks =
        IntStream.range(0, 14)
            .mapToObj(disk ->
                new DiskLocation(
                    new DiskId(new UUID(0, disk)), "node", "node", "az-" + disk % 4, 1))
            .toList();
    var config = NinebarkConfig.DEFAULT;
    var map = ClusterPlan.first(CLUSTER, disks.subList(0, 4), config);
    for (var step : new TreeMap<>(Map.of(8, "RS(5,3)", 14, "RS(10,4)")).entrySet()) {
      var grown = Relocation.add(map, disks.subList(0, step.getKey()));
      map =
          new StorePlanner(config.planner(), StorePlanner.Kind.SERVER)
              .plan(map, ((Relocation.Result.Planned) grown).map(), GroupBytes.NONE);
      assertThat(ClusterPlan.classes(map, config).longTermKinds().get("STANDARD"))
          .hasToString(step.getValue());
    }
  }

  @Test
  void further_disks_and_their_preview_keep_the_codes_of_stored_data() throws Exception {
    var config = withDisks(14);
    var disks = ClusterPlan.imaginaryDisks(DiskFolders.layout(config));
    var map = ClusterPlan.first(CLUSTER, disks.subList(0, 8), config);
    var grown = PlannedStore.planned(Relocation.add(map, disks));
    var index = storing(map.groups(), 1L << 30);
    var planning = new Planning(index, config, StorePlanner.Kind.SERVER);

    var next = planning.plan(map, grown);

    assertThat(next.disks()).hasSize(14);
    assertThat(next.codes()).isEqualTo(map.codes());
    assertThat(planning.plan(next, next).codes()).as("after a restart").isEqualTo(map.codes());
    assertThat(planning.planner().offer(next)).isPresent();
    assertThat(Addition.of(planning, map, grown).preview().reencodedBytes()).isZero();
  }

  private static Index storing(List<PlacementGroup> groups, long bytesPerGroup) {
    var totals =
        new Ledger.Totals(
            groups.stream()
                .map(group -> new Ledger.GroupTotal(group.id(), 1, 1, bytesPerGroup, 0, 0))
                .toList(),
            List.of());
    return (Index)
        Proxy.newProxyInstance(
            Index.class.getClassLoader(), new Class<?>[] {Index.class}, (_, _, _) -> totals);
  }

  /** Six drives of 1 TB get RS(3,3) by themselves. */
  @ParameterizedTest
  @CsvSource({
    "null,      'RS(2,4)', 2500, false",
    "'RS(4,2)', 'RS(2,4)', 2500, false",
    "'RS(4,2)', null,      3500, false",
    "'RS(4,2)', null,      2500, true",
    "null,      'RS(2,4)', 1500, true",
    "'RS(4,2)', 'RS(4,2)', 3900, true",
    "null,      'RS(3,3)', 2900, true",
    "'RS(3,3)', null,      2900, true",
    "null,      'RS(4,2)', 2900, true"
  })
  void a_changed_scheme_is_refused_if_the_stored_data_would_not_fit(
      String earlier, String later, long gigabytes, boolean fits) throws Exception {
    var disks =
        IntStream.range(0, 6)
            .mapToObj(disk ->
                new DiskLocation(
                        new DiskId(new UUID(0, disk)), "n" + disk, "n" + disk, "az-" + disk, 1)
                    .withDrive(
                        new Drive(
                            "/mnt/d" + disk,
                            "",
                            "",
                            "drive-" + disk,
                            DeviceClass.HDD,
                            1_000_000_000_000L)))
            .toList();
    var setting = "classes: {STANDARD: {scheme: %s, survives-azs-count: 0}}";
    var first = ConfigFile.read(write(setting.formatted(quoted(earlier))));
    var config = ConfigFile.read(write(setting.formatted(quoted(later))));
    for (var kind : List.of(StorePlanner.Kind.SERVER, StorePlanner.Kind.CLUSTER)) {
      var planner = new StorePlanner(first.planner(), kind);
      var map = planner.first(CLUSTER, disks);
      var used = map.groups(planner.shape(map).standard().longTerm());
      var planning =
          new Planning(storing(used, gigabytes * 1_000_000_000 / used.size()), config, kind);

      if (fits) {
        var next = planning.plan(map, map);
        assertThat(planning.planner().shape(next).tolerance()).isPresent();
      } else {
        assertThatThrownBy(() -> planning.plan(map, map), "%s", kind)
            .hasMessageContainingAll("classes.STANDARD.scheme", "would have room for only");
      }
    }
  }

  private static String quoted(String scheme) {
    return scheme.equals("null") ? scheme : "'" + scheme + "'";
  }

  @Test
  void sixteen_disks_in_four_azs_offer_every_class_of_the_defaults() throws Exception {
    var config = NinebarkConfig.DEFAULT;
    var map = mapOf(config);
    assertThat(refusals(map, config)).isEmpty();
    assertThat(map.groups())
        .extracting(group -> group.scheme())
        .contains(Scheme.rs(6, 2), Scheme.rs(10, 4));
    assertThat(ClusterPlan.unusedDisks(map, ClusterPlan.classes(map, config))).isEmpty();
  }

  private static final String MEDIA =
      """
      topology: {az-count: 4, disks-per-az-count: 6}
      device-classes:
        flash: [%s]
      classes:
        STANDARD: {}
        FAST: {scheme: "RS(6,2)", survives-disks-count: 2, survives-azs-count: 1, device-class: flash}
        CLAY: {scheme: "RS(6,2)", survives-disks-count: 2, survives-azs-count: 1, device-class: clay}
      """;

  /**
   * Returns the positions of two or three of the six disks of each AZ. Simulated disks are numbered
   * AZ by AZ.
   */
  private static String flash(int perAz) {
    return IntStream.range(0, 24)
        .filter(disk -> disk % 6 < perAz)
        .mapToObj(disk -> "'" + new DiskId(new UUID(0, disk)) + "'")
        .collect(Collectors.joining(", "));
  }

  @Test
  void a_class_with_a_device_class_has_groups_on_such_disks_only() throws Exception {
    var config = ConfigFile.read(write(MEDIA.formatted(flash(3))));
    var map = mapOf(config);
    assertThat(refusals(map, config))
        .containsOnlyKeys("CLAY")
        .allSatisfy((name, why) -> assertThat(why).contains("RS(6,2) on clay", "found 0"));
    var fast = map.groups(ClusterPlan.classes(map, config).kind("FAST"));
    assertThat(fast).hasSizeGreaterThanOrEqualTo(12);
    assertThat(fast)
        .allSatisfy(group ->
            assertThat(group.disks())
                .allMatch(disk -> map.location(disk).orElseThrow().deviceClass().isPresent()));
    assertThat(map.groups(ClusterPlan.classes(map, config).kind("STANDARD")))
        .hasSameElementsAs(
            map.groups().stream().filter(group -> group.scheme().equals(Scheme.rs(6, 2))).toList());
    assertThat(new StorePlanner(config.planner(), StorePlanner.Kind.SERVER).plan(map))
        .isEqualTo(map);
  }

  @Test
  void changed_device_classes_are_in_the_next_map_and_a_disk_has_one() throws Exception {
    var before = ConfigFile.read(write(MEDIA.formatted(flash(3))));
    var map = mapOf(before);
    var after = ConfigFile.read(write(MEDIA.formatted("")));
    var next = new StorePlanner(after.planner(), StorePlanner.Kind.SERVER).plan(map);
    assertThat(next.epoch()).isEqualTo(map.epoch() + 1);
    assertThat(next.disks()).allMatch(place -> place.deviceClass().isEmpty());
    assertThat(next.groups()).isEqualTo(map.groups());
    assertThat(refusals(next, after)).containsOnlyKeys("FAST", "CLAY");
    var twice =
        ConfigFile.read(write("device-classes: {flash: [node-1], spinning: [node-1, node-2]}"));
    assertThatThrownBy(() -> new StorePlanner(twice.planner(), StorePlanner.Kind.SERVER).plan(map))
        .hasMessageContaining("flash and spinning");
  }

  @Test
  void an_unavailable_class_is_reported_with_the_reason_and_the_others_are_available()
      throws Exception {
    var config =
        ConfigFile.read(
            write(
                """
                topology: {az-count: 4, disks-per-az-count: 2}
                classes: {COLD: {scheme: "RS(10,4)"}}
                """));
    var map = mapOf(config);
    assertThat(refusals(map, config))
        .containsOnlyKeys("COLD")
        .allSatisfy((_, reason) -> assertThat(reason).contains("expected at least 14 disks"));
  }

  @Test
  void an_existing_plan_is_not_replaced() throws Exception {
    var config = NinebarkConfig.DEFAULT;
    var map = mapOf(config);
    assertThat(new StorePlanner(config.planner(), StorePlanner.Kind.SERVER).plan(map))
        .isEqualTo(map);
  }
}
