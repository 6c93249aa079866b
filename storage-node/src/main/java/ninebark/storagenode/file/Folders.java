package ninebark.storagenode.file;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import ninebark.storagenode.failure.Failures;

/** Operations on folders, and on small files in them. */
public final class Folders {
  private Folders() {}

  /**
   * Returns the file system that contains a folder.
   *
   * @throws IOException if it is not known: in a chroot, the root folder must be a mount point
   */
  public static FileStore fileSystem(Path folder) throws IOException {
    try {
      return Files.getFileStore(folder);
    } catch (IOException unknown) {
      throw new IOException(
          folder + ": cannot find its file system: " + Failures.describe(unknown), unknown);
    }
  }

  /**
   * Returns the size of a folder's files, without those in its subfolders. A file that is deleted
   * meanwhile counts as empty, and so does a folder that cannot be listed.
   */
  public static long fileBytes(Path folder) {
    var files = folder.toFile().listFiles();
    return files == null ? 0 : Arrays.stream(files).mapToLong(File::length).sum();
  }

  /** Returns the entries of a folder, in no particular order. */
  @SuppressWarnings("StreamResourceLeak") // The method collect closes the stream.
  public static List<Path> list(Path folder) throws IOException {
    return collect(Files.list(folder));
  }

  /** Returns the entries of a folder without the {@link PlatformFiles}, in no particular order. */
  public static List<Path> listOwn(Path folder) throws IOException {
    return list(folder).stream().filter(entry -> !PlatformFiles.contains(entry)).toList();
  }

  /** Returns the entries of a folder whose names match a glob, in no particular order. */
  public static List<Path> list(Path folder, String glob) throws IOException {
    try (var entries = Files.newDirectoryStream(folder, glob)) {
      return StreamSupport.stream(entries.spliterator(), false).toList();
    } catch (DirectoryIteratorException unreadable) {
      throw unreadable.getCause();
    }
  }

  /** Returns a folder and everything in it, with each folder before its entries. */
  public static List<Path> walk(Path folder) throws IOException {
    return walk(folder, Integer.MAX_VALUE);
  }

  /** Returns the same down to a depth, at which 1 means the entries of the folder itself. */
  @SuppressWarnings("StreamResourceLeak") // The method collect closes the stream.
  public static List<Path> walk(Path folder, int depth) throws IOException {
    return collect(Files.walk(folder, depth));
  }

  /**
   * Reads and closes a stream of paths. If a folder can be opened but not read, as on a failing
   * drive, such a stream throws an unchecked exception, which no handler of I/O errors would catch.
   */
  private static List<Path> collect(Stream<Path> paths) throws IOException {
    try (paths) {
      return paths.toList();
    } catch (UncheckedIOException unreadable) {
      throw unreadable.getCause();
    }
  }

  /** Deletes a folder with everything in it, if it exists. */
  public static void delete(Path named) throws IOException {
    var folder = PinnedFolder.locate(named);
    if (Files.exists(folder)) {
      for (var file : walk(folder).stream().sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  /** Writes a small file that is complete after a power failure; replaces an existing one. */
  public static void write(Path file, String text) throws IOException {
    write(file, text, new FileAttribute<?>[0]);
  }

  /** Writes a file that only its owner can read, from its creation on. */
  public static void writePrivately(Path file, String text) throws IOException {
    // File systems without permissions are for a single user.
    var parent = file.toAbsolutePath().getParent();
    boolean hasPermissions = fileSystem(parent).supportsFileAttributeView("posix");
    write(
        file,
        text,
        hasPermissions
            ? new FileAttribute<?>[] {
              PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))
            }
            : new FileAttribute<?>[0]);
  }

  private static void write(Path named, String text, FileAttribute<?>[] attributes)
      throws IOException {
    var file = PinnedFolder.locate(named);
    var draft = file.resolveSibling(file.getFileName() + ".new");
    Files.deleteIfExists(draft);
    try (var channel =
        FileChannel.open(
            draft, Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE), attributes)) {
      var bytes = StandardCharsets.UTF_8.encode(text);
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
      channel.force(true);
    }
    Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
    fsync(file.toAbsolutePath().getParent());
  }

  /** Makes the names in a folder durable, or the content of a file. */
  public static void fsync(Path path) throws IOException {
    try (var channel = FileChannel.open(path, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }
}
