package ninebark.deploy.setup.plan;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.util.List;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.units.Amounts;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves the data folder of a stopped server to the disk that {@link IndexDrives} chooses.
 *
 * <p>Invariant: the copy gets its name only when it is complete and fsynced. The original stays
 * until a server has started, so each is a valid data folder after a crash.
 */
public final class DataFolderMove {
  private static final Logger LOG = LoggerFactory.getLogger(DataFolderMove.class);
  private static final String DRAFT = DiskFolders.SUBSTITUTE + ".new";

  private DataFolderMove() {}

  /**
   * Moves a data folder that lies on one of the disks, if another is better. After a failure it
   * stays.
   */
  public static void run(NinebarkConfig config) {
    try {
      if (DiskFolders.hasDataOnDisk(config)) {
        move(config);
      }
    } catch (IOException | UncheckedIOException failure) {
      LOG.warn("the data folder stays on its drive: {}", Failures.describe(failure));
    }
  }

  private static void move(NinebarkConfig config) throws IOException {
    var drives = IndexDrives.of(config);
    if (!drives.isMixed()) {
      return;
    }
    var identities = DiskFolders.identities(config);
    var disks =
        drives.drives().keySet().stream()
            .filter(disk -> identities.containsKey(DiskFolders.absolute(disk)))
            .toList();
    var homes =
        disks.stream()
            .map(disk -> disk.resolve(DiskFolders.SUBSTITUTE))
            .filter(Files::exists)
            .toList();
    // Otherwise the start must first find out which index is the newest, or restore it.
    if (homes.size() != 1 || Files.notExists(homes.getFirst().resolve(DataFolder.INDEX))) {
      return;
    }
    try (var data = DataFolder.open(homes.getFirst())) {
      for (var disk : disks) {
        Folders.delete(disk.resolve(DRAFT));
      }
      var entries = entries(data.root());
      long bytes =
          entries.stream()
              .filter(Files::isRegularFile)
              .mapToLong(file -> file.toFile().length())
              .sum();
      var target = drives.better(data.root().getParent(), bytes, DiskFolders.freeBytes(disks));
      if (target.isPresent()) {
        LOG.info(
            "moving the data folder {} with {} to {}",
            data.root(),
            Amounts.bytes(bytes),
            target.get());
        copy(data.root(), entries, target.get());
      }
    }
  }

  /** Returns all entries, parents first. Reading the lock file would release the lock. */
  private static List<Path> entries(Path root) throws IOException {
    return Folders.walk(root).stream()
        .filter(entry -> !entry.equals(root.resolve(DataFolder.LOCK)))
        .toList();
  }

  private static void copy(Path root, List<Path> entries, Path disk) throws IOException {
    var draft = disk.resolve(DRAFT);
    try {
      for (var entry : entries) {
        Files.copy(
            entry,
            draft.resolve(root.relativize(entry)),
            StandardCopyOption.COPY_ATTRIBUTES,
            LinkOption.NOFOLLOW_LINKS);
      }
      // Of two equal folders, a start takes the one that was used last.
      Files.setLastModifiedTime(
          draft, FileTime.from(Files.getLastModifiedTime(root).toInstant().plusSeconds(1)));
      for (var entry : entries(draft)) {
        if (!Files.isSymbolicLink(entry)) {
          Folders.fsync(entry);
        }
      }
      Files.move(draft, disk.resolve(DiskFolders.SUBSTITUTE), StandardCopyOption.ATOMIC_MOVE);
      Folders.fsync(disk);
    } finally {
      Folders.delete(draft);
    }
  }
}
