package ninebark.storagenode.placement;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.PlacementGroup;

/**
 * Plans which positions of which groups move to which disks. Adding disks, draining and rebalancing
 * are the same kind of change. Pure: takes a map and returns the next one.
 *
 * <p>Invariant: {@link ClusterMapChange} accepts each returned map as the next one.
 */
public final class Relocation {
  private Relocation() {}

  public sealed interface Result {
    record Planned(ClusterMap map) implements Result {}

    record Refused(String reason) implements Result {}
  }

  private record Move(int groupIndex, int shard, DiskId to) {}

  /** Adds disks whose nodes the gateways know from their configuration. */
  public static Result add(ClusterMap map, List<DiskLocation> joining) {
    return add(map, joining, Map.of());
  }

  /**
   * Adds disks and starts rebalancing, so that they get their share of positions. Disks that are in
   * the map already are unchanged. Addresses are those of nodes that the configuration lacks.
   */
  public static Result add(
      ClusterMap map, List<DiskLocation> joining, Map<String, String> addresses) {
    var added =
        joining.stream().filter(location -> map.location(location.disk()).isEmpty()).toList();
    if (added.isEmpty()) {
      return new Result.Refused("the cluster map already has all of these disks");
    }
    var all = new ArrayList<>(map.disks());
    all.addAll(added);
    var known = new HashMap<>(map.addresses());
    known.putAll(addresses);
    return checked(
        map,
        map.next(all, withNewGroups(map, all), map.draining(), true, map.failed())
            .withAddresses(known));
  }

  /**
   * Returns the groups, supplemented to the default number for each scheme and device class. With
   * fewer groups the disks could perhaps not be filled evenly.
   */
  private static List<PlacementGroup> withNewGroups(ClusterMap map, List<DiskLocation> disks) {
    var groups = new ArrayList<>(map.groups());
    for (var peers : similarGroups(map)) {
      var deviceClasses = deviceClasses(map, peers.getFirst());
      var suitable =
          disks.stream()
              .filter(location -> isAssignable(map, location.disk()))
              .filter(
                  location ->
                      deviceClasses.size() > 1 || deviceClasses.contains(location.deviceClass()))
              .toList();
      int wanted =
          Placement.defaultGroupCount(suitable.size(), peers.getFirst().scheme()) - peers.size();
      if (wanted > 0) {
        long seed = map.cluster().getLeastSignificantBits() + groups.size();
        var required = ClusterMapChange.requiredTolerance(peers, map, Set.of());
        if (Placement.placeMore(suitable, peers, wanted, groups.size(), seed, required)
            instanceof Placement.Result.Placed(var more, _)) {
          groups.addAll(more);
        }
      }
    }
    return groups;
  }

  /** Returns the groups, collected by scheme and device class. */
  public static Collection<List<PlacementGroup>> similarGroups(ClusterMap map) {
    return map.groups().stream()
        .collect(
            Collectors.groupingBy(
                group -> List.of(group.scheme(), deviceClasses(map, group)),
                LinkedHashMap::new,
                Collectors.toList()))
        .values();
  }

  private static Set<Optional<String>> deviceClasses(ClusterMap map, PlacementGroup group) {
    return group.disks().stream().map(disk -> deviceClass(map, disk)).collect(Collectors.toSet());
  }

  /** Moves all positions of these disks to other disks, if the others can take them. */
  public static Result drain(ClusterMap map, Collection<DiskId> disks) {
    for (var disk : disks) {
      if (map.location(disk).isEmpty()) {
        return unknownDisk(disk);
      }
    }
    var draining = new LinkedHashSet<>(map.draining());
    draining.addAll(disks);
    var after = map.next(map.disks(), map.groups(), draining, map.balancing(), map.failed());
    return undrainable(after).<Result>map(Result.Refused::new).orElseGet(() -> checked(map, after));
  }

  /**
   * Returns the first group that cannot do without a draining disk. Simulates all moves to find it.
   */
  private static Optional<String> undrainable(ClusterMap drainingMap) {
    var map = withoutMoves(drainingMap);
    while (true) {
      var next = nextDrainMove(map, _ -> true);
      if (next.isEmpty()) {
        break;
      }
      map = withoutMoves(apply(map, next.get()));
    }
    for (var group : map.groups()) {
      for (var disk : group.disks()) {
        // Shards cannot be copied from a failed disk; {@link FailedDisks} replaces it.
        if (drainingMap.draining().contains(disk) && !drainingMap.failed().contains(disk)) {
          return Optional.of(
              "disk "
                  + disk
                  + " cannot be replaced in "
                  + group.id()
                  + " of "
                  + group.scheme()
                  + ": without it the group would tolerate fewer failures");
        }
      }
    }
    return Optional.empty();
  }

  private static ClusterMap withoutMoves(ClusterMap map) {
    return map.withGroups(
        map.groups().stream()
            .map(group -> group.withoutMove().withHandoffDisks(Map.of()))
            .toList());
  }

  /** Stops draining these disks and reverts their current moves. */
  public static Result cancelDrain(ClusterMap map, Collection<DiskId> disks) {
    var draining = new LinkedHashSet<>(map.draining());
    if (!draining.removeAll(disks)) {
      return new Result.Refused("disk " + disks.iterator().next() + " is not being drained");
    }
    List<PlacementGroup> groups = new ArrayList<>();
    for (var group : map.groups()) {
      groups.add(
          group
              .moving()
              .filter(move -> disks.contains(move.from()))
              .map(move -> group.withoutMove().withMove(move.shard(), move.from()))
              .orElse(group));
    }
    return checked(map, map.next(map.disks(), groups, draining, map.balancing(), map.failed()));
  }

  /** Removes disks that no group uses, and with a node's last disk its address. */
  public static Result remove(ClusterMap map, Collection<DiskId> disks) {
    for (var disk : disks) {
      if (map.location(disk).isEmpty()) {
        return unknownDisk(disk);
      }
      long positions = map.groups().stream().filter(group -> group.uses(disk)).count();
      if (positions > 0) {
        return new Result.Refused(
            "disk "
                + disk
                + " is still used by "
                + positions
                + " placement groups; drain it first");
      }
    }
    var draining = new LinkedHashSet<>(map.draining());
    draining.removeAll(disks);
    var failed = new LinkedHashSet<>(map.failed());
    failed.removeAll(disks);
    var others = map.disks().stream().filter(location -> !disks.contains(location.disk())).toList();
    var addresses = new HashMap<>(map.addresses());
    addresses.keySet().retainAll(others.stream().map(DiskLocation::node).toList());
    return checked(
        map,
        map.next(others, map.groups(), draining, map.balancing(), failed).withAddresses(addresses));
  }

  /** Starts or stops moving positions and then stripes until every disk has its share. */
  public static Result setBalancing(ClusterMap map, boolean balancing) {
    return checked(
        map, map.next(map.disks(), map.groups(), map.draining(), balancing, map.failed()));
  }

  /**
   * Returns the map with further positions that move to usable disks; empty if no move can begin
   * now. At most {@code limit} groups move at once.
   */
  public static Optional<ClusterMap> next(ClusterMap map, Predicate<DiskId> usable, int limit) {
    var planned = map;
    while (planned.movingCount() < limit) {
      var now = planned;
      var move =
          nextDrainMove(now, usable)
              .or(() -> now.balancing() ? nextSpreadMove(now, usable) : Optional.empty())
              .or(() -> now.balancing() ? nextBalanceMove(now, usable) : Optional.empty());
      if (move.isEmpty()) {
        break;
      }
      planned = apply(planned, move.get());
    }
    return planned.equals(map) ? Optional.empty() : Optional.of(map.withGroups(planned.groups()));
  }

  /** Returns true if no move is left, and no move would help if all disks were available. */
  public static boolean isComplete(ClusterMap map) {
    return map.shardMoves().isEmpty()
        && nextDrainMove(map, _ -> true).isEmpty()
        && nextSpreadMove(map, _ -> true).isEmpty()
        && nextBalanceMove(map, _ -> true).isEmpty();
  }

  private static ClusterMap apply(ClusterMap map, Move move) {
    var groups = new ArrayList<>(map.groups());
    groups.set(move.groupIndex, groups.get(move.groupIndex).withMove(move.shard, move.to));
    return map.withGroups(groups);
  }

  private static Optional<Move> nextDrainMove(ClusterMap map, Predicate<DiskId> usable) {
    for (int index = 0; index < map.groups().size(); index++) {
      var group = map.groups().get(index);
      if (!group.isStable()) {
        continue;
      }
      for (int shard = 0; shard < group.disks().size(); shard++) {
        var from = group.disks().get(shard);
        if (map.draining().contains(from) && !map.failed().contains(from)) {
          var to = bestTarget(map, group, shard, usable);
          if (to.isPresent()) {
            return Optional.of(new Move(index, shard, to.get()));
          }
        }
      }
    }
    return Optional.empty();
  }

  /** Returns true if a disk may take new positions. */
  static boolean isAssignable(ClusterMap map, DiskId disk) {
    return !map.draining().contains(disk) && !map.failed().contains(disk);
  }

  /** Returns the least loaded disk for its weight that may take a position. */
  private static Optional<DiskId> bestTarget(
      ClusterMap map, PlacementGroup group, int shard, Predicate<DiskId> usable) {
    var loads = loads(map, group.scheme());
    var required = requiredTolerance(map, group.scheme());
    return map.disks().stream()
        .filter(location -> usable.test(location.disk()) && isAssignable(map, location.disk()))
        .filter(location -> isAllowedTarget(map, required, group, shard, location.disk()))
        .min(
            Comparator.comparingDouble(
                    (DiskLocation location) -> cost(loads.get(location.disk()), location.weight()))
                .thenComparing(location -> location.disk().value()))
        .map(DiskLocation::disk);
  }

  /**
   * Returns the load that one more position adds to a disk with this many. With one position fewer
   * as argument, returns the load that the last position adds.
   */
  static double cost(int positions, long weight) {
    return (2.0 * positions + 1) / weight;
  }

  /** Compares by AZs first, then nodes, then disks. */
  private static final Comparator<FaultTolerance> BY_SURVIVAL =
      Comparator.comparingInt((FaultTolerance one) -> one.azs().survived())
          .thenComparingInt(one -> one.nodes().survived())
          .thenComparingInt(one -> one.disks().survived());

  /**
   * Returns a move after which a group tolerates more failures, if other groups of its scheme do.
   * Such a group exists if a disk took a second shard of a node while another node had failed.
   */
  private static Optional<Move> nextSpreadMove(ClusterMap map, Predicate<DiskId> usable) {
    Map<Scheme, FaultTolerance> best = new HashMap<>();
    for (var group : map.groups()) {
      best.merge(
          group.scheme(),
          FaultTolerance.of(List.of(group), map.disks()),
          BinaryOperator.maxBy(BY_SURVIVAL));
    }
    for (int index = 0; index < map.groups().size(); index++) {
      var group = map.groups().get(index);
      var now = FaultTolerance.of(List.of(group), map.disks());
      if (group.isStable() && BY_SURVIVAL.compare(now, best.get(group.scheme())) < 0) {
        for (int shard = 0; shard < group.disks().size(); shard++) {
          int position = shard;
          var to =
              bestTarget(
                  map,
                  group,
                  shard,
                  disk ->
                      usable.test(disk)
                          && !group.uses(disk)
                          && survivesMore(map, group.withMove(position, disk).withoutMove(), now));
          if (to.isPresent()) {
            return Optional.of(new Move(index, shard, to.get()));
          }
        }
      }
    }
    return Optional.empty();
  }

  private static boolean survivesMore(ClusterMap map, PlacementGroup group, FaultTolerance now) {
    return BY_SURVIVAL.compare(FaultTolerance.of(List.of(group), map.disks()), now) > 0;
  }

  /**
   * Returns the move with the largest gain. Each move lowers the sum of the squares of positions
   * per weight, so the sequence of moves ends.
   */
  private static Optional<Move> nextBalanceMove(ClusterMap map, Predicate<DiskId> usable) {
    var best = Optional.<Move>empty();
    double maxGain = 0;
    Map<DiskId, Long> weights =
        map.disks().stream().collect(Collectors.toMap(DiskLocation::disk, DiskLocation::weight));
    var targets =
        map.disks().stream()
            .map(DiskLocation::disk)
            .filter(disk -> usable.test(disk) && isAssignable(map, disk))
            .toList();
    Map<Scheme, Map<DiskId, Integer>> loads = new HashMap<>();
    for (int index = 0; index < map.groups().size(); index++) {
      var group = map.groups().get(index);
      if (!group.isStable()) {
        continue;
      }
      var load = loads.computeIfAbsent(group.scheme(), scheme -> loads(map, scheme));
      // The group must tolerate as much as it does now; otherwise a spread move would undo this
      // move, without end.
      var required = ClusterMapChange.requiredTolerance(List.of(group), map, Set.of());
      for (int shard = 0; shard < group.disks().size(); shard++) {
        var from = group.disks().get(shard);
        double relief = cost(load.get(from) - 1, weights.get(from));
        for (var to : targets) {
          double gain = relief - cost(load.get(to), weights.get(to));
          // Weights are sizes in bytes; a gain from rounding is none.
          if (gain > maxGain * (1 + 1e-9)
              && gain > relief * 1e-6
              && isAllowedTarget(map, required, group, shard, to)) {
            maxGain = gain;
            best = Optional.of(new Move(index, shard, to));
          }
        }
      }
    }
    return best;
  }

  static Map<DiskId, Integer> loads(ClusterMap map, Scheme scheme) {
    Map<DiskId, Integer> loads = new HashMap<>();
    map.disks().forEach(location -> loads.put(location.disk(), 0));
    for (var group : map.groups()) {
      if (group.scheme().equals(scheme)) {
        group.disks().forEach(disk -> loads.merge(disk, 1, Integer::sum));
      }
    }
    return loads;
  }

  /** Returns the failures that all groups of a scheme tolerate. */
  private static Placement.Demand requiredTolerance(ClusterMap map, Scheme scheme) {
    var peers = map.groups().stream().filter(one -> one.scheme().equals(scheme)).toList();
    return ClusterMapChange.requiredTolerance(peers, map, Set.of());
  }

  /**
   * Returns true if the group tolerates the required failures with that disk. The new disk must
   * have the same device class, so that a group stays on one class.
   */
  private static boolean isAllowedTarget(
      ClusterMap map, Placement.Demand required, PlacementGroup group, int shard, DiskId to) {
    return !group.uses(to)
        && deviceClass(map, to).equals(deviceClass(map, group.disks().get(shard)))
        && ClusterMapChange.tolerance(List.of(group.withMove(shard, to)), map)
            .shortfall(required)
            .isEmpty();
  }

  static Optional<String> deviceClass(ClusterMap map, DiskId disk) {
    return map.location(disk).flatMap(DiskLocation::deviceClass);
  }

  static Result unknownDisk(DiskId disk) {
    return new Result.Refused("disk " + disk + " is not in the cluster map");
  }

  static Result checked(ClusterMap before, ClusterMap after) {
    return ClusterMapChange.refusal(before, after)
        .<Result>map(Result.Refused::new)
        .orElseGet(() -> new Result.Planned(after));
  }
}
