package ninebark.storagenode.placement;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.file.Drive;
import org.junit.jupiter.api.Test;

class ShardVerificationTest {
  private static final UUID STORE = new UUID(1, 1);
  private static final GroupId GROUP = new GroupId(0);
  private static final ShardSet ALL = ShardSet.range(0, 8);

  private final ClusterMap map = map();

  private static ClusterMap map() {
    var locations = new ArrayList<DiskLocation>();
    for (int i = 0; i < 10; i++) {
      locations.add(
          new DiskLocation(disk(i), "node-" + i, "rack", "az-" + i % 4, 1).withIncarnation(STORE));
    }
    var holders = locations.stream().map(DiskLocation::disk).limit(8).toList();
    var group = new PlacementGroup(GROUP, Scheme.rs(6, 2), holders);
    return new ClusterMap(new UUID(3, 3), 1, locations, List.of(group));
  }

  private static DiskId disk(int number) {
    return new DiskId(new UUID(0, number));
  }

  private static int redundancy(ClusterMap map, Integer... offline) {
    return ShardVerification.remainingRedundancy(
        map.groups().getFirst(),
        disk -> List.of(offline).contains((int) disk.value().getLeastSignificantBits()));
  }

  private static ClusterMap emptied(ClusterMap map, int disk) {
    return ShardVerification.updateDisks(
            map,
            id ->
                Optional.of(holding(id, id.equals(disk(disk)) ? new UUID(2, map.epoch()) : STORE)))
        .orElseThrow();
  }

  /** Returns a disk that only reports its incarnation. */
  private static ShardDisk holding(DiskId id, UUID store) {
    return (ShardDisk)
        Proxy.newProxyInstance(
            ShardDisk.class.getClassLoader(),
            new Class<?>[] {ShardDisk.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "id" -> id;
                  case "incarnation" -> store;
                  case "drive" -> Drive.UNKNOWN;
                  default -> InvocationHandler.invokeDefault(proxy, method, arguments);
                });
  }

  @Test
  void an_emptied_disk_counts_as_missing_until_it_is_verified() {
    assertThat(ShardVerification.updateDisks(map, id -> Optional.of(holding(id, STORE)))).isEmpty();
    var after = emptied(map, 3);
    assertThat(ClusterMapChange.refusal(map, after)).isEmpty();
    assertThat(redundancy(after)).isEqualTo(1);
    assertThat(redundancy(after, 5)).isZero();
    assertThat(redundancy(after, 3)).describedAs("the same disk is offline too").isEqualTo(1);
    var verified =
        ShardVerification.markVerified(after, after.groups().getFirst(), ALL, _ -> true)
            .orElseThrow();
    assertThat(ClusterMapChange.refusal(after, verified)).isEmpty();
    assertThat(redundancy(verified)).isEqualTo(2);
  }

  @Test
  void a_disk_that_may_hold_two_shards_of_a_stripe_counts_for_both() {
    var group = map.groups().getFirst().withHandoffDisks(Map.of(0, disk(1)));
    var after = map.withGroups(List.of(group));
    assertThat(redundancy(after)).describedAs("disk 1 may fail, but no other with it").isEqualTo(1);
    assertThat(redundancy(after, 0)).describedAs("disk 1 or any other may fail").isEqualTo(1);
    var gap = Map.of(GROUP, Set.of(ShardSet.of(5)));
    var weak = ShardVerification.reportGaps(after, gap).orElseThrow();
    assertThat(redundancy(weak)).describedAs("without disk 1, a stripe lacks three").isZero();
    var sameShard = Map.of(GROUP, Set.of(ShardSet.of(0)));
    assertThat(redundancy(ShardVerification.reportGaps(after, sameShard).orElseThrow()))
        .isEqualTo(1);
  }

  @Test
  void a_verification_does_not_cover_reports_made_after_it_began() {
    var first = emptied(map, 3);
    var checked = first.groups().getFirst();
    var again = emptied(first, 3);
    assertThat(ShardVerification.markVerified(again, checked, ALL, _ -> true)).isEmpty();
    var gap = Map.of(GROUP, Set.of(ShardSet.of(1)));
    var other = ShardVerification.reportGaps(first, gap).orElseThrow();
    var verified = ShardVerification.markVerified(other, checked, ALL, _ -> true).orElseThrow();
    assertThat(verified.groups().getFirst().missing().unverified()).isEmpty();
    assertThat(redundancy(verified)).describedAs("the later gap is still recorded").isEqualTo(1);
  }

  @Test
  void gaps_add_up_against_further_losses_but_do_not_show_that_a_stripe_is_unreadable() {
    var gaps = Map.of(GROUP, Set.of(ShardSet.of(1), ShardSet.of(2)));
    var after = ShardVerification.reportGaps(map, gaps).orElseThrow();
    assertThat(redundancy(after)).isZero();
    assertThat(redundancy(after, 7)).isZero();
    assertThat(ShardVerification.guaranteedRedundancy(after.groups().getFirst(), disk(7)::equals))
        .isEqualTo(-1);
    assertThat(redundancy(emptied(after, 1))).describedAs("shard 1 and shard 2").isZero();
  }

  @Test
  void a_verification_of_some_positions_leaves_the_others_as_they_were() {
    var emptied = emptied(emptied(map, 3), 4);
    var gap = Map.of(GROUP, Set.of(ShardSet.of(1, 2)));
    var before = ShardVerification.reportGaps(emptied, gap).orElseThrow();
    var group = before.groups().getFirst();
    var verified =
        ShardVerification.markVerified(before, group, ALL.without(2).without(4), _ -> true)
            .orElseThrow();
    var missing = verified.groups().getFirst().missing();
    assertThat(missing.unverified()).containsOnlyKeys(4);
    assertThat(missing.gaps()).containsOnlyKeys(ShardSet.of(2));
  }

  @Test
  void many_different_gaps_are_replaced_by_their_union() {
    var now = map;
    for (int shard = 0; shard < 8; shard++) {
      now =
          ShardVerification.reportGaps(
                  now, Map.of(GROUP, Set.of(ShardSet.of(shard, (shard + 1) % 8))))
              .orElseThrow();
    }
    now = ShardVerification.reportGaps(now, Map.of(GROUP, Set.of(ShardSet.of(0)))).orElseThrow();
    assertThat(now.groups().getFirst().missing().gaps()).containsOnlyKeys(ShardSet.range(0, 8));
  }

  @Test
  void a_disk_that_replaces_a_failed_one_must_be_marked_unverified() {
    var failed = FailedDisks.markFailed(map, List.of(disk(0)));
    var before = ((Relocation.Result.Planned) failed).map();
    var empty = new DiskStatus(DiskState.UP, Optional.empty(), 1000, 0, 1000, 0, 0, 1, 0);
    var after = FailedDisks.replaceFailed(before, _ -> empty).orElseThrow();
    assertThat(redundancy(after)).isEqualTo(1);
    var unmarked =
        after.withGroups(
            after.groups().stream()
                .map(group -> group.withMissing(map.groups().getFirst().missing()))
                .toList());
    assertThat(
            ClusterMapChange.refusal(
                before,
                new ClusterMap(
                    unmarked.cluster(),
                    before.epoch() + 1,
                    unmarked.disks(),
                    unmarked.groups(),
                    unmarked.draining(),
                    unmarked.balancing(),
                    unmarked.failed(),
                    unmarked.addresses(),
                    Optional.empty())))
        .get()
        .asString()
        .contains("position 0 has a new disk");
  }

  @Test
  void a_failed_disk_that_returns_to_its_positions_is_unverified() {
    var failed = ((Relocation.Result.Planned) FailedDisks.markFailed(map, List.of(disk(2)))).map();
    var found =
        ((Relocation.Result.Planned) FailedDisks.markRecovered(failed, List.of(disk(2)))).map();
    assertThat(redundancy(found)).isEqualTo(1);
  }
}
