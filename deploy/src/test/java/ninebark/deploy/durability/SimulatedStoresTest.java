package ninebark.deploy.durability;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.deploy.durability.HardwareSimulation.Disaster;
import ninebark.deploy.durability.HardwareSimulation.Group;
import ninebark.deploy.durability.HardwareSimulation.Losses;
import ninebark.deploy.durability.HardwareSimulation.Rebuild;
import ninebark.deploy.durability.HardwareSimulation.Sectors;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.deploy.sizing.Installation;
import ninebark.deploy.sizing.Plan;
import ninebark.deploy.status.ShareReport;
import ninebark.erasure.Scheme;
import ninebark.erasure.durability.AzLoss;
import ninebark.erasure.durability.FailureRate;
import ninebark.erasure.durability.LatentCorruption;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.scrubber.state.FailureStatistics;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.placement.Placement;
import ninebark.storagenode.placement.Relocation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Compares {@code durability --live} and {@code plan} with a {@link HardwareSimulation} of the
 * placement groups that a store creates. The simulation learns the hardware from the layout, and
 * not from the store's tree. A figure may be cautious by a stated factor, but never optimistic.
 *
 * <p>A layout has one word for each machine, and one digit for each drive, which counts its
 * folders.
 */
@Tag("gate")
class SimulatedStoresTest {
  private static final long SEED = Long.getLong("ninebark.seed", 1);
  private static final int GROUP_LOSSES = Integer.getInteger("ninebark.cases", 250);
  private static final double NOISE = 1 + 4 / Math.sqrt(GROUP_LOSSES);
  private static final int STRIPES_PER_GROUP = 50;
  private static final Duration REPAIR = Duration.ofDays(5);
  private static final Duration SCRUB = Duration.ofDays(30);

  @TempDir Path folder;
  private final Map<DiskId, HardwareSimulation.Drive> hardware = new HashMap<>();
  private NinebarkConfig config = NinebarkConfig.DEFAULT;
  private double corruption = 1e-4;

  private void configure(int afr) throws Exception {
    var text = "repair: {grace: 5 d}\ndurability: {assumed-afr-percent: %d, replacement-time: 0 s}";
    config = ConfigFile.read(Files.writeString(folder.resolve("config"), text.formatted(afr)));
  }

  private List<DiskLocation> disks(String layout) {
    var machines = layout.split(" ", -1);
    var disks = new ArrayList<DiskLocation>();
    for (int machine = 0; machine < machines.length; machine++) {
      for (int drive = 0; drive < machines[machine].length(); drive++) {
        for (int part = 0; part < Character.digit(machines[machine].charAt(drive), 36); part++) {
          int node = machines.length == 1 ? disks.size() % 4 : machine;
          var id = new DiskId(new UUID(0, disks.size()));
          disks.add(
              new DiskLocation(id, "node-" + node, "node-" + node, "az-" + node % 4, 1)
                  .withDrive(new Drive("", "", "/dev/d" + drive + "p" + part, "S" + drive)));
          hardware.put(id, simulated("drive " + drive, "machine " + machine, "az " + machine % 4));
        }
      }
    }
    return disks;
  }

  private HardwareSimulation.Drive simulated(String name, String machine, String az) {
    return new HardwareSimulation.Drive(
        name, machine, az, config.durability().assumedAfrPercent() / 100);
  }

  private ClusterPlan.Standard store(String layout, boolean isOld) throws Exception {
    var disks = disks(layout);
    // The failure rates of these tests would lead to unusual codes.
    var placed =
        ClusterPlan.standard(
            isOld ? apart(disks) : disks, NinebarkConfig.DEFAULT, layout.contains(" "));
    return new ClusterPlan.Standard(placed.map().withDisks(disks), placed.classes());
  }

  /** Returns the disks as release 0.2.0 saw them, with a drive for each folder. */
  private static List<DiskLocation> apart(List<DiskLocation> disks) {
    return disks.stream().map(disk -> disk.withDrive(Drive.UNKNOWN)).toList();
  }

  private static StripeKind kind(ClusterPlan.Standard store) {
    return store.classes().longTermKinds().get("STANDARD");
  }

  private LiveClaims.Snapshot snapshot(ClusterMap map) {
    long shardYears = 100_000_000;
    var statistics =
        new FailureStatistics(
            Instant.EPOCH,
            0,
            0,
            0,
            shardYears * Duration.ofHours(8766).toMillis(),
            (long) (corruption * shardYears),
            0,
            0,
            0);
    return new LiveClaims.Snapshot(
        map,
        statistics,
        Rebuilds.of(map, _ -> DiskStatus.OFFLINE, Map.of()),
        REPAIR,
        SCRUB,
        Map.of(),
        _ -> false,
        0,
        Duration.ofMinutes(10),
        !map.domains().isSingleServer(),
        LiveClaims.Reencoding.ON_TIME,
        List.of());
  }

  /** Returns the view of a store whose data all has the long-term code. */
  private LiveView live(ClusterMap map, StripeKind kind) {
    var now = snapshot(map);
    var claims =
        LiveClaims.of(
            now, StorageClasses.of(Map.of("STANDARD", kind.scheme())), config.durability());
    var bucket =
        new LiveClaims.BucketSize("all", (long) map.groups(kind).size() * STRIPES_PER_GROUP, 0);
    return LiveView.of(
        now,
        config.durability(),
        claims,
        claims,
        List.of(),
        LiveClaims.worst(List.of(bucket), claims, 1, now, config.durability()));
  }

  /** Counts the groups on each set of drives, which the simulation can treat as one. */
  private Map<List<HardwareSimulation.Drive>, Long> driveSets(ClusterPlan.Standard store) {
    return store.map().groups(kind(store)).stream()
        .collect(
            Collectors.groupingBy(
                group ->
                    group.disks().stream()
                        .map(hardware::get)
                        .sorted(Comparator.comparing(Object::toString))
                        .toList(),
                LinkedHashMap::new,
                Collectors.counting()));
  }

  private Losses simulate(ClusterPlan.Standard store, Disaster... disasters) {
    var groups = new ArrayList<Group>();
    int parity = kind(store).scheme().m();
    int first = 0;
    for (var set : driveSets(store).entrySet()) {
      int end = first + set.getValue().intValue() * STRIPES_PER_GROUP;
      groups.add(
          new Group(
              set.getKey(),
              missing -> Long.bitCount(missing) <= parity,
              IntStream.range(first, end).boxed().toList()));
      first = end;
    }
    return simulate(groups, disasters);
  }

  private Losses simulate(List<Group> groups, Disaster... disasters) {
    return new HardwareSimulation(
            groups,
            new Rebuild(REPAIR.toDays() / 365.25, false),
            new Sectors(corruption, SCRUB.toDays() / 365.25, 0),
            List.of(disasters),
            SEED)
        .runUntilGroupLosses(GROUP_LOSSES);
  }

  private static double rate(double nines) {
    return -Math.log1p(-Math.pow(10, -nines));
  }

  private static void assertCautious(
      String what, double calculated, double observed, double factor) {
    System.out.printf(
        "seed %d, %s: calculated / simulated %.2f%n", SEED, what, calculated / observed);
    assertThat(calculated / observed)
        .as("%s, seed %d", what, SEED)
        .isBetween(1 / NOISE, factor * NOISE);
  }

  /** The store reports its weakest group, so it is more cautious where its groups differ. */
  @ParameterizedTest(name = "{0}, placed by 0.2.0: {1}")
  @CsvSource(
      textBlock =
          """
          g,                false, 50,  0.01,   1
          6,                false, 50,  0.0001, 1
          11,               false, 100, 0.0001, 1
          11,               false, 100, 0.05,   1.2
          1111,             false, 300, 0.0001, 1
          11111111,         false, 400, 0.02,   1.2
          1111111111111111, false, 400, 0.0001, 1
          33,               false, 100, 0.0001, 1
          222,              false, 400, 0.0001, 1
          4211,             false, 300, 0.01,   1.2
          222,              true,  100, 0.02,   1.3
          4444,             true,  100, 0.01,   1.3
          2111111,          true,  250, 0.0001, 1.3
          511,              true,  50,  0.0001, 1.3
          g 4 4,            false, 100, 0.0001, 1.3
          4 4 4,            false, 100, 0.05,   1.3
          4 4 4 4,          false, 100, 0.01,   1.3
          2 2 2 2 2 2 2 2,  false, 200, 0.0001, 1.5
          11 11 11,         false, 500, 0.0001, 1
          1111 11 11,       false, 500, 0.0001, 1
          22 22 22,         false, 500, 0.0001, 1
          22 22 22,         true,  200, 0.01,   1.3
          1111 4 4,         true,  100, 0.0001, 1.3
          111111 22 31,     true,  200, 0.0001, 1.5
          """)
  void the_live_figures_agree_with_the_simulation(
      String layout, boolean isOld, int afr, double corruptionRate, double caution)
      throws Exception {
    configure(afr);
    corruption = corruptionRate;
    var store = store(layout, isOld);
    var view = live(store.map(), kind(store));
    var observed = simulate(store);
    var name = layout + " in " + kind(store);
    assertCautious(name, rate(view.classes().getFirst().nines()), observed.perStripe(), caution);
    // Groups with different sets of drives may or may not be lost together.
    int sets = driveSets(store).size();
    var bucket = view.worstBucket().orElseThrow();
    assertCautious(name + ", how often", rate(bucket.nines()), observed.events(), caution * sets);
    assertCautious(
        name + ", how much", bucket.stripesPerLoss(), observed.objectsPerEvent(), caution * sets);
  }

  @ParameterizedTest
  @CsvSource({
    "1, 2, 100, 'RS(1,1)'",
    "1, 4, 300, 'RS(2,2)'",
    "1, 8, 400, 'RS(5,3)'",
    "1, 16, 400, 'RS(10,4)'",
    "3, 1, 400, 'RS(1,2)'",
    "3, 2, 500, 'RS(3,3)'",
    "4, 4, 400, 'RS(10,4)'"
  })
  void the_plan_agrees_with_the_simulation(int nodes, int drives, int afr, String code)
      throws Exception {
    configure(afr);
    config = ConfigFile.override(config, Map.of("classes.STANDARD.scheme", code), "the test");
    var plan =
        new Plan(
            new Installation(
                nodes,
                nodes,
                drives,
                50_000_000_000L,
                DeviceClass.FLASH,
                1e10,
                1000,
                OptionalLong.empty(),
                0,
                0,
                0),
            config);
    plan.standard()
        .map()
        .disks()
        .forEach(disk ->
            hardware.put(disk.disk(), simulated(disk.disk().toString(), disk.node(), disk.az())));
    assertCautious(
        "plan of " + nodes + " x " + drives,
        rate(plan.durability().nines().value()),
        simulate(plan.standard()).perStripe(),
        1.1);
  }

  @ParameterizedTest
  @CsvSource({"4 4 4", "4 4", "22 22 22", "4 4 4 4"})
  void destroyed_azs_with_shared_drives_agree_with_the_simulation(String layout) throws Exception {
    configure(50);
    var store = store(layout, true);
    var now = snapshot(store.map());
    var azLoss =
        new AzLoss(
            FailureRate.perYear(0.3),
            Duration.ofDays(20),
            REPAIR,
            AzLoss.RepairPriority.FIRST_COME_FIRST_SERVED);
    var risk =
        LiveClaims.risks(now, kind(store), config.durability())
            .withAzLoss(LiveClaims.spreads(now, kind(store)), azLoss);
    var observed =
        simulate(
            store,
            new Disaster(
                HardwareSimulation.Drive::az, 1, 0.3 * layout.split(" ", -1).length, 20 / 365.25));
    assertCautious(
        layout + " with AZ loss", risk.orElseThrow().lossPerYear(), observed.perStripe(), 2);
  }

  /** Each letter is the drive of a share, and the key's file is on drive a. */
  @ParameterizedTest
  @CsvSource({"abc", "bcd", "abcde", "aaabcd"})
  void the_loss_of_the_root_key_agrees_with_the_simulation(String drives) throws Exception {
    configure(300);
    corruption = 0;
    var holders = new HashMap<UUID, String>();
    drives
        .chars()
        .forEach(drive -> holders.put(new UUID(0, holders.size()), Character.toString(drive)));
    int threshold = (drives.length() + 1) / 2;
    var report =
        new ShareReport(
            true,
            1,
            threshold,
            holders,
            Set.of(),
            Optional.of("a").filter(drives::contains),
            Optional.empty());
    var key =
        new Group(
            ("a" + drives).chars().mapToObj(drive -> simulated("drive " + drive, "", "")).toList(),
            missing ->
                missing % 2 == 0 || drives.length() - Long.bitCount(missing / 2) >= threshold,
            List.of(0));
    var risks = new DriveRisks(FailureRate.perYear(3), REPAIR, REPAIR, LatentCorruption.NONE);
    assertCautious(
        "key on " + drives,
        risks.keyLoss(List.of(report), FailureDomains.ofServer(disks("111"))),
        simulate(List.of(key)).perStripe(),
        1.3);
  }

  @ParameterizedTest
  @CsvSource({"g", "6", "g 4 4"})
  void the_simulation_refutes_that_folders_fail_independently(String layout) throws Exception {
    configure(50);
    var store = store(layout, true);
    var old = live(store.map().withDisks(apart(store.map().disks())), kind(store));
    assertThat(simulate(store).perStripe())
        .isGreaterThan(1000 * rate(old.classes().getFirst().nines()));
  }

  /** Release 0.2.0 multiplied the loss of a stripe by the number of groups. */
  @Test
  void the_simulation_refutes_that_corruption_strikes_whole_groups() throws Exception {
    configure(50);
    corruption = 0.05;
    var store = store("11", true);
    var one = live(store.map(), kind(store)).classes().getFirst();
    assertThat(simulate(store).events()).isGreaterThan(4 * one.groups() * rate(one.nines()));
  }

  @Test
  void a_store_that_follows_the_advice_reaches_its_goal() throws Exception {
    var store = store("222", true);
    assertThat(live(store.map(), kind(store)).classes().getFirst().advice().orElseThrow())
        .startsWith("add 2 drives and set the scheme of the class to RS(2,3)");
    var tree = FailureDomains.ofServer(disks("22211"));
    var placed =
        (Placement.Result.Placed)
            Placement.place(tree, Scheme.rs(2, 3), 20, 0, 1, Placement.Demand.NOTHING);
    var grown = new ClusterMap(new UUID(0, 0), 1, tree.folders(), placed.groups());
    assertThat(live(grown, StripeKind.of(Scheme.rs(2, 3))).classes().getFirst().belowGoal())
        .isFalse();
  }

  @ParameterizedTest
  @CsvSource({"33, 11", "222, 111", "4211, 1111", "22 22 22, 11 11 11"})
  void partitions_get_the_codes_of_whole_drives_but_an_old_store_keeps_its_own(
      String layout, String whole) throws Exception {
    assertThat(kind(store(layout, false))).isEqualTo(kind(store(whole, false)));
    var old = store(layout, true);
    assertThat(ClusterPlan.classes(old.map(), config).longTermKinds())
        .containsEntry("STANDARD", kind(old));
  }

  @Test
  void a_further_drive_does_not_switch_an_old_store_to_narrow_codes() throws Exception {
    var old = store("444", true);
    var grown = ((Relocation.Result.Planned) Relocation.add(old.map(), disks("4442"))).map();

    var scheme = ClusterPlan.classes(grown, config).longTermKinds().get("STANDARD").scheme();
    assertThat(scheme.k()).isGreaterThanOrEqualTo(kind(old).scheme().k());
  }

  @Test
  void new_drives_raise_the_nines_only_when_the_data_has_left_the_first_folder() throws Exception {
    var old = store("g", false);
    var drives = disks("g11111111").subList(16, 24);
    var moving = ((Relocation.Result.Planned) Relocation.retire(old.map(), drives)).map();

    assertThat(live(moving, StripeKind.of(Scheme.rs(5, 3))).classes().getFirst().nines())
        .isLessThan(2);
  }
}
