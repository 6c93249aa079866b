package ninebark.storagenode.placement;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;

/**
 * Finds stripes that should move to another placement group, so that all disks are equally full.
 * Moving positions alone is too coarse: a disk has only eight, and groups created for new disks are
 * empty.
 *
 * <p>Keeps a model of the disks' contents. The caller adds every stripe once and reports each move.
 * A stripe moves from a group on fuller disks to one on the least used disks. Each move lowers the
 * sum of the squares of the disks' usage; at its minimum, the disks are as equally full as the
 * groups allow. An AZ that is smaller than the others stays fuller.
 *
 * <p>A stripe moves with all its shards, although it is moved for the sake of a few disks. In a
 * cluster, that traffic crosses the network, so stripes move only between groups that differ much,
 * and preferably to a group that has the same AZ at each position. New data evens out the rest.
 *
 * <p>Threads: one.
 */
public final class StripeBalancing {
  /**
   * Groups whose usage differs by less than this share of the average disk's count as equally full.
   */
  private static final double BALANCED_DIFFERENCE = 0.03;

  /** In a cluster, the same holds for this share on each disk of the groups. */
  private static final double BALANCED_DIFFERENCE_PER_DISK = 0.25;

  /** A cluster also leaves differences below this share of the disks' sizes to new data. */
  private static final double NEGLIGIBLE_SHARE_OF_SIZE = 0.05;

  /** In a cluster, groups must differ by so many times what the stripe itself adds to its disks. */
  private static final int MIN_DIFFERENCE_IN_STRIPES = 4;

  /** A move must gain at least this share of the largest possible gain to be worth its traffic. */
  private static final double MIN_GAIN = 0.5;

  /** Groups within this share of the whole range above the emptiest group are targets too. */
  private static final double TARGET_RANGE = 0.25;

  private static final class Disk {
    final double weight;
    final String az;
    double bytes;

    Disk(long weight, String az) {
      this.weight = weight;
      this.az = az;
    }

    double usage() {
      return bytes / weight;
    }
  }

  /** A group with its disks by position. Only a group whose disks all accept writes is a target. */
  private static final class Group {
    final PlacementGroup group;
    final List<Disk> disks;
    final boolean isTarget;
    double bytes;
    List<Group> peers = List.of();

    Group(PlacementGroup group, List<Disk> disks, boolean isTarget) {
      this.group = group;
      this.disks = disks;
      this.isTarget = isTarget;
    }

    /** Returns the total usage of the disks at these positions. */
    double usage(int[] positions) {
      double sum = 0;
      for (int position : positions) {
        sum += disks.get(position).usage();
      }
      return sum;
    }

    /** Returns the part of that usage which shards of this size cause. */
    double usageOf(long shardBytes, int[] positions) {
      return IntStream.of(positions)
          .mapToDouble(at -> (double) shardBytes / disks.get(at).weight)
          .sum();
    }

    /** Returns the number of these positions that another group has in another AZ. */
    int crossings(Group other, int[] positions) {
      int count = 0;
      for (int position : positions) {
        count += disks.get(position).az.equals(other.disks.get(position).az) ? 0 : 1;
      }
      return count;
    }
  }

  private final Map<GroupId, Group> groups = new HashMap<>();
  private final Map<DiskId, Disk> disks = new HashMap<>();
  private final double weight;
  private final boolean isCluster;
  private double bytes;

  /**
   * @param usable disks that accept writes
   */
  public StripeBalancing(ClusterMap map, Predicate<DiskId> usable) {
    isCluster = !map.domains().isSingleServer();
    for (var disk : map.disks()) {
      disks.put(disk.disk(), new Disk(disk.weight(), isCluster ? disk.az() : ""));
    }
    weight = disks.values().stream().mapToDouble(disk -> disk.weight).sum();
    for (var similar : Relocation.similarGroups(map)) {
      var peers =
          similar.stream()
              .map(group ->
                  new Group(
                      group,
                      group.disks().stream().map(disks::get).toList(),
                      group.isStable()
                          && group.disks().stream()
                              .allMatch(
                                  disk -> usable.test(disk) && Relocation.isAssignable(map, disk))))
              .toList();
      peers.forEach(group -> group.peers = peers);
      peers.forEach(group -> groups.put(group.group.id(), group));
    }
  }

  /**
   * Adds stripes of a group that store the same number of data shards.
   *
   * @param shardBytes the bytes of these stripes on each of their disks
   */
  public void add(GroupId id, int dataShardCount, long shardBytes) {
    Optional.ofNullable(groups.get(id)).ifPresent(group -> put(group, dataShardCount, shardBytes));
  }

  public void move(Extent extent, GroupId to) {
    move(extent, to, extent.shardBytes());
  }

  /**
   * @param shardBytes the bytes that move on each disk; a pack leaves its deleted blobs behind
   */
  public void move(Extent extent, GroupId to, long shardBytes) {
    put(groups.get(extent.group()), extent.storedDataShardCount(), -shardBytes);
    put(groups.get(to), extent.storedDataShardCount(), shardBytes);
  }

  private void put(Group group, int dataShardCount, long shardBytes) {
    for (int position : positions(dataShardCount, group.group.scheme())) {
      double change = (double) shardBytes;
      group.disks.get(position).bytes += change;
      group.bytes += change;
      bytes += change;
    }
  }

  /** Returns the positions whose shards are stored. */
  public static int[] positions(Extent extent, Scheme scheme) {
    return positions(extent.storedDataShardCount(), scheme);
  }

  private static int[] positions(int dataShardCount, Scheme scheme) {
    return IntStream.range(0, scheme.n())
        .filter(position -> position < dataShardCount || position >= scheme.k())
        .toArray();
  }

  /** Returns the group that a stripe should move to; empty if it should stay. */
  public Optional<PlacementGroup> betterGroup(Extent extent) {
    var own = groups.get(extent.group());
    if (own == null || !own.isTarget) {
      return Optional.empty();
    }
    var positions = positions(extent, own.group.scheme());
    double least = Double.MAX_VALUE;
    double most = 0;
    for (var peer : own.peers) {
      if (peer.isTarget) {
        double usage = peer.usage(positions);
        least = Math.min(least, usage);
        most = peer.bytes > 0 ? Math.max(most, usage) : most;
      }
    }
    double difference = most - least;
    double average = bytes / weight;
    double balanced =
        isCluster
            ? Math.max(
                Math.max(BALANCED_DIFFERENCE_PER_DISK * average, NEGLIGIBLE_SHARE_OF_SIZE)
                    * positions.length,
                MIN_DIFFERENCE_IN_STRIPES * own.usageOf(extent.shardBytes(), positions))
            : BALANCED_DIFFERENCE * average * positions.length / own.group.scheme().n();
    if (difference <= balanced) {
      return Optional.empty();
    }
    double limit = least + TARGET_RANGE * difference;
    double now = own.usage(positions);
    return own.peers.stream()
        .filter(peer -> peer.isTarget && peer.usage(positions) <= limit)
        .min(
            Comparator.<Group>comparingInt(peer -> peer.crossings(own, positions))
                .thenComparingDouble(peer -> peer.bytes))
        .filter(peer -> now - peer.usage(positions) >= MIN_GAIN * difference)
        .map(peer -> peer.group);
  }
}
