package ninebark.metadata.rocks;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import ninebark.metadata.DamagedIndexException;
import ninebark.metadata.rows.Cursor;
import ninebark.metadata.rows.DamagedRowException;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.state.Draft;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.PinnedFolder;
import ninebark.storagenode.file.Reserve;
import ninebark.storagenode.shard.RocksManifest;
import ninebark.storagenode.shard.RocksMemory;
import org.rocksdb.BloomFilter;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.FlushOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.Options;
import org.rocksdb.Range;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;
import org.rocksdb.TablePropertiesCollectorFactory;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * The rows of the index in one RocksDB. Every log entry is one atomic write that includes the
 * entry's position, and all column families are flushed together. So the state after a crash
 * belongs to one position, and the log replays the rest.
 *
 * <p>The changes of an entry pass through three states, each of which has its last position. They
 * are <em>applied</em> when reads see them, <em>stored</em> when they are in RocksDB's memory, and
 * <em>flushed</em> when they survive a crash. The first two differ only during {@link
 * #copyInBackground}, which defers later changes so that the copy belongs to one position.
 *
 * <p>Threads: one writes; any number read. Invariant: nothing reads after {@link #close}; the owner
 * ensures it.
 */
public final class RocksRowStore implements AutoCloseable {
  /** Size at which the memtable of one kind of rows makes RocksDB flush all of them. */
  private static final long MEMTABLE_BYTES = 16L << 20;

  /** Smallest memtable: small, because each partition has one for each column family. */
  private static final int ARENA_BYTES = 16 << 10;

  /**
   * Each flush creates a file for the bodies of small objects; a process cannot keep all of them
   * open.
   */
  private static final int MAX_OPEN_FILES = 1024;

  /** A file is compacted if nine in ten of so many consecutive rows are deleted. */
  private static final int DELETED_RUN = 10_000;

  private final RocksDB db;
  private final RocksCheckpoint checkpoints;
  private final BlobFiles blobs;
  private final Map<Family, ColumnFamilyHandle> families;
  private final Map<Family, EmptyRanges> emptyRanges = new EnumMap<>(Family.class);
  private final List<AutoCloseable> owned;
  private final WriteOptions withoutLog;
  private final CompactRangeOptions shrinking = new CompactRangeOptions();
  private final DeferredChanges live;
  private volatile AppliedPosition applied;

  /** The last position in RocksDB; behind the applied one while changes are deferred. */
  private volatile AppliedPosition stored;

  private volatile AppliedPosition flushed;
  private volatile Reserve reserve = Reserve.NONE;

  private RocksRowStore(
      RocksDB db, Map<Family, ColumnFamilyHandle> families, List<AutoCloseable> owned)
      throws IOException {
    this.db = db;
    this.checkpoints = new RocksCheckpoint(db);
    this.families = families;
    this.blobs = new BlobFiles(db, families);
    this.owned = owned;
    this.withoutLog = new WriteOptions().setDisableWAL(true);
    owned.add(withoutLog);
    owned.add(shrinking);
    var options = new ReadOptions();
    owned.add(options);
    families.keySet().forEach(family -> emptyRanges.put(family, new EmptyRanges()));
    this.live = new DeferredChanges(new StoredRows(options, Optional.empty()));
    this.applied = positionOf(live).orElse(AppliedPosition.NONE);
    this.stored = applied;
    this.flushed = applied;
  }

  private static Optional<AppliedPosition> positionOf(Rows rows) {
    return rows.get(Family.SYSTEM, RowKeys.APPLIED)
        .map(value -> NumbersRow.decode(RowKeys.APPLIED, value, 2))
        .map(numbers -> new AppliedPosition(numbers[0], numbers[1]));
  }

  /** Opens the rows of an index replica. */
  public static RocksRowStore open(Path folder, RocksMemory memory) throws IOException {
    return open(folder, memory, MEMTABLE_BYTES);
  }

  /**
   * Opens the rows in this folder, or creates empty ones.
   *
   * @param memtableBytes size at which the memtable of one column family makes RocksDB flush all of
   *     them
   */
  public static RocksRowStore open(Path folder, RocksMemory memory, long memtableBytes)
      throws IOException {
    PinnedFolder.createDirectories(folder);
    requireManifest(folder);
    var owned = new ArrayList<AutoCloseable>();
    var filter = new BloomFilter(10);
    owned.add(filter);
    var descriptors = new ArrayList<ColumnFamilyDescriptor>();
    for (var family : Family.values()) {
      var options = columnFamily(family, memory, memtableBytes, filter);
      owned.add(options);
      descriptors.add(
          new ColumnFamilyDescriptor(
              family.columnFamily().getBytes(StandardCharsets.US_ASCII), options));
    }
    var options =
        new DBOptions()
            .setCreateIfMissing(true)
            .setCreateMissingColumnFamilies(true)
            .setAtomicFlush(true)
            // Each new table would take 17 MiB for a moment, which is all that the reserve lends.
            .setAllowFAllocate(false)
            .setMaxOpenFiles(MAX_OPEN_FILES)
            // Otherwise each column family starts 15 threads for a few files, while a split waits.
            .setMaxFileOpeningThreads(1)
            .setMaxBackgroundJobs(2)
            .setWriteBufferManager(memory.writeBuffers())
            .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
            .setStatsDumpPeriodSec(0)
            .setStatsPersistPeriodSec(0)
            .setKeepLogFileNum(3)
            .setMaxLogFileSize(4 << 20)
            .setBytesPerSync(1 << 20);
    owned.add(options);
    var handles = new ArrayList<ColumnFamilyHandle>();
    try {
      var db = RocksDB.open(options, folder.toString(), descriptors, handles);
      var families = new EnumMap<Family, ColumnFamilyHandle>(Family.class);
      var handle = handles.iterator();
      for (var family : Family.values()) {
        families.put(family, handle.next());
      }
      return opened(db, families, owned);
    } catch (RocksDBException e) {
      closeAll(owned);
      throw failure("cannot open the rows of the index in " + folder, e);
    }
  }

  /**
   * Reads the applied position. If that fails, the files are closed, so that they can be replaced.
   */
  private static RocksRowStore opened(
      RocksDB db, Map<Family, ColumnFamilyHandle> families, List<AutoCloseable> owned)
      throws IOException {
    try {
      return new RocksRowStore(db, families, owned);
    } catch (UncheckedIOException | DamagedRowException damaged) {
      families.values().forEach(ColumnFamilyHandle::close);
      db.close();
      closeAll(owned);
      throw damaged instanceof UncheckedIOException unreadable
          ? unreadable.getCause()
          : new DamagedIndexException(Failures.describe(damaged), damaged);
    }
  }

  private static void requireManifest(Path folder) throws IOException {
    if (RocksManifest.isDamaged(folder)) {
      throw new DamagedIndexException(
          "the list of files of the index in " + folder + " is damaged");
    }
  }

  private interface Call<T> {
    T run() throws IOException, RocksDBException;
  }

  private static <T> T call(String whatFails, Call<T> call) throws IOException {
    try {
      return call.run();
    } catch (RocksDBException e) {
      throw failure(whatFails, e);
    }
  }

  /** Distinguishes damaged or missing files from all other failures. */
  private static IOException failure(String what, RocksDBException e) {
    boolean damaged = e.getStatus() != null && e.getStatus().getCode() == Status.Code.Corruption;
    // RocksDB's Java API has no status code for it.
    boolean missing = Failures.describe(e).contains("No such file");
    var message = what + ": " + Failures.describe(e);
    return damaged || missing ? new DamagedIndexException(message, e) : new IOException(message, e);
  }

  /**
   * Reads everything in a copy of the rows and checks it.
   *
   * @param folder a copy by {@link #checkpointToInspect}; RocksDB may delete files of the live rows
   *     while they are read, after merging them
   * @throws DamagedIndexException if the files are damaged
   * @throws IOException if they cannot be read for another reason
   */
  public static void inspect(Path folder, RocksMemory memory) throws IOException {
    requireManifest(folder);
    var owned = new ArrayList<AutoCloseable>();
    var handles = new ArrayList<ColumnFamilyHandle>();
    try (var filter = new BloomFilter(10);
        var options = new DBOptions().setMaxOpenFiles(MAX_OPEN_FILES)) {
      var descriptors = new ArrayList<ColumnFamilyDescriptor>();
      for (var family : Family.values()) {
        var columns = columnFamily(family, memory, 1 << 20, filter);
        owned.add(columns);
        descriptors.add(
            new ColumnFamilyDescriptor(
                family.columnFamily().getBytes(StandardCharsets.US_ASCII), columns));
      }
      try (var db = RocksDB.openReadOnly(options, folder.toString(), descriptors, handles)) {
        db.verifyChecksum();
        for (var handle : handles) {
          readAll(db, handle);
        }
        handles.forEach(ColumnFamilyHandle::close);
      }
    } catch (RocksDBException e) {
      throw failure("rows of the index in " + folder, e);
    } finally {
      closeAll(owned);
    }
  }

  /** RocksDB's own verification skips blob files, so every row is read as well. */
  private static void readAll(RocksDB db, ColumnFamilyHandle family) throws RocksDBException {
    try (var options = new ReadOptions().setVerifyChecksums(true).setFillCache(false);
        var iterator = db.newIterator(family, options)) {
      for (iterator.seekToFirst(); iterator.isValid(); iterator.next()) {
        iterator.value();
      }
      iterator.status();
    }
  }

  private static ColumnFamilyOptions columnFamily(
      Family family, RocksMemory memory, long memtableBytes, BloomFilter filter) {
    var table =
        RocksMemory.compatibleTable()
            .setBlockSize(16 << 10)
            .setBlockCache(memory.cache())
            .setFilterPolicy(filter)
            .setWholeKeyFiltering(true)
            .setIndexType(IndexType.kTwoLevelIndexSearch)
            .setPartitionFilters(true)
            .setCacheIndexAndFilterBlocks(true)
            .setCacheIndexAndFilterBlocksWithHighPriority(true)
            .setPinTopLevelIndexAndFilter(true)
            .setPinL0FilterAndIndexBlocksInCache(true);
    var options =
        compactingDeletedRows()
            .setTableFormatConfig(table)
            .setWriteBufferSize(memtableBytes)
            .setArenaBlockSize(ARENA_BYTES)
            .setLevelCompactionDynamicLevelBytes(true)
            // Each level is merged in small steps. By default a merge would begin after four
            // flushes, which consist mostly of bodies, and rewrite up to 256 MiB of keys.
            .setMaxBytesForLevelBase(16 << 20)
            .setTargetFileSizeBase(4 << 20)
            .setTargetFileSizeMultiplier(2)
            // Not zstd for the last level: it saves a sixth of the space, but a lookup takes half
            // as long again.
            .setCompressionType(CompressionType.LZ4_COMPRESSION);
    if (family == Family.OBJECTS) {
      // Every PUT looks up a key that usually does not exist.
      options.setMemtablePrefixBloomSizeRatio(0.02).setMemtableWholeKeyFiltering(true);
    }
    if (family == Family.CONTENTS) {
      BlobFiles.enable(options);
    }
    return options;
  }

  /**
   * Returns options with which RocksDB compacts each file that has a long run of deleted rows, as
   * trimming, lifecycle rules and queues leave them. Otherwise the deleted rows keep their space
   * until new ones arrive, and each scan steps over them.
   */
  private static ColumnFamilyOptions compactingDeletedRows() {
    // Only the options of a whole database have this setter.
    try (var options = new Options();
        var collector =
            TablePropertiesCollectorFactory.NewCompactOnDeletionCollectorFactory(
                DELETED_RUN, DELETED_RUN * 9 / 10, 0)) {
      options.setTablePropertiesCollectorFactory(List.of(collector));
      return new ColumnFamilyOptions(options);
    }
  }

  /**
   * Lets each flush, copy and {@link #shrink} borrow from a reserve during a shortage, because
   * RocksDB refuses all changes, deletions included, once it has failed to write a table.
   */
  public RocksRowStore borrowingFrom(Reserve lender) {
    reserve = lender;
    return this;
  }

  /** Returns a view that always reads the current rows. */
  public Rows live() {
    return live;
  }

  public View view() {
    return live.read(View::new, View::close);
  }

  public AppliedPosition applied() {
    return applied;
  }

  /** Returns the last position that survives a crash. */
  public AppliedPosition flushed() {
    return flushed;
  }

  /** Writes the changes of an entry and its position in one batch. */
  public void write(Draft changes, AppliedPosition position) throws IOException {
    changes.put(
        Family.SYSTEM,
        RowKeys.APPLIED,
        NumbersRow.encode(RowKeys.APPLIED, position.term(), position.index()));
    if (!live.add(changes)) {
      store(changes, position);
    }
    applied = position;
  }

  private void store(Draft changes, AppliedPosition position) throws IOException {
    long sequence = db.getLatestSequenceNumber() + 1;
    try (var batch = new WriteBatch()) {
      changes.forEach((family, key, value) -> {
        if (value.isPresent()) {
          emptyRanges.get(family).beforeWrite(key, sequence);
          batch.put(families.get(family), key, value.get());
        } else {
          batch.delete(families.get(family), key);
        }
      });
      db.write(withoutLog, batch);
    } catch (RocksDBException e) {
      throw new IOException("cannot write the rows of the index: " + Failures.describe(e), e);
    }
    stored = position;
  }

  /** Copies the rows of one position by hard links. */
  public interface Copy {
    void into(Path folder) throws IOException;
  }

  /** Work with a copy of the rows. */
  public interface CopyTask {
    void run(Copy copy) throws IOException;
  }

  /**
   * Lets a task on another thread copy the rows as they are now. Writes and reads go on meanwhile,
   * but no later change reaches the disk before the task has returned. If it fails, none ever does.
   * Threads: the one that writes.
   *
   * @return complete when the task has returned, and the later changes are in RocksDB
   */
  public CompletableFuture<Void> copyInBackground(CopyTask task) throws IOException {
    return live.during(
        () -> task.run(this::link), changes -> store(changes, positionOf(changes).orElseThrow()));
  }

  /** Returns when the last {@link #copyInBackground} has ended. */
  public void awaitCopy() throws IOException {
    live.awaitEnd();
  }

  /** Sets the applied position, from which a new log continues. Threads: the one that writes. */
  public void resetPosition(AppliedPosition position) throws IOException {
    write(new Draft(live), position);
    flush();
  }

  /** Flushes all rows written before this call, and perhaps some that are written during it. */
  public void flush() throws IOException {
    live.awaitEnd();
    var _ = PinnedFolder.leaveCopy(Path.of(db.getName()));
    var position = stored;
    try (var options = new FlushOptions().setWaitForFlush(true);
        var _ = reserve.lendIfShort()) {
      db.flush(options, List.copyOf(families.values()));
    } catch (RocksDBException e) {
      throw new IOException("cannot flush the rows of the index: " + Failures.describe(e), e);
    }
    raiseFlushed(position);
  }

  /**
   * Reclaims the space of deleted bodies. The remaining bodies in files with many deleted ones are
   * copied first, as far as there is space.
   *
   * @param spareBytes how much may be copied
   */
  public void shrink(long spareBytes) throws IOException {
    try (var _ = reserve.lendIfShort()) {
      flush();
      var _ =
          call(
              "cannot reclaim the space of deleted rows",
              () -> {
                blobs.shrink(spareBytes, shrinking);
                return blobs;
              });
    }
  }

  /**
   * Lets RocksDB reclaim the space of deleted bodies in the background, where that frees more than
   * it writes. The owner calls it regularly, from the thread that also calls {@link #shrink}.
   *
   * @param spareBytes how much may be copied
   * @return true if files are being rewritten; the next call should then follow soon, to end that
   */
  public boolean collectGarbage(long spareBytes) throws IOException {
    return call(
        "cannot reclaim the space of deleted bodies", () -> blobs.collectGarbage(spareBytes));
  }

  /** Returns the length of the current tables and blob files, without any I/O. */
  public long tableBytes() throws IOException {
    long sum = property(families.get(Family.CONTENTS), "rocksdb.live-blob-file-size");
    for (var family : families.values()) {
      sum += property(family, "rocksdb.live-sst-files-size");
    }
    return sum;
  }

  /**
   * Cancels a running {@link #shrink} and all later ones. Threads: any, even after {@link #close}.
   */
  public void stopShrinking() {
    synchronized (shrinking) {
      if (shrinking.isOwningHandle()) {
        shrinking.setCanceled(true);
      }
    }
  }

  /**
   * Never lowers the position: of two concurrent flushes, the one that began first may end last.
   * The same index has another term when a new log continues from these rows.
   */
  private synchronized void raiseFlushed(AppliedPosition position) {
    if (position.index() >= flushed.index()) {
      flushed = position;
    }
  }

  /** Estimates the size of all rows, except those written last. */
  public long bytes() throws IOException {
    long sum = 0;
    for (var family : families.values()) {
      // It includes the bodies in blob files, without the deleted ones.
      sum += property(family, "rocksdb.estimate-live-data-size");
    }
    return sum;
  }

  private long property(ColumnFamilyHandle family, String name) throws IOException {
    return call("cannot measure the rows of the index", () -> db.getLongProperty(family, name));
  }

  /**
   * Returns the key of the row that divides a range in two halves of about equal size; empty if it
   * has no rows.
   */
  public Optional<byte[]> middle(Family family, byte[] from, byte[] until) {
    return MiddleRow.find(
        new MiddleRow.Source() {
          @Override
          public long bytes(byte[] low, byte[] high) {
            return estimatedBytes(family, low, high);
          }

          @Override
          public Cursor scan(byte[] low, byte[] high) {
            return live.scan(family, low, high);
          }
        },
        from,
        until);
  }

  /** Estimates the size of the flushed rows in a range. */
  public long estimatedBytes(Family family, byte[] from, byte[] until) {
    try (var low = new Slice(from);
        var high = new Slice(until)) {
      return db.getApproximateSizes(
              families.get(family),
              List.of(new Range(low, high)),
              SizeApproximationFlag.INCLUDE_FILES)[0];
    }
  }

  /** Copies the current rows by hard links, for a snapshot that is sent or stored elsewhere. */
  public void checkpoint(Path folder) throws IOException {
    live.awaitEnd();
    link(folder);
  }

  private void writeCheckpoint(Path folder) throws IOException, RocksDBException {
    try (var _ = reserve.lendIfShort()) {
      checkpoints.write(folder);
    }
  }

  private void link(Path folder) throws IOException {
    try {
      writeCheckpoint(folder);
    } catch (RocksDBException e) {
      throw new IOException(
          "cannot copy the rows of the index to " + folder + ": " + Failures.describe(e), e);
    }
  }

  /**
   * Copies the current rows for {@link #inspect}. RocksDB deletes no files meanwhile, so a missing
   * file is damage.
   *
   * @param folder a new folder in an existing one that nothing else uses
   */
  public void checkpointToInspect(Path folder) throws IOException {
    var _ =
        call(
            "cannot copy the rows of the index to inspect them",
            () -> {
              writeCheckpoint(folder);
              return folder;
            });
  }

  @Override
  public void close() {
    live.awaitTask();
    families.values().forEach(ColumnFamilyHandle::close);
    db.close();
    synchronized (shrinking) {
      closeAll(owned);
    }
  }

  private static void closeAll(List<AutoCloseable> resources) {
    for (var resource : resources.reversed()) {
      try {
        resource.close();
      } catch (Exception e) {
        throw new IllegalStateException("cannot close " + resource, e);
      }
    }
  }

  static UncheckedIOException unreadable(RocksDBException e) {
    return new UncheckedIOException(failure("cannot read the rows of the index", e));
  }

  private Optional<byte[]> get(ReadOptions options, Family family, byte[] key) {
    try {
      return Optional.ofNullable(db.get(families.get(family), options, key));
    } catch (RocksDBException e) {
      throw unreadable(e);
    }
  }

  /** The rows in RocksDB, as they are now or in a snapshot. */
  private final class StoredRows implements Rows {
    private final ReadOptions options;
    private final Optional<Snapshot> snapshot;

    StoredRows(ReadOptions options, Optional<Snapshot> snapshot) {
      this.options = options;
      this.snapshot = snapshot;
    }

    @Override
    public Optional<byte[]> get(Family family, byte[] key) {
      return RocksRowStore.this.get(options, family, key);
    }

    @Override
    public Optional<Row> last(Family family, byte[] atMost, byte[] atLeast) {
      var source = open(family);
      try {
        return source.last(atLeast, RowKeys.justAfter(atMost));
      } finally {
        release(source);
      }
    }

    @Override
    public Cursor scan(Family family, byte[] from, byte[] until) {
      var source = open(family);
      return new RocksCursor(source, from, until, () -> release(source));
    }

    /** A scan may use several iterators, which must all see the same rows. */
    private RocksCursor.Source open(Family family) {
      return new RocksCursor.Source(
          db, families.get(family), emptyRanges.get(family), snapshot.orElseGet(db::getSnapshot));
    }

    private void release(RocksCursor.Source source) {
      if (snapshot.isEmpty()) {
        db.releaseSnapshot(source.snapshot());
      }
    }
  }

  /** A snapshot of the rows. Threads: one. */
  public final class View implements Rows, AutoCloseable {
    private final Snapshot snapshot = db.getSnapshot();
    private final ReadOptions options = new ReadOptions().setSnapshot(snapshot);
    private final Rows rows;

    private View(Optional<Draft> deferred) {
      var then = new StoredRows(options, Optional.of(snapshot));
      rows = deferred.isPresent() ? deferred.get().over(then) : then;
    }

    @Override
    public Optional<byte[]> get(Family family, byte[] key) {
      return rows.get(family, key);
    }

    @Override
    public Optional<Row> last(Family family, byte[] atMost, byte[] atLeast) {
      return rows.last(family, atMost, atLeast);
    }

    @Override
    public Cursor scan(Family family, byte[] from, byte[] until) {
      return rows.scan(family, from, until);
    }

    @Override
    public void close() {
      options.close();
      db.releaseSnapshot(snapshot);
      snapshot.close();
    }
  }
}
