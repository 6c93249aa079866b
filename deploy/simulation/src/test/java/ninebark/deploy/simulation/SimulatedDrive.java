package ninebark.deploy.simulation;

import static ninebark.storagenode.file.DiskFile.PAGE_BYTES;
import static ninebark.storagenode.file.DiskFile.SECTOR_BYTES;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.FileStore;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttributeView;
import java.nio.file.attribute.FileStoreAttributeView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.Hardware;

/**
 * A drive with its file system, which can lose power, be unplugged, fill up and get bad sectors.
 *
 * <p>{@code SimulatedFiles} does the same in memory, but only for the shards of one disk. A whole
 * server also has RocksDB, which needs real files. So the files of this drive are real, and this
 * class keeps beside them what a real folder does not have: the writes that a power cut may undo,
 * the pages that cannot be read, and the space that is left. An unplugged drive is a folder that
 * has been moved away from its mount point.
 */
final class SimulatedDrive extends FileStore {
  /** What a power cut needs to undo a write. Bytes behind the old end of the file become zeros. */
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  private record Write(long number, long from, long to, long oldLength, byte[] oldBytes) {}

  /** The state of a file, which is kept open so that no other file gets its inode number. */
  private static final class Inode {
    final RandomAccessFile file;
    final List<Write> unsynced = new ArrayList<>();
    final BitSet holes = new BitSet();
    final BitSet badPages = new BitSet();

    Inode(Path path) throws IOException {
      file = new RandomAccessFile(path.toRealPath().toFile(), "rw");
    }

    void put(long position, byte[] bytes, int offset, long length) throws IOException {
      file.seek(position);
      file.write(bytes, offset, Math.clamp(file.length() - position, 0, (int) length));
    }
  }

  final Path mountPoint;

  /** The place of the files while the drive is unplugged. */
  private final Path shelf;

  private final Random random;
  private final long capacityBytes;
  private final boolean punchesHoles;
  private final Map<Object, Inode> inodes = new LinkedHashMap<>();
  private boolean isMounted = true;
  private int mountNumber;
  private long writeCount;

  /** The space of the files; empty if it must be measured again. */
  private OptionalLong usedBytes = OptionalLong.empty();

  /** The space that another program has taken. */
  private long foreignBytes;

  SimulatedDrive(Path mountPoint, Path shelf, long capacityBytes, boolean punches, Random random)
      throws IOException {
    this.mountPoint = Files.createDirectories(mountPoint);
    this.shelf = shelf;
    this.capacityBytes = capacityBytes;
    this.random = random;
    punchesHoles = punches;
    Files.writeString(mountPoint.resolve(Hardware.DECLARATION), "name " + name());
  }

  static Object inode(Path file) throws IOException {
    return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
  }

  static IOException ioError() {
    return new IOException("Input/output error");
  }

  private Inode track(Object key, Path path) throws IOException {
    if (!inodes.containsKey(key)) {
      inodes.put(key, new Inode(path));
    }
    return inodes.get(key);
  }

  void requireReadable(Object key, long from, long to) throws IOException {
    var inode = inodes.get(key);
    if (inode != null && from < to && !inode.badPages.get(page(from), endPage(to)).isEmpty()) {
      throw ioError();
    }
  }

  private static int page(long offset) {
    return (int) (offset / PAGE_BYTES);
  }

  private static int endPage(long offset) {
    return (int) Math.ceilDiv(offset, PAGE_BYTES);
  }

  /** Fails if a write would fail, and otherwise remembers how to undo it. */
  void prepareWrite(Object key, Path path, long length, long from, long to) throws IOException {
    // As in Linux, the write of a part of a page must first read the rest.
    requireReadable(key, (long) page(from) * PAGE_BYTES, Math.min(length, from));
    requireReadable(key, to, Math.min(length, (long) endPage(to) * PAGE_BYTES));
    var inode = track(key, path);
    long refilled = inode.holes.get(page(from), endPage(to)).cardinality();
    take(Math.max(0, to - length) + refilled * PAGE_BYTES);
    inode.holes.clear(page(from), endPage(to));
    inode.badPages.clear(page(from), endPage(to));
    var old = new byte[(int) Math.clamp(length - from, 0, to - from)];
    inode.file.seek(from);
    inode.file.readFully(old);
    inode.unsynced.add(new Write(++writeCount, from, to, length, old));
  }

  /** Returns the action that makes the writes so far durable. */
  Runnable beginFsync(Object key) {
    long last = writeCount;
    var inode = inodes.get(key);
    return inode == null ? () -> {} : () -> inode.unsynced.removeIf(one -> one.number <= last);
  }

  void truncated(Object key, long length) {
    var inode = inodes.get(key);
    if (inode != null) {
      inode.holes.clear(endPage(length), Integer.MAX_VALUE);
      inode.badPages.clear(endPage(length), Integer.MAX_VALUE);
      inode.unsynced.removeIf(write -> write.from >= length);
    }
    forgetUsage();
  }

  void allocate(Path path, long length) throws IOException {
    var file = track(inode(path), path).file;
    take(length - file.length());
    file.setLength(length);
  }

  boolean punchHole(Path path, long from, long to) throws IOException {
    if (punchesHoles) {
      var inode = track(inode(path), path);
      inode.put(from, new byte[(int) (to - from)], 0, to - from);
      inode.holes.set(page(from), page(to));
      inode.badPages.clear(page(from), page(to));
      forgetUsage();
    }
    return punchesHoles;
  }

  /** Loses any sectors of the unsynced writes, and perhaps the length that they have added. */
  void cutPower() throws IOException {
    for (var inode : inodes.values()) {
      for (var write : inode.unsynced.reversed()) {
        undo(inode, write, random.nextInt(3) * 50);
      }
      if (!inode.unsynced.isEmpty() && random.nextBoolean()) {
        inode.file.setLength(Math.min(inode.file.length(), inode.unsynced.getFirst().oldLength));
      }
      inode.unsynced.clear();
    }
    forgetUsage();
  }

  private void undo(Inode inode, Write write, int lostPercent) throws IOException {
    var old = Arrays.copyOf(write.oldBytes, (int) (write.to - write.from));
    for (long at = write.from; at < write.to; ) {
      long end = Math.min(write.to, (at / SECTOR_BYTES + 1) * SECTOR_BYTES);
      if (random.nextInt(100) < lostPercent) {
        inode.put(at, old, (int) (at - write.from), end - at);
      }
      at = end;
    }
  }

  /**
   * Destroys one of the pages of a file that have content. RocksDB reads past this class, so it
   * gets wrong bytes even from an unreadable page.
   *
   * @param isUnreadable true if reads fail until the page is written again, and false if they
   *     return wrong bytes
   * @return the offset of the page; empty if the file has no content
   */
  OptionalLong breakPage(Path path, boolean isUnreadable) throws IOException {
    var inode = track(inode(path), path);
    var bytes = new byte[(int) inode.file.length()];
    inode.file.seek(0);
    inode.file.readFully(bytes);
    var pages =
        IntStream.range(0, endPage(bytes.length)).filter(n -> hasContent(bytes, n)).toArray();
    if (pages.length == 0) {
      return OptionalLong.empty();
    }
    int page = pages[random.nextInt(pages.length)];
    var wrong = new byte[PAGE_BYTES];
    random.nextBytes(wrong);
    // A drive that decays does not change the times of its files.
    var modified = Files.getLastModifiedTime(path);
    inode.put((long) page * PAGE_BYTES, wrong, 0, PAGE_BYTES);
    Files.setLastModifiedTime(path, modified);
    inode.badPages.set(page, isUnreadable || inode.badPages.get(page));
    return OptionalLong.of((long) page * PAGE_BYTES);
  }

  private static boolean hasContent(byte[] bytes, int page) {
    int from = page * PAGE_BYTES;
    int length = Math.min(PAGE_BYTES, bytes.length - from);
    return !Arrays.equals(bytes, from, from + length, new byte[length], 0, length);
  }

  /** Returns the regular files of the mounted drive, in the order of their names. */
  SortedMap<Path, BasicFileAttributes> files() throws IOException {
    var found = new TreeMap<Path, BasicFileAttributes>();
    Files.walkFileTree(
        mountPoint,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (attributes.isRegularFile() && !file.endsWith(Hardware.DECLARATION)) {
              found.put(file, attributes);
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return found;
  }

  boolean isMounted() {
    return isMounted;
  }

  /** Returns a number that changes when the open files of the drive become invalid. */
  int mountNumber() {
    return mountNumber;
  }

  /** Pulls the drive out, which leaves its mount point as it was before. */
  void unplug() throws IOException {
    if (isMounted) {
      cutPower();
      swap(shelf, hidden());
    }
  }

  /** Mounts the drive, which hides the files that were written below its mount point. */
  void plugIn() throws IOException {
    if (!isMounted) {
      swap(hidden(), shelf);
    }
  }

  private Path hidden() {
    return shelf.resolveSibling(shelf.getFileName() + "-hidden");
  }

  private void swap(Path away, Path back) throws IOException {
    Files.move(mountPoint, away);
    Files.move(Files.createDirectories(back), mountPoint);
    isMounted = !isMounted;
    mountNumber++;
    forgetUsage();
  }

  /** Exchanges the drive for an empty one, which is mounted. */
  void exchange() throws IOException {
    unplug();
    close();
    Folders.delete(shelf);
    Folders.delete(mountPoint);
    Files.createDirectory(mountPoint);
    plugIn();
    foreignBytes = 0;
    Files.writeString(mountPoint.resolve(Hardware.DECLARATION), "name " + name() + mountNumber);
  }

  /** Lets another program take all space but this. */
  void fillExcept(long freeBytes) {
    foreignBytes += Math.max(0, getUsableSpace() - freeBytes);
  }

  void freeForeignSpace() {
    foreignBytes = 0;
  }

  private void take(long bytes) throws IOException {
    if (bytes > getUsableSpace()) {
      throw new IOException("No space left on device");
    }
    usedBytes = OptionalLong.of(usedBytes.orElseThrow() + bytes);
  }

  /** Must be called after a change of the files that this class has not seen. */
  void forgetUsage() {
    usedBytes = OptionalLong.empty();
  }

  long allocatedBytes(Path path) {
    try {
      return allocatedBytes(path, Files.readAttributes(path, BasicFileAttributes.class));
    } catch (IOException deleted) {
      return 0;
    }
  }

  /** RocksDB's messages count as empty, because they contain real times and addresses. */
  private long allocatedBytes(Path path, BasicFileAttributes file) {
    var inode = inodes.get(file.fileKey());
    long holeCount = inode == null ? 0 : inode.holes.cardinality();
    return isMessages(path) ? 0 : file.size() - holeCount * PAGE_BYTES;
  }

  static boolean isMessages(Path file) {
    return file.getFileName().toString().startsWith("LOG");
  }

  @Override
  public long getUsableSpace() {
    if (usedBytes.isEmpty() && isMounted) {
      usedBytes = OptionalLong.of(measure());
    }
    return isMounted ? Math.max(0, capacityBytes - foreignBytes - usedBytes.getAsLong()) : 0;
  }

  private long measure() {
    try {
      var seen = new HashSet<>();
      long bytes = 0;
      for (var file : files().entrySet()) {
        if (seen.add(file.getValue().fileKey())) {
          bytes += allocatedBytes(file.getKey(), file.getValue());
        }
      }
      return bytes;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  @Override
  public long getUnallocatedSpace() {
    return getUsableSpace();
  }

  @Override
  public long getTotalSpace() {
    return capacityBytes;
  }

  @Override
  public String name() {
    return mountPoint.getFileName().toString();
  }

  @Override
  public String type() {
    return "ext4";
  }

  @Override
  public boolean isReadOnly() {
    return false;
  }

  @Override
  public boolean supportsFileAttributeView(Class<? extends FileAttributeView> type) {
    return true;
  }

  @Override
  public boolean supportsFileAttributeView(String name) {
    return true;
  }

  @Override
  public <V extends FileStoreAttributeView> V getFileStoreAttributeView(Class<V> type) {
    return null;
  }

  @Override
  public Object getAttribute(String name) {
    throw new UnsupportedOperationException(name);
  }

  void close() throws IOException {
    for (var inode : inodes.values()) {
      inode.file.close();
    }
    inodes.clear();
  }

  @Override
  public String toString() {
    return name();
  }
}
