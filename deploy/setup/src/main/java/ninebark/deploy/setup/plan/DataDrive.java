package ninebark.deploy.setup.plan;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.file.DriveUse;
import ninebark.storagenode.file.Drives;
import ninebark.storagenode.file.Folders;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The place of a data folder in its file system. Each disk remembers it, so that a start can tell a
 * new drive from the empty folder below a drive that is not mounted.
 *
 * <p>The file {@code data-drive} of a disk has the line {@code ninebark-data-drive 1}, and a line
 * for each component.
 *
 * @param folder the absolute path of the data folder
 * @param mountPoint that of its file system
 * @param inside its path from the root of that file system, which a container also shows
 */
record DataDrive(Path folder, Path mountPoint, Path inside) {
  private static final Logger LOG = LoggerFactory.getLogger(DataDrive.class);
  private static final String FILE = "data-drive";
  private static final String HEAD = "ninebark-data-drive 1";

  /** Returns the place that a folder has, or would have; empty on other systems than Linux. */
  static Optional<DataDrive> of(Path folder, List<Drives.Mount> mounts) throws IOException {
    var named = DiskFolders.absolute(folder);
    var real = real(named);
    try {
      return Drives.mountOf(real, mounts)
          .map(mount -> {
            var point = Path.of(mount.mountPoint());
            return new DataDrive(
                named, point, Path.of(mount.root()).resolve(point.relativize(real)));
          });
    } catch (InvalidPathException _) {
      // The host's character set lacks a letter of the folder that a container has mounted.
      return Optional.empty();
    }
  }

  private static Path real(Path folder) throws IOException {
    return Files.exists(folder)
        ? folder.toRealPath()
        : real(folder.getParent()).resolve(folder.getFileName());
  }

  /**
   * Returns true if this is the folder below the drive of an earlier place. In a container the
   * mount point stays, but the host's mount point shows at the beginning of the path inside.
   */
  boolean isBelow(DataDrive earlier) {
    boolean isMountGone =
        earlier.mountPoint.startsWith(mountPoint) && !earlier.mountPoint.equals(mountPoint);
    boolean isDeeper =
        earlier.mountPoint.equals(mountPoint)
            && Drives.isDeeper(inside.toString(), earlier.inside.toString());
    return folder.equals(earlier.folder) && (isMountGone || isDeeper);
  }

  /** Refuses a data folder that is empty only because its drive is not mounted. */
  static void requireMounted(Path folder, Collection<Path> disks) throws IOException {
    if (DataFolder.exists(folder)) {
      return;
    }
    var now = of(folder, Drives.mounts());
    if (now.isPresent()
        && disks.stream().flatMap(disk -> read(disk).stream()).anyMatch(now.get()::isBelow)) {
      throw new IOException(folder + ": was on a drive of its own, which is not mounted");
    }
  }

  /**
   * Refuses a new store below a mount point of fstab(5) that has no file system yet. No drive can
   * witness that case, because all of them may be missing.
   */
  static void requireListedMounts(List<Path> folders, Path fstab, List<Drives.Mount> mounts)
      throws IOException {
    if (mounts.isEmpty() || !Files.isReadable(fstab)) {
      return;
    }
    for (var line :
        new String(Files.readAllBytes(fstab), StandardCharsets.UTF_8).lines().toList()) {
      var fields = List.of(line.strip().replace('\t', ' ').split(" ", -1));
      var point = fields.stream().filter(field -> !field.isEmpty()).skip(1).findFirst();
      if (fields.getFirst().startsWith("#") || point.filter(one -> one.startsWith("/")).isEmpty()) {
        continue;
      }
      var expected = point.get().replace("\\040", " ");
      for (var folder : folders) {
        var named = DiskFolders.absolute(folder);
        if ((Drives.isWithin(named, expected) || Drives.isWithin(real(named), expected))
            && !isMounted(Path.of(expected), real(named), mounts)) {
          throw new IOException(
              "%s: found no store, but %s is in %s and is not mounted. Mount it, or remove that line to begin a new store in the folder below it"
                  .formatted(folder, expected, fstab));
        }
      }
    }
  }

  /** Returns true if a file system is mounted at a point, or between that point and a folder. */
  private static boolean isMounted(Path point, Path folder, List<Drives.Mount> mounts)
      throws IOException {
    var real = real(point);
    // A link may lead the folder to another drive.
    return point.getNameCount() == 0
        || Drives.mountOf(folder.startsWith(real) ? folder : real, mounts)
            .filter(mount -> Path.of(mount.mountPoint()).startsWith(real))
            .isPresent();
  }

  /** Lets the disks remember the place of the data folder. */
  static void remember(Path folder, Collection<Path> disks) throws IOException {
    var now = of(folder, Drives.mounts());
    for (var disk : disks) {
      if (now.isPresent() && !read(disk).equals(now)) {
        try (var _ = DriveUse.begin(disk)) {
          Folders.write(disk.resolve(FILE), now.get().text());
        } catch (IOException offline) {
          LOG.debug("{}: the other disks remember the drive of the data folder", disk, offline);
        }
      }
    }
  }

  private String text() {
    return HEAD + "\n" + folder + "\n" + mountPoint + "\n" + inside + "\n";
  }

  private static Optional<DataDrive> read(Path disk) {
    try {
      return Optional.of(Files.readAllLines(disk.resolve(FILE)))
          .filter(lines -> lines.size() == 4 && lines.getFirst().equals(HEAD))
          .map(lines ->
              new DataDrive(Path.of(lines.get(1)), Path.of(lines.get(2)), Path.of(lines.get(3))));
    } catch (IOException | InvalidPathException missingOrDamaged) {
      return Optional.empty();
    }
  }
}
