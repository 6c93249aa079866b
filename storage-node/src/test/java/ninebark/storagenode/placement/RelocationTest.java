package ninebark.storagenode.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.function.BiPredicate;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.ClusterMapDelta;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.placement.Relocation.Result;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
class RelocationTest {
  private static final Scheme SCHEME = Scheme.rs(6, 2);
  private static final Placement.Demand REQUIRED = new Placement.Demand(2, 0, 1);

  private static DiskLocation disk(int az, int number, long weight) {
    var node = "node-" + az;
    return new DiskLocation(new DiskId(new UUID(az, number)), node, node, "az-" + az, weight);
  }

  private static ClusterMap map(int disksPerAz) {
    List<DiskLocation> locations = new ArrayList<>();
    for (int az = 1; az <= 4; az++) {
      for (int number = 0; number < disksPerAz; number++) {
        locations.add(disk(az, number, 1000));
      }
    }
    var placed =
        (Placement.Result.Placed)
            Placement.place(
                locations,
                SCHEME,
                Placement.defaultGroupCount(locations.size(), SCHEME),
                0,
                1,
                REQUIRED);
    return new ClusterMap(new UUID(1, 1), 1, locations, placed.groups());
  }

  private static ClusterMap planned(Result result) {
    return switch (result) {
      case Result.Planned(var map) -> map;
      case Result.Refused(var reason) -> throw new AssertionError(reason);
    };
  }

  private static String refused(Result result) {
    return switch (result) {
      case Result.Planned(var map) -> throw new AssertionError("planned " + map);
      case Result.Refused(var reason) -> reason;
    };
  }

  private static ClusterMap completeMoves(ClusterMap map) {
    return map.withCompleted(map.shardMoves());
  }

  /** Applies moves until no further one is planned. */
  private static ClusterMap completeRelocation(ClusterMap from) {
    var map = from;
    for (int round = 0; round < 10_000; round++) {
      var next = Relocation.next(map, _ -> true, 3);
      if (next.isEmpty() && map.movingCount() == 0) {
        return map;
      }
      if (next.isPresent()) {
        checkMayFollow(map, next.get());
        map = next.get();
      }
      if (map.movingCount() > 0) {
        var completed = completeMoves(map);
        checkMayFollow(map, completed);
        map = completed;
      }
    }
    throw new AssertionError("the moves do not end");
  }

  private static void checkMayFollow(ClusterMap before, ClusterMap after) {
    assertThat(ClusterMapChange.refusal(before, after)).isEmpty();
    assertThat(ClusterMapChange.tolerance(after.groups(), after).shortfall(REQUIRED)).isEmpty();
  }

  private static Map<DiskId, Integer> positions(ClusterMap map) {
    Map<DiskId, Integer> positions = new HashMap<>();
    map.disks().forEach(location -> positions.put(location.disk(), 0));
    map.groups()
        .forEach(group -> group.disks().forEach(disk -> positions.merge(disk, 1, Integer::sum)));
    return positions;
  }

  @Test
  void retiring_disks_take_no_stripes_and_leave_with_their_groups() {
    var folders = new ArrayList<DiskLocation>();
    var drives = new ArrayList<DiskLocation>();
    for (int i = 0; i < 20; i++) {
      var az = "az-" + i % 4;
      (i < 16 ? folders : drives).add(new DiskLocation(new DiskId(new UUID(7, i)), az, az, az, 1));
    }
    var wide = Scheme.rs(10, 4);
    var first = new ClusterMap(new UUID(1, 1), 1, folders, placed(folders, wide, 0));
    var retiring = ((Relocation.Result.Planned) Relocation.retire(first, drives)).map();
    assertThat(retiring.groups(StripeKind.of(wide))).isEmpty();
    assertThat(Relocation.next(retiring, _ -> true, 100)).isEmpty();
    assertThat(Relocation.removeRetiring(retiring)).isInstanceOf(Relocation.Result.Refused.class);
    assertThat(Relocation.cancelDrain(retiring, List.of(folders.getFirst().disk())))
        .isInstanceOf(Relocation.Result.Refused.class);

    var narrow = placed(drives, Scheme.rs(2, 2), retiring.nextGroupNumber());
    var groups = new ArrayList<>(retiring.groups());
    groups.addAll(narrow);
    var both = retiring.withGroups(groups);
    var after = ((Relocation.Result.Planned) Relocation.removeRetiring(both)).map();
    assertThat(after.disks()).isEqualTo(drives);
    assertThat(after.groups()).isEqualTo(narrow);
    assertThat(after.nextGroupNumber()).isEqualTo(both.nextGroupNumber());
    var delta = ClusterMapDelta.between(Optional.of(both), after);
    assertThat(ClusterMapDelta.apply(both, List.of(delta))).isEqualTo(after);
  }

  private static List<PlacementGroup> placed(List<DiskLocation> disks, Scheme scheme, int first) {
    return ((Placement.Result.Placed)
            Placement.place(disks, scheme, 4, first, 0, Placement.Demand.NOTHING))
        .groups();
  }

  @Test
  void new_disks_take_their_share_of_positions() {
    var grown =
        planned(
            Relocation.add(
                map(4),
                List.of(disk(1, 9, 1000), disk(2, 9, 1000), disk(3, 9, 1000), disk(4, 9, 1000))));
    assertThat(grown.balancing()).isTrue();
    assertThat(positions(grown).values())
        .as("new stripes are written to new disks at once")
        .allMatch(c -> c > 0);
    var completed = completeRelocation(grown);
    assertThat(Relocation.isComplete(completed)).isTrue();
    assertThat(completed.balancing()).as("existing stripes are not moved yet").isTrue();
    // 20 groups of 8 over 20 disks.
    assertThat(positions(completed).values()).containsOnly(8);
  }

  /** Two gateways that start together find the same new node. */
  @Test
  void disks_cannot_join_twice() {
    var joining = List.of(disk(1, 9, 1000), disk(2, 9, 1000));
    var grown = planned(Relocation.add(map(4), joining));
    assertThat(Relocation.add(grown, joining)).isInstanceOf(Relocation.Result.Refused.class);
    var more = planned(Relocation.add(grown, List.of(disk(1, 9, 1000), disk(3, 9, 1000))));
    assertThat(more.disks()).hasSize(19).doesNotHaveDuplicates();
  }

  /**
   * Stripes that existed before new disks joined, after all moves proposed by {@link
   * StripeBalancing}.
   */
  private static final class Balanced {
    final ClusterMap map;
    final List<Extent> stripes = new ArrayList<>();
    int moved;

    Balanced(ClusterMap before, ClusterMap grown) {
      map = completeRelocation(grown);
      var random = new Random(7);
      for (int i = 0; i < 20_000; i++) {
        var group = new GroupId(random.nextInt(before.groups().size()));
        stripes.add(new Extent(new StripeId(1, i), group, 600, 100));
      }
      int movedNow;
      do {
        movedNow = pass();
        moved += movedNow;
      } while (movedNow > 100);
    }

    private int pass() {
      var balancing = new StripeBalancing(map, _ -> true);
      stripes.forEach(
          each -> balancing.add(each.group(), each.storedDataShardCount(), each.shardBytes()));
      int movedNow = 0;
      for (int i = 0; i < stripes.size(); i++) {
        var stripe = stripes.get(i);
        var better = balancing.betterGroup(stripe);
        if (better.isPresent()) {
          balancing.move(stripe, better.get().id());
          stripes.set(i, stripe.withStripe(better.get().id(), stripe.stripe()));
          movedNow++;
        }
      }
      return movedNow;
    }

    /**
     * Returns the number of stripes on the least used disk, divided by that on the most used one.
     */
    double evenness() {
      Map<DiskId, Integer> held = new HashMap<>();
      map.disks().forEach(location -> held.put(location.disk(), 0));
      for (var stripe : stripes) {
        map.groups()
            .get(stripe.group().value())
            .disks()
            .forEach(disk -> held.merge(disk, 1, Integer::sum));
      }
      return (double) Collections.min(held.values()) / Collections.max(held.values());
    }
  }

  @Test
  void existing_stripes_are_spread_over_new_disks_within_five_percent() {
    for (int disksPerAz : new int[] {2, 4}) {
      for (int joiningPerAz = 1; joiningPerAz <= 3; joiningPerAz++) {
        var joining = new ArrayList<DiskLocation>();
        for (int az = 1; az <= 4; az++) {
          for (int number = 0; number < joiningPerAz; number++) {
            joining.add(disk(az, 10 + number, 1000));
          }
        }
        var before = map(disksPerAz);
        var balanced = new Balanced(before, planned(Relocation.add(before, joining)));
        var what = joiningPerAz + " more disks beside " + disksPerAz + " in each AZ";
        assertThat(balanced.evenness()).as(what).isGreaterThan(0.95);
        double share = (double) joiningPerAz / (disksPerAz + joiningPerAz);
        assertThat((double) balanced.moved / balanced.stripes.size())
            .as("%s: hardly more is moved than the new disks hold in the end", what)
            .isLessThan(share * 1.1);
      }
    }
  }

  @Test
  void a_cluster_moves_no_stripe_that_is_itself_the_difference_or_lies_on_nearly_empty_disks() {
    var cluster = map(4).withCodes(Optional.of(ChosenCodes.NONE));
    var group = cluster.groups().getFirst().id();
    BiPredicate<Integer, Integer> moves =
        (count, shardBytes) -> {
          var stripe = new Extent(new StripeId(1, 1), group, 6 * shardBytes, shardBytes);
          var balancing = new StripeBalancing(cluster, _ -> true);
          balancing.add(group, stripe.storedDataShardCount(), (long) count * shardBytes);
          return balancing.betterGroup(stripe).isPresent();
        };
    assertThat(moves.test(5, 100)).as("half full disks").isTrue();
    assertThat(moves.test(1, 500)).as("the same in one stripe").isFalse();
    assertThat(moves.test(8, 5)).as("disks that are 4 % full").isFalse();
  }

  @Test
  void new_stripes_keep_disks_within_five_percent_of_each_other_by_their_size() {
    for (int joiningPerAz = 1; joiningPerAz <= 3; joiningPerAz++) {
      var joining = new ArrayList<DiskLocation>();
      for (int az = 1; az <= 4; az++) {
        for (int number = 0; number < joiningPerAz; number++) {
          // The last disk is larger than the others.
          joining.add(disk(az, 10 + number, number == 2 ? 1500 : 1000));
        }
      }
      var map = completeRelocation(planned(Relocation.add(map(4), joining)));
      Map<DiskId, Double> full = new HashMap<>();
      map.disks().forEach(location -> full.put(location.disk(), 0.0));
      Map<DiskId, Long> sizes = new HashMap<>();
      map.disks().forEach(location -> sizes.put(location.disk(), location.weight()));
      var random = new Random(4);
      for (int stripe = 0; stripe < 20_000; stripe++) {
        GroupChoice.choose(map.groups(), full::get, random)
            .disks()
            .forEach(disk -> full.merge(disk, 1.0 / sizes.get(disk), Double::sum));
      }
      double most = full.values().stream().mapToDouble(share -> share).max().orElseThrow();
      double least = full.values().stream().mapToDouble(share -> share).min().orElseThrow();
      assertThat(least / most).as("%s more disks in each AZ", joiningPerAz).isGreaterThan(0.95);
    }
  }

  @Test
  void a_disk_of_twice_the_size_gets_twice_the_share_within_the_limits_of_its_az() {
    var completed = completeRelocation(planned(Relocation.add(map(4), List.of(disk(1, 9, 2000)))));
    // az-1 has two shards of each of the 17 groups: 34 positions over a weight of 6.
    assertThat(positions(completed).get(new DiskId(new UUID(1, 9)))).isBetween(11, 12);
  }

  @Test
  void a_drained_disk_is_used_by_no_group_and_may_be_removed() {
    var map = map(4);
    var draining = map.disks().getFirst().disk();
    assertThat(refused(Relocation.remove(map, List.of(draining)))).contains("drain it first");
    var drained = completeRelocation(planned(Relocation.drain(map, List.of(draining))));
    assertThat(positions(drained).get(draining)).isZero();
    var removed = planned(Relocation.remove(drained, List.of(draining)));
    checkMayFollow(drained, removed);
    assertThat(removed.location(draining)).isEmpty();
    assertThat(removed.draining()).isEmpty();
  }

  @Test
  void a_drain_that_would_reduce_fault_tolerance_is_refused() {
    assertThat(refused(Relocation.drain(map(2), List.of(map(2).disks().getFirst().disk()))))
        .contains("would tolerate fewer failures");
  }

  @Test
  void cancelling_a_drain_reverts_its_moves() {
    var map = map(4);
    var disk = map.disks().getFirst().disk();
    var moving =
        Relocation.next(planned(Relocation.drain(map, List.of(disk))), _ -> true, 2).orElseThrow();
    assertThat(moving.movingCount()).isEqualTo(2);
    var cancelled = planned(Relocation.cancelDrain(moving, List.of(disk)));
    checkMayFollow(moving, cancelled);
    assertThat(cancelled.draining()).isEmpty();
    assertThat(positions(cancelled)).isEqualTo(positions(map));
    assertThat(cancelled.movingCount()).isEqualTo(2);
  }

  @Test
  void a_map_without_a_used_disk_or_group_is_refused() {
    var map = map(4);
    var none = new ClusterMap(map.cluster(), 2, List.of(), List.of());
    assertThat(ClusterMapChange.refusal(map, none)).contains("it has no disks");
    var fewer =
        new ClusterMap(map.cluster(), 2, map.disks().subList(1, map.disks().size()), map.groups());
    assertThat(ClusterMapChange.refusal(map, fewer).orElseThrow())
        .contains("placement groups still use it");
    var ungrouped = map.withGroups(map.groups().subList(1, map.groups().size()));
    assertThat(ClusterMapChange.refusal(map, ungrouped).orElseThrow()).contains("is missing");
    var stale = new ClusterMap(map.cluster(), 1, map.disks(), map.groups());
    assertThat(ClusterMapChange.refusal(map, stale).orElseThrow()).contains("does not follow");
    var foreign = new ClusterMap(new UUID(9, 9), 2, map.disks(), map.groups());
    assertThat(ClusterMapChange.refusal(map, foreign).orElseThrow()).contains("belongs to cluster");
    var group = map.groups().getFirst();
    var spare =
        map.disks().stream()
            .map(DiskLocation::disk)
            .filter(disk -> !group.disks().contains(disk))
            .findFirst()
            .orElseThrow();
    var groups = new ArrayList<>(map.groups());
    groups.set(0, group.withMove(0, spare).withoutMove());
    assertThat(ClusterMapChange.refusal(map, map.withGroups(groups)).orElseThrow())
        .contains("by more than one moving position");
  }

  @Test
  void any_history_of_adding_draining_and_cancelling_keeps_the_fault_tolerance() {
    long firstSeed = Seeds.choose(4711L);
    for (int history = 0; history < Integer.getInteger("ninebark.histories", 15); history++) {
      long seed = firstSeed + history;
      var random = new Random(seed);
      var map = map(3 + random.nextInt(2));
      int made = 100;
      for (int step = 0; step < 60; step++) {
        var before = map;
        var disks = map.disks();
        var some = disks.get(random.nextInt(disks.size())).disk();
        var result =
            switch (random.nextInt(7)) {
              case 0 ->
                  Relocation.add(
                      map,
                      List.of(disk(1 + random.nextInt(4), made++, 500 + random.nextInt(2000))));
              case 1 -> Relocation.drain(map, List.of(some));
              case 2 -> Relocation.cancelDrain(map, List.of(some));
              case 3 -> Relocation.remove(map, List.of(some));
              case 4 -> {
                var offline = disks.get(random.nextInt(disks.size())).disk();
                yield Relocation.next(map, disk -> !disk.equals(offline), 1 + random.nextInt(4))
                    .<Result>map(Result.Planned::new)
                    .orElseGet(() -> new Result.Refused("nothing"));
              }
              default -> {
                var arrived = new ArrayList<>(map.shardMoves());
                arrived.removeIf(_ -> random.nextBoolean());
                yield new Result.Planned(map.withCompleted(arrived));
              }
            };
        if (result instanceof Result.Planned(var after)) {
          assertThat(ClusterMapChange.refusal(before, after)).as("seed " + seed).isEmpty();
          assertThat(ClusterMapChange.tolerance(after.groups(), after).shortfall(REQUIRED))
              .as("seed " + seed)
              .isEmpty();
          map = after;
        }
      }
      var completed = completeRelocation(map);
      completed
          .draining()
          .forEach(disk -> assertThat(positions(completed).get(disk)).as("seed " + seed).isZero());
    }
  }
}
