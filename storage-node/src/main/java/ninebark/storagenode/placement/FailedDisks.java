package ninebark.storagenode.placement;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import ninebark.erasure.ShardSet;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.placement.Relocation.Result;

/**
 * Replaces failed disks: other disks take their positions at once, and repair reconstructs the
 * shards there. Pure.
 *
 * <p>A failed disk that returns has no positions. Its shards count as unneeded, and the consistency
 * check decides about each of them.
 */
public final class FailedDisks {
  /** The longest grace period of a disk whose device returns errors. */
  private static final Duration BROKEN_GRACE = Duration.ofMinutes(1);

  private FailedDisks() {}

  public static Result markFailed(ClusterMap map, Collection<DiskId> disks) {
    for (var disk : disks) {
      if (map.location(disk).isEmpty()) {
        return Relocation.unknownDisk(disk);
      }
    }
    var failed = new LinkedHashSet<>(map.failed());
    return failed.addAll(disks)
        ? Relocation.checked(
            map, map.next(map.disks(), map.groups(), map.draining(), map.balancing(), failed))
        : new Result.Refused("disk " + disks.iterator().next() + " is already marked failed");
  }

  /**
   * Marks failed disks as available again, so that they can take positions. Positions that they
   * still have are unverified, because nothing was written to them meanwhile.
   */
  public static Result markRecovered(ClusterMap map, Collection<DiskId> disks) {
    var failed = new LinkedHashSet<>(map.failed());
    if (!failed.removeAll(disks)) {
      return new Result.Refused("none of these disks is marked failed");
    }
    var groups = ShardVerification.unverified(map.groups(), disks);
    return Relocation.checked(map, map.next(map.disks(), groups, map.draining(), true, failed));
  }

  /**
   * Returns how long a disk may be offline before it counts as failed. A device that returns errors
   * does not come back as one that was unplugged or rebooted does.
   */
  public static Duration gracePeriod(Optional<DiskFault> fault, Duration configured) {
    boolean isBroken = fault.filter(DiskFault.IO_ERROR::equals).isPresent();
    return isBroken && configured.compareTo(BROKEN_GRACE) > 0 ? BROKEN_GRACE : configured;
  }

  /**
   * Returns the disks to be marked failed: those offline for longer than their grace period, unless
   * they are {@link #awaited}.
   *
   * @param offline how long each offline disk has been offline
   * @param eventPercent if more than this percentage of all disks is offline, the disks themselves
   *     have not failed
   */
  public static Set<DiskId> overdue(
      ClusterMap map,
      Map<DiskId, Duration> offline,
      Function<DiskId, Duration> gracePeriod,
      int eventPercent) {
    var newlyOffline = new HashSet<>(offline.keySet());
    newlyOffline.removeAll(map.failed());
    newlyOffline.removeAll(awaited(map, newlyOffline, eventPercent));
    return newlyOffline.stream()
        .filter(disk -> offline.get(disk).compareTo(gracePeriod.apply(disk)) >= 0)
        .collect(Collectors.toSet());
  }

  /**
   * Returns the offline disks that only an operator may give up, however long they are away. Those
   * are all of them if so many are offline that the network is the likely cause.
   *
   * <p>The disks of a single node do not count as such an event, however few nodes there are. But a
   * node is awaited if it is all that runs of a {@linkplain #isNeeded needed} AZ. Otherwise a
   * machine that is off for twenty minutes would leave the data unable to survive the loss of
   * another machine for days, until everything is moved back.
   *
   * @param offline disks that are offline and not marked failed
   */
  public static Set<DiskId> awaited(ClusterMap map, Set<DiskId> offline, int eventPercent) {
    if (offline.size() < 2) {
      return Set.of();
    }
    var awaited = new HashSet<DiskId>();
    map.disks().stream()
        .filter(disk -> !map.failed().contains(disk.disk()))
        .collect(Collectors.groupingBy(DiskLocation::az))
        .forEach((az, disks) -> {
          if (disks.size() > 1
              && disks.stream().allMatch(disk -> offline.contains(disk.disk()))
              && disks.stream().map(DiskLocation::node).distinct().count() == 1
              && isNeeded(map, az)) {
            disks.forEach(disk -> awaited.add(disk.disk()));
          }
        });
    var others = new HashSet<>(offline);
    others.removeAll(awaited);
    return mayReturnTogether(map, others, eventPercent) ? Set.copyOf(offline) : awaited;
  }

  /**
   * Returns true if a fault outside a maintenance has used up the redundancy of a stripe. A
   * maintenance that uses it up alone is a risk that its operator has accepted.
   *
   * @param lost the positions that the stripe lacks
   */
  public static boolean isEndangered(
      PlacementGroup group, ShardSet lost, Predicate<DiskId> isInMaintenance) {
    return lost.size() >= group.scheme().m()
        && lost.stream()
            .anyMatch(shard -> group.disksOf(shard).stream().noneMatch(isInMaintenance));
  }

  /**
   * Returns true if a disk in maintenance must be treated like any other offline disk, because it
   * has shards of a group that is {@linkplain #isEndangered endangered}.
   */
  public static boolean isNeededNow(
      ClusterMap map, DiskId disk, Set<DiskId> offline, Predicate<DiskId> isInMaintenance) {
    for (var group : map.groupsUsing(disk)) {
      var lost = group.missing().unverifiedShards();
      for (int shard = 0; shard < group.disks().size(); shard++) {
        lost = offline.contains(group.disks().get(shard)) ? lost.with(shard) : lost;
      }
      if (isEndangered(group, lost, isInMaintenance)) {
        return true;
      }
    }
    return false;
  }

  /** Returns true if some scheme cannot survive the loss of an AZ on the other AZs alone. */
  public static boolean isNeeded(ClusterMap map, String az) {
    Map<String, Integer> others = new HashMap<>();
    for (var disk : map.disks()) {
      if (!disk.az().equals(az) && Relocation.isAssignable(map, disk.disk())) {
        others.merge(disk.az(), 1, Integer::sum);
      }
    }
    return map.groups().stream()
        .map(PlacementGroup::scheme)
        .distinct()
        .anyMatch(scheme ->
            others.values().stream().mapToInt(disks -> Math.min(disks, scheme.m())).sum()
                < scheme.n());
  }

  /** Returns the AZs all of whose disks are marked failed, in the order of their names. */
  public static Set<String> lostAzs(ClusterMap map) {
    var lost = new TreeSet<String>();
    map.failed().forEach(disk -> map.location(disk).ifPresent(place -> lost.add(place.az())));
    map.disks().stream()
        .filter(disk -> !map.failed().contains(disk.disk()))
        .forEach(disk -> lost.remove(disk.az()));
    return lost;
  }

  /** Returns true if offline disks have more likely a common cause than a fault of their own. */
  public static boolean mayReturnTogether(ClusterMap map, Set<DiskId> offline, int eventPercent) {
    long nodes =
        map.disks().stream()
            .filter(location -> offline.contains(location.disk()))
            .map(DiskLocation::node)
            .distinct()
            .count();
    return nodes > 1 && offline.size() * 100L > (long) eventPercent * map.disks().size();
  }

  /**
   * Returns the map in which other disks take the positions of failed ones, as {@link Replacements}
   * chooses them. Empty if nothing can be changed now.
   */
  public static Optional<ClusterMap> replaceFailed(
      ClusterMap map, Function<DiskId, DiskStatus> status) {
    if (map.failed().stream().allMatch(disk -> map.groupsUsing(disk).isEmpty())) {
      return Optional.empty();
    }
    var groups = map.groups().stream().map(group -> withoutFailed(group, map.failed())).toList();
    var after = new Replacements(map, groups, status).plan();
    return after.equals(map.groups()) ? Optional.empty() : Optional.of(map.withGroups(after));
  }

  /**
   * Returns those of some disks whose data other disks would take over if they all failed now. With
   * as many disks as shards, that is none.
   */
  public static Set<DiskId> replaceable(
      ClusterMap map, Collection<DiskId> disks, Function<DiskId, DiskStatus> status) {
    if (disks.isEmpty()) {
      return Set.of();
    }
    var failed = new HashSet<>(map.failed());
    failed.addAll(disks);
    var marked = map.next(map.disks(), map.groups(), map.draining(), map.balancing(), failed);
    var after = replaceFailed(marked, status).orElse(marked);
    return disks.stream()
        .filter(disk -> after.groupsUsing(disk).isEmpty())
        .collect(Collectors.toSet());
  }

  /**
   * Returns the group without handoff and previous disks that have failed. The shards they held may
   * be missing, so their positions become unverified.
   */
  private static PlacementGroup withoutFailed(PlacementGroup group, Set<DiskId> failed) {
    var unverified = ShardSet.EMPTY;
    for (int shard = 0; shard < group.disks().size(); shard++) {
      var others = group.disksOf(shard).subList(1, group.disksOf(shard).size());
      if (others.stream().anyMatch(failed::contains)) {
        unverified = unverified.with(shard);
      }
    }
    var handoffDisks = new TreeMap<>(group.handoffDisks());
    handoffDisks.values().removeAll(failed);
    var left =
        group
            .withHandoffDisks(handoffDisks)
            .withMissing(group.missing().withUnverified(unverified));
    return group.moving().filter(move -> failed.contains(move.from())).isPresent()
        ? left.withoutMove()
        : left;
  }
}
