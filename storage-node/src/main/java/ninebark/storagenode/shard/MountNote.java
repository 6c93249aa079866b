package ninebark.storagenode.shard;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import ninebark.storagenode.file.Drives;
import ninebark.storagenode.file.Folders;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The folder of its file system that is mounted as a disk, usually {@code /}. In a container, the
 * place of a disk is a mount point even if the host has not mounted the drive, so only this note
 * tells a new drive from the empty folder below it. The file has that path and nothing else.
 */
record MountNote(Path file) {
  private static final Logger LOG = LoggerFactory.getLogger(MountNote.class);

  void remember(Path disk) {
    try {
      var root = Drives.mountedRoot(disk);
      if (root.isPresent() && !root.equals(read())) {
        Folders.write(file, root.get());
      }
    } catch (IOException failure) {
      LOG.debug("{}: the disk works without this note", file, failure);
    }
  }

  /** Refuses a folder for a new drive if it is only the mount point on the host. */
  void requireDrive(Path disk) throws IOException {
    var earlier = read();
    var now = Drives.mountedRoot(disk);
    if (earlier.isPresent() && now.isPresent() && Drives.isDeeper(now.get(), earlier.get())) {
      throw new IOException(
          "%s: found the folder %s of another file system, expected a drive. Mount the drive on the host, and restart the container. To use that folder as the disk, delete %s"
              .formatted(disk, now.get(), file));
    }
  }

  private Optional<String> read() {
    try {
      return Optional.of(Files.readString(file)).filter(root -> root.startsWith("/"));
    } catch (IOException _) {
      return Optional.empty();
    }
  }
}
