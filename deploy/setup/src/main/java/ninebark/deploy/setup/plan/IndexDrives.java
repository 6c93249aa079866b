package ninebark.deploy.setup.plan;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.file.Drives;
import ninebark.storagenode.planner.DeviceClasses;
import ninebark.storagenode.units.Amounts;

/**
 * Chooses the drives for the index of a server that has both SSDs and hard disks. Pure, except
 * {@link #of}.
 *
 * @param drives the drives of the configured disks, by their folders
 */
public record IndexDrives(Map<Path, Drive> drives, NinebarkConfig config) {
  /** An SSD is large enough with this part of the size of all drives: 2 GB for each TB. */
  private static final int SIZE_DIVISOR = 500;

  /**
   * The index leaves a drive with less free space, and needs twice as much beside itself on the
   * next.
   */
  private static final long LOW_BYTES = 512L << 20;

  /** Looks at the drives that respond. */
  public static IndexDrives of(NinebarkConfig config) throws IOException {
    var drives = new LinkedHashMap<Path, Drive>();
    DiskFolders.responding(config).stream()
        .filter(Files::isDirectory)
        .forEach(folder -> drives.put(folder, Drives.of(folder)));
    return new IndexDrives(drives, config);
  }

  boolean isMixed() {
    return drives.values().stream()
            .map(drive -> DeviceClasses.isFlash(drive, config.planner()))
            .distinct()
            .count()
        > 1;
  }

  /** Returns true for an SSD beside hard disks that is large enough for the index. */
  public boolean isPreferred(Drive drive) {
    return isMixed()
        && DeviceClasses.isFlash(drive, config.planner())
        && drive.capacityBytes() >= minBytes();
  }

  private long minBytes() {
    return drives.values().stream().mapToLong(Drive::capacityBytes).sum() / SIZE_DIVISOR;
  }

  /**
   * Returns a better disk for the index: an SSD instead of a hard disk, or any instead of a full
   * one.
   *
   * @param freeBytes the free space of the current disk and of those that could take the index
   */
  Optional<Path> better(Path current, long indexBytes, Map<Path, Long> freeBytes) {
    boolean isFull = freeBytes.get(current) < LOW_BYTES;
    return best(indexBytes, freeBytes)
        .filter(
            disk -> isFull || (isPreferred(drives.get(disk)) && !isPreferred(drives.get(current))));
  }

  /**
   * Returns the best disk with room for the index to double; empty if all drives are of one kind.
   */
  Optional<Path> best(long indexBytes, Map<Path, Long> freeBytes) {
    return drives.keySet().stream()
        .filter(
            disk -> isMixed() && freeBytes.getOrDefault(disk, 0L) >= 2 * (indexBytes + LOW_BYTES))
        .max(
            Comparator.comparing((Path disk) -> isPreferred(drives.get(disk)))
                .thenComparing(freeBytes::get));
  }

  /** Returns words on the drive that has the index; none if all drives are of one kind. */
  public String describe(Drive home) {
    if (!isMixed()) {
      return "";
    }
    if (DeviceClasses.isFlash(home, config.planner())) {
      return " on flash";
    }
    if (!DiskFolders.hasDataOnDisk(config)) {
      return " on the hard disk that 'data' names";
    }
    return drives.values().stream().anyMatch(this::isPreferred)
        ? " on a hard disk until a later start finds room on flash"
        : " on a hard disk, because no SSD has " + Amounts.bytes(minBytes());
  }
}
