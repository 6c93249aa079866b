package ninebark.deploy.status;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.erasure.ShardSet;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.placement.FailedDisks;
import ninebark.storagenode.placement.HandoffDisks;
import ninebark.storagenode.placement.ShardVerification;
import ninebark.storagenode.placement.StripeSpread;

/**
 * The failures that the placement groups of one kind tolerate in their current state. Offline
 * disks, unverified positions and shards that wait for repair count as missing. Pure.
 *
 * <p>The cluster map does not name stripes, so what may fail is calculated as if one stripe had
 * every loss that the map allows. The {@linkplain Finding.Level level of a finding} counts only
 * losses that are known to meet in one stripe.
 *
 * @param completeCount groups that have all their disks and miss no shard
 * @param remainingRedundancy disks that may still fail before the weakest stripe cannot be read;
 *     negative if it cannot be read now
 * @param evidentRedundancy the same if only known losses count
 * @param remainingDrives the remaining redundancy in physical drives, which is the number that
 *     operators see
 * @param usualDrives the physical drives that may fail while no shard is missing
 * @param acceptsWrites true if at least one group has enough disks for a write
 * @param azs the consequences of each AZ's failure
 */
record GroupTolerance(
    StripeKind kind,
    int groupCount,
    int completeCount,
    int remainingRedundancy,
    int evidentRedundancy,
    int remainingDrives,
    int usualDrives,
    boolean acceptsWrites,
    List<AzFailure> azs) {
  /**
   * The state after the failure of one AZ.
   *
   * @param isReadable true if all stripes are verified to survive it
   * @param isFatal true if known losses leave some stripes too few shards
   */
  record AzFailure(String az, boolean isReadable, boolean isFatal, boolean acceptsWrites) {}

  /**
   * @param takesUploads false if only old data is moved to these groups, which can wait
   */
  static GroupTolerance of(StripeKind kind, boolean takesUploads, StatusSnapshot snapshot) {
    var groups = snapshot.map().groups(kind);
    var azs = new TreeSet<String>();
    snapshot.map().disks().forEach(place -> azs.add(place.az()));
    int now = groups.stream().mapToInt(group -> remaining(group, snapshot)).min().orElse(0);
    int evident = groups.stream().mapToInt(group -> evident(group, snapshot)).min().orElse(0);
    // The failure of an AZ changes only the groups that use it.
    var needed = new HashSet<String>();
    var fatal = new HashSet<String>();
    for (var group : groups) {
      var places = disksOf(group).flatMap(disk -> snapshot.map().location(disk).stream());
      for (var az : places.map(DiskLocation::az).distinct().toList()) {
        if (remainingWithout(az, group, snapshot) < 0) {
          needed.add(az);
          if (lostPositions(group, snapshot, Optional.of(az)).size() > kind.scheme().m()) {
            fatal.add(az);
          }
        }
      }
    }
    var failures = new ArrayList<AzFailure>();
    for (var az : azs) {
      failures.add(
          new AzFailure(
              az,
              now >= 0 && !needed.contains(az),
              evident < 0 || fatal.contains(az),
              !takesUploads || acceptsWrites(kind, snapshot, Optional.of(az))));
    }
    int complete = 0;
    for (var group : groups) {
      if (isComplete(group, snapshot)) {
        complete++;
      }
    }
    var tree = snapshot.map().domains();
    int drives = now;
    int usualDrives = kind.scheme().m();
    for (var group : tree.hasSharedDrives() ? groups : List.<PlacementGroup>of()) {
      usualDrives = Math.min(usualDrives, StripeSpread.complete(group, tree).survivedDrives());
      for (var spread :
          StripeSpread.weakest(
              withQueuedRepairs(group, snapshot), tree, disk -> !snapshot.disk(disk).isIntact())) {
        drives = Math.min(drives, spread.survivedDrives());
      }
    }
    for (var spread : StripeSpread.retiring(snapshot.map(), _ -> false)) {
      drives = Math.min(drives, spread.survivedDrives());
    }
    return new GroupTolerance(
        kind,
        groups.size(),
        complete,
        evident < 0 ? now : Math.max(0, now),
        evident,
        evident < 0 ? drives : Math.max(0, drives),
        usualDrives,
        !takesUploads || acceptsWrites(kind, snapshot, Optional.empty()),
        failures);
  }

  private static boolean isComplete(PlacementGroup group, StatusSnapshot snapshot) {
    return group.missing().isEmpty()
        && !snapshot.work().missing().containsKey(group.id())
        && disksOf(group).allMatch(disk -> snapshot.disk(disk).isIntact());
  }

  private static Stream<DiskId> disksOf(PlacementGroup group) {
    return group.isStable()
        ? group.disks().stream()
        : IntStream.range(0, group.disks().size()).mapToObj(group::disksOf).flatMap(List::stream);
  }

  /** Repairs that this process has queued count at once, before the cluster map contains them. */
  static PlacementGroup withQueuedRepairs(PlacementGroup group, StatusSnapshot snapshot) {
    var missing = group.missing();
    for (var shards : snapshot.work().missing().getOrDefault(group.id(), Set.of())) {
      missing = missing.withGap(shards);
    }
    return group.withMissing(missing);
  }

  private static int remaining(PlacementGroup group, StatusSnapshot snapshot) {
    return ShardVerification.remainingRedundancy(
        withQueuedRepairs(group, snapshot), disk -> !snapshot.disk(disk).isIntact());
  }

  /** Unlike a gap in the cluster map, a queued repair describes one real stripe. */
  private static int evident(PlacementGroup group, StatusSnapshot snapshot) {
    var lost = lostPositions(group, snapshot, Optional.empty());
    return snapshot.work().missing().getOrDefault(group.id(), Set.of()).stream()
        .mapToInt(shards -> group.scheme().m() - lost.plus(shards).size())
        .reduce(ShardVerification.remainingRedundancy(group, lost), Math::min);
  }

  /** See {@link FailedDisks#isEndangered}. */
  static boolean isEndangered(
      PlacementGroup group, StatusSnapshot snapshot, Predicate<DiskId> isInMaintenance) {
    var lost = lostPositions(group, snapshot, Optional.empty());
    return Stream.concat(
            Stream.of(lost),
            snapshot.work().missing().getOrDefault(group.id(), Set.of()).stream().map(lost::plus))
        .anyMatch(shards -> FailedDisks.isEndangered(group, shards, isInMaintenance));
  }

  /**
   * Returns the positions that old stripes lack, because their disks are gone or being rebuilt. It
   * leaves out handoff disks and gaps, because uploads are shortened to survive those losses.
   */
  private static ShardSet lostPositions(
      PlacementGroup group, StatusSnapshot snapshot, Optional<String> failedAz) {
    Predicate<DiskId> isLost = disk -> snapshot.isLost(disk) || isIn(failedAz, disk, snapshot);
    var lost = group.missing().unverifiedShards();
    for (int shard = 0; shard < group.disks().size(); shard++) {
      if (isLost.test(group.disks().get(shard))
          || group.previousDisk(shard).filter(isLost).isPresent()) {
        lost = lost.with(shard);
      }
    }
    return lost;
  }

  private static int remainingWithout(String az, PlacementGroup group, StatusSnapshot snapshot) {
    return ShardVerification.guaranteedRedundancy(
        withQueuedRepairs(group, snapshot),
        disk -> !snapshot.disk(disk).isIntact() || isIn(Optional.of(az), disk, snapshot));
  }

  private static boolean isIn(Optional<String> az, DiskId disk, StatusSnapshot snapshot) {
    return az.isPresent() && snapshot.map().location(disk).map(DiskLocation::az).equals(az);
  }

  /** Handoff disks take the place of offline disks. */
  private static boolean acceptsWrites(
      StripeKind kind, StatusSnapshot snapshot, Optional<String> failedAz) {
    Predicate<DiskId> usable = disk -> snapshot.isWritable(disk) && !isIn(failedAz, disk, snapshot);
    Predicate<DiskId> offline =
        disk -> isIn(failedAz, disk, snapshot) || !snapshot.isReadable(disk);
    return HandoffDisks.acceptStripes(snapshot.map(), kind, usable, offline);
  }
}
