package ninebark.storagenode.placement;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeKind;

/**
 * Chooses handoff disks, which take new shards while the shards' own disks accept none. Pure.
 *
 * <p>While a single disk is offline, enough groups have all their disks, and stripes are written to
 * those. While an AZ is offline, perhaps no group has. A stripe would then lack as many shards as
 * the AZ holds, so the remaining disks take them, spread as widely as possible.
 */
public final class HandoffDisks {
  /** Handoff disks are assigned when fewer than one in this many groups can take all shards. */
  private static final int MIN_SERVED_FRACTION = 4;

  private HandoffDisks() {}

  /**
   * Returns the map with a handoff disk for each offline one, in the schemes that need it; empty if
   * nothing is to be changed. A full disk gets no handoff disk: the shards could not be moved back,
   * and its groups could not change until it has space.
   *
   * @param usable disks that accept writes
   * @param offline disks that cannot be reached
   */
  public static Optional<ClusterMap> assign(
      ClusterMap map, Predicate<DiskId> usable, Predicate<DiskId> offline) {
    Map<Scheme, List<PlacementGroup>> schemes = new LinkedHashMap<>();
    for (var group : map.activeGroups()) {
      schemes.computeIfAbsent(group.scheme(), _ -> new ArrayList<>()).add(group);
    }
    Map<GroupId, PlacementGroup> changed = new HashMap<>();
    for (var groups : schemes.values()) {
      if (needHandoffDisks(groups, usable, offline)) {
        var assignment = new Assignment(map, groups, usable, offline);
        groups.forEach(group -> changed.put(group.id(), assignment.complete(group)));
      }
    }
    var after =
        map.groups().stream().map(group -> changed.getOrDefault(group.id(), group)).toList();
    return after.equals(map.groups()) ? Optional.empty() : Optional.of(map.withGroups(after));
  }

  private static boolean needHandoffDisks(
      List<PlacementGroup> groups, Predicate<DiskId> usable, Predicate<DiskId> offline) {
    long enough = Math.ceilDiv(groups.size(), MIN_SERVED_FRACTION);
    return groups.stream()
            .filter(group -> isFullyServed(group, usable, offline))
            .limit(enough)
            .count()
        < enough;
  }

  /**
   * Returns true if some group of a kind can store a new stripe, once {@link #assign} has chosen
   * its handoff disks.
   */
  public static boolean acceptStripes(
      ClusterMap map, StripeKind kind, Predicate<DiskId> usable, Predicate<DiskId> offline) {
    if (map.groups(kind).stream().anyMatch(group -> acceptStripe(map, group, usable))) {
      return true;
    }
    var peers = map.groups(StripeKind.of(kind.scheme()));
    if (!needHandoffDisks(peers, usable, offline)) {
      return false;
    }
    var assignment = new Assignment(map, peers, usable, offline);
    return map.groups(kind).stream()
        .anyMatch(group -> acceptStripe(map, assignment.complete(group), usable));
  }

  /**
   * Returns the map without these handoff disks, which cannot be reached; empty if there are none.
   * The shards that they took may be missing, so the positions are unverified until those are
   * repaired.
   */
  public static Optional<ClusterMap> release(ClusterMap map, Set<DiskId> lost) {
    var after = map.groups().stream().map(group -> release(group, lost)).toList();
    return after.equals(map.groups()) ? Optional.empty() : Optional.of(map.withGroups(after));
  }

  private static PlacementGroup release(PlacementGroup group, Set<DiskId> lost) {
    var positions = ShardSet.EMPTY;
    var left = new TreeMap<>(group.handoffDisks());
    for (var handoff : group.handoffDisks().entrySet()) {
      if (lost.contains(handoff.getValue())) {
        positions = positions.with(handoff.getKey());
        left.remove(handoff.getKey());
      }
    }
    return group.withHandoffDisks(left).withMissing(group.missing().withUnverified(positions));
  }

  /** Returns the disk for a new shard: its own disk, or the handoff disk. */
  public static Optional<DiskId> writeTarget(
      PlacementGroup group, int shard, Predicate<DiskId> takesWrites) {
    var ownDisk = group.disks().get(shard);
    return takesWrites.test(ownDisk)
        ? Optional.of(ownDisk)
        : group.handoffDisk(shard).filter(takesWrites);
  }

  /** Returns true if the disks of a group that take writes can store a new stripe. */
  static boolean acceptStripe(ClusterMap map, PlacementGroup group, Predicate<DiskId> takesWrites) {
    return group.disks().stream().allMatch(takesWrites)
        || new WriteSafety(map, group).dataShardCount(group.scheme().k(), takesWrites) > 0;
  }

  /** Returns true if each position has its own disk or a handoff disk. */
  private static boolean isFullyServed(
      PlacementGroup group, Predicate<DiskId> usable, Predicate<DiskId> offline) {
    for (int shard = 0; shard < group.disks().size(); shard++) {
      if (offline.test(group.disks().get(shard))
          && group.handoffDisk(shard).filter(usable).isEmpty()) {
        return false;
      }
    }
    return true;
  }

  /** The available handoff disks and the number of positions that each serves. */
  private static final class Assignment {
    private final Map<DiskId, DiskLocation> places = new HashMap<>();
    private final DiskLoads loads;
    private final FailureDomains domains;
    private final Predicate<DiskId> usable;
    private final Predicate<DiskId> offline;

    Assignment(
        ClusterMap map,
        List<PlacementGroup> groups,
        Predicate<DiskId> usable,
        Predicate<DiskId> offline) {
      this.usable = usable;
      this.offline = offline;
      domains = map.domains();
      map.disks().forEach(location -> places.put(location.disk(), location));
      // Drives of a class without data are left to the index, which handoff shards could crowd out.
      var withData =
          groups.stream()
              .flatMap(group -> group.disks().stream())
              .map(disk -> Relocation.deviceClass(map, disk))
              .collect(Collectors.toSet());
      var candidates =
          map.disks().stream()
              .filter(location -> withData.contains(location.deviceClass()))
              .filter(location ->
                  usable.test(location.disk())
                      && !offline.test(location.disk())
                      && Relocation.isAssignable(map, location.disk()))
              .toList();
      loads = new DiskLoads(domains, groups, candidates);
      for (var group : groups) {
        group.handoffDisks().values().forEach(disk -> loads.add(places.get(disk), 1));
      }
    }

    PlacementGroup complete(PlacementGroup group) {
      Map<Integer, DiskId> handoffDisks = new TreeMap<>(group.handoffDisks());
      List<DiskLocation> targets = new ArrayList<>();
      for (int shard = 0; shard < group.disks().size(); shard++) {
        writeTarget(group, shard, usable).map(places::get).ifPresent(targets::add);
      }
      for (int shard = 0; shard < group.disks().size(); shard++) {
        // A handoff disk that was assigned before may hold shards, so it is kept.
        if (offline.test(group.disks().get(shard)) && !handoffDisks.containsKey(shard)) {
          var chosen =
              bestCandidate(group, handoffDisks, places.get(group.disks().get(shard)), targets);
          if (chosen.isPresent()) {
            handoffDisks.put(shard, chosen.get().disk());
            targets.add(chosen.get());
            loads.add(chosen.get(), 1);
          }
        }
      }
      return group.withHandoffDisks(handoffDisks);
    }

    /**
     * Returns the disk whose AZ, node and drive hold the fewest shards of the group, if possible of
     * the same device class. Among equal disks, returns the least loaded one. No disk may ever hold
     * more shards of a stripe than the stripe can lose.
     */
    private Optional<DiskLocation> bestCandidate(
        PlacementGroup group,
        Map<Integer, DiskId> handoffDisks,
        DiskLocation offline,
        List<DiskLocation> targets) {
      Predicate<DiskId> mayTakeMore =
          disk ->
              Collections.frequency(group.disks(), disk)
                      + Collections.frequency(handoffDisks.values(), disk)
                  < group.scheme().m();
      return loads.candidates(targets, _ -> true, mayTakeMore).stream()
          .min(
              Comparator.comparingLong(
                      (DiskLocation location) -> count(targets, location, DiskLocation::disk))
                  .thenComparing(location -> !location.deviceClass().equals(offline.deviceClass()))
                  .thenComparingLong(location -> count(targets, location, DiskLocation::az))
                  .thenComparingLong(location -> count(targets, location, DiskLocation::node))
                  .thenComparingLong(location -> count(targets, location, domains::driveName))
                  .thenComparing(loads.order()));
    }

    private static long count(
        List<DiskLocation> targets, DiskLocation location, Function<DiskLocation, ?> property) {
      return targets.stream()
          .filter(target -> property.apply(target).equals(property.apply(location)))
          .count();
    }
  }
}
