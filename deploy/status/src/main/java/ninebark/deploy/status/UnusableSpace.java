package ninebark.deploy.status;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Optional;
import java.util.UUID;
import java.util.function.ToLongFunction;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.FailureDomains;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.placement.Capacity;
import ninebark.storagenode.placement.SpreadGoals;
import ninebark.storagenode.units.Amounts;

/**
 * Finds space of large drives that the class STANDARD cannot use, and the drive that helps. Pure.
 */
final class UnusableSpace {
  /** A smaller share of all space is not worth a note. */
  private static final double NOTABLE_SHARE = 0.1;

  private static final DiskId FURTHER_DISK = new DiskId(new UUID(-1, -1));

  private UnusableSpace() {}

  /**
   * @param diskBytes returns the size that a disk reports, which is 0 while it is offline
   */
  static Optional<Finding> find(ClusterMap map, StripeKind kind, ToLongFunction<DiskId> diskBytes) {
    var tree =
        map.domains()
            .only(disk ->
                kind.deviceClass().isEmpty() || kind.deviceClass().equals(disk.deviceClass()));
    var capacity = Capacity.of(tree, disk -> diskBytes.applyAsLong(disk.disk()));
    if (!capacity.isUnequal() || !map.draining().isEmpty() || map.groups(kind).isEmpty()) {
      return Optional.empty();
    }
    var code = kind.scheme();
    var goals = new SpreadGoals(map);
    var goal = goals.of(goals.kept(code), tree.folders());
    long usableBytes = capacity.usableBytes(goal);
    long unusedBytes = capacity.rawBytes() - usableBytes / code.k() * code.n();
    if ((double) unusedBytes < NOTABLE_SHARE * (double) capacity.rawBytes()) {
      return Optional.empty();
    }
    long largestBytes =
        tree.folders().stream().map(DiskLocation::disk).mapToLong(diskBytes).max().orElseThrow();
    var az =
        Collections.min(tree.azs(), Comparator.comparingLong(FailureDomains.Az::capacityBytes));
    var machine =
        Collections.min(
                az.machines(), Comparator.comparingLong(FailureDomains.Machine::capacityBytes))
            .name();
    var folders = new ArrayList<>(tree.folders());
    folders.add(
        new DiskLocation(FURTHER_DISK, machine, machine, az.name(), largestBytes)
            .withDrive(new Drive("", "", "", "", DeviceClass.HDD, largestBytes)));
    long gainedBytes =
        Capacity.of(tree.with(folders), _ -> largestBytes).usableBytes(goal) - usableBytes;
    var purchase =
        (double) gainedBytes < NOTABLE_SHARE * (double) largestBytes
            ? "add drives to each of the smallest machines"
            : "add a drive of %s%s, which gives up to %s more"
                .formatted(
                    Amounts.bytes(largestBytes),
                    tree.isSingleServer() ? "" : " to " + machine,
                    Amounts.bytes(gainedBytes));
    return Optional.of(FindingText.SPACE_UNUSABLE.with(Amounts.bytes(unusedBytes), code, purchase));
  }
}
