package ninebark.storagenode.placement;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.MissingShards;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeKind;

/**
 * Checks whether one cluster map may follow another. Pure; a map that is refused is never
 * published.
 *
 * <p>A disk may leave the map only when no group uses it. Groups are never removed, except those of
 * {@linkplain DiskLocation#RETIRING retiring} disks, which leave with their disks. A group may
 * change by one position at a time and must keep the position's previous disk, unless that disk has
 * failed.
 *
 * <p>No map may survive less than the data really survives now. So a move must leave its group
 * tolerant of a failed AZ, and its scheme as tolerant of failed AZs and nodes as it was, wherever
 * the shards of the moving position are, unless the store shrinks ({@link MoveRule}). The position
 * of a failed disk may go to any disk, even to an AZ that then holds too many shards: its shards
 * are lost, and a shard anywhere is better than none. Handoff disks do not count for the same
 * reason.
 */
public final class ClusterMapChange {
  private ClusterMapChange() {}

  /** Returns the reason why {@code after} may not follow {@code before}; empty if it may. */
  public static Optional<String> refusal(ClusterMap before, ClusterMap after) {
    return refusalOfRecovered(before, after).or(() -> checkNewGroups(before, after));
  }

  /** Returns the same for a map whose new groups hold data already, however little they survive. */
  public static Optional<String> refusalOfRecovered(ClusterMap before, ClusterMap after) {
    if (!before.cluster().equals(after.cluster())) {
      return Optional.of(
          "it belongs to cluster " + after.cluster() + ", expected " + before.cluster());
    }
    if (after.epoch() != before.epoch() + 1) {
      return Optional.of("epoch " + after.epoch() + " does not follow epoch " + before.epoch());
    }
    return checkDisks(before, after)
        .or(() -> checkGroups(before, after))
        .or(() -> checkMoves(before, after));
  }

  private static Optional<String> checkDisks(ClusterMap before, ClusterMap after) {
    var known = new HashSet<DiskId>();
    for (var location : after.disks()) {
      if (!known.add(location.disk())) {
        return Optional.of("disk " + location.disk() + " is listed twice");
      }
    }
    if (known.isEmpty() && !before.disks().isEmpty()) {
      return Optional.of("it has no disks");
    }
    for (var location : before.disks()) {
      var users = (location.isRetiring() ? after : before).groupsUsing(location.disk());
      if (!known.contains(location.disk()) && !users.isEmpty()) {
        return Optional.of(
            "disk " + location.disk() + " is removed, but placement groups still use it");
      }
      var now = after.location(location.disk());
      if (now.isPresent() && !isSameNode(now.get(), location)) {
        return Optional.of("disk " + location.disk() + " changes its node or AZ");
      }
    }
    for (var disk : after.draining()) {
      if (!known.contains(disk)) {
        return Optional.of("disk " + disk + " is draining, but not in the map");
      }
    }
    for (var disk : after.failed()) {
      if (!known.contains(disk)) {
        return Optional.of("disk " + disk + " is marked failed, but not in the map");
      }
    }
    for (var group : after.groups()) {
      if (isUnchanged(before, group)) {
        continue;
      }
      for (int shard = 0; shard < group.disks().size(); shard++) {
        for (var disk : group.disksOf(shard)) {
          if (!known.contains(disk)) {
            return Optional.of(group.id() + " uses disk " + disk + ", which is not in the map");
          }
        }
      }
      if (new HashSet<>(group.disks()).size() != group.disks().size()) {
        return Optional.of(group.id() + " uses a disk twice");
      }
    }
    return Optional.empty();
  }

  /** Most changes concern a few of thousands of groups, and only those are examined. */
  private static boolean isUnchanged(ClusterMap before, PlacementGroup group) {
    return before.group(group.id()).filter(group::equals).isPresent();
  }

  private static boolean isSameNode(DiskLocation now, DiskLocation before) {
    return now.az().equals(before.az()) && now.node().equals(before.node());
  }

  private static Optional<String> checkGroups(ClusterMap before, ClusterMap after) {
    Map<GroupId, PlacementGroup> now = new HashMap<>();
    for (var group : after.groups()) {
      if (now.put(group.id(), group) != null) {
        return Optional.of(group.id() + " is listed twice");
      }
    }
    for (var oldGroup : before.groups()) {
      var newGroup = now.remove(oldGroup.id());
      if (newGroup == null) {
        if (oldGroup.disks().stream().noneMatch(disk -> after.location(disk).isPresent())
            && before.isRetiring(oldGroup.id())) {
          continue;
        }
        return Optional.of(oldGroup.id() + " is missing");
      }
      if (newGroup.equals(oldGroup)) {
        continue;
      }
      if (!oldGroup.scheme().equals(newGroup.scheme())) {
        return Optional.of(oldGroup.id() + " changes its erasure code");
      }
      if (!isAllowedChange(
          withoutRuntimeState(withFailedDisksReplaced(oldGroup, newGroup, after.failed())),
          withoutRuntimeState(newGroup))) {
        return Optional.of(oldGroup.id() + " changes by more than one moving position");
      }
      for (int shard = 0; shard < newGroup.disks().size(); shard++) {
        boolean isEmpty =
            !oldGroup.disks().get(shard).equals(newGroup.disks().get(shard))
                && newGroup.previousDisk(shard).isEmpty();
        if (isEmpty && !newGroup.missing().unverified().containsKey(shard)) {
          return Optional.of(
              oldGroup.id()
                  + ": position "
                  + shard
                  + " has a new disk without shards, but is not marked unverified");
        }
      }
      for (var entry : oldGroup.handoffDisks().entrySet()) {
        boolean failed = after.failed().contains(entry.getValue());
        var handoffDisk = newGroup.handoffDisk(entry.getKey());
        if (!failed && handoffDisk.isPresent() && !handoffDisk.get().equals(entry.getValue())) {
          return Optional.of(
              oldGroup.id()
                  + " drops disk "
                  + entry.getValue()
                  + ", a handoff disk that may still hold shards");
        }
      }
    }
    return now.values().stream()
        .filter(added -> !added.isStable())
        .findFirst()
        .map(added -> added.id() + " is new and already moving");
  }

  /**
   * Returns a group without its handoff disks and missing shards, which change independently of
   * positions.
   */
  private static PlacementGroup withoutRuntimeState(PlacementGroup group) {
    return group.withHandoffDisks(Map.of()).withMissing(MissingShards.NONE);
  }

  /** Returns the old group with the new group's disks in the places of failed ones. */
  private static PlacementGroup withFailedDisksReplaced(
      PlacementGroup oldGroup, PlacementGroup newGroup, Set<DiskId> failed) {
    var now = newGroup.moving().isEmpty() ? oldGroup.withoutMove() : oldGroup;
    for (int shard = 0; shard < oldGroup.disks().size(); shard++) {
      var disk = newGroup.disks().get(shard);
      boolean isFree =
          !now.disks().contains(disk)
              && now.moving().filter(move -> move.from().equals(disk)).isEmpty();
      if (failed.contains(oldGroup.disks().get(shard)) && isFree) {
        now = now.withReplacement(shard, disk);
      }
    }
    return now;
  }

  private static boolean isAllowedChange(PlacementGroup oldGroup, PlacementGroup newGroup) {
    if (oldGroup.equals(newGroup)
        || (oldGroup.moving().isPresent() && newGroup.equals(oldGroup.withoutMove()))) {
      return true;
    }
    if (newGroup.moving().isEmpty()) {
      return false;
    }
    var move = newGroup.moving().get();
    var to = newGroup.disks().get(move.shard());
    // A move may begin when no position moves, or may revert the current one.
    boolean mayBegin =
        oldGroup.moving().isEmpty()
            || oldGroup.moving().get().equals(new PlacementGroup.PositionMove(move.shard(), to));
    return mayBegin && newGroup.equals(oldGroup.withoutMove().withMove(move.shard(), to));
  }

  private static Optional<String> checkMoves(ClusterMap before, ClusterMap after) {
    var rule = new MoveRule(before, new SpreadGoals(before));
    for (var newGroup : after.groups()) {
      if (newGroup.moving().isEmpty() || isUnchanged(before, newGroup)) {
        continue;
      }
      var oldGroup = before.group(newGroup.id()).orElseThrow();
      var was = GroupSpread.of(after, withFailedDisksReplaced(oldGroup, newGroup, after.failed()));
      var now = GroupSpread.of(after, newGroup);
      if (!now.isAsGoodAs(was) && !rule.allows(newGroup.scheme(), was, now)) {
        return Optional.of(
            "%s would tolerate fewer failures: after its move, %s %s"
                .formatted(
                    newGroup.scheme(),
                    newGroup.id(),
                    tolerance(List.of(newGroup), after).description()));
      }
    }
    return Optional.empty();
  }

  /**
   * New groups must tolerate what the other groups of their scheme do, unless the store shrinks.
   */
  private static Optional<String> checkNewGroups(ClusterMap before, ClusterMap after) {
    Map<Scheme, List<PlacementGroup>> added = new HashMap<>();
    for (var group : after.groups()) {
      if (before.group(group.id()).isEmpty()) {
        added.computeIfAbsent(group.scheme(), _ -> new ArrayList<>()).add(group);
      }
    }
    for (var entry : added.entrySet()) {
      var peers = before.groups(StripeKind.of(entry.getKey()));
      boolean shrinks =
          !before.draining().containsAll(after.draining())
              && after.codes().filter(codes -> codes.contains(entry.getKey())).isPresent();
      var shortfall =
          peers.isEmpty() || shrinks
              ? Optional.<String>empty()
              : tolerance(entry.getValue(), after).shortfall(requiredTolerance(peers, after));
      if (shortfall.isPresent()) {
        return Optional.of(entry.getKey() + " would tolerate fewer failures: " + shortfall.get());
      }
    }
    return Optional.empty();
  }

  /** Returns the failures that all of the groups tolerate, as a demand on further groups. */
  static Placement.Demand requiredTolerance(List<PlacementGroup> groups, ClusterMap map) {
    var tolerance = tolerance(groups, map);
    return new Placement.Demand(
        tolerance.disks().survived(), tolerance.nodes().survived(), tolerance.azs().survived());
  }

  /**
   * Returns the failures that the groups tolerate, whether the shards of moving positions are on
   * the new or on the previous disks.
   */
  static FaultTolerance tolerance(List<PlacementGroup> groups, ClusterMap map) {
    var possibleGroups = new ArrayList<PlacementGroup>(groups);
    for (var group : groups) {
      group
          .moving()
          .ifPresent(move ->
              possibleGroups.add(
                  group.withoutMove().withMove(move.shard(), move.from()).withoutMove()));
    }
    return FaultTolerance.of(possibleGroups, map.domains());
  }
}
