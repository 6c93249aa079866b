package ninebark.deploy.setup.plan;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import ninebark.storagenode.file.DiskFile;
import ninebark.storagenode.file.FileBlocks;
import ninebark.storagenode.file.PageCache;
import ninebark.storagenode.file.StalledDevices;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes to the log at each start which features the file systems of a store lack. No request
 * depends on the result: the code that uses a feature falls back by itself, because the drives of a
 * pool may have different file systems.
 */
final class FileSystemProbe {
  private static final Logger LOG = LoggerFactory.getLogger(FileSystemProbe.class);

  // If a crash leaves files with these names, a folder still counts as empty.
  private static final String FILE = "FORMAT.features";
  private static final String LINK = "FORMAT.link";

  private FileSystemProbe() {}

  /** Logs a warning for each feature that the data folder or a disk lacks. */
  static void report(DataFolder data, List<Path> disks) {
    for (var folder : Stream.concat(Stream.of(data.root()), disks.stream()).toList()) {
      try {
        var _ = StalledDevices.call(folder, () -> probe(folder));
      } catch (IOException unusable) {
        // The store reports a full or failed drive when it opens the disk.
        LOG.debug("{}: the file system cannot be probed", folder, unusable);
      }
    }
  }

  private static Path probe(Path folder) throws IOException {
    var file = folder.resolve(FILE);
    var link = folder.resolve(LINK);
    try {
      Files.deleteIfExists(link);
      Files.deleteIfExists(file);
      Files.write(file, new byte[DiskFile.PAGE_BYTES], StandardOpenOption.CREATE_NEW);
      if (!takesDirectWrites(file)) {
        LOG.warn(
            "{}: the file system refuses direct writes, so large uploads go through the page cache, which takes more CPU time",
            folder);
      }
      if (!takesHardLink(link, file)) {
        LOG.warn(
            "{}: the file system has no hard links, so each snapshot or mirror there copies the whole index; keep a large store on ext4 or XFS",
            folder);
      }
      if (!FileBlocks.punchHole(file, 0, DiskFile.PAGE_BYTES)) {
        LOG.warn(
            "{}: the file system cannot punch holes that free space, so deleted data returns its space later, and only by copying other data; keep a large store on ext4 or XFS",
            folder);
      }
      return folder;
    } finally {
      Files.deleteIfExists(link);
      Files.deleteIfExists(file);
    }
  }

  private static boolean takesDirectWrites(Path file) {
    var direct = PageCache.bypass();
    if (direct.isEmpty()) {
      return false;
    }
    try (var arena = Arena.ofConfined();
        var channel = FileChannel.open(file, StandardOpenOption.WRITE, direct.get())) {
      var page = arena.allocate(DiskFile.PAGE_BYTES, DiskFile.PAGE_BYTES);
      return channel.write(page.asByteBuffer(), 0) > 0;
    } catch (IOException | UnsupportedOperationException _) {
      return false;
    }
  }

  private static boolean takesHardLink(Path link, Path file) {
    try {
      Files.createLink(link, file);
      return true;
    } catch (IOException | UnsupportedOperationException _) {
      return false;
    }
  }
}
