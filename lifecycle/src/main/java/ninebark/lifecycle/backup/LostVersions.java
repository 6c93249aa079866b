package ninebark.lifecycle.backup;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.Query;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.pack.VersionExtents;
import ninebark.metadata.snapshot.LostSnapshotFiles;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.UnreadableException;
import ninebark.storagenode.placement.ShardVerification;
import ninebark.storagenode.units.Amounts;

/**
 * The versions that a recovered index still has, although their disks were given up.
 *
 * @param groups the placement groups in which some stripes may have too few shards left
 * @param brokenGroups those in which even a complete stripe has too few
 */
record LostVersions(RestoreTarget target, Set<GroupId> groups, Set<GroupId> brokenGroups) {

  /** Returns empty unless the index was just recovered, and too many disks have failed. */
  static Optional<LostVersions> of(RestoreTarget target) throws IOException {
    if (!new RestoreHold(target.index()).state().covers(RestoreHold.Scope.DISKS)) {
      return Optional.empty();
    }
    return target
        .index()
        .query(new Query.ReadClusterMap())
        .map(map ->
            new LostVersions(
                target,
                select(map, group -> isAtRisk(map, group)),
                select(map, group -> isBroken(map, group))))
        .filter(lost -> !lost.groups.isEmpty());
  }

  private static Set<GroupId> select(ClusterMap map, Predicate<PlacementGroup> condition) {
    return map.groups().stream()
        .filter(condition)
        .map(PlacementGroup::id)
        .collect(Collectors.toSet());
  }

  private static boolean isBroken(ClusterMap map, PlacementGroup group) {
    return !map.failed().isEmpty()
        && ShardVerification.remainingRedundancy(group, map.failed()::contains) < 0;
  }

  /** A stripe that was written while disks were offline may have only one spare shard. */
  private static boolean isAtRisk(ClusterMap map, PlacementGroup group) {
    return isBroken(map, group)
        || map.failed().stream().filter(group::uses).count()
            >= Math.clamp(group.scheme().m(), 1, 2);
  }

  /** Names each version that cannot be read. Only the stripes in these groups are tried. */
  void report(Transcript transcript) throws IOException {
    var index = target.index();
    // Otherwise the next snapshots would reuse tables that are lost.
    LostSnapshotFiles.deleteRetiring(index, extent -> brokenGroups.contains(extent.group()));
    long earlierCount = transcript.problemCount();
    for (var bucket : AllBuckets.byId(index::query)) {
      if (bucket.name().equals(SnapshotNames.BUCKET)) {
        continue;
      }
      transcript.setProgress("looking for lost data in the bucket " + bucket.name());
      var lastNamed = new AtomicReference<Query.VersionName>();
      VersionExtents.forEach(
          index,
          bucket.id(),
          (version, _, row) -> {
            if (!version.equals(lastNamed.get()) && isLost(row.extents())) {
              lastNamed.set(version);
              transcript.problem(
                  "%s/%s (version %s): is LOST with the missing disks"
                      .formatted(bucket.name(), version.key(), version.id().text()));
            }
          });
    }
    long count = transcript.problemCount() - earlierCount;
    transcript.note(
        count == 0
            ? "No version in the index has lost its data."
            : "The data of %s is lost. Delete these versions, or upload them again."
                .formatted(Amounts.count(count, "version")));
  }

  private boolean isLost(List<Extent> extents) throws IOException {
    try {
      for (var extent : extents) {
        if (!(extent.location() instanceof Extent.Remote) && groups.contains(extent.group())) {
          long _ = target.stripes().storedCrc32c(extent);
        }
      }
      return false;
    } catch (UnreadableException _) {
      return true;
    }
  }
}
