package ninebark.storagenode.shard;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.ObjIntConsumer;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.BadSectorException;
import ninebark.storagenode.file.BadSectors;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.IoError;
import ninebark.storagenode.file.PinnedFolder;
import org.rocksdb.BloomFilter;
import org.rocksdb.CompressionType;
import org.rocksdb.Env;
import org.rocksdb.FlushOptions;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The shard index of a disk in its folder {@code index}: a RocksDB without a write-ahead log. Its
 * rows, big-endian:
 *
 * <pre>
 *  key                                                      value
 *  group (4), creation time (8), serial (8), shard (2)      container (4), offset (8),
 *                                                           header bytes (4), shard bytes (4)
 *  0xFF 'v'                                                 version (4), 1
 *  0xFF 'p'                                                 indexed up to: container (4), offset (8)
 *  0xFF 'i'                                                 ignored; written up to release 0.3.0
 *  0xFF 'c' container (4)                                   end (8), live bytes (8),
 *                                                           then target (4), bytes (8) repeated
 *  0xFF 'h' container (4)                                   handled, punched and refused bytes,
 *                                                           overhead after merging (8 each)
 * </pre>
 *
 * <p>A container without holes has no row 'h'. Release 0.3.0 ignores these rows, and they are still
 * right after it has used the disk, unless their container is gone.
 *
 * <p>Group numbers are not negative, so the rows of all shards sort before those that begin with
 * 0xFF. All changes of one call are one write, so after a crash the rows match the stored position.
 */
final class RocksShardIndex implements ShardIndex {
  private static final Logger LOG = LoggerFactory.getLogger(RocksShardIndex.class);
  static final int VERSION = 1;

  /**
   * The name of a file that marks the tables as damaged, so that the next start rebuilds the index
   * from the containers.
   */
  private static final String DAMAGED_FILE = "DAMAGED";

  private static final byte[] VERSION_KEY = {(byte) 0xFF, 'v'};
  private static final byte[] POSITION_KEY = {(byte) 0xFF, 'p'};
  private static final byte[] HOLES_PREFIX = {(byte) 0xFF, 'h'};
  private static final byte[] CONTAINER_PREFIX = {(byte) 0xFF, 'c'};
  private static final byte[] META_START = {(byte) 0xFF};
  private static final int SHARD_KEY_BYTES = 22;

  private final Path folder;
  private final String description;
  private final BloomFilter filter;
  private final Options options;
  private final WriteOptions withoutLog = new WriteOptions().setDisableWAL(true);
  private final FlushOptions waiting = new FlushOptions().setWaitForFlush(true);
  private final FlushOptions notWaiting =
      new FlushOptions().setWaitForFlush(false).setAllowWriteStall(true);

  /** For reads that fail if they would need a file. */
  private final ReadOptions inMemory = new ReadOptions().setReadTier(ReadTier.BLOCK_CACHE_TIER);

  private final RocksDB database;
  private volatile boolean isSuspect;

  /**
   * Opens or creates the index in a folder.
   *
   * @throws IOException if an existing index cannot be used; the caller must then {@link #erase} it
   *     and rebuild it
   */
  RocksShardIndex(Path folder, RocksMemory memory, int writeBufferBytes) throws IOException {
    this(folder, memory, writeBufferBytes, false);
  }

  /** Opens an index like the other constructor, or an existing one without writing any file. */
  RocksShardIndex(Path folder, RocksMemory memory, int writeBufferBytes, boolean isReadOnly)
      throws IOException {
    this.folder = folder;
    description = folder.toString();
    filter = new BloomFilter(10);
    options =
        new Options()
            .setCreateIfMissing(true)
            .setWriteBufferSize(writeBufferBytes)
            .setArenaBlockSize(64 << 10)
            .setMaxWriteBufferNumber(2)
            .setWriteBufferManager(memory.writeBuffers())
            .setMaxBackgroundJobs(2)
            .setMaxOpenFiles(64)
            .setMaxFileOpeningThreads(1)
            .setCompressionType(CompressionType.LZ4_COMPRESSION)
            .setLevelCompactionDynamicLevelBytes(true)
            // Small, because each compaction rewrites this level: with the default, a full disk
            // would write up to 256 MiB of rows each time.
            .setMaxBytesForLevelBase(8 << 20)
            .setTargetFileSizeBase(2 << 20)
            .setTargetFileSizeMultiplier(2)
            // Each new table would take more for a moment than the disk's reserve lends.
            .setAllowFAllocate(false)
            .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
            .setKeepLogFileNum(2)
            .setStatsDumpPeriodSec(0)
            .setStatsPersistPeriodSec(0)
            .setEnv(Env.getDefault())
            .setTableFormatConfig(
                RocksMemory.compatibleTable()
                    .setBlockCache(memory.cache())
                    .setBlockSize(8 << 10)
                    .setCacheIndexAndFilterBlocks(true)
                    .setFilterPolicy(filter)
                    .setWholeKeyFiltering(true));
    RocksDB opened = null;
    try {
      PinnedFolder.createDirectories(folder);
      if (RocksManifest.isDamaged(folder)) {
        throw new IOException("the list of files of the index in " + folder + " is damaged");
      }
      opened =
          isReadOnly
              ? RocksDB.openReadOnly(options, folder.toString())
              : RocksDB.open(options, folder.toString());
      database = opened;
      checkVersion(isReadOnly);
    } catch (RocksDBException | IOException failure) {
      if (opened != null) {
        opened.close();
      }
      closeOptions();
      throw failure instanceof IOException known ? known : failure((RocksDBException) failure);
    }
  }

  static void erase(Path folder) throws IOException {
    if (!Files.exists(folder)) {
      return;
    }
    for (var entry : Folders.listOwn(folder)) {
      Files.delete(entry);
    }
  }

  private void checkVersion(boolean isReadOnly) throws RocksDBException, IOException {
    var found = database.get(VERSION_KEY);
    if (found == null && !isReadOnly) {
      database.put(withoutLog, VERSION_KEY, ByteBuffer.allocate(4).putInt(VERSION).array());
    } else if (found != null && ByteBuffer.wrap(found).getInt() != VERSION) {
      throw new FormatVersionException(description, ByteBuffer.wrap(found).getInt(), VERSION);
    }
  }

  @Override
  public LogPosition indexedUpTo() throws IOException {
    return get(POSITION_KEY)
        .map(ByteBuffer::wrap)
        .map(in -> new LogPosition(in.getInt(), in.getLong()))
        .orElse(LogPosition.START);
  }

  @Override
  public Optional<ContainerStats> container(int number) throws IOException {
    var holes = get(rowKey(HOLES_PREFIX, number));
    return get(rowKey(CONTAINER_PREFIX, number)).map(row -> stats(row, holes));
  }

  @Override
  public void forEachContainer(ObjIntConsumer<ContainerStats> visitor) throws IOException {
    run(() -> visitContainers(visitor));
  }

  private void visitContainers(ObjIntConsumer<ContainerStats> visitor) throws RocksDBException {
    try (var once = new ReadOptions().setFillCache(false);
        var iterator = database.newIterator(once);
        var holes = database.newIterator(once)) {
      holes.seek(HOLES_PREFIX);
      for (iterator.seek(CONTAINER_PREFIX); iterator.isValid(); iterator.next()) {
        var key = ByteBuffer.wrap(iterator.key());
        if (key.get() != CONTAINER_PREFIX[0] || key.get() != CONTAINER_PREFIX[1]) {
          break;
        }
        int number = key.getInt();
        visitor.accept(
            stats(iterator.value(), advanceTo(holes, rowKey(HOLES_PREFIX, number))), number);
      }
      iterator.status();
    }
  }

  /** Moves an iterator forward to a key, and returns the value if that key exists. */
  private static Optional<byte[]> advanceTo(RocksIterator rows, byte[] key)
      throws RocksDBException {
    for (; rows.isValid(); rows.next()) {
      int order = Arrays.compareUnsigned(rows.key(), key);
      if (order >= 0) {
        return order == 0 ? Optional.of(rows.value()) : Optional.empty();
      }
    }
    rows.status();
    return Optional.empty();
  }

  @Override
  public Optional<ShardLocation> find(ShardKey key) throws IOException {
    return get(encode(key)).map(RocksShardIndex::location);
  }

  @Override
  public Optional<ShardLocation> findCached(ShardKey key) {
    try {
      return Optional.ofNullable(database.get(inMemory, encode(key)))
          .map(RocksShardIndex::location);
    } catch (RocksDBException incomplete) {
      return Optional.empty();
    }
  }

  @Override
  public List<ShardLocation.Entry> list(Optional<ShardKey> after, int limit) throws IOException {
    return call(() -> readPage(after, limit));
  }

  private List<ShardLocation.Entry> readPage(Optional<ShardKey> after, int limit)
      throws RocksDBException {
    List<ShardLocation.Entry> entries = new ArrayList<>();
    try (var end = new Slice(META_START);
        var options = new ReadOptions().setIterateUpperBound(end);
        var iterator = database.newIterator(options)) {
      seekAfter(iterator, after);
      for (; iterator.isValid() && entries.size() < limit; iterator.next()) {
        entries.add(new ShardLocation.Entry(key(iterator.key()), location(iterator.value())));
      }
      iterator.status();
      return entries;
    }
  }

  private static void seekAfter(RocksIterator iterator, Optional<ShardKey> after) {
    if (after.isEmpty()) {
      iterator.seekToFirst();
      return;
    }
    iterator.seek(encode(after.get()));
    if (iterator.isValid() && key(iterator.key()).equals(after.get())) {
      iterator.next();
    }
  }

  @Override
  public void apply(Change change) throws IOException {
    run(() -> write(change));
  }

  private void write(Change change) throws RocksDBException {
    try (var batch = new WriteBatch()) {
      for (var entry : change.shards().entrySet()) {
        var key = encode(entry.getKey());
        if (entry.getValue().isPresent()) {
          batch.put(key, encode(entry.getValue().get()));
        } else {
          batch.delete(key);
        }
      }
      for (var entry : change.containers().entrySet()) {
        var key = rowKey(CONTAINER_PREFIX, entry.getKey());
        var holesKey = rowKey(HOLES_PREFIX, entry.getKey());
        if (entry.getValue().isPresent()) {
          var stats = entry.getValue().get();
          batch.put(key, encode(stats));
          if (!stats.holes().equals(ContainerStats.Holes.NONE)) {
            batch.put(holesKey, encode(stats.holes()));
          }
        } else {
          batch.delete(key);
          batch.delete(holesKey);
        }
      }
      if (change.indexedUpTo().isPresent()) {
        var position = change.indexedUpTo().get();
        batch.put(
            POSITION_KEY,
            ByteBuffer.allocate(12)
                .putInt(position.container())
                .putLong(position.offset())
                .array());
      }
      database.write(withoutLog, batch);
    }
  }

  @Override
  public void flush() throws IOException {
    var _ = PinnedFolder.leaveCopy(folder);
    run(() -> database.flush(waiting));
  }

  @Override
  public void beginFlush() throws IOException {
    run(() -> database.flush(notWaiting));
  }

  @Override
  public Optional<IOException> findDamage(IoError.Probe probe) throws IOException {
    isSuspect = false;
    var unreadable = BadSectors.findIn(folder, probe);
    if (unreadable.isPresent()) {
      return Optional.of(new BadSectorException(unreadable.get()));
    }
    try {
      database.verifyChecksum();
      return Optional.empty();
    } catch (RocksDBException failure) {
      if (isCorruption(failure)) {
        return Optional.of(new IOException(description + ": " + Failures.describe(failure)));
      }
      throw failure(failure);
    }
  }

  /** A table that RocksDB expects and does not find is damage too. */
  private static boolean isCorruption(RocksDBException failure) {
    var status = failure.getStatus();
    return status != null
        && (status.getCode() == Status.Code.Corruption
            || Failures.describe(failure).contains("No such file"));
  }

  @Override
  public boolean isSuspect() {
    return isSuspect;
  }

  @Override
  public void markDamaged() {
    try {
      Files.write(folder.resolve(DAMAGED_FILE), new byte[0]);
    } catch (IOException failure) {
      // The next inspection finds the damage again.
      LOG.warn("{}: could not be marked as damaged", folder, failure);
    }
  }

  /** Returns true if an inspection found the index damaged. */
  static boolean isMarkedDamaged(Path folder) {
    return Files.exists(folder.resolve(DAMAGED_FILE));
  }

  @Override
  public void close() {
    database.close();
    closeOptions();
  }

  private void closeOptions() {
    inMemory.close();
    notWaiting.close();
    waiting.close();
    withoutLog.close();
    options.close();
    filter.close();
  }

  private static byte[] encode(ShardKey key) {
    return ByteBuffer.allocate(SHARD_KEY_BYTES)
        .putInt(key.group().value())
        .putLong(key.stripe().createdMillis())
        .putLong(key.stripe().serial())
        .putShort((short) key.shard())
        .array();
  }

  private static ShardKey key(byte[] bytes) {
    var in = ByteBuffer.wrap(bytes);
    var group = new GroupId(in.getInt());
    return new ShardKey(group, new StripeId(in.getLong(), in.getLong()), in.getShort());
  }

  private static byte[] encode(ShardLocation location) {
    return ByteBuffer.allocate(20)
        .putInt(location.position().container())
        .putLong(location.position().offset())
        .putInt(location.headerBytes())
        .putInt(location.shardBytes())
        .array();
  }

  private static ShardLocation location(byte[] bytes) {
    var in = ByteBuffer.wrap(bytes);
    return new ShardLocation(new LogPosition(in.getInt(), in.getLong()), in.getInt(), in.getInt());
  }

  private static byte[] rowKey(byte[] prefix, int number) {
    return ByteBuffer.allocate(6).put(prefix).putInt(number).array();
  }

  private static byte[] encode(ContainerStats stats) {
    var tombstones = stats.tombstones().stored();
    return ByteBuffer.allocate(16 + tombstones.remaining())
        .putLong(stats.endOffset())
        .putLong(stats.liveBytes())
        .put(tombstones)
        .array();
  }

  private static byte[] encode(ContainerStats.Holes holes) {
    return ByteBuffer.allocate(32)
        .putLong(holes.handledBytes())
        .putLong(holes.punchedBytes())
        .putLong(holes.refusedBytes())
        .putLong(holes.mergedOverheadBytes())
        .array();
  }

  private static ContainerStats stats(byte[] row, Optional<byte[]> holesRow) {
    var in = ByteBuffer.wrap(row);
    var holes = holesRow.map(RocksShardIndex::holes).orElse(ContainerStats.Holes.NONE);
    return new ContainerStats(in.getLong(), in.getLong(), new TombstoneSizes(in), holes);
  }

  private static ContainerStats.Holes holes(byte[] row) {
    var in = ByteBuffer.wrap(row);
    return new ContainerStats.Holes(in.getLong(), in.getLong(), in.getLong(), in.getLong());
  }

  private interface Query<T> {
    T call() throws RocksDBException;
  }

  private interface Command {
    void run() throws RocksDBException;
  }

  private Optional<byte[]> get(byte[] key) throws IOException {
    return call(() -> Optional.ofNullable(database.get(key)));
  }

  private void run(Command command) throws IOException {
    call(() -> {
      command.run();
      return command;
    });
  }

  private <T> T call(Query<T> query) throws IOException {
    try {
      return query.call();
    } catch (RocksDBException failure) {
      throw failure(failure);
    }
  }

  private IOException failure(RocksDBException failure) {
    if (isCorruption(failure) || IoError.of(failure) == IoError.DEVICE) {
      isSuspect = true;
    }
    return new IOException(description + ": " + Failures.describe(failure), failure);
  }
}
