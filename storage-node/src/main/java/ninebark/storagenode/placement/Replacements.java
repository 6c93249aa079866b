package ninebark.storagenode.placement;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.PlacementGroup;

/**
 * Chooses the disks that take the positions of failed ones.
 *
 * <p>Normally a disk is found with which the group is spread over AZs as well as before. If there
 * is none, as after the loss of one of three AZs, the position goes to an AZ that then holds more
 * than its share. The stripes survive failing drives again, and rebalancing spreads them when new
 * disks arrive.
 *
 * <p>The remaining AZs may not have room for all shards of a lost one. So they take a position only
 * if it fits, and the groups that miss the most shards are served first. The same holds for the
 * neighbours of a failed node: what does not fit there goes to other AZs, because full disks would
 * take no new shards either.
 *
 * <p>Threads: one.
 */
final class Replacements {

  /** A disk that could take a position, and the spread of the group with it. */
  private record Target(DiskLocation to, GroupSpread spread, long shardsInAz) {}

  private final ClusterMap map;
  private final SpreadGoals goals;
  private final DiskRoom room;
  private final List<DiskLocation> usable;
  private final Set<DiskId> usableIds = new HashSet<>();
  private final Set<String> lostAzs;

  /** The nodes with several disks, all of which have failed. */
  private final Set<String> lostNodes = new HashSet<>();

  /** The AZs with disks that are offline but not failed, and so may return. */
  private final Set<String> waitingAzs = new HashSet<>();

  private final Map<Scheme, DiskLoads> loads = new HashMap<>();
  private final Map<Scheme, DiskLoads> loadsWithRoom = new HashMap<>();

  private final List<PlacementGroup> groups;

  /**
   * @param groups those of the map, without handoff and previous disks that have failed
   */
  Replacements(ClusterMap map, List<PlacementGroup> groups, Function<DiskId, DiskStatus> status) {
    this.map = map;
    this.groups = new ArrayList<>(groups);
    lostAzs = FailedDisks.lostAzs(map);
    room = new DiskRoom(map, groups, status);
    for (var disk : map.disks()) {
      var now = room.status(disk.disk());
      if (Relocation.isAssignable(map, disk.disk()) && now.state() == DiskState.UP) {
        usableIds.add(disk.disk());
      } else if (Relocation.isAssignable(map, disk.disk()) && !now.state().isSound()) {
        waitingAzs.add(disk.az());
      }
    }
    usable = map.disks().stream().filter(disk -> usableIds.contains(disk.disk())).toList();
    map.disks().stream()
        .collect(Collectors.groupingBy(DiskLocation::node))
        .forEach((node, disks) -> {
          if (disks.size() > 1
              && disks.stream().allMatch(disk -> map.failed().contains(disk.disk()))) {
            lostNodes.add(node);
          }
        });
    goals = lostNodes.isEmpty() ? new SpreadGoals(map) : SpreadGoals.afterLossOfMachines(map);
  }

  /** Returns the groups with as many positions replaced as is possible now. */
  List<PlacementGroup> plan() {
    int[] missing = groups.stream().mapToInt(group -> failedShards(group).size()).toArray();
    for (int level = IntStream.of(missing).max().orElse(0); level > 0; level--) {
      for (int at = 0; at < missing.length; at++) {
        if (missing[at] == level && replaceOne(at)) {
          missing[at]--;
        }
      }
    }
    return groups;
  }

  private List<Integer> failedShards(PlacementGroup group) {
    return IntStream.range(0, group.disks().size())
        .filter(shard -> map.failed().contains(group.disks().get(shard)))
        .boxed()
        .toList();
  }

  private boolean replaceOne(int index) {
    var group = groups.get(index);
    for (int shard : failedShards(group)) {
      // If the new disk of a moving position has failed, the move is reverted.
      var to = group.previousDisk(shard).flatMap(map::location).or(() -> target(group, shard));
      if (to.isPresent()) {
        take(to.get(), group.scheme());
        groups.set(index, group.withReplacement(shard, to.get().disk()));
        return true;
      }
    }
    return false;
  }

  private Optional<DiskLocation> target(PlacementGroup group, int shard) {
    var failed = map.location(group.disks().get(shard)).orElseThrow();
    var az = failed.az();
    var now = GroupSpread.toward(goals.of(group), map, GroupSpread.places(map, group.disks()));
    var disks = loads(group.scheme());
    // A spread that is better than before has no advantage, or few disks would take everything.
    var bySpread =
        Comparator.comparing(
            (Target target) -> target.spread.worst(now), GroupSpread.BY_SURVIVAL.reversed());
    // The position's own handoff disk holds the shards that were written meanwhile.
    var byLoad =
        Comparator.comparing(
                (Target target) -> !group.handoffDisk(shard).equals(Optional.of(target.to.disk())))
            .thenComparing(Target::to, disks.order());
    if (!lostAzs.contains(az)) {
      // The positions of a single disk are spread so widely that the estimate would only hinder.
      var candidates =
          lostNodes.contains(failed.node())
              ? targetsWithRoom(group, shard)
              : targets(group, shard, disks);
      var asGood =
          candidates.stream()
              .filter(target -> !target.spread.isWorseOverAzsThan(now))
              .min(bySpread.thenComparing(byLoad));
      if (asGood.isPresent() || waitingAzs.contains(az)) {
        return asGood.map(Target::to);
      }
    }
    return targetsWithRoom(group, shard).stream()
        .min(bySpread.thenComparingLong(Target::shardsInAz).thenComparing(byLoad))
        .map(Target::to);
  }

  private List<Target> targetsWithRoom(PlacementGroup group, int shard) {
    return targets(group, shard, loadsWithRoom(group.scheme())).stream()
        .filter(target -> hasRoom(target.to, group.scheme()))
        .toList();
  }

  private List<Target> targets(PlacementGroup group, int shard, DiskLoads disks) {
    var others = GroupSpread.places(map, group.disks());
    var failed = others.remove(shard);
    var found = disks.candidates(others, failed.deviceClass()::equals, disk -> !group.uses(disk));
    group
        .handoffDisk(shard)
        .filter(disk -> usableIds.contains(disk) && !group.withoutHandoffDisk(shard).uses(disk))
        .flatMap(map::location)
        .filter(disk -> disk.deviceClass().equals(failed.deviceClass()))
        .ifPresent(found::add);
    var goal = goals.of(group);
    return found.stream()
        .map(to ->
            new Target(
                to,
                GroupSpread.toward(goal, map, GroupSpread.places(map, group, shard, to.disk())),
                others.stream().filter(other -> other.az().equals(to.az())).count()))
        .toList();
  }

  private void take(DiskLocation disk, Scheme scheme) {
    loads(scheme).add(disk, 1);
    Optional.ofNullable(loadsWithRoom.get(scheme)).ifPresent(disks -> disks.add(disk, 1));
    room.promise(disk.disk(), scheme);
    loadsWithRoom.forEach((other, disks) -> {
      if (!hasRoom(disk, other)) {
        disks.exclude(disk);
      }
    });
  }

  private DiskLoads loads(Scheme scheme) {
    return loads.computeIfAbsent(
        scheme, _ -> new DiskLoads(map.domains(), groupsOf(scheme), usable));
  }

  private DiskLoads loadsWithRoom(Scheme scheme) {
    return loadsWithRoom.computeIfAbsent(
        scheme,
        _ ->
            new DiskLoads(
                map.domains(),
                groupsOf(scheme),
                usable.stream().filter(disk -> hasRoom(disk, scheme)).toList()));
  }

  private List<PlacementGroup> groupsOf(Scheme scheme) {
    return groups.stream().filter(group -> group.scheme().equals(scheme)).toList();
  }

  private boolean hasRoom(DiskLocation disk, Scheme scheme) {
    return room.fits(disk.disk(), scheme);
  }
}
