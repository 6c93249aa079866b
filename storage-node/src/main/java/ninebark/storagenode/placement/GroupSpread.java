package ninebark.storagenode.placement;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.placement.SpreadGoal.Level;

/**
 * The spread of one placement group over AZs, nodes and physical drives. Planners compare groups by
 * it, and its cost does not depend on the size of the cluster.
 *
 * <p>The excess measures the way to a goal that takes several moves. For example, RS(7,5) with six
 * shards in each of two AZs has an excess of two. After one move to a third AZ it still survives no
 * AZ, but its excess is one.
 *
 * @param azs the number of AZs of which any may fail together
 * @param azExcess the shards that must leave their AZs until the group survives any one AZ
 * @param spareExcess the same for an AZ and one more disk; 0 unless the map {@linkplain
 *     ClusterMap#keepsSpare asks for that}
 * @param nodes the number of nodes of which any may fail together
 * @param drives the same for physical drives
 * @param sharedPairs the pairs of shards that share a drive although their machine has several
 * @param gap the distance from a {@link SpreadGoal}; 0 unless the spread is {@linkplain #toward
 *     measured against one}
 */
record GroupSpread(
    int azs, int azExcess, int spareExcess, int nodes, int drives, int sharedPairs, int gap) {
  /** Sorts the better spread over AZs last. */
  private static final Comparator<GroupSpread> BY_AZS =
      Comparator.comparingInt(GroupSpread::azs)
          .thenComparingInt(one -> -one.azExcess)
          .thenComparingInt(one -> -one.spareExcess);

  /** Sorts the better spread last. AZs matter more than nodes. */
  static final Comparator<GroupSpread> BY_SURVIVAL =
      BY_AZS
          .thenComparingInt(one -> -one.gap)
          .thenComparingInt(GroupSpread::nodes)
          .thenComparingInt(GroupSpread::drives)
          .thenComparingInt(one -> -one.sharedPairs);

  /**
   * Sorts last the spread that is closer to its goal. A lower excess must not come first, because a
   * goal may allow an excess where the disks cannot remove all of it. Moves that remove a part
   * would then crowd a small AZ, so that the group survives fewer machines and still no AZ.
   */
  static final Comparator<GroupSpread> BY_PROGRESS =
      Comparator.comparingInt(GroupSpread::azs)
          .thenComparingInt(one -> -one.gap)
          .thenComparing(BY_SURVIVAL);

  /** Returns the spread of a group. The shards of a moving position may be on either disk. */
  static GroupSpread of(ClusterMap map, PlacementGroup group) {
    var places = places(map, group.disks());
    var now = of(map, places, group.scheme().m());
    return group
        .moving()
        .map(move -> now.worst(with(map, group, move.shard(), move.from())))
        .orElse(now);
  }

  /** Returns the spread that a group has with another disk at one position. */
  static GroupSpread with(ClusterMap map, PlacementGroup group, int shard, DiskId disk) {
    return of(map, places(map, group, shard, disk), group.scheme().m());
  }

  /**
   * Returns the spread of a group on these disks as planners compare it. Surviving more than the
   * goal is no advantage, or small machines would get a shard of every group.
   */
  static GroupSpread toward(SpreadGoal goal, ClusterMap map, List<DiskLocation> places) {
    return of(map, places, goal.scheme().m()).upTo(goal, map, goal.gap(forPlacement(map, places)));
  }

  /** Returns this spread without the failures that it survives beyond a goal. */
  GroupSpread upTo(SpreadGoal goal, ClusterMap map, int gapToGoal) {
    var tree = map.domains();
    int machines = goal.survivedCount(Level.MACHINE);
    return new GroupSpread(
        Math.min(azs, goal.survivedCount(Level.AZ)),
        azExcess,
        spareExcess,
        Math.min(nodes, machines),
        tree.dividesSingleDrives() && !tree.isSingleServer() ? Math.min(drives, machines) : drives,
        sharedPairs,
        gapToGoal);
  }

  /** Returns the widest spread that the number of some disks allows; empty if they are too few. */
  static Optional<GroupSpread> widest(ClusterMap map, List<DiskLocation> disks, Scheme scheme) {
    return Placement.place(map.domains().with(disks), scheme, 1, 0, 0, Placement.Demand.NOTHING)
            instanceof Placement.Result.Placed(var placed, _)
        ? Optional.of(of(map, placed.getFirst()))
        : Optional.empty();
  }

  static List<DiskLocation> places(ClusterMap map, List<DiskId> disks) {
    var places = new ArrayList<DiskLocation>(disks.size());
    for (var disk : disks) {
      places.add(map.location(disk).orElseThrow());
    }
    return places;
  }

  /** Returns the disks that a group has with another disk at one position. */
  static List<DiskLocation> places(ClusterMap map, PlacementGroup group, int shard, DiskId disk) {
    var places = places(map, group.disks());
    places.set(shard, map.location(disk).orElseThrow());
    return places;
  }

  static List<DiskLocation> forPlacement(ClusterMap map, List<DiskLocation> folders) {
    var places = new ArrayList<>(folders);
    places.replaceAll(map.domains()::forPlacement);
    return places;
  }

  private static GroupSpread of(ClusterMap map, List<DiskLocation> folders, int parityShards) {
    var tree = map.domains();
    var places = forPlacement(map, folders);
    int drives = parityShards;
    int sharedPairs = 0;
    if (tree.hasSharedDrives()) {
      drives = ShardCounts.of(places, tree::driveName).survived(parityShards);
      var withChoice =
          places.stream().filter(place -> tree.machine(place.disk()).drives().size() > 1).toList();
      sharedPairs = withChoice.isEmpty() ? 0 : ShardCounts.of(withChoice, tree::driveName).pairs();
    }
    var perAz = ShardCounts.of(places, DiskLocation::az);
    return new GroupSpread(
        perAz.survived(parityShards),
        perAz.excess(parityShards),
        map.keepsSpare() ? perAz.excess(parityShards - 1) : 0,
        ShardCounts.of(places, DiskLocation::node).survived(parityShards),
        drives,
        sharedPairs,
        0);
  }

  /** Returns the worse value of each measure. */
  GroupSpread worst(GroupSpread other) {
    return new GroupSpread(
        Math.min(azs, other.azs),
        Math.max(azExcess, other.azExcess),
        Math.max(spareExcess, other.spareExcess),
        Math.min(nodes, other.nodes),
        Math.min(drives, other.drives),
        Math.max(sharedPairs, other.sharedPairs),
        Math.max(gap, other.gap));
  }

  boolean isWorseOverAzsThan(GroupSpread other) {
    return BY_AZS.compare(this, other) < 0;
  }

  /** Returns true if no measure is worse than that of the other spread. */
  boolean isAsGoodAs(GroupSpread other) {
    return worst(other).equals(other);
  }

  /**
   * Returns true if a move may give a group this spread. A group that survives an AZ must still do
   * so, and must keep its spare shard.
   *
   * @param least the AZs, nodes and drives that the weakest group of the scheme survives, which is
   *     all that the scheme promises
   */
  boolean mayFollow(GroupSpread before, GroupSpread least) {
    return azs >= Math.min(before.azs, Math.max(1, least.azs))
        && (spareExcess == 0 || before.spareExcess > 0)
        && nodes >= Math.min(before.nodes, least.nodes)
        && drives >= Math.min(before.drives, least.drives);
  }
}
