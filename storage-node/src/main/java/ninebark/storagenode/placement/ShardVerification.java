package ninebark.storagenode.placement;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import ninebark.erasure.ShardSet;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDisk;

/**
 * Updates the cluster map's records of shards that may be missing. Pure: takes a map and returns
 * the next one, or nothing if there is no change.
 *
 * <p>Redundancy counts only after verification. Every permission, advice and durability claim
 * relies on the shards that are not reported here.
 */
public final class ShardVerification {
  private ShardVerification() {}

  /** Returns the groups with all positions of these disks marked unverified. */
  public static List<PlacementGroup> unverified(
      List<PlacementGroup> groups, Collection<DiskId> disks) {
    var chosen = new HashSet<>(disks);
    return groups.stream()
        .map(group -> {
          var positions = ShardSet.EMPTY;
          for (int shard = 0; shard < group.disks().size(); shard++) {
            if (group.disksOf(shard).stream().anyMatch(chosen::contains)) {
              positions = positions.with(shard);
            }
          }
          return group.withMissing(group.missing().withUnverified(positions));
        })
        .toList();
  }

  /**
   * Returns the map with the current incarnations and drives of its reachable disks. Marks disks
   * that were emptied since as unverified.
   */
  public static Optional<ClusterMap> updateDisks(
      ClusterMap map, Function<DiskId, Optional<ShardDisk>> reachable) {
    var locations = new ArrayList<DiskLocation>();
    var emptied = new ArrayList<DiskId>();
    for (var location : map.disks()) {
      var now =
          reachable
              .apply(location.disk())
              .map(disk -> disk.currentLocation(location))
              .orElse(location);
      locations.add(now);
      if (!now.incarnation().equals(location.incarnation())) {
        emptied.add(location.disk());
      }
    }
    return locations.equals(map.disks())
        ? Optional.empty()
        : Optional.of(
            map.next(
                locations,
                unverified(map.groups(), emptied),
                map.draining(),
                map.balancing(),
                map.failed()));
  }

  /** Returns the map with stripes that lack shards added. */
  public static Optional<ClusterMap> reportGaps(ClusterMap map, Map<GroupId, Set<ShardSet>> gaps) {
    return changeGroups(
        map,
        group ->
            group.withMissing(group.missing().withGaps(gaps.getOrDefault(group.id(), Set.of()))));
  }

  /**
   * Returns the map after a verification that each stripe of a group has its shards at some
   * positions.
   *
   * @param checked the group as it was when the verification began
   * @param verified the positions that were verified
   * @param mayClose selects the gaps that the verification covers
   */
  public static Optional<ClusterMap> markVerified(
      ClusterMap map, PlacementGroup checked, ShardSet verified, Predicate<ShardSet> mayClose) {
    return changeGroups(
        map,
        group ->
            group.id().equals(checked.id())
                ? group.withMissing(
                    group
                        .missing()
                        .afterVerification(checked.missing().lastReport(), verified, mayClose))
                : group);
  }

  private static Optional<ClusterMap> changeGroups(
      ClusterMap map, Function<PlacementGroup, PlacementGroup> change) {
    var after = map.groups().stream().map(change).toList();
    return after.equals(map.groups()) ? Optional.empty() : Optional.of(map.withGroups(after));
  }

  /**
   * Returns how many more disks may fail before the weakest stripe of a group cannot be read;
   * negative if it cannot be read now. Absent disks cannot be read, or have lost the shards that
   * the map records.
   */
  public static int remainingRedundancy(PlacementGroup group, Predicate<DiskId> isAbsent) {
    int least = group.scheme().m();
    for (var shards : possiblyMissing(group, isAbsent)) {
      least = Math.min(least, remainingRedundancy(group, shards));
    }
    return least;
  }

  /**
   * Returns the remaining redundancy for deciding whether the absent disks may go. It is negative
   * also if a stripe would be unreadable only in case several gaps belong to it.
   */
  public static int guaranteedRedundancy(PlacementGroup group, Predicate<DiskId> isAbsent) {
    return Math.min(
        remainingRedundancy(group, isAbsent),
        remainingRedundancy(group, absent(group, isAbsent).plus(group.missing().reportedShards())));
  }

  /** Returns the sets of shards that the weakest stripes of a group may lack. */
  static Collection<ShardSet> possiblyMissing(PlacementGroup group, Predicate<DiskId> isAbsent) {
    return group.missing().possible(absent(group, isAbsent), group.scheme().m());
  }

  private static ShardSet absent(PlacementGroup group, Predicate<DiskId> isAbsent) {
    var absent = ShardSet.EMPTY;
    for (int shard = 0; shard < group.disks().size(); shard++) {
      // While a position moves, each of its shards may be on either disk.
      if (group.disksOf(shard).stream().anyMatch(isAbsent)) {
        absent = absent.with(shard);
      }
    }
    return absent;
  }

  /** Returns the same for a stripe that lacks these shards. */
  public static int remainingRedundancy(PlacementGroup group, ShardSet missing) {
    int spare = group.scheme().m() - missing.size();
    if (spare <= 0 || group.handoffDisks().isEmpty()) {
      return spare;
    }
    // A handoff disk may hold several shards of a stripe. In the worst case, such disks fail first.
    Map<DiskId, Integer> held = new HashMap<>();
    for (int shard = 0; shard < group.disks().size(); shard++) {
      if (!missing.contains(shard)) {
        group.disksOf(shard).forEach(disk -> held.merge(disk, 1, Integer::sum));
      }
    }
    return ShardCounts.survived(
        held.values().stream().mapToInt(count -> count).sorted().toArray(), spare);
  }
}
