package ninebark.deploy.simulation;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.CopyOption;
import java.nio.file.FileStore;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.FolderInUseException;
import ninebark.storagenode.file.FolderLocks;
import org.rocksdb.Checkpoint;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Snapshot;

/**
 * The methods that a server and Ratis call instead of those that reach the drives and the operating
 * system. Each passes the call on to the {@link SimulatedMachine} of the running thread. {@link
 * ServerAgent} finds them by their annotation.
 */
public final class MachineCalls {
  /** Replaces the method of this class with the same signature. Its receiver comes first. */
  @interface Replaces {
    String value();
  }

  private static final String FILE = "java.io.File";
  private static final String FILES = "java.nio.file.Files";
  private static final String CHANNEL = "java.nio.channels.FileChannel";
  private static final String ROCKS = "org.rocksdb.RocksDB";
  private static final String OF_STORE = "ninebark.storagenode.file.";
  private static final Path MOUNT_TABLE = Path.of("/proc/self/mountinfo");

  private static final StackWalker CALLERS =
      StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

  private static final List<SimulatedMachine> MACHINES = new ArrayList<>();

  private MachineCalls() {}

  static void add(SimulatedMachine machine) {
    MACHINES.add(machine);
  }

  static void remove(SimulatedMachine machine) {
    MACHINES.remove(machine);
  }

  private static Optional<SimulatedMachine> machine() {
    return MACHINES.stream().filter(SimulatedMachine::runsCurrentThread).findFirst();
  }

  private static Optional<SimulatedDrive> drive(Path file) {
    return machine().flatMap(machine -> machine.driveOf(file));
  }

  @Replaces(CHANNEL)
  public static FileChannel open(Path file, OpenOption... options) throws IOException {
    return open(file, Set.copyOf(List.of(options)));
  }

  @Replaces(CHANNEL)
  public static FileChannel open(
      Path file, Set<? extends OpenOption> options, FileAttribute<?>... attributes)
      throws IOException {
    var drive = drive(file);
    return drive.isEmpty()
        ? FileChannel.open(file, options, attributes)
        : new DriveChannel(machine().orElseThrow(), drive.get(), file, options, attributes);
  }

  /** Ratis locks a file that it has opened in another way, and a crash must release that lock. */
  @Replaces(CHANNEL)
  public static FileLock tryLock(FileChannel channel) throws IOException {
    machine().ifPresent(machine -> machine.own(channel));
    return channel.tryLock();
  }

  /** These locks bypass Java's channels, and a crash must release them too. */
  @Replaces(OF_STORE + "FolderLocks")
  public static void add(FolderLocks locks, Path folder) throws FolderInUseException {
    machine().ifPresent(machine -> machine.own(locks));
    locks.add(folder);
  }

  @Replaces(FILES)
  public static InputStream newInputStream(Path file, OpenOption... options) throws IOException {
    return Channels.newInputStream(open(file, options));
  }

  private static Path readable(Path file) throws IOException {
    var drive = drive(file);
    if (drive.isPresent()) {
      drive.get().requireReadable(SimulatedDrive.inode(file), 0, Files.size(file));
    }
    return file;
  }

  @Replaces(FILES)
  public static byte[] readAllBytes(Path file) throws IOException {
    return file.equals(MOUNT_TABLE) && machine().isPresent()
        ? machine().get().mountTable().getBytes(StandardCharsets.UTF_8)
        : Files.readAllBytes(readable(file));
  }

  @Replaces(FILES)
  public static String readString(Path file) throws IOException {
    return Files.readString(readable(file));
  }

  @Replaces(FILES)
  public static String readString(Path file, Charset charset) throws IOException {
    return Files.readString(readable(file), charset);
  }

  @Replaces(FILES)
  public static List<String> readAllLines(Path file) throws IOException {
    return Files.readAllLines(readable(file));
  }

  @Replaces(FILES)
  public static Path copy(Path from, Path to, CopyOption... options) throws IOException {
    return Files.copy(readable(from), to, options);
  }

  @Replaces(FILES)
  public static Path createLink(Path link, Path existing) throws IOException {
    if (!drive(link).equals(drive(existing))) {
      throw new FileSystemException(link.toString(), null, "Invalid cross-device link");
    }
    return Files.createLink(link, existing);
  }

  @Replaces(FILES)
  public static void delete(Path file) throws IOException {
    drive(file).ifPresent(SimulatedDrive::forgetUsage);
    Files.delete(file);
  }

  @Replaces(FILES)
  public static boolean deleteIfExists(Path file) throws IOException {
    drive(file).ifPresent(SimulatedDrive::forgetUsage);
    return Files.deleteIfExists(file);
  }

  @Replaces(FILE)
  public static boolean delete(File file) {
    drive(file.toPath()).ifPresent(SimulatedDrive::forgetUsage);
    return file.delete();
  }

  /** Snapshots store the inode numbers of tables, which the dates of {@link Databases} replace. */
  @Replaces(FILES)
  public static Object getAttribute(Path file, String name, LinkOption... options)
      throws IOException {
    var real = Files.getAttribute(file, name, options);
    return name.equals("unix:ino") ? 1L : real;
  }

  @Replaces(FILES)
  public static FileStore getFileStore(Path file) throws IOException {
    var drive = drive(file.toRealPath());
    return drive.isPresent() ? drive.get() : Files.getFileStore(file);
  }

  @Replaces(FILE)
  public static long getTotalSpace(File file) {
    return existing(file).map(SimulatedDrive::getTotalSpace).orElseGet(file::getTotalSpace);
  }

  @Replaces(FILE)
  public static long getUsableSpace(File file) {
    return existing(file).map(SimulatedDrive::getUsableSpace).orElseGet(file::getUsableSpace);
  }

  @Replaces(FILE)
  public static long getFreeSpace(File file) {
    return getUsableSpace(file);
  }

  private static Optional<SimulatedDrive> existing(File file) {
    return drive(file.toPath()).filter(_ -> file.exists());
  }

  @Replaces(OF_STORE + "FileBlocks")
  public static void allocate(Path file, long from, long to) throws IOException {
    drive(file).orElseThrow().allocate(file, to);
  }

  @Replaces(OF_STORE + "FileBlocks")
  public static boolean punchHole(Path file, long from, long to) throws IOException {
    return drive(file).orElseThrow().punchHole(file, from, to);
  }

  @Replaces(OF_STORE + "FileBlocks")
  public static long allocatedBytes(Path file) {
    return drive(file).orElseThrow().allocatedBytes(file);
  }

  @Replaces(OF_STORE + "DeviceClass")
  public static DeviceClass of(Path folder) {
    return machine().map(machine -> machine.deviceClass).orElse(DeviceClass.FLASH);
  }

  @Replaces(OF_STORE + "Btrfs")
  public static boolean holds(Path file) {
    return false;
  }

  /** There is no page cache, because its content would depend on the real machine. */
  @Replaces(OF_STORE + "CachedFile")
  public static Optional<?> open(Path file) {
    return Optional.empty();
  }

  @Replaces(OF_STORE + "PageCache")
  public static Optional<?> bypass() {
    return Optional.empty();
  }

  @Replaces(OF_STORE + "PageCache")
  public static void evict(Path file) {}

  /** The libraries belong to the JVM, and some would start real threads. */
  @Replaces("ninebark.deploy.process.Preloading")
  public static void run() {}

  /** An idle server collects the whole heap, which would take most of the CPU time here. */
  @Replaces("java.lang.System")
  public static void gc() {}

  /** Rows contain checksums of tables with random ids, so their compressed length would vary. */
  @Replaces("org.rocksdb.ColumnFamilyOptions")
  public static ColumnFamilyOptions setCompressionType(
      ColumnFamilyOptions options, CompressionType type) {
    return options.setCompressionType(CompressionType.NO_COMPRESSION);
  }

  @Replaces("org.rocksdb.ColumnFamilyOptions")
  public static ColumnFamilyOptions setBlobCompressionType(
      ColumnFamilyOptions options, CompressionType type) {
    return options.setBlobCompressionType(CompressionType.NO_COMPRESSION);
  }

  @Replaces(ROCKS)
  public static RocksDB open(Options options, String folder) throws RocksDBException {
    var database = RocksDB.open(options, folder);
    return opened(database, List.of(database.getDefaultColumnFamily()));
  }

  @Replaces(ROCKS)
  public static RocksDB open(
      DBOptions options,
      String folder,
      List<ColumnFamilyDescriptor> families,
      List<ColumnFamilyHandle> handles)
      throws RocksDBException {
    return opened(RocksDB.open(options, folder, families, handles), handles);
  }

  private static RocksDB opened(RocksDB database, List<ColumnFamilyHandle> families)
      throws RocksDBException {
    machine().orElseThrow().databases.add(database, families);
    machine().orElseThrow().awaitDatabases();
    return database;
  }

  @Replaces(ROCKS)
  public static void flush(RocksDB database, FlushOptions options) throws RocksDBException {
    database.flush(options);
    machine().orElseThrow().awaitDatabases();
  }

  @Replaces(ROCKS)
  public static void flush(
      RocksDB database, FlushOptions options, List<ColumnFamilyHandle> families)
      throws RocksDBException {
    machine().orElseThrow().databases.flush(database);
    machine().orElseThrow().awaitDatabases();
  }

  /** The end of a snapshot can start a compaction of the rows that it has kept. */
  @Replaces(ROCKS)
  public static void releaseSnapshot(RocksDB database, Snapshot snapshot) throws RocksDBException {
    var machine = machine().orElseThrow();
    if (machine.databases.changesFiles(database, () -> database.releaseSnapshot(snapshot))) {
      machine.awaitDatabases();
    }
  }

  /**
   * A snapshot of the index names each file by its checksum. RocksDB writes random ids into its
   * files, so a number takes the place of that checksum.
   */
  @Replaces("java.lang.Long")
  public static String toHexString(long value) {
    boolean isOfSnapshot =
        CALLERS.getCallerClass().getPackage() == SnapshotNames.class.getPackage();
    return Long.toHexString(isOfSnapshot ? machine().orElseThrow().databases.number(value) : value);
  }

  /** The flush of a checkpoint would start a compaction that races with the copy of the files. */
  @Replaces("org.rocksdb.Checkpoint")
  public static Checkpoint create(RocksDB database) throws RocksDBException {
    machine().orElseThrow().databases.flush(database);
    machine().orElseThrow().awaitDatabases();
    return Checkpoint.create(database);
  }

  @Replaces(ROCKS)
  public static void compactRange(
      RocksDB database,
      ColumnFamilyHandle family,
      byte[] from,
      byte[] to,
      CompactRangeOptions options)
      throws RocksDBException {
    database.compactRange(family, from, to, options);
    machine().orElseThrow().awaitDatabases();
  }

  @Replaces(ROCKS)
  public static void suggestCompactRange(RocksDB database, ColumnFamilyHandle family)
      throws RocksDBException {
    database.suggestCompactRange(family);
    machine().orElseThrow().awaitDatabases();
  }
}
