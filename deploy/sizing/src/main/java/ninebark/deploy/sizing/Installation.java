package ninebark.deploy.sizing;

import java.util.OptionalLong;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.file.DeviceClass;

/**
 * The hardware and the load of a planned store. All nodes are alike, and so are all drives.
 *
 * @param nodeCount 1 for a single server
 * @param azCount the AZs over which the nodes are spread evenly
 * @param networkBitsPerSecond the link of each node
 * @param azBitsPerSecond the link of each AZ to all others; infinite if it is no limit
 * @param objectCount all versions of all objects
 * @param dataBytes their length; empty for as much as the drives should hold
 * @param deletedBytesPerDay deletions of objects that are chosen at random, which leave holes
 * @param uploadBytes the size of each new object; empty if it is that of the stored objects
 */
public record Installation(
    int nodeCount,
    int azCount,
    int drivesPerNode,
    long driveBytes,
    DeviceClass deviceClass,
    double networkBitsPerSecond,
    double azBitsPerSecond,
    long objectCount,
    OptionalLong dataBytes,
    long uploadedBytesPerDay,
    long downloadedBytesPerDay,
    long deletedBytesPerDay,
    OptionalLong uploadBytes) {
  /** Creates an installation whose new objects are like the stored, with fast links between AZs. */
  public Installation(
      int nodeCount,
      int azCount,
      int drivesPerNode,
      long driveBytes,
      DeviceClass deviceClass,
      double networkBitsPerSecond,
      long objectCount,
      OptionalLong dataBytes,
      long uploadedBytesPerDay,
      long downloadedBytesPerDay,
      long deletedBytesPerDay) {
    this(
        nodeCount,
        azCount,
        drivesPerNode,
        driveBytes,
        deviceClass,
        networkBitsPerSecond,
        Double.POSITIVE_INFINITY,
        objectCount,
        dataBytes,
        uploadedBytesPerDay,
        downloadedBytesPerDay,
        deletedBytesPerDay,
        OptionalLong.empty());
  }

  Installation withDriveBytes(long bytes) {
    return new Installation(
        nodeCount,
        azCount,
        drivesPerNode,
        bytes,
        deviceClass,
        networkBitsPerSecond,
        azBitsPerSecond,
        objectCount,
        dataBytes,
        uploadedBytesPerDay,
        downloadedBytesPerDay,
        deletedBytesPerDay,
        uploadBytes);
  }

  public int driveCount() {
    return nodeCount * drivesPerNode;
  }

  public boolean isCluster() {
    return nodeCount > 1;
  }

  /** Returns the size of a file of shards, which is less on a small drive. */
  double containerBytes() {
    return (double) Math.min(256L << 20, DiskStatus.compactionUnitBytes(driveBytes));
  }

  public double rawBytes() {
    return (double) driveCount() * driveBytes;
  }
}
