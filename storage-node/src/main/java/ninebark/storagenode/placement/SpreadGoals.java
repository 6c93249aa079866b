package ninebark.storagenode.placement;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ChosenCodes.Protection;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.placement.SpreadGoal.Level;
import ninebark.storagenode.placement.SpreadGoal.Limit;

/**
 * Chooses the {@link SpreadGoal} for each code of a cluster map. Pure.
 *
 * <p>Spreading shards more widely lets a group survive more machines, but gives a small machine as
 * many shards as a large one, and the store is full when its smallest machine is. So the goal is
 * the widest spread that costs no space, beyond what the following demands cost:
 *
 * <ul>
 *   <li>Groups survive an AZ, a rack and a machine wherever the number of disks allows it, and have
 *       the spare shard that the codes were chosen for.
 *   <li>They keep the {@link Protection} that the cluster map records, so that no addition lowers
 *       it.
 * </ul>
 *
 * <p>Only the second demand depends on the history of a cluster, and it can only add protection.
 *
 * <p>Threads: one.
 */
public final class SpreadGoals {
  /** A wider spread is free if it leaves this share, because equal drives differ by a little. */
  private static final double FREE_SHARE = 0.99;

  /** The search for the most space ends at this share of it. */
  private static final double PRECISION = 0.0005;

  private final ClusterMap map;
  private final ChosenCodes codes;
  private final UnaryOperator<Protection> keptPart;
  private final Map<List<Object>, SpreadGoal> bySimilarity = new HashMap<>();
  private final Map<GroupId, SpreadGoal> byGroup = new HashMap<>();

  public SpreadGoals(ClusterMap map) {
    this(map, UnaryOperator.identity());
  }

  private SpreadGoals(ClusterMap map, UnaryOperator<Protection> keptPart) {
    this.map = map;
    this.keptPart = keptPart;
    codes = map.codes().orElse(ChosenCodes.NONE);
  }

  /**
   * Returns the goals for the repair of lost machines. Keeping all protection without those could
   * fill the smallest of the others, and so stop uploads.
   */
  static SpreadGoals afterLossOfMachines(ClusterMap map) {
    return new SpreadGoals(map, all -> Protection.none(all.scheme()).withAzs(all.azCount()));
  }

  /** Returns the goal of a group, on the disks that can take its positions now. */
  SpreadGoal of(PlacementGroup group) {
    return byGroup.computeIfAbsent(group.id(), _ -> ofSimilar(group));
  }

  private SpreadGoal ofSimilar(PlacementGroup group) {
    return bySimilarity.computeIfAbsent(
        Relocation.similarity(map, group),
        _ -> of(kept(group.scheme()), Relocation.suitableDisks(map, map.disks(), group)));
  }

  /** Returns the protection that the groups of a scheme must keep. */
  public Protection kept(Scheme scheme) {
    return keptPart.apply(
        codes
            .protection(scheme)
            .or(() ->
                map.groups(StripeKind.of(scheme)).stream()
                    .map(this::reached)
                    .reduce(Protection::and)
                    .map(weakest -> weakest.withAzs(1)))
            .orElse(Protection.none(scheme)));
  }

  private Protection reached(PlacementGroup group) {
    var places = GroupSpread.places(map, group.disks());
    int m = group.scheme().m();
    var inAzs = ShardCounts.of(places, Level.AZ.domain);
    return new Protection(
        group.scheme(),
        inAzs.survived(m),
        inAzs.survived(m) == 0 ? group.scheme().n() : inAzs.inFullest(1),
        ShardCounts.of(places, Level.RACK.domain).survived(m),
        ShardCounts.of(places, Level.MACHINE.domain).survived(m));
  }

  /** Returns the goal of a scheme on some disks of the map; it demands nothing of too few disks. */
  public SpreadGoal of(Protection kept, List<DiskLocation> disks) {
    var scheme = kept.scheme();
    if (disks.size() < scheme.n()) {
      return SpreadGoal.none(scheme);
    }
    var tree = map.domains().with(disks);
    var capacity = Capacity.ofWeights(tree);
    // With a single byte for each position, only the number of the disks counts.
    var widest =
        tightened(SpreadGoal.none(scheme), capacity.distinctLevels(), capacity.new Room(1));
    if (tree.isSingleServer()) {
      return ofSingleServer(widest);
    }
    // The codes of machines with a single drive count on a drive for each shard, if there is one.
    boolean needsAll = tree.dividesSingleDrives() && tree.drives().size() >= scheme.n();
    int azCount = Math.min(1, kept.azCount());
    var levels = capacity.distinctLevels();
    var least =
        new Protection(
            scheme,
            azCount,
            codes.keepsSpare() && azCount > 0 ? scheme.m() - 1 : scheme.n(),
            levels.contains(Level.RACK) ? 1 : 0,
            needsAll ? scheme.m() : levels.contains(Level.MACHINE) ? 1 : 0);
    long mostBytes =
        mostBytes(possible(least, widest, capacity), capacity, capacity.rawBytes() / scheme.n());
    var demand = possible(least.or(kept), widest, capacity);
    long bytes = mostBytes(demand, capacity, (long) (FREE_SHARE * (double) mostBytes));
    return goalFor(demand, capacity, bytes).orElse(widest);
  }

  /** Returns the part of a demand that the number of the disks allows, the AZs first. */
  private static Protection possible(Protection wanted, SpreadGoal widest, Capacity capacity) {
    var scheme = wanted.scheme();
    var ofAzs =
        wanted.and(
            new Protection(
                scheme,
                widest.survivedCount(Level.AZ),
                widest.survivedCount(Level.AZ) > 0 ? widest.limit(Level.AZ).most() : scheme.n(),
                scheme.m(),
                scheme.m()));
    var safest = machinesFirst(widest, ofAzs, capacity, capacity.new Room(1));
    return ofAzs.and(
        new Protection(
            scheme,
            scheme.m(),
            0,
            safest.survivedCount(Level.RACK),
            safest.survivedCount(Level.MACHINE)));
  }

  /** Returns the largest size of a position, up to a limit, with which a demand can be met. */
  private static long mostBytes(Protection demand, Capacity capacity, long limitBytes) {
    return Capacity.largest(
        limitBytes, PRECISION, bytes -> goalFor(demand, capacity, bytes).isPresent());
  }

  /** The AZs of a server are only names. Its groups survive as many as possible, in any way. */
  private static SpreadGoal ofSingleServer(SpreadGoal widest) {
    var scheme = widest.scheme();
    int count = widest.survivedCount(Level.AZ);
    var goal = SpreadGoal.none(scheme);
    if (count > 0) {
      boolean isEven = widest.limit(Level.AZ).most() <= scheme.m() / count;
      goal = goal.with(Level.AZ, isEven ? Limit.of(scheme.m() / count) : widest.limit(Level.AZ));
    }
    return widest.survivedCount(Level.MACHINE) > count ? widest : goal;
  }

  /** Returns the widest spread that meets a demand and has room for positions of this size. */
  private static Optional<SpreadGoal> goalFor(
      Protection demand, Capacity capacity, long positionBytes) {
    var room = capacity.new Room(Math.max(1, positionBytes));
    Predicate<SpreadGoal> isEnoughForAzs =
        goal ->
            goal.survivedCount(Level.AZ) >= demand.azCount()
                && goal.limit(Level.AZ).most() <= demand.mostInAz();
    var isEnough =
        isEnoughForAzs.and(goal ->
            goal.survivedCount(Level.RACK) >= demand.rackCount()
                && goal.survivedCount(Level.MACHINE) >= demand.machineCount());
    return Optional.of(SpreadGoal.none(demand.scheme()))
        .filter(room::fits)
        .map(none -> tightened(none, capacity.distinctLevels(), room))
        .filter(isEnoughForAzs)
        .map(goal -> isEnough.test(goal) ? goal : machinesFirst(goal, demand, capacity, room))
        .filter(isEnough);
  }

  /**
   * Returns a goal that spreads over AZs only as far as is demanded, before it spreads over
   * machines. An AZ with a single machine would otherwise put its whole share on that machine.
   *
   * <p>A shard on every machine may in turn give a rack with many machines more than it may lose.
   * So the demanded racks come before machines, except for those machines that are demanded too.
   */
  private static SpreadGoal machinesFirst(
      SpreadGoal azsFirst, Protection demand, Capacity capacity, Capacity.Room room) {
    var scheme = azsFirst.scheme();
    int inAz = demand.azCount() == 0 ? scheme.n() : scheme.m() / demand.azCount();
    var none = SpreadGoal.none(scheme);
    var loose = none.with(Level.AZ, Limit.of(Math.min(inAz, demand.mostInAz())));
    var ofAzs = room.fits(loose) ? loose : none.with(Level.AZ, azsFirst.limit(Level.AZ));
    var levels = capacity.distinctLevels().reversed();
    var goal = tightened(ofAzs, levels, room);
    if (!levels.contains(Level.RACK) || goal.survivedCount(Level.RACK) >= demand.rackCount()) {
      return goal;
    }
    int machineCount = Math.min(demand.machineCount(), goal.survivedCount(Level.MACHINE));
    return Optional.of(ofAzs.with(Level.RACK, Limit.of(scheme.m() / demand.rackCount())))
        .filter(room::fits)
        .map(ofRacks -> tightened(ofRacks, levels, room))
        .filter(other -> other.survivedCount(Level.MACHINE) >= machineCount)
        .orElse(goal);
  }

  /** Gives each of these levels in turn the tightest limit with which the positions have room. */
  private static SpreadGoal tightened(SpreadGoal loose, List<Level> levels, Capacity.Room room) {
    var scheme = loose.scheme();
    var goal = loose;
    for (var level : levels) {
      int most = 1;
      while (!room.fits(goal.with(level, Limit.of(most)))) {
        most++;
      }
      var best = Limit.of(most);
      for (int each = most - 1; each > 0; each--) {
        best = safer(withExtras(goal, level, each, most, room).orElse(best), best, scheme);
      }
      goal = goal.with(level, best);
    }
    return goal;
  }

  /** Adds extra shards to a limit until the positions have room. */
  private static Optional<Limit> withExtras(
      SpreadGoal goal, Level level, int each, int most, Capacity.Room room) {
    var limit = Limit.of(each).withMost(most);
    for (int count = 0; count <= goal.scheme().n(); count++) {
      var limited = goal.with(level, limit);
      if (room.fits(limited)) {
        return Optional.of(limit);
      }
      limit = room.neediestPool(limited, level).map(limit::withExtra).orElse(limit);
    }
    return Optional.empty();
  }

  /** Returns the limit that survives more, or the first if they survive the same. */
  private static Limit safer(Limit first, Limit second, Scheme scheme) {
    return second.survivedCount(scheme) > first.survivedCount(scheme) ? second : first;
  }

  /**
   * Selects the disks that a code may spread to. A chosen code that lies in one AZ stays there
   * until it can survive the loss of one. On several AZs, its data would be lost with any of them.
   * That does not hold for storage classes that need survive no AZ.
   */
  public static Predicate<DiskLocation> reachable(ClusterMap map, Scheme scheme) {
    var codes = map.codes().orElse(ChosenCodes.NONE);
    if (map.domains().isSingleServer()
        || !codes.contains(scheme)
        || codes.protection(scheme).filter(kept -> kept.azCount() == 0).isPresent()) {
      return _ -> true;
    }
    var diskCounts =
        map.remainingDisks().stream()
            .collect(Collectors.groupingBy(DiskLocation::az, Collectors.counting()));
    if (diskCounts.values().stream().mapToLong(count -> Math.min(count, scheme.m())).sum()
        >= scheme.n()) {
      return _ -> true;
    }
    var groups = map.groups(StripeKind.of(scheme));
    var groupCounts =
        groups.stream()
            .collect(Collectors.groupingBy(group -> azs(map, group), Collectors.counting()));
    for (var az : diskCounts.keySet()) {
      if (2 * groupCounts.getOrDefault(Set.of(az), 0L) > groups.size()
          && diskCounts.get(az) >= scheme.n()) {
        return disk -> disk.az().equals(az);
      }
    }
    return _ -> true;
  }

  private static Set<String> azs(ClusterMap map, PlacementGroup group) {
    return GroupSpread.places(map, group.disks()).stream()
        .map(DiskLocation::az)
        .collect(Collectors.toSet());
  }
}
