package ninebark.storagenode.placement;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.PlacementGroup;

/**
 * The number of positions on each disk while a change is planned, with the disks that may take more
 * in the order of their load.
 *
 * <p>Two unused drives of the same node are equally good for the fault tolerance of a group, and so
 * are two nodes of a rack that hold none of its shards. So a planner needs to examine only a few
 * {@link #candidates} of each rack, however many disks the cluster has.
 *
 * <p>Threads: one.
 */
final class DiskLoads {
  /** The disks of one device class in one rack, or in all machines of an AZ that name no rack. */
  private record Pool(Optional<String> deviceClass, String az, String rack) {
    static Pool of(DiskLocation disk) {
      return new Pool(
          disk.deviceClass(), disk.az(), disk.rack().equals(disk.node()) ? "" : disk.rack());
    }
  }

  /** With fewer groups, uploads have too little choice to fill a disk that lacks a position. */
  private static final int MANY_GROUPS = 32;

  /**
   * The part of a position that does not count as load. A small store rounds each disk's share to
   * the nearest position. A large one rounds it down, because a group is full with its fullest
   * disk.
   */
  private final double rounding;

  private final FailureDomains domains;
  private final Map<DiskId, Integer> positions = new HashMap<>();
  private final Map<Pool, TreeSet<DiskLocation>> targets = new LinkedHashMap<>();
  private final Comparator<DiskLocation> order =
      Comparator.comparingDouble(this::cost).thenComparing(disk -> disk.disk().value());

  /**
   * @param groups the groups whose positions count as load
   * @param targets the disks that may take further positions
   */
  DiskLoads(FailureDomains domains, Collection<PlacementGroup> groups, List<DiskLocation> targets) {
    this.domains = domains;
    rounding = groups.size() < MANY_GROUPS ? 0.5 : 0;
    for (var group : groups) {
      group.disks().forEach(disk -> positions.merge(disk, 1, Integer::sum));
    }
    for (var disk : targets) {
      this.targets.computeIfAbsent(Pool.of(disk), _ -> new TreeSet<>(order)).add(disk);
    }
  }

  /** Returns the order in which the least loaded disk for its weight comes first. */
  Comparator<DiskLocation> order() {
    return order;
  }

  /** Returns the load of a disk with one more position. */
  double cost(DiskLocation disk) {
    return (positions.getOrDefault(disk.disk(), 0) + 1 - rounding) / disk.weight();
  }

  /** Returns the load of a disk now. A move pays if the cost of its target is lower. */
  double relief(DiskLocation disk) {
    return (positions.getOrDefault(disk.disk(), 0) - rounding) / disk.weight();
  }

  /** Returns the lowest cost of a disk that may take a position. */
  double leastCost() {
    return targets.values().stream()
        .filter(pool -> !pool.isEmpty())
        .mapToDouble(pool -> cost(pool.first()))
        .min()
        .orElse(Double.POSITIVE_INFINITY);
  }

  /** Changes the number of a disk's positions. */
  void add(DiskLocation disk, int change) {
    // The order depends on the load, so the disk must be out of its set while the load changes.
    boolean isTarget = exclude(disk);
    positions.merge(disk.disk(), change, Integer::sum);
    if (isTarget) {
      targets.get(Pool.of(disk)).add(disk);
    }
  }

  /** Offers a disk no more. Returns false if it was not offered. */
  boolean exclude(DiskLocation disk) {
    var pool = targets.get(Pool.of(disk));
    return pool != null && pool.remove(disk);
  }

  /**
   * Returns the disks among which the best one for a further shard of a group is. For each rack and
   * device class, those are the least loaded disk on a node without shards of the group, and the
   * less loaded disks on the other nodes.
   *
   * @param holders the disks that hold the other shards
   * @param deviceClasses selects the device classes that may be used
   * @param allowed may refuse single disks, such as the holders
   */
  List<DiskLocation> candidates(
      List<DiskLocation> holders,
      Predicate<Optional<String>> deviceClasses,
      Predicate<DiskId> allowed) {
    var usedNodes = new HashSet<String>();
    var usedDrives = new HashSet<String>();
    for (var holder : holders) {
      usedNodes.add(holder.node());
      usedDrives.add(domains.driveName(holder));
    }
    var found = new ArrayList<DiskLocation>();
    for (var pool : targets.entrySet()) {
      if (!deviceClasses.test(pool.getKey().deviceClass)) {
        continue;
      }
      var offeredNodes = new HashSet<String>();
      for (var disk : pool.getValue()) {
        if (!offeredNodes.contains(disk.node()) && allowed.test(disk.disk())) {
          found.add(disk);
          if (usedDrives.contains(domains.driveName(disk))
              && (holders.contains(disk) || domains.machine(disk.disk()).drives().size() > 1)) {
            // A more loaded disk of this node may spread the group better.
            continue;
          }
          if (!usedNodes.contains(disk.node())) {
            break;
          }
          offeredNodes.add(disk.node());
        }
      }
    }
    return found;
  }
}
