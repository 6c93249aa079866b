package ninebark.storagenode.placement;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeKind;

/**
 * Chooses the next positions to move: first those of draining disks, then those that bring a group
 * closer to its {@link SpreadGoal}, and last those that even out the load of the disks. Of equally
 * useful moves, it takes one that stays within an AZ.
 *
 * <p>The moves come to an end, because a move of the second kind improves the {@link GroupSpread}
 * of its group, and a move of the third kind does not worsen it and leaves its target less loaded
 * than its source was.
 *
 * <p>Threads: one.
 */
final class MovePlanner {
  /** A disk that could take a position, and the spread of the group with it. */
  private record Target(
      PlacementGroup group, int shard, DiskLocation from, DiskLocation to, GroupSpread spread) {}

  /** A small drive must not get a shard of every group merely because it is another drive. */
  private static final int MAX_OVERLOAD = 2;

  private final ClusterMap map;
  private final List<DiskLocation> targets;
  private final Map<GroupId, PlacementGroup> groups = new LinkedHashMap<>();
  private final Map<Scheme, DiskLoads> loads = new HashMap<>();
  private final Map<Scheme, Predicate<DiskLocation>> reachable = new HashMap<>();

  /** The groups that this plan has given to each disk. */
  private final Map<DiskId, List<PlacementGroup>> received = new HashMap<>();

  /** The place of each group among those of its scheme, the oldest first. */
  private final Map<GroupId, Integer> ages = new HashMap<>();

  private final SpreadGoals goals;
  private final MoveRule rule;

  /** Empty while moves are planned as if every disk had room. */
  private Optional<DiskRoom> room = Optional.empty();

  /** The number of moves that may still begin. */
  private int left;

  /**
   * @param usable disks that accept writes
   * @param limit the most moves that are planned
   */
  MovePlanner(ClusterMap map, Predicate<DiskId> usable, int limit) {
    this.map = map;
    left = limit;
    goals = new SpreadGoals(map);
    rule = new MoveRule(map, goals);
    targets =
        map.disks().stream()
            .filter(disk -> Relocation.isAssignable(map, disk.disk()) && usable.test(disk.disk()))
            .toList();
    Map<Scheme, Integer> counts = new HashMap<>();
    for (var group : map.groups()) {
      groups.put(group.id(), group);
      ages.put(group.id(), counts.merge(group.scheme(), 1, Integer::sum));
    }
  }

  /** Returns all groups, with the moves that were planned. */
  List<PlacementGroup> groups() {
    return List.copyOf(groups.values());
  }

  /**
   * Lets {@link #spread} use only disks that have room. Otherwise the first node of a new AZ would
   * be filled with the share of the whole AZ, and then take no shards of uploads.
   */
  MovePlanner within(Function<DiskId, DiskStatus> status) {
    room = Optional.of(new DiskRoom(map, groups(), status));
    return this;
  }

  /** Begins moves away from draining disks. */
  MovePlanner drain() {
    for (var group : map.draining().isEmpty() ? List.<PlacementGroup>of() : groups()) {
      for (int shard = 0; shard < group.disks().size() && mayMove(group.id()); shard++) {
        var from = group.disks().get(shard);
        if (map.draining().contains(from) && !map.failed().contains(from)) {
          var now = spread(group);
          targets(group, shard, _ -> true).stream()
              .filter(this::mayFollow)
              .min(
                  Comparator.comparing((Target target) -> !target.spread.isAsGoodAs(now))
                      .thenComparingInt(target -> target.spread.gap())
                      .thenComparing(Target::to, loads(group.scheme()).order()))
              .ifPresent(this::begin);
        }
      }
    }
    return this;
  }

  /**
   * Begins moves in groups that have not reached their goal, the weakest first. Such groups remain
   * after machines have joined, and after other nodes or AZs have taken the shards of a failed one.
   */
  MovePlanner spread() {
    Map<GroupId, GroupSpread> weak = new LinkedHashMap<>();
    for (var peers : left > 0 ? Relocation.similarGroups(map) : List.<List<PlacementGroup>>of()) {
      var disks = Relocation.suitableDisks(map, map.disks(), peers.getFirst());
      var widest = GroupSpread.widest(map, disks, peers.getFirst().scheme());
      int mostDrives = widest.map(GroupSpread::drives).orElse(0);
      for (var group : peers) {
        var now = spread(group);
        var places = GroupSpread.forPlacement(map, GroupSpread.places(map, group.disks()));
        if ((now.gap() > 0 && !goals.of(group).isCloseEnough(places))
            || (now.sharedPairs() > 0 && now.drives() < mostDrives)) {
          weak.put(group.id(), now);
        }
      }
    }
    var weakestFirst = new ArrayList<>(weak.keySet());
    weakestFirst.sort(Comparator.comparingInt(id -> weak.get(id).azs()));
    for (var id : weakestFirst) {
      if (mayMove(id) && !staysForReencoding(groups.get(id).scheme())) {
        betterSpread(groups.get(id), weak.get(id)).ifPresent(this::begin);
      }
    }
    return this;
  }

  private Optional<Target> betterSpread(PlacementGroup group, GroupSpread now) {
    var disks = loads(group.scheme());
    return IntStream.range(0, group.disks().size())
        .filter(shard -> !map.failed().contains(group.disks().get(shard)))
        .boxed()
        .flatMap(shard -> targets(group, shard, reachable(group.scheme())).stream())
        .filter(target -> GroupSpread.BY_PROGRESS.compare(target.spread, now) > 0)
        .filter(target ->
            target.spread.gap() < now.gap()
                || disks.cost(target.to) <= MAX_OVERLOAD * disks.cost(target.from))
        .filter(target -> room.isEmpty() || room.get().fits(target.to.disk(), group.scheme()))
        .filter(this::mayFollow)
        .min(
            Comparator.comparing(Target::spread, GroupSpread.BY_PROGRESS.reversed())
                .thenComparing(target -> !isGain(disks.relief(target.from), disks.cost(target.to)))
                .thenComparing(this::leavesAz)
                .thenComparingDouble(target -> disks.cost(target.to) - disks.relief(target.from))
                .thenComparing(Target::to, disks.order()));
  }

  /** Begins moves from the most loaded disks to less loaded ones. */
  MovePlanner balance() {
    for (var scheme : groups.values().stream().map(PlacementGroup::scheme).distinct().toList()) {
      if (left == 0) {
        break;
      }
      if (staysForReencoding(scheme)) {
        continue;
      }
      var disks = loads(scheme);
      // Shards cannot be copied from a failed disk.
      var sources =
          map.disks().stream()
              .filter(disk -> !map.failed().contains(disk.disk()))
              .sorted(Comparator.comparingDouble(disks::relief).reversed())
              .toList();
      // A disk that has given a position away may give another after the others had their turn.
      var waiting = new ArrayDeque<>(sources);
      Optional<DiskLocation> emptiest = Optional.empty();
      while (left > 0 && !waiting.isEmpty()) {
        var from = waiting.removeFirst();
        // While a much emptier disk is being filled, moves between the others would be in vain.
        double mostCost =
            emptiest.map(to -> (disks.relief(from) + disks.cost(to)) / 2).orElse(Double.MAX_VALUE);
        var move =
            isGain(disks.relief(from), disks.leastCost())
                ? largestGain(scheme, from, mostCost)
                : Optional.<Target>empty();
        if (move.isPresent()) {
          begin(move.get());
          waiting.addLast(from);
          emptiest = Stream.concat(emptiest.stream(), Stream.of(move.get().to)).min(disks.order());
        }
      }
    }
    return this;
  }

  private Optional<Target> largestGain(Scheme scheme, DiskLocation from, double mostCost) {
    var disks = loads(scheme);
    var found = new ArrayList<Target>();
    for (var group : map.groupsUsing(from.disk())) {
      if (group.scheme().equals(scheme) && mayMove(group.id())) {
        var now = spread(group);
        int shard = group.disks().indexOf(from.disk());
        Predicate<DiskLocation> isEmptier =
            to -> isGain(disks.relief(from), disks.cost(to)) && disks.cost(to) <= mostCost;
        // A move that worsened the spread would be undone by the next one, without end.
        targets(group, shard, isEmptier.and(reachable(scheme))).stream()
            .filter(target -> target.spread.isAsGoodAs(now))
            .forEach(found::add);
      }
    }
    return found.stream()
        .sorted(
            Comparator.comparing(this::leavesAz)
                .thenComparing(Target::to, disks.order())
                .thenComparingInt(target -> -differenceInAge(target)))
        .filter(this::mayFollow)
        .findFirst();
  }

  /**
   * Returns how much the age of a group differs from those that its target has. Older groups hold
   * more data, so a new disk gets its share of the data only with groups of all ages.
   */
  private int differenceInAge(Target target) {
    var disk = target.to.disk();
    int age = ages.get(target.group.id());
    return Stream.of(map.groupsUsing(disk), received.getOrDefault(disk, List.of()))
        .flatMap(List::stream)
        .filter(other -> other.scheme().equals(target.group.scheme()))
        .mapToInt(other -> Math.abs(ages.get(other.id()) - age))
        .min()
        .orElse(0);
  }

  /** The AZs of a single server are only names. */
  private boolean leavesAz(Target target) {
    return !target.from.az().equals(target.to.az()) && !map.domains().isSingleServer();
  }

  /** Weights are sizes in bytes; a gain from rounding is none. */
  private static boolean isGain(double relief, double cost) {
    return relief - cost > Math.abs(relief) * 1e-6;
  }

  /**
   * Returns true for an earlier code that cannot survive one of two AZs. On both AZs, its data
   * would be lost with either, so a join that is abandoned halfway would destroy it.
   */
  private boolean staysForReencoding(Scheme scheme) {
    return scheme.k() > scheme.m()
        && map.domains().azs().size() == 2
        && map.codes()
            .filter(codes -> !codes.byClass().isEmpty() && !codes.contains(scheme))
            .isPresent();
  }

  private boolean mayMove(GroupId id) {
    return left > 0 && groups.get(id).isStable();
  }

  private boolean mayFollow(Target target) {
    return rule.allows(
        target.group.scheme(),
        GroupSpread.of(map, target.group),
        GroupSpread.with(map, target.group, target.shard, target.to.disk()));
  }

  private GroupSpread spread(PlacementGroup group) {
    return GroupSpread.toward(goals.of(group), map, GroupSpread.places(map, group.disks()));
  }

  private Predicate<DiskLocation> reachable(Scheme scheme) {
    return reachable.computeIfAbsent(scheme, _ -> SpreadGoals.reachable(map, scheme));
  }

  /** Returns the disks worth examining. A group stays on the device class of its disks. */
  private List<Target> targets(PlacementGroup group, int shard, Predicate<DiskLocation> wanted) {
    var others = GroupSpread.places(map, group.disks());
    var from = others.remove(shard);
    var goal = goals.of(group);
    var found = new ArrayList<Target>();
    for (var to :
        loads(group.scheme())
            .candidates(others, from.deviceClass()::equals, disk -> !group.uses(disk))) {
      if (wanted.test(to)) {
        var places = GroupSpread.places(map, group, shard, to.disk());
        found.add(new Target(group, shard, from, to, GroupSpread.toward(goal, map, places)));
      }
    }
    return found;
  }

  private DiskLoads loads(Scheme scheme) {
    return loads.computeIfAbsent(
        scheme, _ -> new DiskLoads(map.domains(), map.groups(StripeKind.of(scheme)), targets));
  }

  private void begin(Target target) {
    var disks = loads(target.group.scheme());
    disks.add(target.from, -1);
    disks.add(target.to, 1);
    received.computeIfAbsent(target.to.disk(), _ -> new ArrayList<>()).add(target.group);
    room.ifPresent(known -> known.promise(target.to.disk(), target.group.scheme()));
    groups.put(target.group.id(), target.group.withMove(target.shard, target.to.disk()));
    left--;
  }
}
