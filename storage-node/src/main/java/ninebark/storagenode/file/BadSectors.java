package ninebark.storagenode.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.storagenode.text.Texts;

/**
 * Finds bad sectors in other files than containers, above all in those of RocksDB and Ratis.
 *
 * <p>These libraries verify their files through the page cache, which can hide a bad sector for as
 * long as the server runs, and they do not tell a bad sector from a failed drive. So each file is
 * dropped from the cache and read again. A verification that follows sees what is on the drive.
 */
public final class BadSectors {
  private static final int BUFFER_BYTES = 256 << 10;

  private BadSectors() {}

  /**
   * Reads all files below a folder, and returns the first that the drive cannot read completely.
   *
   * @throws IOException if that remains unknown, for example because the whole drive has failed
   */
  public static Optional<Path> findIn(Path folder, IoError.Probe probe) throws IOException {
    var buffer = ByteBuffer.allocate(BUFFER_BYTES);
    for (var file : filesIn(folder)) {
      try {
        readOrConfirm(file, buffer, probe);
      } catch (BadSectorException _) {
        return Optional.of(file);
      } catch (NoSuchFileException _) {
        // Its owner has deleted the file meanwhile.
      }
    }
    return Optional.empty();
  }

  /** Searches the rows, the log or another folder of an index, whose drive gets a probe there. */
  public static Optional<Path> findIn(Path folder, Path replica) throws IOException {
    return findIn(folder, () -> probe(replica));
  }

  /**
   * Reads a small file.
   *
   * @throws BadSectorException if the drive works, but cannot read the file
   */
  public static byte[] readAllBytes(Path file) throws IOException {
    try {
      return Files.readAllBytes(file);
    } catch (IOException failure) {
      var folder = file.toAbsolutePath().getParent();
      return IoError.confirm(failure, () -> probe(folder), () -> Files.readAllBytes(file));
    }
  }

  /** Returns true if a small file has a bad sector. Its reader reports any other fault. */
  public static boolean isUnreadable(Path file) {
    try {
      var _ = readAllBytes(file);
      return false;
    } catch (IOException failure) {
      return failure instanceof BadSectorException;
    }
  }

  /** Fails unless the drive of a folder works. */
  public static void probe(Path folder) throws IOException {
    // A file system that has shut down hides the file by which a probe recognizes its folder.
    Folders.fsync(folder);
    StalledDevices.probe(folder);
  }

  private static void readOrConfirm(Path file, ByteBuffer buffer, IoError.Probe probe)
      throws IOException {
    try {
      var _ = read(file, buffer);
    } catch (IOException failure) {
      var _ = IoError.confirm(failure, probe, () -> read(file, buffer));
    }
  }

  private static long read(Path file, ByteBuffer buffer) throws IOException {
    PageCache.evict(file);
    try (var channel = FileChannel.open(file)) {
      while (channel.read(buffer.clear()) >= 0) {
        // Only the success of the reads matters.
      }
      return channel.position();
    }
  }

  static List<Path> filesIn(Path folder) throws IOException {
    var found = new ArrayList<Path>();
    Files.walkFileTree(
        // A walk does not enter a link, such as that of a pinned folder.
        Files.isSymbolicLink(folder) ? folder.resolve(".") : folder,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (attributes.isRegularFile() && holdsData(file.getFileName().toString())) {
              found.add(file);
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException failure)
              throws IOException {
            return failure instanceof NoSuchFileException
                ? FileVisitResult.CONTINUE
                : super.visitFileFailed(file, failure);
          }
        });
    return found;
  }

  /**
   * Nothing reads RocksDB's messages or a probe. A lock file must not even be opened, because
   * closing any descriptor of a file releases the locks that the process has on it.
   */
  private static boolean holdsData(String name) {
    return !name.startsWith("LOG")
        && !name.equals(StalledDevices.PROBE_FILE)
        && !Texts.lowerCase(name).endsWith("lock");
  }
}
