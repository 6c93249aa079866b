package ninebark.storagenode.planner;

import java.util.List;
import ninebark.erasure.Scheme;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.placement.Placement;

/**
 * The rate at which the drives and links of a cluster can rebuild lost shards beside their clients,
 * in rebuilt bytes per second. The choice of codes, the nines of a running cluster and {@code
 * ninebark plan} all use it. All nodes and AZs count as equally large. Pure.
 *
 * <p>Each rebuilt byte is read from {@code k} drives and written to one. Each other AZ adds up its
 * shards and sends one byte to the node that writes, which gets about one more from the other nodes
 * of its own AZ. The slowest of four limits counts: the drives that write, all drives that take
 * part, the links of the nodes that write, and all links together. The links between AZs are
 * assumed to be no slower than those of the nodes together.
 *
 * @param networkBitsPerSecond the link of each node
 */
public record RebuildRate(
    DeviceClass deviceClass,
    int driveCount,
    int nodeCount,
    int azCount,
    double networkBitsPerSecond) {
  /** Protocols take a tenth of a link, and clients half of the rest. */
  private static final double LINK_SHARE = 0.45;

  /**
   * A rebuild ends with its busiest drive, which has more than the mean work. These two shares of
   * the drives' rates keep the model just above the counts of {@code NodeWorkCostTest}: 34 hours
   * for a drive of three machines, and 17 hours for one of nine nodes.
   */
  private static final double SHARE_OF_WRITERS = 1.0 / 3;

  private static final double SHARE_OF_ALL_DRIVES = 0.65;

  /**
   * The rate of a hard disk that shares a rebuild with many others. It needs a seek or an fsync for
   * each shard, and leaves half of its time to clients.
   */
  private static final double SHARING_HDD_BYTES_PER_SECOND = 60e6;

  /** Returns the rates of some disks of a cluster, with the links that the configuration names. */
  public static RebuildRate of(
      DeviceClass deviceClass, List<DiskLocation> disks, DurabilityConfig config) {
    return new RebuildRate(
        deviceClass,
        disks.size(),
        (int) disks.stream().map(DiskLocation::node).distinct().count(),
        (int) disks.stream().map(DiskLocation::az).distinct().count(),
        config.linkGbitPerSecond() * 1e9);
  }

  /** Returns the rate for a failed drive whose positions the other drives of its AZ take over. */
  public double ofDrive(Scheme scheme) {
    double positions = positions(scheme);
    double writers = Math.min(positions, drivesPerAz() - 1);
    double peers = Math.min(positions * scheme.n(), driveCount - 1);
    return rate(scheme, writers, Math.min(writers, nodesPerAz()), peers);
  }

  /** Returns the rate for a failed drive whose shards all go to the drive that replaces it. */
  public double ofNewDrive(Scheme scheme) {
    return rate(scheme, 1, 1, driveCount);
  }

  /**
   * Returns the rate for all drives of a failed node. The other nodes of its AZ take over, or else
   * a new node.
   */
  public double ofNode(Scheme scheme) {
    double drives = (double) driveCount / nodeCount;
    double writers = Math.min(positions(scheme) * drives, Math.max(drives, drivesPerAz() - drives));
    return rate(scheme, writers, Math.min(writers, nodesPerAz() - 1), driveCount - drives);
  }

  /** Returns the rate for all drives of a destroyed AZ, whose shards go to a new AZ. */
  public double ofAz(Scheme scheme) {
    return rate(scheme, drivesPerAz(), nodesPerAz(), driveCount);
  }

  public double drivesPerAz() {
    return (double) driveCount / azCount;
  }

  private double nodesPerAz() {
    return (double) nodeCount / azCount;
  }

  /** Returns the number of placement groups of a scheme that use a drive. */
  private double positions(Scheme scheme) {
    return (double) Placement.defaultGroupCount(driveCount, scheme) * scheme.n() / driveCount;
  }

  private double rate(Scheme scheme, double writingDrives, double writingNodes, double allDrives) {
    double alone = MissingTime.assumedBytesPerSecond(deviceClass);
    double sharing = deviceClass == DeviceClass.HDD ? SHARING_HDD_BYTES_PER_SECOND : alone;
    double stripesAtOnce = Math.max(1, allDrives) / (scheme.k() + 1);
    double ofDrives =
        Math.max(
            Math.min(1, stripesAtOnce) * alone,
            Math.min(SHARE_OF_WRITERS * writingDrives, SHARE_OF_ALL_DRIVES * stripesAtOnce)
                * sharing);
    return Math.min(ofDrives, overLinks(scheme, writingNodes));
  }

  /** Returns the rate that the links allow, if so many nodes write the rebuilt shards. */
  double overLinks(Scheme scheme, double writingNodes) {
    double link = networkBitsPerSecond / Byte.SIZE * LINK_SHARE;
    boolean sharesAz = nodeCount > azCount;
    int received = Math.clamp(sharesAz ? azCount : azCount - 1, 1, scheme.k());
    int sent = sharesAz ? scheme.k() : received;
    return Math.min(Math.max(1, writingNodes) / received, (double) nodeCount / sent) * link;
  }
}
