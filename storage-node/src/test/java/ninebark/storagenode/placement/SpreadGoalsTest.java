package ninebark.storagenode.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ChosenCodes.Protection;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.fixture.Seeds;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that the groups of unequal clusters survive what their goal has promised. */
class SpreadGoalsTest {
  private static final int GROUP_COUNT = 4;
  private static final int CLUSTER_COUNT = Integer.getInteger("ninebark.seeds", 300);
  private static final long FIRST_SEED = Seeds.choose();

  private final Random random = new Random(FIRST_SEED);

  private static long[] seeds(int count) {
    return LongStream.range(FIRST_SEED, FIRST_SEED + count).toArray();
  }

  private List<DiskLocation> randomMachine(String name, boolean hasRacks, boolean hasOneDrive) {
    var rack = hasRacks ? "rack-" + random.nextInt(2) : name;
    long weight = 1000L << random.nextInt(3);
    var disks = new ArrayList<DiskLocation>();
    for (int at = random.nextInt(3); at >= 0; at--) {
      disks.add(Layouts.disk(name + (hasOneDrive ? "1" : "") + at).inRack(rack).withWeight(weight));
    }
    return disks;
  }

  /** Returns a cluster without groups, which has enough disks for a scheme. */
  private ClusterMap randomCluster(Scheme scheme) {
    boolean hasRacks = random.nextInt(3) == 0;
    boolean hasOneDrive = random.nextInt(4) == 0;
    int azCount = random.nextInt(1, 5);
    var disks = new ArrayList<DiskLocation>();
    for (int at = 0; disks.size() < scheme.n() || (at < 9 && random.nextInt(4) > 0); at++) {
      var name = Character.toString('a' + random.nextInt(azCount)) + at;
      disks.addAll(randomMachine(name, hasRacks, hasOneDrive));
    }
    return Layouts.cluster(disks, List.of())
        .withCodes(Optional.of(new ChosenCodes(Map.of(), random.nextBoolean())));
  }

  private Scheme randomScheme() {
    return Scheme.rs(random.nextInt(1, 6), random.nextInt(2, 5));
  }

  private static SpreadGoal goal(ClusterMap map, Protection kept) {
    return new SpreadGoals(map).of(kept, map.disks());
  }

  private static ClusterMap founded(ClusterMap empty, SpreadGoal goal) {
    return empty.withGroups(Placement.place(empty.domains(), goal, GROUP_COUNT, 0, 1));
  }

  private static String rack(DiskLocation disk) {
    return disk.az() + "/" + disk.rack();
  }

  /** Returns the number of disks in each domain, the largest first. */
  private static List<Long> counts(List<DiskLocation> disks, Function<DiskLocation, String> name) {
    return disks.stream()
        .collect(Collectors.groupingBy(name, Collectors.counting()))
        .values()
        .stream()
        .sorted(Collections.reverseOrder())
        .toList();
  }

  private static int survived(List<Long> counts, int parityCount) {
    int count = 0;
    for (long lost = counts.getFirst(); lost <= parityCount; lost += counts.get(count)) {
      count++;
    }
    return count;
  }

  private static Protection reached(ClusterMap map, PlacementGroup group) {
    var disks = group.disks().stream().map(disk -> map.location(disk).orElseThrow()).toList();
    int m = group.scheme().m();
    return new Protection(
        group.scheme(),
        survived(counts(disks, DiskLocation::az), m),
        counts(disks, DiskLocation::az).getFirst().intValue(),
        survived(counts(disks, SpreadGoalsTest::rack), m),
        survived(counts(disks, DiskLocation::node), m));
  }

  private static Protection reached(ClusterMap map) {
    return map.groups().stream()
        .map(one -> reached(map, one))
        .reduce(Protection::and)
        .orElseThrow();
  }

  private static void assertHas(Protection found, Protection promised, long seed) {
    assertThat(found).as("seed %d", seed).isEqualTo(found.or(promised));
  }

  /** Returns true if the disks are enough for a group with at most so many shards in a domain. */
  private static boolean allows(
      ClusterMap map, Scheme scheme, Function<DiskLocation, String> domain, int shardCount) {
    return counts(map.disks(), domain).stream().mapToLong(one -> Math.min(one, shardCount)).sum()
        >= scheme.n();
  }

  private static List<Integer> figures(FaultTolerance tolerance) {
    return List.of(
        tolerance.drives(),
        tolerance.nodes().survived(),
        tolerance.azs().survived(),
        Math.max(-1, tolerance.spareShards()),
        Math.max(-1, tolerance.spareDrives()));
  }

  private static FaultTolerance preview(ClusterMap map, SpreadGoal goal) {
    var sample =
        Placement.place(map.domains(), goal.scheme(), GROUP_COUNT, 0, 1, Placement.Demand.NOTHING);
    return ((Placement.Result.Placed) sample).guarantee().at(goal, map.domains());
  }

  /** AZ b gets three shards, and the single drive of machine a1 gets two. */
  @Test
  void a_preview_promises_no_drive_beside_an_az_if_that_drive_may_have_too_many_shards() {
    var disks = new ArrayList<DiskLocation>();
    Layouts.disks("c11 c11x").forEach(disk -> disks.add(disk.withWeight(1)));
    Layouts.disks("b11 b11x b21").forEach(disk -> disks.add(disk.withWeight(2)));
    Layouts.disks("a11 a11x b31 b31x b31y").forEach(disk -> disks.add(disk.withWeight(4)));
    var map =
        Layouts.cluster(disks, List.of()).withCodes(Optional.of(new ChosenCodes(Map.of(), true)));
    var goal = goal(map, Protection.none(Scheme.rs(2, 4)).withAzs(1));

    assertThat(preview(map, goal).description())
        .isEqualTo("survives any 3 drives, or 3 nodes, or 1 AZ");
  }

  @Test
  void new_groups_survive_their_preview_and_each_kind_of_domain_that_the_disks_allow() {
    for (long seed : seeds(CLUSTER_COUNT)) {
      random.setSeed(seed * 0x9e3779b97f4a7c15L);
      var scheme = randomScheme();
      var empty = randomCluster(scheme);
      var goal = goal(empty, Protection.none(scheme).withAzs(1));
      var map = founded(empty, goal);
      int m = scheme.m();

      assertHas(reached(map), goal.protection(), seed);
      boolean hasSpare = map.keepsSpare() && allows(map, scheme, DiskLocation::az, m - 1);
      // Machines with a single drive each get a shard, because the codes count on so many drives.
      boolean hasRacks =
          allows(map, scheme, SpreadGoalsTest::rack, m) && !map.domains().dividesSingleDrives();
      assertHas(
          reached(map),
          new Protection(
              scheme,
              allows(map, scheme, DiskLocation::az, m) ? 1 : 0,
              hasSpare ? m - 1 : scheme.n(),
              hasRacks ? 1 : 0,
              allows(map, scheme, DiskLocation::node, m) ? 1 : 0),
          seed);
      var preview = preview(map, goal);
      assertThat(figures(preview.and(FaultTolerance.of(map.groups(), map.domains()))))
          .as("seed %d", seed)
          .isEqualTo(figures(preview));
    }
  }

  /** One shard on each of six machines would survive two machines, but not the first rack. */
  @ParameterizedTest
  @CsvSource({"0, 1, 1", "2, 0, 2"})
  void groups_survive_a_rack_with_most_machines_unless_they_must_keep_surviving_more_machines(
      int keptMachines, int rackCount, int machineCount) {
    var scheme = Scheme.rs(4, 2);
    var disks = new ArrayList<>(Layouts.disks("a51 a52 a61 a62"));
    Layouts.disks("a11 a12 a21 a22 a31 a32 a41 a42").forEach(one -> disks.add(one.inRack("first")));
    var empty = Layouts.cluster(disks, List.of());

    var map = founded(empty, goal(empty, new Protection(scheme, 0, 6, 0, keptMachines)));

    assertThat(reached(map)).isEqualTo(new Protection(scheme, 0, 6, rackCount, machineCount));
  }

  /** The example of {@link Capacity}, and drives of which each AZ may hold only one shard. */
  @ParameterizedTest
  @CsvSource({
    "2, a11 b11 c11 d11 e11 f11, 2 4 4 8 12 20, 18000",
    "1, a11 a21 b11 b21 c11,     8 8 8 8 2,     4000"
  })
  void unequal_drives_hold_what_the_limits_of_their_goal_leave(
      int parityCount, String names, String sizes, long usableBytes) {
    var scheme = Scheme.rs(2, parityCount);
    var disks = new ArrayList<DiskLocation>();
    for (var size : sizes.split(" ", -1)) {
      var disk = Layouts.disks(names).get(disks.size());
      long bytes = 1000 * Long.parseLong(size);
      var drive = new Drive("", "", "", "serial", DeviceClass.HDD, bytes);
      disks.add(disk.withWeight(bytes).withDrive(drive));
    }
    var map = Layouts.cluster(disks, List.of());
    var capacity = Capacity.of(map.domains(), _ -> Long.MAX_VALUE);
    var limited = Capacity.of(map.domains(), _ -> 1000);
    var goal = goal(map, Protection.none(scheme).withAzs(1));

    assertThat(capacity.usableBytes(goal)).isEqualTo(usableBytes);
    assertThat(capacity.isUnequal()).isTrue();
    assertThat(limited.rawBytes()).isEqualTo(1000L * disks.size());
    assertThat(limited.isUnequal()).isEqualTo(disks.size() % map.domains().azs().size() != 0);
    assertThat(Capacity.of(map.domains(), _ -> 0).isKnown()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    // further disks, is chosen, disks of other AZs may be used
    "a14 b11 b12,     true,  false",
    "a14 b11 b12,     false, true",
    "a14 b11 c11,     true,  true"
  })
  void a_chosen_code_leaves_its_az_only_when_it_can_survive_the_loss_of_one(
      String further, boolean isChosen, boolean mayLeave) {
    var plain = Layouts.cluster(1, further, "a11 a12 a13");
    var map = isChosen ? Layouts.withChosenCode(plain, false) : plain;

    assertThat(Layouts.disks("a14 b11"))
        .map(disk -> SpreadGoals.reachable(map, Scheme.rs(2, 1)).test(disk))
        .containsExactly(true, mayLeave);
  }

  @Test
  void after_further_machines_have_joined_moves_lead_all_groups_to_the_new_goal() {
    for (long seed : seeds(CLUSTER_COUNT / 5)) {
      random.setSeed(seed * 0x9e3779b97f4a7c15L);
      var scheme = randomScheme();
      var empty = randomCluster(scheme);
      var first = goal(empty, Protection.none(scheme).withAzs(1));
      var kept = first.protection().withAzs(1);
      var map = founded(empty, first);
      map = map.withCodes(map.codes().map(codes -> codes.withProtections(List.of(kept))));
      var joining = new ArrayList<DiskLocation>();
      for (var machine : List.of("x", "y")) {
        var name = Character.toString('a' + random.nextInt(5)) + machine;
        joining.addAll(randomMachine(name, false, map.domains().dividesSingleDrives()));
      }
      grow(map, joining, seed);
    }
  }

  @Test
  void a_small_second_az_gets_no_more_shards_than_the_goal_allows() {
    var map = Layouts.cluster(2, "a32 a42 a51 a52", "a11 a12 a21 a22 a31 a41");

    var grown = grow(map, Layouts.disks("b11 b12"), 0);

    assertThat(reached(grown).machineCount()).isEqualTo(2);
  }

  /** Adds disks and rebalances. Each step survives the AZs that both the start and the end do. */
  private static ClusterMap grow(ClusterMap before, List<DiskLocation> joining, long seed) {
    var map = ((Relocation.Result.Planned) Relocation.add(before, joining)).map();
    var scheme = before.groups().getFirst().scheme();
    var end = goal(map, new SpreadGoals(map).kept(scheme)).protection();
    // On their way to the goal for AZs, groups may for a while survive fewer racks and machines.
    var least = reached(before).and(end).and(new Protection(scheme, scheme.m(), 0, 0, 1));
    for (int round = 0; !Relocation.isComplete(map); round++) {
      assertThat(round).as("seed %d", seed).isLessThan(30);
      var moving = Relocation.next(map, _ -> true, 100).orElseThrow();
      assertThat(ClusterMapChange.refusal(map, moving)).as("seed %d", seed).isEmpty();
      map = moving.withCompleted(moving.shardMoves());
      assertHas(reached(map), least, seed);
    }
    assertHas(reached(map), end, seed);
    // Only the survival of an AZ, or of a drive beside it, may cost what the groups had before.
    var kept = new SpreadGoals(before).kept(scheme);
    if (end.azCount() == reached(before).azCount() && !map.keepsSpare()) {
      assertThat(end.machineCount())
          .as("seed %d", seed)
          .isGreaterThanOrEqualTo(kept.machineCount());
    }
    return map;
  }
}
