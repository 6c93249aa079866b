package ninebark.storagenode.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.MissingShards;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.fixture.Soak;
import ninebark.storagenode.placement.Relocation.Result;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Clusters of three AZs with RS(7,5), of which one AZ is destroyed and later replaced. */
class LostAzTest {
  private static final Scheme SCHEME = Scheme.rs(7, 5);
  private static final long CAPACITY = 1_200_000;

  private ClusterMap map;

  /** The size of each position; a disk has twelve at first. */
  private long positionBytes;

  /** The groups whose positions have another size. */
  private final Map<GroupId, Long> otherPositionBytes = new HashMap<>();

  private final List<DiskId> offline = new ArrayList<>();

  private static List<DiskLocation> az(int az, int nodes, int disksPerNode) {
    return IntStream.range(0, nodes * disksPerNode)
        .mapToObj(disk -> {
          var node = "node-" + az + "-" + disk / disksPerNode;
          var id = new DiskId(new UUID(az, disk * 0x9e3779b97f4a7c15L));
          return new DiskLocation(id, node, node, "az-" + az, CAPACITY);
        })
        .toList();
  }

  private void create(int nodesPerAz, int disksPerNode, int fillPercent) {
    var disks = new ArrayList<DiskLocation>();
    IntStream.rangeClosed(1, 3).forEach(az -> disks.addAll(az(az, nodesPerAz, disksPerNode)));
    var groups =
        new GroupBuilder(FailureDomains.ofCluster(disks), SCHEME, 1).groups(disks.size(), 0);
    map =
        new ClusterMap(new UUID(1, 1), 1, disks, groups)
            .withCodes(Optional.of(new ChosenCodes(Map.of(), true)));
    positionBytes = CAPACITY / 100 * fillPercent / SCHEME.n();
  }

  /** Adds groups on some disks, which may be new. Each of their positions has so many bytes. */
  private void addGroups(List<DiskLocation> disks, Scheme scheme, long bytes) {
    var added =
        new GroupBuilder(FailureDomains.ofCluster(disks), scheme, 2)
            .groups(disks.size(), map.groups().size());
    added.forEach(group -> otherPositionBytes.put(group.id(), bytes));
    map =
        new ClusterMap(
                map.cluster(),
                1,
                Stream.concat(map.disks().stream(), disks.stream()).distinct().toList(),
                Stream.concat(map.groups().stream(), added.stream()).toList())
            .withCodes(map.codes());
  }

  private void publish(ClusterMap next) {
    assertThat(ClusterMapChange.refusal(map, next)).isEmpty();
    map = next;
  }

  private void publish(Result result) {
    assertThat(result).isInstanceOf(Result.Planned.class);
    publish(((Result.Planned) result).map());
  }

  private List<DiskId> disksOf(String prefix) {
    return map.disks().stream()
        .filter(disk -> disk.node().startsWith(prefix))
        .map(DiskLocation::disk)
        .toList();
  }

  private void fail(List<DiskId> disks) {
    offline.addAll(disks);
    publish(FailedDisks.markFailed(map, disks));
  }

  /** Returns the statuses of disks that hold the data of their verified positions. */
  private Function<DiskId, DiskStatus> statuses() {
    Map<DiskId, DiskStatus> all = new HashMap<>();
    for (var place : map.disks()) {
      long bytes =
          map.groupsUsing(place.disk()).stream()
              .filter(group ->
                  !group.missing().unverified().containsKey(group.disks().indexOf(place.disk())))
              .mapToLong(group -> otherPositionBytes.getOrDefault(group.id(), positionBytes))
              .sum();
      long size = place.weight();
      all.put(
          place.disk(),
          new DiskStatus(
              DiskState.UP, Optional.empty(), size, bytes, size - bytes, bytes, 0, 1, 0));
    }
    offline.forEach(disk -> all.put(disk, DiskStatus.OFFLINE));
    return all::get;
  }

  /** Replaces failed disks and repairs their shards, until nothing more can be done. */
  private void repair() {
    for (var next = FailedDisks.replaceFailed(map, statuses());
        next.isPresent();
        next = FailedDisks.replaceFailed(map, statuses())) {
      publish(next.get());
      publish(
          map.withGroups(
              map.groups().stream().map(group -> group.withMissing(MissingShards.NONE)).toList()));
    }
  }

  /** Returns the number of moves after which nothing more would help. */
  private int rebalance() {
    int moves = 0;
    for (var next = Relocation.nextWithinSpace(map, statuses(), 32);
        next.isPresent();
        next = Relocation.nextWithinSpace(map, statuses(), 32)) {
      publish(next.get());
      moves += map.movingCount();
      assertThat(moves).isLessThan(100 * map.groups().size());
      publish(map.withCompleted(map.shardMoves()));
    }
    return moves;
  }

  private List<Integer> redundancies() {
    return map.groups().stream()
        .map(group -> ShardVerification.remainingRedundancy(group, map.failed()::contains))
        .toList();
  }

  private FaultTolerance tolerance() {
    return FaultTolerance.of(map.groups(), map.domains());
  }

  @ParameterizedTest
  @CsvSource({"1, 8", "3, 12"})
  void the_other_azs_repair_a_lost_az_and_a_new_az_takes_its_share_again(int nodes, int disks) {
    create(nodes, disks, 60);
    var before = tolerance().description();
    assertThat(before).endsWith("1 AZ and 1 drive");
    var lost = disksOf("node-3");
    fail(lost);
    assertThat(redundancies()).containsOnly(1);

    repair();
    assertThat(redundancies()).containsOnly(5);
    assertThat(tolerance().azs().fatalShards()).as("six in each AZ").isEqualTo(6);

    publish(Relocation.add(map, az(4, nodes, disks)));
    int moves = rebalance();
    assertThat(tolerance().description()).isEqualTo(before);
    assertThat(moves).as("four shards of each group must move").isLessThan(5 * map.groups().size());
    publish(Relocation.remove(map, lost));
  }

  @Test
  void without_room_for_everything_all_groups_get_equally_many_shards_back() {
    create(3, 12, 80);
    fail(disksOf("node-3"));

    repair();
    // Up to 95 %, each of the 72 disks has room for two more positions.
    assertThat(redundancies()).containsOnly(2, 3);
    assertNoDiskIsFull();

    publish(Relocation.add(map, az(4, 3, 12)));
    repair();
    assertThat(redundancies()).containsOnly(5);
    rebalance();
    assertThat(tolerance().spareShards()).isEqualTo(1);
  }

  private void assertNoDiskIsFull() {
    var statuses = statuses();
    assertThat(map.disks())
        .allMatch(disk -> statuses.apply(disk.disk()).liveBytes() < CAPACITY * 0.96);
  }

  @Test
  void the_first_node_of_a_new_az_takes_only_what_fits_and_the_others_take_the_rest() {
    create(3, 12, 60);
    fail(disksOf("node-3"));
    repair();

    publish(Relocation.add(map, az(4, 1, 12)));
    assertThat(rebalance()).isPositive();
    assertNoDiskIsFull();

    publish(Relocation.add(map, az(4, 3, 12)));
    rebalance();
    assertThat(tolerance().spareShards()).isEqualTo(1);
    assertNoDiskIsFull();
  }

  @Test
  void what_the_neighbours_of_a_failed_node_cannot_hold_goes_to_other_azs_until_it_is_replaced() {
    create(3, 12, 80);
    fail(disksOf("node-3-0"));

    repair();

    assertThat(redundancies()).containsOnly(5);
    assertNoDiskIsFull();
    assertThat(tolerance().description()).endsWith("1 AZ");

    publish(Relocation.add(map, az(3, 4, 12)));
    rebalance();
    assertThat(tolerance().spareShards()).isEqualTo(1);
  }

  @Test
  void a_failed_node_is_repaired_in_its_az_if_it_fits_there_also_with_a_second_code() {
    create(3, 12, 55);
    addGroups(map.disks(), Scheme.rs(5, 4), 0);
    fail(disksOf("node-3-0"));

    repair();

    assertThat(map.failed()).allMatch(disk -> map.groupsUsing(disk).isEmpty());
    assertThat(tolerance().spareShards()).isEqualTo(1);
    assertNoDiskIsFull();
  }

  @Test
  void no_disk_is_overfilled_if_two_codes_hold_data() {
    create(3, 12, 35);
    addGroups(map.disks(), Scheme.rs(5, 4), CAPACITY / 100 * 35 / 9);
    fail(disksOf("node-3-0"));

    repair();

    assertThat(map.failed()).allMatch(disk -> map.groupsUsing(disk).isEmpty());
    assertNoDiskIsFull();
  }

  @Test
  void small_drives_of_a_failed_node_are_repaired_although_those_of_another_class_are_large() {
    create(3, 12, 50);
    long size = CAPACITY / 40;
    var flash =
        map.disks().stream()
            .map(beside -> {
              var id = new DiskId(new UUID(9, map.disks().indexOf(beside)));
              return new DiskLocation(id, beside.node(), beside.rack(), beside.az(), size)
                  .withDeviceClass(Optional.of("ssd"));
            })
            .toList();
    addGroups(flash, SCHEME, size / 10 / SCHEME.n());
    fail(disksOf("node-3-0"));

    repair();

    assertThat(redundancies()).containsOnly(5);
    assertThat(tolerance().spareShards()).isEqualTo(1);
  }

  @Test
  void the_handoff_disks_of_a_lost_az_keep_the_shards_that_they_took() {
    create(1, 6, 10);
    var lost = disksOf("node-3");
    publish(HandoffDisks.assign(map, disk -> !lost.contains(disk), lost::contains).orElseThrow());
    fail(lost);

    repair();
    assertThat(redundancies()).containsOnly(5);
    assertThat(map.groups()).allMatch(PlacementGroup::isStable);
  }

  @Test
  void an_az_that_returns_after_it_was_given_up_gets_its_share_back() {
    create(1, 8, 10);
    fail(disksOf("node-3"));
    repair();

    offline.clear();
    publish(FailedDisks.markRecovered(map, map.failed()));
    rebalance();
    assertThat(tolerance().spareShards()).isEqualTo(1);
  }

  @Test
  void no_shard_leaves_an_az_while_some_of_its_nodes_may_return() {
    create(3, 4, 10);
    offline.addAll(disksOf("node-3"));
    fail(disksOf("node-3-0"));

    assertThat(FailedDisks.replaceFailed(map, statuses())).isEmpty();
  }

  @Test
  void a_machine_that_is_a_whole_az_is_not_given_up_automatically_but_other_disks_are() {
    create(1, 8, 10);
    var other = disksOf("node-1").getFirst();
    var away = new ArrayList<>(disksOf("node-3"));
    away.add(other);
    var since = away.stream().collect(Collectors.toMap(disk -> disk, _ -> Duration.ofDays(9)));

    assertThat(FailedDisks.overdue(map, since, _ -> Duration.ZERO, 10)).containsExactly(other);
  }

  @Test
  void no_move_may_take_the_spare_shard_of_a_group() {
    create(1, 5, 10);
    var group = map.groups().getFirst();
    int shard =
        group.disks().indexOf(disksOf("node-1").stream().filter(group::uses).toList().get(0));
    var to = disksOf("node-2").stream().filter(disk -> !group.uses(disk)).toList().get(0);
    var groups = new ArrayList<>(map.groups());
    groups.set(0, group.withMove(shard, to));

    assertThat(ClusterMapChange.refusal(map, map.withGroups(groups)).orElseThrow())
        .contains("would tolerate fewer failures");
    assertThat(Relocation.drain(map, disksOf("node-1").subList(0, 2)))
        .isInstanceOf(Result.Refused.class);
    publish(Relocation.add(map, az(1, 2, 5)));
    rebalance();
    assertThat(tolerance().spareShards()).as("a larger AZ gets no more shards").isEqualTo(1);
  }

  @Test
  @Tag("gate")
  @DisabledIfSystemProperty(named = "ninebark.size", matches = "small")
  void the_work_for_each_group_does_not_grow_with_the_cluster() {
    var work = new ArrayList<Long>();
    for (int nodesPerAz : List.of(Soak.choose(10, 25), Soak.choose(30, 100))) {
      var disks = new ArrayList<DiskLocation>();
      IntStream.rangeClosed(1, 3).forEach(az -> disks.addAll(az(az, nodesPerAz, 24)));
      var builder = new GroupBuilder(FailureDomains.ofCluster(disks), SCHEME, 1);
      var groups = builder.groups(disks.size(), 0);
      var group =
          GroupSpread.places(
              new ClusterMap(new UUID(1, 1), 1, disks, groups), groups.getFirst().disks());
      assertThat(
              new DiskLoads(FailureDomains.ofCluster(disks), groups, disks)
                  .candidates(group, _ -> true, _ -> true))
          .as("the disks that planners examine for a position")
          .hasSizeLessThanOrEqualTo(3 + 2 * SCHEME.n());
      work.add(builder.comparisonCount() / groups.size());
    }
    assertThat(work.getLast()).isLessThanOrEqualTo(work.getFirst());
  }

  @Test
  @Tag("gate")
  @DisabledIfSystemProperty(named = "ninebark.size", matches = "small")
  void among_thousands_of_drives_many_rebuild_a_failed_one_and_a_lost_az_is_repaired() {
    // At night, 7,200 drives in 300 nodes.
    int nodesPerAz = Soak.choose(30, 100);
    create(nodesPerAz, 24, 50);
    assertThat(tolerance().description())
        .isEqualTo("survives any 5 drives, or 5 nodes, or 1 AZ and 1 drive");
    for (var disk : map.disks()) {
      var groups = map.groupsUsing(disk.disk());
      assertThat(groups.size()).isBetween(11, 13);
      assertThat(groups.stream().flatMap(group -> group.disks().stream()).distinct().count())
          .isGreaterThan(110);
    }
    var before = map;
    var drive = map.disks().getFirst().disk();
    fail(List.of(drive));
    repair();
    assertThat(before.groupsUsing(drive))
        .extracting(
            group -> map.group(group.id()).orElseThrow().disks().get(group.disks().indexOf(drive)))
        .as("each position is rebuilt on a drive of its own")
        .doesNotHaveDuplicates()
        .doesNotContain(drive);

    var lost = Set.copyOf(disksOf("node-3"));
    publish(HandoffDisks.assign(map, disk -> !lost.contains(disk), lost::contains).orElseThrow());
    fail(disksOf("node-3"));
    repair();
    assertThat(redundancies()).containsOnly(5);

    publish(map.withCompleted(map.shardMoves()));
    publish(Relocation.add(map, az(4, nodesPerAz, 24)));
    publish(Relocation.next(map, _ -> true, 100).orElseThrow());
    assertThat(map.movingCount()).isEqualTo(100);
  }
}
