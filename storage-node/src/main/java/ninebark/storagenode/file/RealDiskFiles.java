package ninebark.storagenode.file;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessMode;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The files of a disk in a folder of the file system. */
public final class RealDiskFiles implements DiskFiles {
  /** At 256 MiB per container, these files hold the most recently used 16 GiB. */
  private static final int MAX_IDLE_OPEN_FILES = 64;

  // The reserve suffices for a flush of the shard index, and for the files that its opening
  // creates.
  private static final int RESERVE_PIECES = 16;
  private static final long RESERVE_PIECE_BYTES = 48 << 10;

  private final Path root;

  /** The path for all writes, which is pinned while the disk is locked. */
  private volatile Path pinned;

  private final Reserve reserve;
  private final OpenFiles files = new OpenFiles(MAX_IDLE_OPEN_FILES);
  private final Set<DiskFile> unfinished = ConcurrentHashMap.newKeySet();

  /** The files that are open only for {@link #lastingInode}, by their names. */
  private final Map<String, Closeable> held = new ConcurrentHashMap<>();

  /**
   * Cached, because finding the file store reads the table of all mounts; querying its free space
   * does not.
   */
  private volatile FileStore fileStore;

  /**
   * Cached, because the status is polled every second and the device class of a folder does not
   * change.
   */
  private volatile DeviceClass deviceClass;

  private volatile boolean isLockedReadOnly;

  public RealDiskFiles(Path root) {
    this.root = root;
    pinned = root;
    reserve = new Reserve(root, RESERVE_PIECES, RESERVE_PIECE_BYTES);
  }

  @Override
  public Reserve reserve() {
    return reserve;
  }

  @Override
  public String description() {
    return root.toString();
  }

  @Override
  public DiskFile open(String name) throws IOException {
    var path = pinned.resolve(name);
    return unfinished(path, files.open(path));
  }

  @Override
  public DiskFile finished(String name) {
    var path = pinned.resolve(name);
    return new RealDiskFile(path, files.closed(path), unfinished);
  }

  @Override
  public DiskFile create(String name) throws IOException {
    var path = pinned.resolve(name);
    return unfinished(path, files.create(path));
  }

  private DiskFile unfinished(Path path, OpenFiles.OpenFile open) {
    var file = new RealDiskFile(path, open, unfinished);
    unfinished.add(file);
    return file;
  }

  @Override
  public boolean exists(String name) {
    return Files.exists(root.resolve(name));
  }

  @Override
  public Object inode(String name) throws IOException {
    var attributes = Files.readAttributes(root.resolve(name), BasicFileAttributes.class);
    // The file key consists of device and inode numbers. Systems without it use the creation time.
    return Optional.ofNullable(attributes.fileKey()).orElseGet(attributes::creationTime);
  }

  @Override
  public Object lastingInode(String name) throws IOException {
    // The kernel keeps an open file in its cache.
    var replaced = held.put(name, FileChannel.open(root.resolve(name), StandardOpenOption.READ));
    if (replaced != null) {
      replaced.close();
    }
    return inode(name);
  }

  @Override
  public void checkWritable() throws IOException {
    root.getFileSystem().provider().checkAccess(root, AccessMode.WRITE);
  }

  @Override
  public List<String> list(String folder) throws IOException {
    try {
      return Folders.list(root.resolve(folder)).stream()
          .map(entry -> entry.getFileName().toString())
          .sorted()
          .toList();
    } catch (NoSuchFileException _) {
      return List.of();
    }
  }

  @Override
  public void makeFolder(String folder) throws IOException {
    PinnedFolder.createDirectories(pinned.resolve(folder));
  }

  @Override
  public void delete(String name) throws IOException {
    Files.deleteIfExists(pinned.resolve(name));
  }

  @Override
  public void rename(String from, String to) throws IOException {
    Files.move(pinned.resolve(from), pinned.resolve(to), StandardCopyOption.ATOMIC_MOVE);
  }

  @Override
  public void fsyncFolder(String folder) throws IOException {
    // On Linux a folder opened for reading can be fsynced.
    try (var channel = FileChannel.open(root.resolve(folder), StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  @Override
  public Closeable lock(String name) throws IOException {
    var channel = openLock(root.resolve(name));
    boolean isLocked = false;
    try {
      // A channel for reading can only share a lock, which still excludes a process that writes.
      isLocked = channel.tryLock(0, Long.MAX_VALUE, isLockedReadOnly) != null;
    } catch (OverlappingFileLockException _) {
      // Another instance in this process holds the lock, which is refused like any other holder.
    } finally {
      if (!isLocked) {
        channel.close();
      }
    }
    if (!isLocked) {
      throw new FolderInUseException(root);
    }
    var pin = PinnedFolder.pin(root, reserve);
    pinned = pin.path();
    return () -> {
      closeAll(unfinished);
      closeAll(held.values());
      pin.close();
      channel.close();
    };
  }

  /** Fails if another process holds a {@linkplain #lock lock}. */
  public void requireUnused(String name) throws FolderInUseException {
    try (var channel = FileChannel.open(root.resolve(name), StandardOpenOption.READ)) {
      if (channel.tryLock(0, Long.MAX_VALUE, /* shared= */ true) != null) {
        return;
      }
    } catch (IOException | OverlappingFileLockException _) {
      // The disk is new or faulty, or this process is still closing it after a restart.
      return;
    }
    throw new FolderInUseException(root);
  }

  private FileChannel openLock(Path path) throws IOException {
    try {
      isLockedReadOnly = false;
      return FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    } catch (IOException refused) {
      if (IoError.of(refused) != IoError.READ_ONLY || !Files.exists(path)) {
        throw refused;
      }
      isLockedReadOnly = true;
      return FileChannel.open(path, StandardOpenOption.READ);
    }
  }

  @Override
  public boolean isLockedReadOnly() {
    return isLockedReadOnly;
  }

  private void closeAll(Collection<? extends Closeable> open) {
    open.forEach(file -> Closing.closeOrLog(file, description()));
  }

  @Override
  public DeviceClass deviceClass() {
    var found = deviceClass;
    if (found == null) {
      found = DeviceClass.of(root);
      deviceClass = found;
    }
    return found;
  }

  @Override
  public Drive drive() {
    return Drives.of(root);
  }

  private FileStore fileStore() throws IOException {
    var found = fileStore;
    if (found == null) {
      found = Folders.fileSystem(root);
      fileStore = found;
    }
    return found;
  }

  @Override
  public boolean keepsSpaceOfHoles() {
    return Btrfs.holds(root);
  }

  @Override
  public void updateFreeSpace() {
    if (Btrfs.holds(root)) {
      Btrfs.commit(root);
    }
  }

  @Override
  public long capacityBytes() throws IOException {
    return fileStore().getTotalSpace();
  }

  @Override
  public long usableBytes() throws IOException {
    return fileStore().getUsableSpace();
  }
}
