package ninebark.storagenode.file;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A folder whose files are reached by a path that no other file system has.
 *
 * <p>A drive may be mounted over a folder that is in use, and have files with the same names.
 * RocksDB and Ratis open files only by their paths, and a check before each write would leave a
 * race. So the folder gets a symbolic link {@code .pin-RANDOM} to itself, through which all paths
 * lead. The other file system lacks that link, so the kernel refuses each operation there.
 *
 * <p>A copy of a running store has the link too. Open files would still belong to the original, and
 * new files to the copy, which damages both. So {@link #leaveCopy} deletes the link in a copy.
 *
 * <p>Invariant: a link lasts as long as the work that uses it, because a link that vanishes halfway
 * looks like lost files. So {@link #locate} gives out only the link of a locked folder, which ends
 * with the use of that whole folder. A link that ends earlier is {@linkplain #pinPrivately
 * private}, and each further thread that uses it {@linkplain #hold holds} it.
 *
 * <p>Without symbolic links, as on exFAT, the folder is used by its plain path.
 *
 * <p>Threads: safe. The pins belong to the process, as its mounts do.
 */
public final class PinnedFolder implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PinnedFolder.class);
  static final String PREFIX = ".pin-";

  /** A drive that does not respond keeps its link until the next pin. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

  /** The link of each pinned folder, by the absolute and by the real path of that folder. */
  private static final Map<Path, Link> LINKS = new ConcurrentHashMap<>();

  private final Path path;

  /** The callers that have not closed this pin yet. */
  private final AtomicInteger holderCount = new AtomicInteger(1);

  private final boolean hasLink;

  /** A link with its own inode and that of its folder. */
  private record Link(Path path, Optional<Object> inode, Optional<Object> folderInode) {
    static Link read(Path path) throws IOException {
      return new Link(path, inodeOf(path, LinkOption.NOFOLLOW_LINKS), inodeOf(path));
    }

    private static Optional<Object> inodeOf(Path path, LinkOption... options) throws IOException {
      return Optional.ofNullable(
          Files.readAttributes(path, BasicFileAttributes.class, options).fileKey());
    }

    /** Both inodes must differ, because some FUSE file systems change one of them by themselves. */
    boolean isInCopy() {
      try {
        var now = read(path);
        return !now.inode.equals(inode) && !now.folderInode.equals(folderInode);
      } catch (IOException _) {
        // Then no write gets through the link either.
        return false;
      }
    }
  }

  private PinnedFolder(Path path, boolean hasLink) {
    this.path = path;
    this.hasLink = hasLink;
  }

  /** Pins a folder that the caller has locked, for all who {@link #locate} its files. */
  public static PinnedFolder pin(Path folder) {
    return pin(folder, Reserve.NONE);
  }

  /** Does the same, and takes the link from a reserve if the file system is full. */
  public static PinnedFolder pin(Path folder, Reserve reserve) {
    try {
      var names = Set.copyOf(List.of(folder.toAbsolutePath().normalize(), folder.toRealPath()));
      names.forEach(LINKS::remove);
      var link = Link.read(createLink(folder, reserve));
      names.forEach(name -> LINKS.put(name, link));
      return new PinnedFolder(link.path, true);
    } catch (IOException | UnsupportedOperationException failure) {
      LOG.debug("{}: cannot be pinned", folder, failure);
      return new PinnedFolder(folder, false);
    }
  }

  /** Pins a folder inside a locked one, only for those who get the path from the caller. */
  public static PinnedFolder pinPrivately(Path folder) {
    var located = locate(folder);
    try {
      return new PinnedFolder(createLink(folder, located), true);
    } catch (IOException | UnsupportedOperationException failure) {
      LOG.debug("{}: cannot be pinned", folder, failure);
      return new PinnedFolder(located, false);
    }
  }

  private static Path createLink(Path folder, Reserve reserve) throws IOException {
    try {
      return createLink(folder, folder);
    } catch (IOException failure) {
      if (Shortage.of(failure).isEmpty()) {
        throw failure;
      }
      try (var _ = reserve.lendAll()) {
        return createLink(folder, folder);
      }
    }
  }

  /** Returns a new link, which replaces those that crashes have left. */
  private static Path createLink(Path folder, Path located) throws IOException {
    var name = PREFIX + UUID.randomUUID().toString().substring(0, 8);
    // A copy of a running store may have an empty folder in the place of a link.
    Folders.list(located).stream()
        .filter(PinnedFolder::isLink)
        .forEach(old -> old.toFile().delete());
    Files.createSymbolicLink(located.resolve(name), Path.of("."));
    return folder.toAbsolutePath().normalize().resolve(name);
  }

  /** Keeps the link until the caller, too, has closed this pin, which it must do exactly once. */
  public PinnedFolder hold() throws IOException {
    if (holderCount.getAndUpdate(count -> count > 0 ? count + 1 : count) <= 0) {
      throw new IOException(path + ": its use has ended");
    }
    return this;
  }

  private static boolean isLink(Path entry) {
    return entry.getFileName() != null && entry.getFileName().toString().startsWith(PREFIX);
  }

  /** Returns the path for all files of the folder. It leads nowhere after {@link #close}. */
  public Path path() {
    return path;
  }

  /** Returns the path of a file through the nearest pinned folder above it, if there is one. */
  public static Path locate(Path file) {
    var absolute = file.toAbsolutePath().normalize();
    for (var above = absolute.getParent();
        above != null && !isLink(above);
        above = above.getParent()) {
      var link = LINKS.get(above);
      if (link != null) {
        return link.path.resolve(above.relativize(absolute));
      }
    }
    return file;
  }

  /**
   * Makes a path lead nowhere if a copy has taken the place of its pinned folder.
   *
   * @return true if it has found a copy
   */
  public static boolean leaveCopy(Path located) {
    var copied =
        LINKS.values().stream()
            .filter(link -> located.startsWith(link.path) && link.isInCopy())
            .findAny();
    // A copy that refuses the deletion refuses other writes too.
    copied.ifPresent(link -> link.path.toFile().delete());
    return copied.isPresent();
  }

  /** Returns true if a path leads through a pinned folder that is now hidden, replaced or gone. */
  public static boolean isLost(Path located) {
    if (leaveCopy(located)) {
      return true;
    }
    for (var above = located; above != null; above = above.getParent()) {
      if (isLink(above) && Files.notExists(above, LinkOption.NOFOLLOW_LINKS)) {
        return true;
      }
    }
    return false;
  }

  /** Creates a folder and its parents, but never a folder in the place of a link. */
  public static Path createDirectories(Path folder) throws IOException {
    if (!Files.isDirectory(folder)) {
      if (isLink(folder)) {
        throw new NoSuchFileException(folder.toString());
      }
      createDirectories(folder.toAbsolutePath().getParent());
      try {
        Files.createDirectory(folder);
      } catch (FileAlreadyExistsException exists) {
        if (!Files.isDirectory(folder)) {
          throw exists;
        }
      }
    }
    return folder;
  }

  @Override
  public void close() {
    if (holderCount.decrementAndGet() == 0 && hasLink) {
      LINKS.values().removeIf(link -> link.path.equals(path));
      var thread = Thread.ofPlatform().daemon().name("unpin").start(() -> path.toFile().delete());
      try {
        var _ = thread.join(CLOSE_TIMEOUT);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
