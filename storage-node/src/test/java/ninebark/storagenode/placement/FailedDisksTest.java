package ninebark.storagenode.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.placement.Relocation.Result;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FailedDisksTest {
  private static final Scheme SCHEME = Scheme.rs(6, 2);
  private static final Placement.Demand REQUIRED = new Placement.Demand(2, 0, 1);
  private static final Duration GRACE = Duration.ofMinutes(15);

  private static ClusterMap map(int nodesPerAz, int disksPerNode) {
    List<DiskLocation> locations = new ArrayList<>();
    for (int az = 1; az <= 4; az++) {
      for (int disk = 0; disk < nodesPerAz * disksPerNode; disk++) {
        var node = "node-" + az + "-" + disk / disksPerNode;
        locations.add(
            new DiskLocation(new DiskId(new UUID(az, disk)), node, node, "az-" + az, 1000));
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

  private static List<DiskId> disksOf(ClusterMap map, String node) {
    return map.disks().stream()
        .filter(location -> location.node().equals(node))
        .map(DiskLocation::disk)
        .toList();
  }

  /** Returns the statuses of empty disks, of which only the given ones are online. */
  private static Function<DiskId, DiskStatus> online(Predicate<DiskId> isOnline) {
    var empty = new DiskStatus(DiskState.UP, Optional.empty(), 1000, 0, 1000, 0, 0, 1, 0);
    return disk -> isOnline.test(disk) ? empty : DiskStatus.OFFLINE;
  }

  private static boolean isUsed(ClusterMap map, DiskId disk) {
    return map.groups().stream().anyMatch(group -> group.uses(disk));
  }

  @Test
  void other_disks_take_the_positions_of_a_failed_disk_which_may_then_be_removed() {
    var map = map(2, 2);
    var disk = map.disks().getFirst().disk();
    var failed = planned(FailedDisks.markFailed(map, List.of(disk)));
    var after =
        FailedDisks.replaceFailed(failed, online(other -> !other.equals(disk))).orElseThrow();
    assertThat(ClusterMapChange.refusal(failed, after)).isEmpty();
    assertThat(isUsed(after, disk)).isFalse();
    assertThat(after.shardMoves()).as("nothing can be copied from a failed disk").isEmpty();
    assertThat(planned(Relocation.remove(after, List.of(disk))).failed()).isEmpty();
  }

  @Test
  void if_a_node_fails_the_other_node_of_its_az_takes_a_second_shard() {
    var map = map(2, 2);
    var node = disksOf(map, "node-3-1");
    assertThat(ClusterMapChange.requiredTolerance(map.groups(), map).nodes()).isEqualTo(2);
    var failed = planned(FailedDisks.markFailed(map, node));
    var after =
        FailedDisks.replaceFailed(failed, online(other -> !node.contains(other))).orElseThrow();
    assertThat(ClusterMapChange.refusal(failed, after)).isEmpty();
    assertThat(node).noneMatch(disk -> isUsed(after, disk));
    assertThat(ClusterMapChange.tolerance(after.groups(), after).shortfall(REQUIRED)).isEmpty();
    assertThat(ClusterMapChange.requiredTolerance(after.groups(), after).nodes()).isEqualTo(1);

    var back = planned(FailedDisks.markRecovered(after, node));
    for (int round = 0; round < 1000 && !isComplete(back); round++) {
      back =
          Relocation.next(back.withCompleted(back.shardMoves()), _ -> true, 4)
              .orElse(back.withCompleted(back.shardMoves()));
    }
    assertThat(ClusterMapChange.requiredTolerance(back.groups(), back).nodes())
        .as("when the node is back, as many nodes may fail as before")
        .isEqualTo(2);
  }

  @Test
  void only_a_disk_of_the_same_device_class_replaces_a_failed_one() {
    var plain = map(2, 2);
    var map =
        plain.withDisks(
            plain.disks().stream()
                .map(location ->
                    location.withDeviceClass(
                        Optional.of(
                            location.disk().value().getLeastSignificantBits() < 2
                                ? "flash"
                                : "spinning")))
                .toList());
    var disk = map.disks().getFirst().disk();
    var failed = planned(FailedDisks.markFailed(map, List.of(disk)));
    var after =
        FailedDisks.replaceFailed(failed, online(other -> !other.equals(disk))).orElseThrow();
    for (int group = 0; group < map.groups().size(); group++) {
      for (int shard = 0; shard < SCHEME.n(); shard++) {
        assertThat(Relocation.deviceClass(map, after.groups().get(group).disks().get(shard)))
            .isEqualTo(Relocation.deviceClass(map, map.groups().get(group).disks().get(shard)));
      }
    }
  }

  @Test
  void disks_are_overdue_after_the_grace_period_unless_too_many_went_offline_at_once() {
    var map = map(2, 2);
    var one = map.disks().getFirst().disk();
    assertThat(FailedDisks.overdue(map, Map.of(one, GRACE.minusMillis(1)), _ -> GRACE, 10))
        .isEmpty();
    assertThat(FailedDisks.overdue(map, Map.of(one, GRACE), _ -> GRACE, 10)).containsExactly(one);
    Map<DiskId, Duration> offline = new HashMap<>();
    disksOf(map, "node-1-0").forEach(disk -> offline.put(disk, GRACE));
    assertThat(FailedDisks.overdue(map, offline, _ -> GRACE, 10)).as("a node").hasSize(2);
    offline.put(disksOf(map, "node-4-0").getFirst(), Duration.ZERO);
    assertThat(FailedDisks.overdue(map, offline, _ -> GRACE, 10)).as("a network failure").isEmpty();
  }

  @Test
  @Tag("gate")
  void any_history_of_failures_returns_and_moves_keeps_the_fault_tolerance() {
    long firstSeed = Seeds.choose(77L);
    for (int history = 0; history < Integer.getInteger("ninebark.histories", 6); history++) {
      long seed = firstSeed + history;
      var random = new Random(seed);
      var map = map(1 + random.nextInt(2), 3);
      Set<DiskId> offline = new HashSet<>();
      Predicate<DiskId> usable = disk -> !offline.contains(disk);
      for (int step = 0; step < 50; step++) {
        var before = map;
        var some = map.disks().get(random.nextInt(map.disks().size())).disk();
        var result =
            switch (random.nextInt(10)) {
              case 0 -> {
                offline.add(some);
                yield FailedDisks.markFailed(map, List.of(some));
              }
              case 1 -> {
                offline.remove(some);
                yield FailedDisks.markRecovered(map, List.of(some));
              }
              case 2 -> Relocation.drain(map, List.of(some));
              case 3 -> Relocation.cancelDrain(map, List.of(some));
              case 4 -> plan(Relocation.next(map, usable, 1 + random.nextInt(4)));
              case 5 -> plan(HandoffDisks.assign(map, usable, usable.negate()));
              case 6 -> {
                offline.add(some);
                yield new Result.Refused("offline, not failed");
              }
              case 7 -> {
                var arrived = new ArrayList<>(map.shardMoves());
                arrived.removeIf(_ -> random.nextBoolean());
                yield new Result.Planned(map.withCompleted(arrived));
              }
              default -> plan(FailedDisks.replaceFailed(map, online(usable)));
            };
        if (result instanceof Result.Planned(var after)) {
          assertThat(ClusterMapChange.refusal(before, after)).as("seed " + seed).isEmpty();
          for (var group : after.groups()) {
            var was = before.group(group.id()).orElseThrow();
            boolean hasLostShards = was.disks().stream().anyMatch(after.failed()::contains);
            if (!hasLostShards) {
              assertThat(GroupSpread.of(after, group).azs())
                  .as("seed " + seed)
                  .isGreaterThanOrEqualTo(GroupSpread.of(before, was).azs());
            }
          }
          assertThat(after.groups())
              .as("seed " + seed)
              .allMatch(group -> new HashSet<>(group.disks()).size() == SCHEME.n());
          map = after;
        }
      }
      offline.clear();
      map = map.failed().isEmpty() ? map : planned(FailedDisks.markRecovered(map, map.failed()));
      map = map.draining().isEmpty() ? map : planned(Relocation.cancelDrain(map, map.draining()));
      for (int round = 0; round < 1000 && !isComplete(map); round++) {
        map = map.withCompleted(map.shardMoves());
        map = Relocation.next(map, _ -> true, 4).orElse(map);
      }
      var completed = map;
      assertThat(isComplete(completed)).as("seed " + seed).isTrue();
      assertThat(ClusterMapChange.tolerance(completed.groups(), completed).shortfall(REQUIRED))
          .as("seed " + seed)
          .isEmpty();
    }
  }

  private static boolean isComplete(ClusterMap map) {
    return map.groups().stream().allMatch(PlacementGroup::isStable)
        && Relocation.next(map, _ -> true, 4).isEmpty();
  }

  private static Result plan(Optional<ClusterMap> map) {
    return map.<Result>map(Result.Planned::new).orElseGet(() -> new Result.Refused("nothing"));
  }

  private static ClusterMap withFailed(ClusterMap map, String disks) {
    return map.next(map.disks(), map.groups(), Set.of(), false, Set.copyOf(Layouts.ids(disks)));
  }

  @ParameterizedTest
  @CsvSource({
    // further disks, failed, offline, percentage of an event, are awaited
    "a12,         '',  a11 a12,     100, true",
    "a12 a21,     a21, a11 a12,     100, true",
    "a12 d11,     '',  a11 a12,     100, false",
    "a12 d11,     d11, a11 a12,     100, true",
    "a12 b12 c12, '',  a11 a12,     100, true",
    "b12,         '',  a11 b11,     50,  false",
    "b12,         '',  a11 b11,     49,  true"
  })
  void disks_are_awaited_if_they_are_all_that_is_left_of_a_needed_az_or_too_many(
      String further, String failed, String offline, int percent, boolean areAwaited) {
    var map = withFailed(Layouts.cluster(1, further, "a11 b11 c11"), failed);
    var away = Set.copyOf(Layouts.ids(offline));

    assertThat(FailedDisks.awaited(map, away, percent)).isEqualTo(areAwaited ? away : Set.of());
  }

  @Test
  void an_az_is_lost_when_all_its_disks_have_failed() {
    var map = withFailed(Layouts.cluster(1, "a12 b12", "a11 b11 c11"), "a11 a12 b11");

    assertThat(FailedDisks.lostAzs(map)).containsExactly("a");
  }

  @ParameterizedTest
  @CsvSource({
    // in maintenance, offline, emptied, is needed
    "a11,     a11,     '',  false",
    "a11 b11, a11 b11, '',  false",
    "a11,     a11 d11, '',  true",
    "a11,     a11,     b11, true"
  })
  void a_disk_in_maintenance_is_needed_when_another_fault_uses_up_the_parity(
      String inMaintenance, String offline, String emptied, boolean isNeeded) {
    var sound = Layouts.cluster(2, "", "a11 b11 c11 d11");
    var map = sound.withGroups(ShardVerification.unverified(sound.groups(), Layouts.ids(emptied)));

    assertThat(
            FailedDisks.isNeededNow(
                map,
                Layouts.id("a11"),
                Set.copyOf(Layouts.ids(offline)),
                Layouts.ids(inMaintenance)::contains))
        .isEqualTo(isNeeded);
  }

  @ParameterizedTest
  @CsvSource({"a12, a11, a11", "'', a11, ''", "a12, a11 b11, a11"})
  void a_disk_is_replaceable_only_if_another_one_would_take_its_positions(
      String further, String asked, String replaceable) {
    var map = Layouts.cluster(1, further, "a11 b11 c11");

    assertThat(FailedDisks.replaceable(map, Layouts.ids(asked), online(_ -> true)))
        .containsExactlyElementsOf(Layouts.ids(replaceable));
  }

  /** Position 0 moves from a11 to a12, and position 1 has the handoff disk b12. */
  @ParameterizedTest
  @CsvSource({
    // failed, disks afterwards, unverified position
    "a11, a12 b11 c11 b12,     0",
    "a12, a11 b11 c11 b12,     0",
    "b12, a12 b11 c11 a11,     1",
    "c11, a12 b11 c12 a11 b12, 2"
  })
  void a_position_is_unverified_if_any_disk_fails_that_may_hold_its_shards(
      String failed, String remaining, int unverified) {
    var stable = Layouts.cluster(1, "a12 b12 c12", "a11 b11 c11");
    var moving =
        stable
            .groups()
            .getFirst()
            .withMove(0, Layouts.id("a12"))
            .withHandoffDisks(Map.of(1, Layouts.id("b12")));
    var map = withFailed(stable.withGroups(List.of(moving)), failed);

    var after = FailedDisks.replaceFailed(map, online(_ -> true)).orElseThrow();

    assertThat(ClusterMapChange.refusal(map, after)).isEmpty();
    var group = after.groups().getFirst();
    assertThat(group.allDisks()).containsExactlyElementsOf(Layouts.ids(remaining));
    assertThat(group.missing().unverified()).containsOnlyKeys(unverified);
  }

  @Test
  void a_disk_whose_device_returns_errors_fails_after_a_minute() {
    var minute = Duration.ofMinutes(1);
    assertThat(FailedDisks.gracePeriod(Optional.of(DiskFault.IO_ERROR), GRACE)).isEqualTo(minute);
    assertThat(FailedDisks.gracePeriod(Optional.of(DiskFault.IO_ERROR), Duration.ZERO)).isZero();
    assertThat(FailedDisks.gracePeriod(Optional.of(DiskFault.MISSING), GRACE)).isEqualTo(GRACE);
  }
}
