package ninebark.storagenode.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.fixture.Seeds;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares what is said to survive with what does, by trying each combination of failures. */
class FaultToleranceTest {
  private static final int ROUNDS = 200;
  private static final List<DiskLocation> SEPARATE =
      Layouts.disks("a11 a12 a21 a31 b11 b12 b21 c11 c12 d11");
  private static final List<DiskLocation> SHARED =
      Layouts.disks("a11 a11x a11y a12 a21 b11 b11x b21 c11 c11x d11");

  private static final long SEED = Seeds.choose();

  private final Random random = new Random(SEED);
  private ClusterMap map;

  /** Makes a cluster whose two groups lie on any disks, however badly they are spread. */
  private void randomCluster() {
    var disks = new ArrayList<>(random.nextBoolean() ? SEPARATE : SHARED);
    var groups = new ArrayList<PlacementGroup>();
    for (int number = 0; number < 2; number++) {
      var scheme = Scheme.rs(random.nextInt(1, 4), random.nextInt(5));
      Collections.shuffle(disks, random);
      var ids = disks.stream().limit(scheme.n()).map(DiskLocation::disk).toList();
      groups.add(new PlacementGroup(new GroupId(number), scheme, ids));
    }
    map = Layouts.cluster(disks, groups);
  }

  private String az(DiskId disk) {
    return map.location(disk).orElseThrow().az();
  }

  private String machine(DiskId disk) {
    return map.location(disk).orElseThrow().node();
  }

  private String drive(DiskId disk) {
    return map.domains().drive(disk).name();
  }

  /** Returns how many domains may fail beside some lost disks; -1 if data is lost already. */
  private static int survived(
      PlacementGroup group, Function<DiskId, ?> domain, Predicate<DiskId> isLost) {
    var domains = group.disks().stream().map(domain).distinct().toList();
    int fewest = Integer.MAX_VALUE;
    for (int failed = 0; failed < 1 << domains.size(); failed++) {
      int lostCount = 0;
      for (var disk : group.disks()) {
        lostCount += isLost.test(disk) ? 1 : failed >> domains.indexOf(domain.apply(disk)) & 1;
      }
      fewest = lostCount > group.scheme().m() ? Math.min(fewest, Integer.bitCount(failed)) : fewest;
    }
    return fewest - 1;
  }

  private int survived(Function<DiskId, ?> domain, Predicate<DiskId> isLost) {
    return map.groups().stream().mapToInt(one -> survived(one, domain, isLost)).min().orElseThrow();
  }

  private int survivedBesideAnAz(Function<DiskId, ?> domain) {
    return map.domains().azs().stream()
        .mapToInt(lost -> survived(domain, disk -> az(disk).equals(lost.name())))
        .min()
        .orElseThrow();
  }

  @Test
  void each_figure_is_the_number_of_failures_that_all_groups_really_survive() {
    for (int round = 0; round < ROUNDS; round++) {
      randomCluster();
      var claimed = FaultTolerance.of(map.groups(), map.domains());

      assertThat(
              List.of(
                  claimed.disks().survived(),
                  claimed.drives(),
                  claimed.nodes().survived(),
                  claimed.azs().survived(),
                  Math.max(-1, claimed.spareShards()),
                  Math.max(-1, claimed.spareDrives())))
          .as("seed %d, round %d", SEED, round)
          .containsExactly(
              survived(disk -> disk, _ -> false),
              survived(this::drive, _ -> false),
              survived(this::machine, _ -> false),
              survived(this::az, _ -> false),
              survivedBesideAnAz(disk -> disk),
              survivedBesideAnAz(this::drive));
      assertThat(
              map.groups().stream()
                  .map(group -> FaultTolerance.of(List.of(group), map.domains()))
                  .reduce(FaultTolerance::and))
          .contains(claimed);
    }
  }

  @Test
  void beside_absent_disks_a_stripe_survives_as_many_drives_as_its_spread_says() {
    for (int round = 0; round < ROUNDS; round++) {
      randomCluster();
      var group = map.groups().getFirst();
      var absent = someDisks();

      assertThat(StripeSpread.weakest(group, map.domains(), absent::contains))
          .as("seed %d, round %d", SEED, round)
          .map(spread -> Math.max(-1, spread.survivedDrives()))
          .containsExactly(survived(group, this::drive, absent::contains));
    }
  }

  private Set<DiskId> someDisks() {
    return map.disks().stream()
        .filter(_ -> random.nextInt(5) == 0)
        .map(DiskLocation::disk)
        .collect(Collectors.toSet());
  }

  @ParameterizedTest
  @CsvSource({"a11x, 2", "b11x, 1", "a21, 2"})
  void a_shard_that_moves_counts_as_lost_with_either_of_its_drives(String from, int drives) {
    map = Layouts.cluster(2, from, "a11 b11 c11 d11");
    var stable = map.groups().getFirst();
    var moving = stable.withMove(0, Layouts.id(from)).withoutMove().withMove(0, Layouts.id("a11"));

    assertThat(StripeSpread.weakest(moving, map.domains(), _ -> false))
        .map(StripeSpread::survivedDrives)
        .containsExactly(drives);
    assertThat(ClusterMapChange.tolerance(List.of(moving), map).drives()).isEqualTo(drives);
    assertThat(GroupSpread.of(map, moving).drives()).isEqualTo(drives);
  }

  @Test
  void the_stripes_on_retiring_disks_count_until_those_have_left() {
    var first = Layouts.cluster(1, "", "a11 a11x a11y");
    var retiring = (Relocation.Result.Planned) Relocation.retire(first, Layouts.disks("b11 c11"));
    map =
        retiring
            .map()
            .withGroups(List.of(first.groups().getFirst(), Layouts.group(1, 1, "b11 c11")));

    assertThat(StripeSpread.retiring(map, _ -> false))
        .map(StripeSpread::survivedDrives)
        .containsExactly(0);
  }

  /** Returns true if a stripe survives each single loss that its complete group is built for. */
  private boolean isSafe(PlacementGroup group, int dataShardCount, Set<DiskId> offline) {
    var stored = new ArrayList<>(group.disks());
    stored.subList(dataShardCount, group.scheme().k()).clear();
    var scheme = Scheme.rs(dataShardCount, group.scheme().m());
    var stripe = new PlacementGroup(group.id(), scheme, stored);
    return survived(stripe, disk -> disk, offline::contains) >= Math.min(1, scheme.m())
        && promisedLevels(group).stream()
            .allMatch(level -> survived(stripe, level, offline::contains) > 0);
  }

  private List<Function<DiskId, String>> promisedLevels(PlacementGroup group) {
    return List.<Function<DiskId, String>>of(this::machine, this::drive).stream()
        .filter(level -> isPromised(group, level))
        .toList();
  }

  private static boolean isPromised(PlacementGroup group, Function<DiskId, String> level) {
    return group.disks().stream().map(level).distinct().count() >= 3
        && survived(group, level, _ -> false) > 0;
  }

  @Test
  void a_stripe_is_acknowledged_as_wide_as_it_can_be_while_it_survives_one_more_loss() {
    for (int round = 0; round < 2 * ROUNDS; round++) {
      randomCluster();
      var group = map.groups().getFirst();
      var offline = someDisks();
      int k = group.scheme().k();
      boolean mayShorten =
          (isPromised(group, this::machine)
                  || (map.domains().hasSharedDrives() && isPromised(group, this::drive)))
              && survived(group, disk -> disk, offline::contains) >= 0;
      int widest =
          IntStream.rangeClosed(mayShorten ? 1 : k, k)
              .filter(count -> isSafe(group, count, offline))
              .max()
              .orElse(0);
      var safety = new WriteSafety(map, group);
      Predicate<DiskId> isOnline = disk -> !offline.contains(disk);

      assertThat(
              List.of(
                  safety.dataShardCount(k, isOnline),
                  safety.takesPack(isOnline),
                  safety.survivesMachine()))
          .as("seed %d, round %d", SEED, round)
          .containsExactly(
              widest, group.disks().stream().allMatch(isOnline), isPromised(group, this::machine));
    }
  }

  /** The group has two shards on each machine, and needs two. */
  @ParameterizedTest
  @CsvSource({
    "'',          true",
    "a11 a12,     true",
    "a11 a12 b11, true",
    "a11 a12 b11 b12, false"
  })
  void a_group_promises_to_survive_a_machine_only_while_three_have_not_been_given_up(
      String failed, boolean survives) {
    map = Layouts.cluster(6, "", "a11 a12 b11 b12 c11 c12 d11 d12");
    map = map.next(map.disks(), map.groups(), Set.of(), false, Set.copyOf(Layouts.ids(failed)));

    assertThat(new WriteSafety(map, map.groups().getFirst()).survivesMachine()).isEqualTo(survives);
  }

  @Test
  void a_machine_that_was_given_up_uses_up_parity_but_does_not_stop_uploads() {
    map = Layouts.cluster(3, "", "a11 a12 b11 b12 c11 c12 d11 d12");
    var failed = Set.copyOf(Layouts.ids("a11 a12"));
    map = map.next(map.disks(), map.groups(), Set.of(), false, failed);
    var safety = new WriteSafety(map, map.groups().getFirst());

    assertThat(safety.survivesMachine()).isFalse();
    assertThat(safety.dataShardCount(5, disk -> !failed.contains(disk))).isEqualTo(5);
  }

  @Test
  void without_the_disks_of_the_map_a_stripe_must_still_survive_each_disk() {
    var group =
        Layouts.group(0, 2, "a11 b11 c11 d11").withHandoffDisks(Map.of(0, Layouts.id("b11")));
    var safety = new WriteSafety(Layouts.cluster(List.of(), List.of()), group);

    assertThat(List.of("a11", "a11 c11"))
        .map(offline -> safety.dataShardCount(2, disk -> !Layouts.ids(offline).contains(disk)))
        .containsExactly(2, 0);
    assertThat(safety.isSafe(Collections.nCopies(4, Optional.of(Layouts.id("a11"))))).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "a, 0",
    "a b, 0",
    "a b c, 1",
    "a a b, 0",
    "a b c d, 1",
    "a a b b c, 1",
    "a b c d e, 2"
  })
  void voters_survive_as_many_domains_as_leave_more_than_half_of_them(String domains, int count) {
    assertThat(FaultTolerance.survivedByMajority(List.of(domains.split(" ", -1)))).isEqualTo(count);
  }

  private static FaultTolerance tolerance(int parityCount, String group) {
    var map = Layouts.cluster(parityCount, "", group);
    return FaultTolerance.of(map.groups(), map.domains());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0 | a11 b11             | survives no failure; an AZ loss is fatal: 1 shards in a, 0 may be lost
          1 | a11 b11 b12         | survives any 1 drive; an AZ loss is fatal: 2 shards in b, 1 may be lost
          1 | b11 b21 a11 a21 c11 | survives any 1 drive, or 1 node; an AZ loss is fatal: 2 shards in a, 1 may be lost
          3 | a11 a21 b11 b21 c11 | survives any 3 drives, or 3 nodes, or 1 AZ and 1 drive
          """)
  void the_description_names_what_may_fail_and_the_fullest_az_if_its_loss_is_fatal(
      int parityCount, String group, String description) {
    assertThat(tolerance(parityCount, group).description()).isEqualTo(description);
  }

  @Test
  void a_store_survives_no_more_drives_than_its_index_does() {
    var shards = tolerance(4, "a11 a21 b11 b21 c11 c21");

    assertThat(shards.limitedTo(2).description())
        .isEqualTo("survives any 2 drives, or 4 nodes, or 2 AZs");
    assertThat(shards.limitedTo(2).spareDrives()).isEqualTo(1);
    assertThat(shards.limitedTo(1).descriptionOfDrives()).isEqualTo("survives any 1 drive");
    assertThat(shards.limitedTo(0).descriptionOfDrives()).isEqualTo("survives no failed drive");
  }

  @Test
  void a_demand_for_more_disks_or_nodes_than_may_fail_is_not_met() {
    var tolerance = tolerance(2, "a11 a12 b11 c11");

    assertThat(tolerance.shortfall(new Placement.Demand(2, 1, 1))).isEmpty();
    assertThat(tolerance.shortfall(new Placement.Demand(2, 2, 1)))
        .contains("the loss of 2 nodes is fatal (demanded: 2): 3 shards in 2 nodes, 2 may be lost");
    assertThat(tolerance.shortfall(new Placement.Demand(3, 1, 1)))
        .contains("the loss of 3 disks is fatal (demanded: 3): 3 shards in 3 disks, 2 may be lost");
  }
}
