package ninebark.deploy.durability;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongToDoubleFunction;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.plan.ClusterPlan;
import ninebark.erasure.durability.Nines;
import ninebark.scrubber.state.FailureStatistics;
import ninebark.scrubber.state.MeasuredRebuild;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.planner.MissingTime;

/**
 * The durability that a planned store would report while it is healthy, its background work is on
 * time, and it has measured no failures yet.
 *
 * @param nines per object and year, against failing drives, if the root key has a backup
 * @param withAzLoss the same if AZs can be destroyed too; empty for a single server
 * @param goal the nines that the configuration demands
 * @param needsSecondSite true if nothing else can raise the nines with AZ loss
 * @param lossesPerYear returns how often a store with so many stripes loses any of them
 */
public record PlannedDurability(
    Nines nines,
    Optional<Nines> withAzLoss,
    double goal,
    boolean needsSecondSite,
    LongToDoubleFunction lossesPerYear) {
  /**
   * The index of a single server with its mirrors, and that of a cluster, lie on so many drives.
   */
  private static final int INDEX_COPIES = 3;

  /**
   * The state of each drive.
   *
   * @param bytes the shards that it holds
   * @param rebuildBytesPerSecond the rate at which they are rebuilt
   */
  public record Drives(
      DeviceClass deviceClass, long bytes, long freeBytes, double rebuildBytesPerSecond) {}

  /**
   * Returns the durability if each drive takes as long to rebuild as the largest does when full.
   */
  public static PlannedDurability ofFullDrives(
      ClusterPlan.Standard standard, NinebarkConfig config) {
    return ofFullDrives(standard, config, MissingTime.FULL_SHARD_BYTES);
  }

  /** Returns the same for shards of this mean length. */
  public static PlannedDurability ofFullDrives(
      ClusterPlan.Standard standard, NinebarkConfig config, double shardBytes) {
    var tree = standard.map().domains();
    var largest =
        Collections.max(
            tree.drives(), Comparator.comparingLong(FailureDomains.PhysicalDrive::capacityBytes));
    var kind = largest.folders().getFirst().drive().deviceClass();
    double rate =
        MissingTime.assumedBytesPerSecond(kind) * MissingTime.shareOfRate(kind, shardBytes);
    return of(
        standard,
        config,
        new Drives(kind, largest.capacityBytes(), 0, rate),
        !tree.isSingleServer());
  }

  public static PlannedDurability of(
      ClusterPlan.Standard standard, NinebarkConfig config, Drives drives, boolean hasAzs) {
    var map = standard.map();
    long largestBytes =
        map.disks().stream().mapToLong(disk -> disk.drive().capacityBytes()).max().orElse(0);
    var disks = new ArrayList<Rebuilds.Disk>();
    for (var disk : map.disks()) {
      // The figures describe the largest drive, and a smaller drive has less room for its data.
      double share = largestBytes == 0 ? 1 : (double) disk.drive().capacityBytes() / largestBytes;
      disks.add(
          new Rebuilds.Disk(
              disk.deviceClass(),
              drives.deviceClass,
              (long) (share * drives.bytes),
              (long) (share * drives.freeBytes)));
    }
    var rebuild =
        new MeasuredRebuild(
            drives.deviceClass, (long) drives.rebuildBytesPerSecond, Duration.ofSeconds(1));
    var snapshot =
        new LiveClaims.Snapshot(
            map,
            FailureStatistics.none(Instant.EPOCH),
            new Rebuilds(disks, Map.of(drives.deviceClass, rebuild)),
            config.failureDetectionTime(),
            config.scrub().interval(drives.deviceClass),
            Map.of(),
            _ -> false,
            Math.min(
                INDEX_COPIES,
                hasAzs
                    ? (int) map.disks().stream().map(DiskLocation::node).distinct().count()
                    : disks.size()),
            config.snapshots().interval(),
            hasAzs,
            LiveClaims.Reencoding.ON_TIME,
            List.of());
    var claim = LiveClaims.of(snapshot, standard.classes(), config.durability()).getFirst();
    return new PlannedDurability(
        claim.nines(),
        claim.ninesWithAzLoss(),
        claim.goal(),
        claim.needsSecondSite(),
        stripes ->
            LiveClaims.worst("", stripes, claim, snapshot, config.durability()).lossesPerYear());
  }
}
