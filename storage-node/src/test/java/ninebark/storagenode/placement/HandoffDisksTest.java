package ninebark.storagenode.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.fixture.Seeds;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HandoffDisksTest {
  private static final Scheme SCHEME = Scheme.rs(6, 2);

  /** Returns a map of four AZs with this many nodes and disks. */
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
                new Placement.Demand(2, 0, 1));
    return new ClusterMap(new UUID(1, 1), 1, locations, placed.groups());
  }

  private static Predicate<DiskId> without(ClusterMap map, String az) {
    return disk -> !map.location(disk).orElseThrow().az().equals(az);
  }

  /** Returns the number of the group's shards that each disk takes. */
  private static Map<DiskId, Integer> targets(PlacementGroup group, Predicate<DiskId> usable) {
    Map<DiskId, Integer> targets = new HashMap<>();
    for (int shard = 0; shard < group.disks().size(); shard++) {
      HandoffDisks.writeTarget(group, shard, usable)
          .ifPresent(disk -> targets.merge(disk, 1, Integer::sum));
    }
    return targets;
  }

  @Test
  void a_shortened_stripe_counts_only_the_disks_that_get_one_of_its_shards() {
    var map = map(2, 2);
    var group = map.groups().getFirst();

    assertThat(new WriteSafety(map, group).holders(1, _ -> true))
        .map(Optional::orElseThrow)
        .containsExactly(group.disks().getFirst(), group.disks().get(6), group.disks().get(7));
  }

  @Test
  void a_handoff_disk_that_is_offline_does_not_take_the_position_of_a_failed_disk() {
    var map = map(2, 2);
    var group = map.groups().getFirst();
    var failed = group.disks().getFirst();
    var usable = without(map, map.location(failed).orElseThrow().az());
    var before = HandoffDisks.assign(map, usable, usable.negate());
    var offline = before.orElseThrow().groups().getFirst().handoffDisk(0).orElseThrow();
    var marked = (Relocation.Result.Planned) FailedDisks.markFailed(before.get(), Set.of(failed));
    var up = new DiskStatus(DiskState.UP, Optional.empty(), 1000, 0, 1000, 0, 0, 1, 0);

    var after =
        FailedDisks.replaceFailed(
            marked.map(), disk -> Set.of(failed, offline).contains(disk) ? DiskStatus.OFFLINE : up);

    assertThat(after.orElseThrow().groups().getFirst().disks()).doesNotContain(failed, offline);
  }

  @Test
  void a_lost_handoff_disk_is_replaced_and_the_shards_it_took_are_unverified() {
    var map = map(2, 2);
    var usable = without(map, "az-2");
    var before = HandoffDisks.assign(map, usable, usable.negate()).orElseThrow();
    var lost = before.groups().getFirst().handoffDisks().values().iterator().next();
    assertThat(HandoffDisks.release(map, Set.of(lost))).isEmpty();
    var after = HandoffDisks.release(before, Set.of(lost)).orElseThrow();
    assertThat(ClusterMapChange.refusal(before, after)).isEmpty();
    for (int i = 0; i < after.groups().size(); i++) {
      var group = after.groups().get(i);
      assertThat(group.handoffDisks().values()).doesNotContain(lost);
      for (var handoff : before.groups().get(i).handoffDisks().entrySet()) {
        assertThat(group.missing().unverified().containsKey(handoff.getKey()))
            .isEqualTo(handoff.getValue().equals(lost));
      }
    }
  }

  @Test
  void while_an_az_is_offline_disks_of_the_other_azs_take_all_shards() {
    var map = map(2, 2);
    var usable = without(map, "az-2");
    var after = HandoffDisks.assign(map, usable, usable.negate()).orElseThrow();
    assertThat(ClusterMapChange.refusal(map, after)).isEmpty();
    Map<DiskId, Integer> work = new HashMap<>();
    for (var group : after.groups()) {
      var targets = targets(group, usable);
      assertThat(targets).as("%s", group).hasSize(SCHEME.n());
      targets.keySet().forEach(disk -> work.merge(disk, 1, Integer::sum));
      Map<String, Integer> azs = new HashMap<>();
      targets
          .keySet()
          .forEach(disk -> azs.merge(map.location(disk).orElseThrow().az(), 1, Integer::sum));
      assertThat(azs.values()).containsExactlyInAnyOrder(3, 3, 2);
    }
    // 16 groups of 8 over 12 disks.
    assertThat(work.values()).allMatch(count -> count >= 9 && count <= 12);
    assertThat(HandoffDisks.assign(after, usable, usable.negate()))
        .as("nothing is left to assign")
        .isEmpty();
  }

  @Test
  void without_other_disks_a_disk_of_the_group_takes_a_second_shard() {
    var map = map(2, 1);
    var usable = without(map, "az-4");
    for (var group : HandoffDisks.assign(map, usable, usable.negate()).orElseThrow().groups()) {
      var targets = targets(group, usable);
      assertThat(targets.values().stream().mapToInt(count -> count).sum()).isEqualTo(SCHEME.n());
      assertThat(targets.values())
          .as("the loss of one disk never loses the stripe")
          .allMatch(n -> n <= 2);
    }
  }

  @Test
  void a_stripe_is_accepted_only_if_it_survives_the_loss_of_any_disk() {
    var all = map(2, 1).disks().subList(0, 3);
    var disks = all.stream().map(DiskLocation::disk).toList();
    var group = new PlacementGroup(new GroupId(0), Scheme.rs(1, 2), disks);
    var map = new ClusterMap(new UUID(1, 1), 1, all, List.of(group));
    for (int offlineCount = 0; offlineCount < 3; offlineCount++) {
      var offline = Set.copyOf(disks.subList(0, offlineCount));
      Predicate<DiskId> usable = disk -> !offline.contains(disk);
      var after = HandoffDisks.assign(map, usable, offline::contains).orElse(map);
      assertThat(HandoffDisks.acceptStripe(after, after.groups().getFirst(), usable))
          .as("%d of 3 disks offline", offlineCount)
          .isEqualTo(offlineCount < 2);
    }
  }

  @Test
  void no_handoff_disks_are_assigned_while_enough_groups_are_complete() {
    var map = map(2, 2);
    var offline = map.disks().getFirst().disk();
    assertThat(HandoffDisks.assign(map, disk -> !disk.equals(offline), offline::equals)).isEmpty();
  }

  /** Disk a11 is offline. The better choice has the higher id, which would lose a tie. */
  @ParameterizedTest
  @CsvSource({
    "2, a11 b11 c11 d11, b11x b12, b12",
    "2, a11 b11 c11 d11, b12 b21,  b21",
    "2, a11 b11 c11 d11, b21 e11,  e11",
    "2, a11 b11 b21 c11, b22,      b22",
    "1, a11 b11 c11,     '',       ''"
  })
  void a_handoff_disk_shares_as_little_as_possible_and_never_holds_more_than_the_parity(
      int parityCount, String group, String further, String chosen) {
    var map = Layouts.cluster(parityCount, further, group);
    Predicate<DiskId> offline = Layouts.id("a11")::equals;

    var after = HandoffDisks.assign(map, offline.negate(), offline).orElse(map);

    assertThat(after.groups().getFirst().handoffDisks().values())
        .containsExactlyElementsOf(Layouts.ids(chosen));
  }

  @ParameterizedTest
  @CsvSource({
    // further disks, offline, full, accepts stripes
    "'',  '',  '',  true",
    "d11, a11, '',  true",
    "'',  a11, '',  false",
    "d11, '',  a11, false"
  })
  void stripes_are_accepted_if_the_disks_of_a_group_or_their_handoff_disks_can_take_them(
      String further, String offline, String full, boolean accepts) {
    var map = Layouts.cluster(1, further, "a11 b11 c11");
    var unusable = Layouts.ids(offline + " " + full);

    assertThat(
            HandoffDisks.acceptStripes(
                map,
                StripeKind.of(Scheme.rs(2, 1)),
                disk -> !unusable.contains(disk),
                Layouts.ids(offline)::contains))
        .isEqualTo(accepts);
  }

  /** The group lies on hard disks, except for the flash drives that are named. */
  @ParameterizedTest
  @CsvSource({"a11 e11, e11", "b11 d11, e11", "d11 e11, ''"})
  void a_handoff_disk_has_the_class_of_the_offline_disk_and_never_a_class_without_data(
      String flash, String chosen) {
    var plain = Layouts.cluster(1, "d11 e11", "a11 b11 c11");
    var disks = new ArrayList<>(plain.disks());
    disks.replaceAll(one ->
        one.withDeviceClass(Optional.of(Layouts.ids(flash).contains(one.disk()) ? "ssd" : "hdd")));
    var map = plain.withDisks(disks);
    Predicate<DiskId> offline = Layouts.id("a11")::equals;

    var after = HandoffDisks.assign(map, offline.negate(), offline).orElse(map);

    assertThat(after.groups().getFirst().handoffDisks().values())
        .containsExactlyElementsOf(Layouts.ids(chosen));
  }

  @Test
  void full_disks_get_no_handoff_disks() {
    var map = map(2, 2);
    assertThat(HandoffDisks.assign(map, without(map, "az-1"), _ -> false)).isEmpty();
  }

  @Test
  void a_handoff_disk_that_may_hold_shards_cannot_be_dropped() {
    var map = map(2, 2);
    var after =
        HandoffDisks.assign(map, without(map, "az-1"), without(map, "az-1").negate()).orElseThrow();
    var group = after.groups().getFirst();
    int shard = group.handoffDisks().keySet().iterator().next();
    var other =
        after.disks().stream()
            .map(DiskLocation::disk)
            .filter(disk -> !group.uses(disk))
            .findFirst()
            .orElseThrow();
    var groups = new ArrayList<>(after.groups());
    groups.set(0, group.withHandoffDisks(Map.of(shard, other)));
    assertThat(ClusterMapChange.refusal(after, after.withGroups(groups)).orElseThrow())
        .contains("a handoff disk that may still hold shards");
    var handoffDisk = group.handoffDisk(shard).orElseThrow();
    assertThat(Relocation.remove(after, List.of(handoffDisk)))
        .isInstanceOf(Relocation.Result.Refused.class);
  }

  @Test
  void any_history_of_offline_disks_ends_with_all_shards_on_their_own_disks() {
    long firstSeed = Seeds.choose(99L);
    for (int history = 0; history < Integer.getInteger("ninebark.histories", 30); history++) {
      long seed = firstSeed + history;
      var random = new Random(seed);
      var map = map(1 + random.nextInt(3), 2 + random.nextInt(2));
      Set<DiskId> offline = new HashSet<>();
      for (int step = 0; step < 60; step++) {
        var some = map.disks().get(random.nextInt(map.disks().size()));
        switch (random.nextInt(5)) {
          case 0 -> offline.add(some.disk());
          case 1 -> offline.removeIf(_ -> random.nextBoolean());
          case 2 ->
              map.disks().stream()
                  .filter(location -> location.az().equals(some.az()))
                  .forEach(location -> offline.add(location.disk()));
          default -> {
            var after =
                HandoffDisks.assign(map, disk -> !offline.contains(disk), offline::contains);
            if (after.isPresent()) {
              assertThat(ClusterMapChange.refusal(map, after.get())).as("seed " + seed).isEmpty();
              map = after.get();
              for (var group : map.groups()) {
                assertThat(group.disks())
                    .as("seed " + seed)
                    .allMatch(disk -> group.positions(disk).size() <= SCHEME.m());
              }
              assertThat(
                      HandoffDisks.assign(map, disk -> !offline.contains(disk), offline::contains))
                  .as("seed " + seed)
                  .isEmpty();
            }
          }
        }
      }
      var completed = map.withCompleted(map.shardMoves());
      assertThat(ClusterMapChange.refusal(map, completed)).as("seed " + seed).isEmpty();
      assertThat(completed.groups()).allMatch(PlacementGroup::isStable);
    }
  }
}
