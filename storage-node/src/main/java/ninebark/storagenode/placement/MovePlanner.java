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
import ninebark.erasure.Scheme;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeKind;

/**
 * Chooses the next positions to move: first those of draining disks, then those that let a group
 * survive more failures, and last those that even out the load of the disks.
 *
 * <p>The moves come to an end, because a move of the second kind improves the {@link GroupSpread}
 * of its group, and a move of the third kind does not worsen it and lowers the sum of the squares
 * of positions per weight.
 *
 * <p>Threads: one.
 */
final class MovePlanner {
  /** A disk that could take a position, and the spread of the group with it. */
  private record Target(
      PlacementGroup group, int shard, DiskLocation to, GroupSpread spread, long shardsOnNode) {}

  /** A small drive must not get a shard of every group merely because it is another drive. */
  private static final int MAX_OVERLOAD = 2;

  private final ClusterMap map;
  private final List<DiskLocation> targets;
  private final Map<GroupId, PlacementGroup> groups = new LinkedHashMap<>();
  private final Map<Scheme, DiskLoads> loads = new HashMap<>();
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
    rule = new MoveRule(map);
    targets =
        map.disks().stream()
            .filter(disk -> Relocation.isAssignable(map, disk.disk()) && usable.test(disk.disk()))
            .toList();
    map.groups().forEach(group -> groups.put(group.id(), group));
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
          var now = GroupSpread.of(map, group);
          targets(group, shard, _ -> true).stream()
              .filter(target -> mayFollow(target, now))
              .min(
                  Comparator.comparing((Target target) -> !target.spread.isAsGoodAs(now))
                      .thenComparing(Target::to, loads(group.scheme()).order()))
              .ifPresent(this::begin);
        }
      }
    }
    return this;
  }

  /**
   * Begins moves in groups that survive less than the disks allow, the weakest first. Such groups
   * remain after other nodes or AZs have taken the shards of a failed one.
   */
  MovePlanner spread() {
    Map<GroupId, GroupSpread> weak = new LinkedHashMap<>();
    for (var peers : left > 0 ? Relocation.similarGroups(map) : List.<List<PlacementGroup>>of()) {
      var spreads = peers.stream().map(group -> GroupSpread.of(map, group)).toList();
      var best = spreads.stream().max(GroupSpread.BY_SURVIVAL).orElseThrow();
      var possible = possibleSpread(peers.getFirst()).orElse(best);
      for (int at = 0; at < peers.size(); at++) {
        var now = spreads.get(at);
        if (now.azs() < possible.azs()
            || (now.spareExcess() > 0 && possible.spareExcess() == 0)
            || (now.sharedPairs() > 0 && now.drives() < possible.drives())
            || (now.azs() == best.azs() && now.nodes() < best.nodes())) {
          weak.put(peers.get(at).id(), now);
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

  /** Returns the spread that a new group like the given one would get. */
  private Optional<GroupSpread> possibleSpread(PlacementGroup like) {
    var disks = Relocation.suitableDisks(map, map.disks(), like);
    return GroupSpread.ofNewGroup(map, disks, like.scheme());
  }

  private Optional<Target> betterSpread(PlacementGroup group, GroupSpread now) {
    var places = GroupSpread.places(map, group.disks());
    var disks = loads(group.scheme());
    return IntStream.range(0, places.size())
        .filter(shard -> !map.failed().contains(group.disks().get(shard)))
        .boxed()
        .flatMap(shard -> targets(group, shard, _ -> true).stream())
        .filter(target -> GroupSpread.BY_SURVIVAL.compare(target.spread, now) > 0)
        .filter(
            target ->
                now.isWorseOverAzsThan(target.spread)
                    || target.spread.nodes() > now.nodes()
                    || disks.cost(target.to) <= MAX_OVERLOAD * disks.cost(source(target)))
        .filter(target -> room.isEmpty() || room.get().fits(target.to.disk(), group.scheme()))
        .filter(target -> mayFollow(target, now))
        .min(
            Comparator.comparing(Target::spread, GroupSpread.BY_SURVIVAL.reversed())
                .thenComparingLong(
                    target -> target.shardsOnNode - onNode(places, places.get(target.shard)))
                .thenComparingDouble(target -> -gain(target))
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
      while (left > 0 && !waiting.isEmpty()) {
        var from = waiting.removeFirst();
        if (isGain(disks.relief(from), disks.leastCost())) {
          var move = largestGain(scheme, from);
          move.ifPresent(this::begin);
          move.ifPresent(_ -> waiting.addLast(from));
        }
      }
    }
    return this;
  }

  private Optional<Target> largestGain(Scheme scheme, DiskLocation from) {
    var disks = loads(scheme);
    var found = new ArrayList<Target>();
    for (var group : map.groupsUsing(from.disk())) {
      if (group.scheme().equals(scheme) && mayMove(group.id())) {
        var now = GroupSpread.of(map, group);
        int shard = group.disks().indexOf(from.disk());
        // A move that worsened the spread would be undone by the next one, without end.
        targets(group, shard, to -> isGain(disks.relief(from), disks.cost(to))).stream()
            .filter(target -> target.spread.isAsGoodAs(now))
            .forEach(found::add);
      }
    }
    return found.stream().min(Comparator.comparing(Target::to, disks.order()));
  }

  /** Weights are sizes in bytes; a gain from rounding is none. */
  private static boolean isGain(double relief, double cost) {
    return relief - cost > Math.abs(relief) * 1e-6;
  }

  private double gain(Target target) {
    var disks = loads(target.group.scheme());
    return disks.relief(source(target)) - disks.cost(target.to);
  }

  private DiskLocation source(Target target) {
    return map.location(target.group.disks().get(target.shard)).orElseThrow();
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

  private boolean mayFollow(Target target, GroupSpread now) {
    return rule.allows(target.group.scheme(), source(target).disk(), now, target.spread);
  }

  /** Returns the disks worth examining. A group stays on the device class of its disks. */
  private List<Target> targets(PlacementGroup group, int shard, Predicate<DiskLocation> wanted) {
    var others = GroupSpread.places(map, group.disks());
    var from = others.remove(shard);
    var found = new ArrayList<Target>();
    for (var to :
        loads(group.scheme())
            .candidates(others, from.deviceClass()::equals, disk -> !group.uses(disk))) {
      if (wanted.test(to)) {
        var spread = GroupSpread.with(map, group, shard, to.disk());
        found.add(new Target(group, shard, to, spread, onNode(others, to)));
      }
    }
    return found;
  }

  private static long onNode(List<DiskLocation> places, DiskLocation disk) {
    return places.stream().filter(place -> place.node().equals(disk.node())).count();
  }

  private DiskLoads loads(Scheme scheme) {
    return loads.computeIfAbsent(
        scheme, _ -> new DiskLoads(map.domains(), map.groups(StripeKind.of(scheme)), targets));
  }

  private void begin(Target target) {
    var disks = loads(target.group.scheme());
    disks.add(source(target), -1);
    disks.add(target.to, 1);
    room.ifPresent(known -> known.promise(target.to.disk(), target.group.scheme()));
    groups.put(target.group.id(), target.group.withMove(target.shard, target.to.disk()));
    left--;
  }
}
