package ninebark.deploy.status;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.placement.GroupChoice;
import ninebark.storagenode.placement.HandoffDisks;

/**
 * Estimates how much more data fits into placement groups, by filling them as uploads do. A group
 * is full with its fullest disk, so large drives beside small ones may keep space that nothing can
 * use. Pure.
 */
final class UsableSpace {
  private static final int STEPS_PER_DISK = 500;

  /** A large cluster is filled in coarser steps, because their errors even out over its disks. */
  private static final int MAX_STEPS = 50_000;

  private static final int MIN_STEPS_PER_DISK = 10;

  /** The space of a disk while it is filled. */
  private static final class Space {
    final long capacityBytes;
    long freeBytes;
    long liveBytes;

    Space(long capacityBytes, long freeBytes, long liveBytes) {
      this.liveBytes = liveBytes;
      this.capacityBytes = capacityBytes;
      this.freeBytes = freeBytes;
    }
  }

  /** The disks that are online. The shards of an offline disk go to its handoff disk. */
  private final Map<DiskId, Space> disks = new HashMap<>();

  private UsableSpace(StatusSnapshot snapshot) {
    var tree = snapshot.map().domains().only(place -> snapshot.isReadable(place.disk()));
    for (var place : tree.folders()) {
      var status = snapshot.disk(place.disk()).status();
      long parts = tree.drive(place.disk()).spaceDivisor(place, status.capacityBytes());
      long free = status.state() == DiskState.FULL ? 0 : status.freeBytes();
      disks.put(
          place.disk(),
          new Space(status.capacityBytes() / parts, free / parts, status.liveBytes()));
    }
  }

  /** Returns the bytes of objects that still fit into stripes of a kind, without compression. */
  static long of(StatusSnapshot snapshot, StripeKind kind) {
    var map =
        HandoffDisks.assign(
                snapshot.map(), snapshot::isWritable, disk -> !snapshot.isReadable(disk))
            .orElse(snapshot.map());
    var space = new UsableSpace(snapshot);
    long limit =
        map.draining().isEmpty()
            ? Long.MAX_VALUE
            : roomAfterDrain(space.disks, map.draining(), kind.scheme().n());
    return Math.min(limit, space.fill(map.groups(kind))) * kind.scheme().k();
  }

  /**
   * Returns the same if the offline disks had as much room as the others; empty if that changes
   * nothing.
   */
  static Optional<Long> whenHealthy(StatusSnapshot snapshot, StripeKind kind) {
    var groups = snapshot.map().groups(kind);
    if (!snapshot.map().draining().isEmpty()
        || groups.stream()
            .flatMap(group -> group.disks().stream())
            .allMatch(snapshot::isReadable)) {
      return Optional.empty();
    }
    var withOwnDisks = groups.stream().map(group -> group.withHandoffDisks(Map.of())).toList();
    return Optional.of(new UsableSpace(snapshot).fill(withOwnDisks) * kind.scheme().k());
  }

  /**
   * Returns an upper limit for {@link #fill}, in bytes, for the time when the draining disks have
   * left their groups, and passed on their shards. Each of the largest disks takes only one shard
   * of a stripe, so the others need room for the rest.
   */
  private static long roomAfterDrain(
      Map<DiskId, Space> disks, Set<DiskId> draining, int shardCount) {
    var largestFirst =
        disks.entrySet().stream()
            .filter(disk -> !draining.contains(disk.getKey()))
            .map(disk -> disk.getValue().freeBytes)
            .sorted(Comparator.reverseOrder())
            .toList();
    long rest =
        largestFirst.stream().mapToLong(Long::longValue).sum()
            - draining.stream()
                .filter(disks::containsKey)
                .mapToLong(id -> disks.get(id).liveBytes)
                .sum();
    long room = rest / shardCount;
    for (int count = 1; count < shardCount && largestFirst.size() >= shardCount; count++) {
      rest -= largestFirst.get(count - 1);
      room = Math.min(room, rest / (shardCount - count));
    }
    return Math.max(0, room);
  }

  /** Returns the sum of the shard lengths of all stripes that fit. */
  private long fill(List<PlacementGroup> groups) {
    var open = new ArrayList<>(groups);
    var places = new HashMap<GroupId, Integer>();
    open.forEach(group -> places.put(group.id(), places.size()));
    var random = new SplittableRandom(0);
    int steps =
        Math.clamp(MAX_STEPS / Math.max(1, disks.size()), MIN_STEPS_PER_DISK, STEPS_PER_DISK);
    long step = 1 + groups.stream().mapToLong(this::room).max().orElse(0) / steps;
    long filled = 0;
    while (!open.isEmpty()) {
      var group = GroupChoice.choose(open, this::usage, random);
      long bytes = Math.min(step, room(group));
      spaces(group)
          .forEach(space -> {
            space.freeBytes -= bytes;
            space.liveBytes += bytes;
          });
      filled += bytes;
      if (bytes < step) {
        // The last group takes its place, because a search would make the fill quadratic.
        int place = places.get(group.id());
        places.put(open.getLast().id(), place);
        open.set(place, open.getLast());
        open.removeLast();
      }
    }
    return filled;
  }

  private Stream<Space> spaces(PlacementGroup group) {
    return IntStream.range(0, group.disks().size())
        .mapToObj(shard -> {
          var own = group.disks().get(shard);
          return disks.containsKey(own) ? own : group.handoffDisk(shard).orElse(own);
        })
        .filter(disks::containsKey)
        .map(disks::get);
  }

  private long room(PlacementGroup group) {
    return spaces(group).mapToLong(space -> Math.max(0, space.freeBytes)).min().orElse(0);
  }

  /** Uploads choose by the shards on a disk, whatever else takes its space. */
  private double usage(DiskId disk) {
    var space = disks.get(disk);
    return space == null ? 0 : (double) space.liveBytes / Math.max(1, space.capacityBytes);
  }
}
