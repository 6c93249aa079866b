package ninebark.storagenode;

import java.util.Optional;
import java.util.UUID;
import ninebark.storagenode.file.Drive;

/**
 * The position of a disk in the topology AZ > rack > node > disk.
 *
 * @param weight the disk's share of new data relative to other disks; usually its size in bytes
 * @param deviceClass the label for the kind of device, configured or detected; empty if unknown
 * @param incarnation the random id of the disk's store. A disk with another incarnation was emptied
 *     or replaced and has lost its shards
 * @param drive the last known device and mount point
 */
public record DiskLocation(
    DiskId disk,
    String node,
    String rack,
    String az,
    long weight,
    Optional<String> deviceClass,
    UUID incarnation,
    Drive drive) {
  /** The incarnation of a disk that was never reached. */
  public static final UUID UNKNOWN_INCARNATION = new UUID(0, 0);

  /**
   * The device class of the folders on which a server began, once it has drives. Their placement
   * groups are wider than a few drives can be, so the positions cannot move. Instead, these groups
   * get no new stripes, their data is re-encoded onto the drives, and they leave the cluster map
   * together with their disks.
   */
  public static final String RETIRING = "retiring";

  /** Creates the location of a disk that has no label and was never reached. */
  public DiskLocation(DiskId disk, String node, String rack, String az, long weight) {
    this(disk, node, rack, az, weight, Optional.empty(), UNKNOWN_INCARNATION, Drive.UNKNOWN);
  }

  /**
   * Returns the name by which people and commands know the disk: {@code /mnt/d1} on a single
   * server, and {@code nas-2:/mnt/d1} in a cluster. Until its folder is known, that is the
   * beginning of its id.
   *
   * @param isLocal true if all disks are in one server, whose nodes are only names
   */
  public String name(boolean isLocal) {
    return name(disk.toString(), node, drive.folder(), isLocal);
  }

  /** Works like {@link #name(boolean)}, for a disk that an admin document describes. */
  public static String name(String id, String node, String folder, boolean isLocal) {
    return folder.isEmpty() ? id.substring(0, 8) : (isLocal ? "" : node + ":") + folder;
  }

  /**
   * Returns the lineage, which is the first half of an incarnation. It changes when a disk is
   * emptied or replaced, but not when the disk has only lost some shards to damage.
   */
  public static long lineageOf(UUID incarnation) {
    return incarnation.getMostSignificantBits();
  }

  /** Returns true if the disk has the device class {@link #RETIRING}. */
  public boolean isRetiring() {
    return deviceClass.filter(RETIRING::equals).isPresent();
  }

  public DiskLocation withDeviceClass(Optional<String> newDeviceClass) {
    return new DiskLocation(disk, node, rack, az, weight, newDeviceClass, incarnation, drive);
  }

  public DiskLocation withIncarnation(UUID newIncarnation) {
    return new DiskLocation(disk, node, rack, az, weight, deviceClass, newIncarnation, drive);
  }

  /** Returns the same disk on a node that is a rack of its own. */
  public DiskLocation onNode(String newNode, String newAz) {
    return new DiskLocation(disk, newNode, newNode, newAz, weight, deviceClass, incarnation, drive);
  }

  public DiskLocation inRack(String newRack) {
    return new DiskLocation(disk, node, newRack, az, weight, deviceClass, incarnation, drive);
  }

  public DiskLocation withWeight(long newWeight) {
    return new DiskLocation(disk, node, rack, az, newWeight, deviceClass, incarnation, drive);
  }

  public DiskLocation withDrive(Drive newDrive) {
    return new DiskLocation(disk, node, rack, az, weight, deviceClass, incarnation, newDrive);
  }

  public DiskLocation {
    if (weight <= 0) {
      throw new IllegalArgumentException(
          "disk weight: found " + weight + ", expected a positive number; disk " + disk);
    }
  }
}
