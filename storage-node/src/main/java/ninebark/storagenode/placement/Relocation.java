package ninebark.storagenode.placement;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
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

  /**
   * Adds disks and starts rebalancing, so that they get their share of positions. Disks that are in
   * the map already are unchanged.
   */
  public static Result add(ClusterMap map, List<DiskLocation> joining) {
    var added =
        joining.stream().filter(location -> map.location(location.disk()).isEmpty()).toList();
    if (added.isEmpty()) {
      return new Result.Refused("the cluster map already has all of these disks");
    }
    var all = new ArrayList<>(map.disks());
    all.addAll(added);
    return checked(
        map, map.next(all, withNewGroups(map.withDisks(all)), map.draining(), true, map.failed()));
  }

  /**
   * Returns the groups, supplemented to the default number for each scheme and device class. With
   * fewer groups the disks could perhaps not be filled evenly.
   */
  private static List<PlacementGroup> withNewGroups(ClusterMap map) {
    var groups = new ArrayList<>(map.groups());
    int next = map.nextGroupNumber();
    var goals = new SpreadGoals(map);
    for (var peers : similarGroups(map)) {
      var suitable = suitableDisks(map, map.disks(), peers.getFirst());
      int wanted =
          Placement.defaultGroupCount(suitable.size(), peers.getFirst().scheme()) - peers.size();
      if (wanted > 0 && suitable.size() >= peers.getFirst().scheme().n()) {
        long seed = map.cluster().getLeastSignificantBits() + next;
        var required = ClusterMapChange.requiredTolerance(peers, map);
        var builder =
            GroupBuilder.of(map.domains().with(suitable), goals.of(peers.getFirst()), seed);
        builder.addExisting(peers);
        if (Placement.checked(builder.groups(wanted, next), map.domains(), required)
            instanceof Placement.Result.Placed(var more, _)) {
          groups.addAll(more);
          next += more.size();
        }
      }
    }
    return groups;
  }

  /** Returns those of the disks that a new group like the given one may use. */
  static List<DiskLocation> suitableDisks(
      ClusterMap map, List<DiskLocation> disks, PlacementGroup like) {
    var deviceClasses = deviceClasses(map, like);
    return disks.stream()
        .filter(location -> isAssignable(map, location.disk()))
        .filter(SpreadGoals.reachable(map, like.scheme()))
        .filter(
            location -> deviceClasses.size() > 1 || deviceClasses.contains(location.deviceClass()))
        .toList();
  }

  /** Returns the groups that are not retiring, collected by scheme and device class. */
  public static Collection<List<PlacementGroup>> similarGroups(ClusterMap map) {
    return map.activeGroups().stream()
        .collect(
            Collectors.groupingBy(
                group -> similarity(map, group), LinkedHashMap::new, Collectors.toList()))
        .values();
  }

  /** Returns a value that is equal for groups of the same scheme and device classes. */
  static List<Object> similarity(ClusterMap map, PlacementGroup group) {
    return List.of(group.scheme(), deviceClasses(map, group));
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
    for (var group : afterAllMoves(drainingMap, MovePlanner::drain).activeGroups()) {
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

  /**
   * Returns groups that hold no data yet, as rebalancing would leave them. They survive as much as
   * before, but unequal disks have their shares of the positions more exactly.
   */
  public static List<PlacementGroup> balanced(ClusterMap map, List<PlacementGroup> empty) {
    return afterAllMoves(map.withGroups(empty), MovePlanner::balance).groups();
  }

  private static ClusterMap afterAllMoves(ClusterMap start, UnaryOperator<MovePlanner> moves) {
    var map = withoutMoves(start);
    while (true) {
      var next = moves.apply(new MovePlanner(map, _ -> true, Integer.MAX_VALUE)).groups();
      if (next.equals(map.groups())) {
        return map;
      }
      map = withoutMoves(map.withGroups(next));
    }
  }

  private static ClusterMap withoutMoves(ClusterMap map) {
    return map.withGroups(
        map.groups().stream()
            .map(group -> group.withoutMove().withHandoffDisks(Map.of()))
            .toList());
  }

  /** Stops draining these disks and reverts their current moves. */
  public static Result cancelDrain(ClusterMap map, Collection<DiskId> disks) {
    if (map.retiringDisks().stream().anyMatch(retiring -> disks.contains(retiring.disk()))) {
      return new Result.Refused(
          "the folders on which this server began cannot be kept beside its drives");
    }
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
      int positions = map.groupsUsing(disk).size();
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

  /**
   * Adds disks that take over from all present ones, which become {@linkplain DiskLocation#RETIRING
   * retiring}. The new disks have no groups yet, so they get the codes that a new store would.
   */
  public static Result retire(ClusterMap map, List<DiskLocation> joining) {
    var disks = new ArrayList<DiskLocation>();
    var draining = new LinkedHashSet<DiskId>();
    for (var disk : map.disks()) {
      disks.add(disk.withDeviceClass(Optional.of(DiskLocation.RETIRING)));
      draining.add(disk.disk());
    }
    disks.addAll(joining);
    return checked(map, map.next(disks, map.groups(), draining, false, map.failed()));
  }

  /**
   * Removes the retiring disks and their groups. The caller knows that they hold no needed data.
   */
  public static Result removeRetiring(ClusterMap map) {
    var retiring = map.retiringDisks().stream().map(DiskLocation::disk).toList();
    if (retiring.isEmpty() || map.activeGroups().isEmpty()) {
      return new Result.Refused("no disks have been replaced by others");
    }
    var draining = new LinkedHashSet<>(map.draining());
    var failed = new LinkedHashSet<>(map.failed());
    retiring.forEach(draining::remove);
    retiring.forEach(failed::remove);
    var others = map.disks().stream().filter(disk -> !disk.isRetiring()).toList();
    return checked(map, map.next(others, map.activeGroups(), draining, map.balancing(), failed));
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
    return next(map, usable, limit, UnaryOperator.identity());
  }

  /**
   * Returns the same for disks of this status. Groups are spread over further nodes and AZs only as
   * far as those have room.
   */
  public static Optional<ClusterMap> nextWithinSpace(
      ClusterMap map, Function<DiskId, DiskStatus> status, int limit) {
    return next(
        map, disk -> status.apply(disk).state() == DiskState.UP, limit, all -> all.within(status));
  }

  private static Optional<ClusterMap> next(
      ClusterMap map, Predicate<DiskId> usable, int limit, UnaryOperator<MovePlanner> limited) {
    // This is polled, so it must cost nothing while there is nothing to plan.
    if ((map.draining().isEmpty() && !map.balancing()) || map.movingCount() >= limit) {
      return Optional.empty();
    }
    var planner = new MovePlanner(map, usable, limit - map.movingCount()).drain();
    var groups = (map.balancing() ? limited.apply(planner).spread().balance() : planner).groups();
    return groups.equals(map.groups()) ? Optional.empty() : Optional.of(map.withGroups(groups));
  }

  /** Returns true if no move is left, and no move would help if all disks were available. */
  public static boolean isComplete(ClusterMap map) {
    return map.groups().stream().allMatch(PlacementGroup::isStable)
        && new MovePlanner(map, _ -> true, 1)
            .drain()
            .spread()
            .balance()
            .groups()
            .equals(map.groups());
  }

  /** Returns true if a disk may take new positions. */
  static boolean isAssignable(ClusterMap map, DiskId disk) {
    return !map.draining().contains(disk) && !map.failed().contains(disk);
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
