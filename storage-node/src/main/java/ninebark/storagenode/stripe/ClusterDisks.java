package ninebark.storagenode.stripe;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.KnownClusterMap;
import ninebark.storagenode.Packs;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.placement.GroupChoice;
import ninebark.storagenode.placement.WriteSafety;

/**
 * The placement groups of the current cluster map and their disks, with the disks' recent health
 * and usage.
 *
 * <p>Threads: safe for any number.
 */
final class ClusterDisks {
  /** Disks are short of space if less than this part of their total size is free. */
  private static final int SHORTAGE_DIVISOR = 10;

  /** The size of a {@link #sample}, and the number of successive stripes that get the same one. */
  private static final int SAMPLE_SIZE = 64;

  /** Fewer samples would save too little. */
  private static final int MIN_SAMPLE_COUNT = 4;

  private final KnownClusterMap map;
  private final Function<DiskId, Optional<ShardDisk>> disks;
  private final DiskUsage usage;
  final DiskHealth health;
  private final AtomicLong stripeCount = new AtomicLong();
  private volatile StrongGroups strong = new StrongGroups(-1, Set.of());

  private record StrongGroups(long epoch, Set<GroupId> ids) {}

  ClusterDisks(
      StripeConfig.Internal config,
      KnownClusterMap map,
      Function<DiskId, Optional<ShardDisk>> disks,
      Consumer<Boolean> onStall) {
    this.map = map;
    this.disks = disks;
    usage = new DiskUsage(disks);
    health = new DiskHealth(config, map, disks, onStall);
  }

  Optional<ShardDisk> disk(DiskId id) {
    return disks.apply(id);
  }

  List<PlacementGroup> groups(StripeKind kind) {
    return map.get().groups(kind);
  }

  List<PlacementGroup> groups(Packs.Target target) {
    return target.groups().stream().map(map.get()::group).flatMap(Optional::stream).toList();
  }

  Optional<PlacementGroup> find(GroupId id) {
    return map.get().group(id);
  }

  /** Returns true in a cluster, where most disks are in other machines. */
  boolean areRemote() {
    return !map.get().domains().isSingleServer();
  }

  /** Returns true if the online disks of these groups, taken together, have little free space. */
  boolean areShortOfSpace(List<PlacementGroup> groups) {
    var statuses =
        groups.stream()
            .flatMap(group -> group.disks().stream())
            .distinct()
            .flatMap(id -> disk(id).stream())
            .map(ShardDisk::status)
            .toList();
    return statuses.stream().mapToLong(DiskStatus::freeBytes).sum()
        < statuses.stream().mapToLong(DiskStatus::capacityBytes).sum() / SHORTAGE_DIVISOR;
  }

  boolean wasRemoved(GroupId id) {
    return map.get().wasRemoved(id);
  }

  PlacementGroup group(GroupId id) throws IOException {
    var current = map.get();
    return current
        .group(id)
        .orElseThrow(
            () -> new IOException(id + " is not in the cluster map of epoch " + current.epoch()));
  }

  /**
   * Returns the written shards for which the cluster map no longer looks on their disks, by
   * position. A stripe that has any must not be acknowledged.
   *
   * <p>A move takes new shards away from its old disk long before it ends, so the known map is
   * recent enough for that. But a handoff disk is used until the moment at which it is released,
   * for example by a gateway behind a broken link, so the index is asked about those.
   *
   * @param planned the group as it was when the disks were chosen
   * @param written the disk of each durable shard, by position
   * @throws IOException if the index does not respond
   */
  Map<Integer, DiskId> misplaced(PlacementGroup planned, Map<Integer, DiskId> written)
      throws IOException {
    boolean usesHandoffDisk =
        written.entrySet().stream()
            .anyMatch(shard -> !shard.getValue().equals(planned.disks().get(shard.getKey())));
    // The index itself refuses the stripes of a group that was removed.
    var now = (usesHandoffDisk ? map.refresh() : map.get()).group(planned.id()).orElse(planned);
    var misplaced = new HashMap<>(written);
    misplaced.entrySet().removeIf(shard -> now.disksOf(shard.getKey()).contains(shard.getValue()));
    return misplaced;
  }

  /** Returns one of these groups, more often one on less used disks. */
  PlacementGroup choose(List<PlacementGroup> groups, RandomGenerator random) {
    return GroupChoice.choose(groups, usage::of, random);
  }

  /** Returns true if the disk is online and should get reads. */
  boolean isHealthy(DiskId id) {
    return disk(id).isPresent() && !health.isAvoided(id);
  }

  /** Returns true if the disk accepts new shards, although it may be slow. */
  boolean takesWrites(DiskId id) {
    return hasState(id, DiskState.UP) && !health.hasFailed(id);
  }

  /** Returns the same, optionally also for a full disk. */
  boolean takesWrites(DiskId id, boolean mayBeFull) {
    return takesWrites(id) || (mayBeFull && hasState(id, DiskState.FULL) && !health.hasFailed(id));
  }

  /** See {@link WriteSafety#takesPack}. */
  boolean takesPack(PlacementGroup group, boolean mayBeFull) {
    Predicate<DiskId> accepts = disk -> takesWrites(disk, mayBeFull) && !health.isSlow(disk);
    return group.disks().stream().allMatch(accepts) || safety(group).takesPack(accepts);
  }

  /**
   * See {@link WriteSafety#isSafe}. A stripe that has each shard on a disk of its own is as safe as
   * its group.
   */
  boolean isSafe(PlacementGroup group, List<Optional<DiskId>> holders) {
    return (group.handoffDisks().isEmpty() && !holders.contains(Optional.empty()))
        || safety(group).isSafe(holders);
  }

  /** Counts a new stripe, and returns its number for {@link #sample}. */
  long nextStripeNumber() {
    return stripeCount.getAndIncrement();
  }

  /**
   * Returns a few of the many groups of a large cluster, which survive the loss of a machine; none
   * if the groups are few anyway. The samples take turns, so all groups are used equally. Stripes
   * that are written at the same time get the same sample, so that they can share a batch.
   */
  List<PlacementGroup> sample(List<PlacementGroup> groups, long stripeNumber) {
    int count = groups.size() / SAMPLE_SIZE;
    if (count < MIN_SAMPLE_COUNT) {
      return List.of();
    }
    var ids = strongGroups();
    return IntStream.iterate(
            (int) (stripeNumber / SAMPLE_SIZE % count), at -> at < groups.size(), at -> at + count)
        .mapToObj(groups::get)
        .filter(group -> ids.contains(group.id()))
        .toList();
  }

  /** Returns those of the groups that survive the loss of a machine, or all if none does. */
  List<PlacementGroup> strongest(List<PlacementGroup> groups) {
    var ids = strongGroups();
    var found = groups.stream().filter(group -> ids.contains(group.id())).toList();
    return found.isEmpty() ? groups : found;
  }

  private Set<GroupId> strongGroups() {
    var now = map.get();
    if (strong.epoch != now.epoch()) {
      strong =
          new StrongGroups(
              now.epoch(),
              now.groups().stream()
                  .filter(group -> new WriteSafety(now, group).survivesMachine())
                  .map(PlacementGroup::id)
                  .collect(Collectors.toSet()));
    }
    return strong.ids;
  }

  WriteSafety safety(PlacementGroup group) {
    return new WriteSafety(map.get(), group);
  }

  boolean hasState(DiskId id, DiskState state) {
    return disk(id).filter(disk -> disk.state() == state).isPresent();
  }
}
