package ninebark.deploy.setup.plan;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.gateway.s3.backend.StorageClasses;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.file.Drives;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.units.Amounts;

/**
 * The checks at the start of a server that began on one folder and gets drives. They change
 * nothing.
 *
 * <p>Such a server keeps sixteen disks inside its data folder. At the first start that names
 * drives, these disks become {@linkplain DiskLocation#RETIRING retiring}, and {@code EarlierCodes}
 * empties their groups as it does those of any unused code. The index stays in the data folder, and
 * gets mirrors on the drives.
 */
public final class FirstFolder {
  /** The bytes on the disks for each byte of an object, with the long-term code of one folder. */
  private static final double OVERHEAD = 1.4;

  private FirstFolder() {}

  /** Returns true if a server has used this folder, in its usual layout or in that for MinIO. */
  public static boolean hasStore(Path folder) throws IOException {
    return DataFolder.exists(MinioVolume.dataFolder(folder, false));
  }

  /**
   * Refuses to begin a new store on empty drives while the default data folder has a store. Its
   * operator most likely wants to give these drives to that store, and would find no objects.
   */
  public static void refuseSecondStore(Path usual, List<Path> drives)
      throws IOException, ConfigException {
    if (hasStore(usual)
        && drives.stream()
            .allMatch(drive -> DataFolder.foreignContent(drive, Set.of()).isEmpty())) {
      throw refused(
          ("found empty drives, and a store in %1$s. To move that store onto the drives, add"
                  + " '--data %1$s'. To begin a new store on them, add '--data %2$s'")
              .formatted(usual, DiskFolders.dataFolderOn(drives)));
    }
  }

  /**
   * Refuses drives that cannot provide STANDARD, or that are too small for the data. It is called
   * before anything is changed, because there is no way back afterwards.
   *
   * @param root the folder of disks in the data folder
   */
  static void checkDrives(Path root, NinebarkConfig config, List<LocalDisks.Layout> layout)
      throws IOException, ConfigException {
    if (config.classes().get(StorageClasses.STANDARD).deviceClass().isPresent()) {
      // The device classes are unknown until the disks exist.
      return;
    }
    var scheme =
        ClusterPlan.standard(ClusterPlan.imaginaryDisks(layout), config, false)
            .classes()
            .longTermKinds()
            .get(StorageClasses.STANDARD)
            .scheme();
    long neededBytes = (long) ((double) shardBytes(root) / OVERHEAD * scheme.n() / scheme.k());
    var fileSystems = new HashSet<FileStore>();
    long freeBytes = 0;
    for (var drive : DiskFolders.responding(config)) {
      var fileSystem = Files.getFileStore(drive);
      freeBytes += fileSystems.add(fileSystem) ? fileSystem.getUsableSpace() : 0;
    }
    if (neededBytes > freeBytes) {
      throw refused(
          ("disks: found %s free, but the data in %s needs about %s with %s; name more or larger"
                  + " drives, or start without them and delete objects")
              .formatted(Amounts.bytes(freeBytes), root, Amounts.bytes(neededBytes), scheme));
    }
  }

  private static long shardBytes(Path root) throws IOException {
    return Folders.walk(root).stream()
        .filter(file -> Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS))
        .filter(file -> root.relativize(file).toString().contains("/containers/"))
        .mapToLong(file -> file.toFile().length())
        .sum();
  }

  /** Returns true if disks are joining from outside a data folder that so far had all disks. */
  static boolean getsDrives(DataFolder data, ClusterMap map, List<DiskLocation> joining)
      throws IOException {
    var inside = ids(disksInside(data));
    return isOnlyPlace(data, map)
        && joining.stream().anyMatch(disk -> !inside.contains(disk.disk()));
  }

  /**
   * Returns true if all disks of the map are inside the data folder. The folders in the map are
   * outdated if the data folder was moved, so they only count for disks that cannot be found.
   */
  private static boolean isOnlyPlace(DataFolder data, ClusterMap map) throws IOException {
    var inside = ids(disksInside(data));
    return map.retiringDisks().isEmpty()
        && map.disks().stream()
            .allMatch(disk -> inside.contains(disk.disk()) || isInside(data, disk));
  }

  static List<DiskLocation> disksInside(DataFolder data) throws IOException {
    return LocalDisks.findDisks(data.root(), data.cluster()).stream()
        .filter(disk -> isInside(data, disk))
        .toList();
  }

  /** Returns true if a disk is a folder of the data folder, and not a named drive. */
  static boolean isInside(DataFolder data, DiskLocation disk) {
    return Path.of(disk.drive().folder()).startsWith(Drives.of(data.disks()).folder());
  }

  private static Set<DiskId> ids(List<DiskLocation> disks) {
    return disks.stream().map(DiskLocation::disk).collect(Collectors.toSet());
  }

  /** Refuses a start from another data folder while objects are only in the first folder. */
  static void requireWhileRetiring(DataFolder data, ClusterMap map)
      throws IOException, ConfigException {
    Optional<Path> first =
        map.retiringDisks().stream()
            .filter(disk -> !isInside(data, disk))
            .map(disk -> Path.of(disk.drive().folder(), "../../..").normalize())
            .filter(DataFolder::exists)
            .findFirst();
    if (first.isPresent() && disksInside(data).isEmpty()) {
      throw refused(
          ("some objects are still only in %1$s. Start with '--data %1$s' until 'ninebark status'"
                  + " no longer reports that")
              .formatted(first.get()));
    }
  }

  private static ConfigException refused(String problem) {
    return new ConfigException(DiskFolders.SOURCE, List.of(problem));
  }
}
