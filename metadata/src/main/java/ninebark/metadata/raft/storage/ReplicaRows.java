package ninebark.metadata.raft.storage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.concurrent.locks.StampedLock;
import ninebark.erasure.checksum.Crc;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.DamagedIndexException;
import ninebark.metadata.IndexFullException;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.PartitionUse;
import ninebark.metadata.Query;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.message.QueryFormat;
import ninebark.metadata.message.QueryResponseFormat;
import ninebark.metadata.message.QueryResponseFormat.Response;
import ninebark.metadata.mirror.MirroredRows;
import ninebark.metadata.raft.MovedException;
import ninebark.metadata.raft.RenamingException;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.metadata.rows.DamagedRowException;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.rows.WorkBudget;
import ninebark.metadata.state.Draft;
import ninebark.metadata.state.IdentityRows;
import ninebark.metadata.state.IndexStateMachine;
import ninebark.metadata.state.OwnRows;
import ninebark.metadata.state.PartitionState;
import ninebark.metadata.state.QueryEvaluator;
import ninebark.metadata.state.StateHash;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.IoError;
import ninebark.storagenode.file.Reserve;
import ninebark.storagenode.shard.RocksMemory;

/**
 * The rows of this replica, which a snapshot from another replica may replace.
 *
 * <p>The rows are <em>open</em> for queries and for the entries that are applied. While they are
 * {@linkplain #replace being replaced} by a complete snapshot, queries wait, and once they are
 * <em>closed</em>, queries fail. A split or a merge changes their {@link #bounds}. A query during
 * which that happens is evaluated again, because its keys may now belong to another partition.
 *
 * <pre>
 * rows/            RocksDB
 * rows.part/       a snapshot that is no longer needed; the next start deletes it
 * rows.new/        a complete and durable snapshot: the next start finishes the installation
 * rows.inspected/  the same files as rows/ by hard links, while they are inspected
 * </pre>
 *
 * <p>Threads: any number query; Ratis' one updater thread writes and replaces.
 */
public final class ReplicaRows implements MirroredRows, AutoCloseable {
  private static final Pattern MANIFEST = Pattern.compile("MANIFEST-\\d{6,}\n");

  private final IndexFolder folder;
  private final RocksMemory memory;

  /** Read: a query runs. Write: the rows are replaced or closed. */
  private final StampedLock lock = new StampedLock();

  /** True if a query found damage since the last inspection. */
  private volatile boolean foundDamage;

  private final BucketCache buckets = new BucketCache();

  private final ReentrantLock progress = new ReentrantLock();
  private final Condition appliedMore = progress.newCondition();
  private final AtomicInteger waiterCount = new AtomicInteger();

  /** Checksums of the last inspection that found no damage. */
  private InspectedTables lastInspection = new InspectedTables(null, Map.of());

  private final RunningDigest digest = new RunningDigest();
  private final PartitionLoad load = new PartitionLoad();
  private final ChangeCounter changeCounter = new ChangeCounter();

  /** The range of this partition; a new object after each change. */
  private volatile PartitionBounds bounds;

  /** A rename between two partitions may be unfinished even after they were merged. */
  private volatile boolean wasSplit;

  /** True while the rows may have newer bounds than the field. */
  private volatile boolean areBoundsChanging;

  private volatile RocksRowStore store;
  private volatile boolean closed;

  /** False from the beginning of a replacement until it has succeeded. Guarded by the lock. */
  private boolean hasStore = true;

  /**
   * Checksums of all tables of one RocksDB.
   *
   * @param store the instance with these tables; another instance may use the same names again
   * @param checksums CRC64NVME of each table by name
   */
  private record InspectedTables(RocksRowStore store, Map<String, Long> checksums) {}

  private ReplicaRows(IndexFolder folder, RocksMemory memory) throws IOException {
    this.folder = folder;
    this.memory = memory;
    this.store = RocksRowStore.open(folder.rows(), memory).borrowingFrom(folder.reserve());
    readBounds();
  }

  public static ReplicaRows open(IndexFolder folder, RocksMemory memory) throws IOException {
    Folders.delete(incomingFolder(folder));
    Folders.delete(inspectionFolder(folder));
    if (Files.exists(completeFolder(folder))) {
      swapIn(folder, memory);
    }
    return new ReplicaRows(folder, memory);
  }

  private static Path incomingFolder(IndexFolder folder) {
    return folder.rows().resolveSibling("rows.part");
  }

  private static Path completeFolder(IndexFolder folder) {
    return folder.rows().resolveSibling("rows.new");
  }

  private static Path inspectionFolder(IndexFolder folder) {
    return folder.rows().resolveSibling("rows.inspected");
  }

  /** Returns true if the rows are missing, which is also the case before the first start. */
  public static boolean areMissing(IndexFolder folder) {
    return Files.notExists(folder.rows().resolve("CURRENT"))
        && Files.notExists(completeFolder(folder));
  }

  public static List<Path> allPaths(IndexFolder folder) {
    return List.of(
        folder.rows(),
        incomingFolder(folder),
        completeFolder(folder),
        inspectionFolder(folder),
        folder.installed());
  }

  public IndexFolder folder() {
    return folder;
  }

  /** Threads: the updater's, which alone replaces the store. */
  public RocksRowStore store() {
    return store;
  }

  @Override
  public AppliedPosition applied() {
    return store.applied();
  }

  @Override
  public Reserve reserve() {
    return folder.reserve();
  }

  public AppliedPosition flushed() {
    return store.flushed();
  }

  /**
   * Writes the changes of an entry and the applied position. Threads: the updater's.
   *
   * @return true if the entry split this partition
   */
  public boolean write(Draft changes, AppliedPosition position) throws IOException {
    // A new partition begins by deleting that row.
    boolean splits =
        changes.isChanged(Family.SYSTEM, RowKeys.SPLIT)
            && changes.get(Family.SYSTEM, RowKeys.SPLIT).isPresent();
    if (splits) {
      // With the new range but without its copy, this server would accept an invitation instead.
      store.awaitCopy();
      changes.put(
          Family.SYSTEM,
          RowKeys.SPLIT_POSITION,
          NumbersRow.encode(RowKeys.SPLIT_POSITION, position.term(), position.index()));
    }
    boolean changesBuckets = changes.isChanged(Family.BUCKETS);
    if (changesBuckets) {
      buckets.beginChange();
    }
    areBoundsChanging = changes.isChanged(Family.SYSTEM, RowKeys.PARTITION);
    store.write(changes, position);
    if (changesBuckets) {
      buckets.endChange();
    }
    if (areBoundsChanging) {
      readBounds();
      areBoundsChanging = false;
    }
    return splits;
  }

  private void readBounds() {
    wasSplit = PartitionState.wasSplit(store.live());
    bounds = PartitionState.boundsOf(store.live());
  }

  public PartitionBounds bounds() {
    return bounds;
  }

  public <R> R query(Query<R> query) throws IOException {
    R result = read(query);
    load.add(query, result);
    return result;
  }

  /** Executes a query that does not count as load of this partition. */
  public <R> R read(Query<R> query) throws IOException {
    long stamp = lock.readLock();
    try {
      if (closed) {
        throw new IOException("the index is closed");
      }
      while (true) {
        var range = boundsOfRows();
        if (wasSplit) {
          RenamingException.requireNone(query, store.live(), range);
        }
        boolean isOnly = range.equals(PartitionBounds.ALL) && !(query instanceof Query.OfPartition);
        R result = isOnly ? evaluate(query) : evaluate(range, query);
        // After a split, the new partition may have changed what was read here.
        if (range.equals(boundsOfRows())) {
          return result;
        }
      }
    } catch (WorkBudget.ExceededException e) {
      throw new IOException(query.getClass().getSimpleName() + ": " + Failures.describe(e), e);
    } catch (DamagedRowException e) {
      foundDamage = true;
      throw new IOException(Failures.describe(e), e);
    } catch (UncheckedIOException e) {
      // An inspection tells a bad sector from a failed drive.
      foundDamage |=
          e.getCause() instanceof DamagedIndexException || IoError.of(e) == IoError.DEVICE;
      throw e.getCause();
    } finally {
      lock.unlockRead(stamp);
    }
  }

  /** A reader that has seen a split applied must not take the moved keys for its own. */
  private PartitionBounds boundsOfRows() {
    return areBoundsChanging ? PartitionState.boundsOf(store.live()) : bounds;
  }

  /** Evaluates a query on one of several partitions. */
  private <R> R evaluate(PartitionBounds range, Query<R> query) throws IOException {
    if (range.hasEnded() && !query.has(Query.Trait.ANSWERED_AFTER_MERGE)) {
      throw new MovedException(range.referral());
    }
    if (query.has(Query.Trait.MEASURES_PARTITION)) {
      return measure(range, query);
    }
    if (query instanceof Query.ReadAccessState access && !access.readsObject()) {
      return evaluate(query);
    }
    try (var view = store.view()) {
      if (query instanceof Query.OfPartition(var inner)) {
        return typed(query, share(view, range, QueryFormat.decode(inner)));
      }
      return new OwnRows(view, range)
          .evaluate(query)
          .orElseThrow(() -> new MovedException(range.referral()));
    }
  }

  /** Returns what a partition contributes to the result of a query to all. */
  static <R> Query.Share share(Rows rows, PartitionBounds range, Query<R> query) {
    var response =
        new OwnRows(rows, range)
            .evaluateShare(query)
            .<Response<R>>map(Response.Success::new)
            .orElseGet(() -> new Response.Moved<>(range.referral()));
    return new Query.Share(QueryResponseFormat.encode(query, response), range.next());
  }

  private <R> R evaluate(Query<R> query) throws IOException {
    if (query instanceof Query.FindBucket(var name)) {
      return typed(query, bucket(name));
    }
    if (query instanceof Query.ReadAccessState access) {
      var settings =
          new Query.AccessState(
              buckets.identityEpoch(() -> IdentityRows.epochOf(store.live())),
              access.bucket().flatMap(this::bucket),
              Optional.empty());
      return typed(query, access.withObject(settings, this::live));
    }
    if (query.has(Query.Trait.SINGLE_READ)) {
      return live(query);
    }
    if (query.has(Query.Trait.MEASURES_PARTITION)) {
      return measure(PartitionBounds.ALL, query);
    }
    try (var view = store.view()) {
      return new QueryEvaluator(view).evaluate(query);
    }
  }

  private <R> R measure(PartitionBounds range, Query<R> query) throws IOException {
    return typed(
        query,
        query instanceof Query.FindMiddle(boolean byLoad)
            ? (byLoad ? load.middle().filter(range::contains) : middle(range))
            : new PartitionUse(
                PartitionUse.Voters.alone(folder.replica()),
                PartitionState.versionCount(store.live()),
                store.bytes(),
                load.requestsPerMinute(),
                load.hottest(),
                PartitionState.isTrimmed(store.live()),
                PartitionState.mergeObstacle(store.live())));
  }

  /** Returns the key that halves the rows of this partition; empty if it has only one key. */
  private Optional<KeyPosition> middle(PartitionBounds range) throws IOException {
    var from = OwnRows.startOf(range);
    var until = OwnRows.endOf(range);
    // The estimates leave out what is only in memory.
    store.flush();
    var family =
        store.estimatedBytes(Family.OBJECTS, from, until)
                >= store.estimatedBytes(Family.VERSIONS, from, until)
            ? Family.OBJECTS
            : Family.VERSIONS;
    var middle = store.middle(family, from, until).map(PartitionLoad::positionOf);
    if (middle.isEmpty()) {
      return middle;
    }
    var first =
        PartitionLoad.positionOf(store.live().first(1, family, from, until).getFirst().key());
    if (!middle.get().equals(first)) {
      return middle;
    }
    // Most bytes belong to the first key. A split in front of it would leave nothing.
    var behind = RowKeys.after(RowKeys.object(first.bucket(), first.key()));
    return store.live().first(1, family, behind, until).stream()
        .findFirst()
        .map(row -> PartitionLoad.positionOf(row.key()));
  }

  /** Counts the requests of an applied entry. */
  public void countLoad(List<Command<?>> commands) {
    load.add(commands);
  }

  public RunningDigest digest() {
    return digest;
  }

  public ChangeCounter changeCounter() {
    return changeCounter;
  }

  private Optional<Bucket> bucket(BucketName name) {
    return buckets.find(name, () -> live(new Query.FindBucket(name)));
  }

  private <R> R live(Query<R> query) {
    return new QueryEvaluator(store.live()).evaluate(query);
  }

  /** The result has the type that the query declares. */
  @SuppressWarnings({"unchecked", "unused"})
  private static <R> R typed(Query<R> query, Object result) {
    return (R) result;
  }

  /** Flushes everything applied so far, as closing does too. */
  public void flush() throws IOException {
    long stamp = lock.readLock();
    try {
      if (!closed) {
        store.flush();
      }
    } finally {
      lock.unlockRead(stamp);
    }
  }

  @Override
  public void copy(Path into) throws IOException {
    long stamp = lock.readLock();
    try {
      requireCopyable();
      store.checkpoint(into);
    } finally {
      lock.unlockRead(stamp);
    }
  }

  /** A copy for a mirror, a snapshot or an inspection can wait, so it is not worth the reserve. */
  private void requireCopyable() throws IOException {
    if (closed) {
      throw new IOException("the index is closed");
    }
    var shortage = reserve().shortage();
    if (shortage.isPresent()) {
      throw new IndexFullException(folder.path() + ": " + shortage.get().description());
    }
  }

  /**
   * Reads all rows from the disk and checks them.
   *
   * @param damage receives a sentence for each fault
   * @return the size of the files in bytes
   * @throws IOException if the files cannot be read for another reason than damage
   */
  public synchronized long inspect(List<String> damage) throws IOException {
    foundDamage = false;
    var folderToInspect = inspectionFolder(folder);
    Folders.delete(folderToInspect);
    Files.createDirectory(folderToInspect);
    try {
      var copy = folderToInspect.resolve("rows");
      var source = copyToInspect(copy);
      RocksRowStore.inspect(copy, memory);
      return compareTables(copy, source, damage);
    } catch (DamagedIndexException e) {
      damage.add(Failures.describe(e));
      return 0;
    } finally {
      Folders.delete(folderToInspect);
    }
  }

  /**
   * Copies the current rows. Returns the store they belong to, because a snapshot may replace the
   * rows meanwhile.
   */
  private RocksRowStore copyToInspect(Path copy) throws IOException {
    long stamp = lock.readLock();
    try {
      requireCopyable();
      requireCurrent();
      store.checkpointToInspect(copy);
      return store;
    } finally {
      lock.unlockRead(stamp);
    }
  }

  /**
   * Requires that the file CURRENT is valid. It is the one file that a copy does not link but
   * creates.
   */
  private void requireCurrent() throws IOException {
    var current = folder.rows().resolve("CURRENT");
    var manifest = Files.exists(current) ? Files.readString(current, ISO_8859_1) : "";
    if (!MANIFEST.matcher(manifest).matches()
        || Files.notExists(folder.rows().resolve(manifest.strip()))) {
      throw new DamagedIndexException("index file " + current + ": names no manifest");
    }
  }

  /**
   * Compares the tables with the previous inspection. RocksDB does not verify every block, but its
   * tables never change, so their checksums must stay equal. The tables of a copy are complete:
   * RocksDB no longer writes them.
   */
  private long compareTables(Path copy, RocksRowStore source, List<String> damage)
      throws IOException {
    var before = lastInspection.store == source ? lastInspection.checksums : Map.<String, Long>of();
    boolean isUnchanged = true;
    long sum = 0;
    var seen = new HashMap<String, Long>();
    for (var file : Folders.list(copy, "*.{sst,blob}")) {
      var name = file.getFileName().toString();
      long crc64 = crc64(file);
      sum += Files.size(file);
      seen.put(name, crc64);
      if (before.getOrDefault(name, crc64) != crc64) {
        isUnchanged = false;
        damage.add(
            "index file "
                + folder.rows().resolve(name)
                + ": changed since the last inspection, although it is immutable");
      }
    }
    if (isUnchanged) {
      lastInspection = new InspectedTables(source, Map.copyOf(seen));
    }
    return sum;
  }

  private static long crc64(Path file) throws IOException {
    var crc = Crc.CRC64NVME.start();
    try (var in = FileChannel.open(file, StandardOpenOption.READ);
        var arena = Arena.ofConfined()) {
      var buffer = arena.allocate(1 << 20).asByteBuffer();
      while (in.read(buffer) >= 0) {
        crc.update(buffer.flip());
        buffer.clear();
      }
    }
    return crc.value();
  }

  /**
   * Returns a digest of the whole state; it is equal on all replicas that applied the same
   * commands.
   */
  public String stateHash() {
    long stamp = lock.readLock();
    try (var view = store.view()) {
      return StateHash.of(view);
    } finally {
      lock.unlockRead(stamp);
    }
  }

  public boolean hasFoundDamage() {
    return foundDamage;
  }

  /** See {@link RocksRowStore#shrink}. */
  public void shrink(long spareBytes) throws IOException {
    long stamp = lock.readLock();
    try {
      if (!closed) {
        store.shrink(spareBytes);
      }
    } finally {
      lock.unlockRead(stamp);
    }
  }

  /** See {@link RocksRowStore#collectGarbage}. */
  public boolean collectGarbage(long spareBytes) throws IOException {
    long stamp = lock.readLock();
    try {
      return !closed && store.collectGarbage(spareBytes);
    } finally {
      lock.unlockRead(stamp);
    }
  }

  @Override
  public Optional<Long> tableBytes() throws IOException {
    long stamp = lock.tryReadLock();
    if (stamp == 0) {
      return Optional.empty();
    }
    try {
      return closed ? Optional.empty() : Optional.of(store.tableBytes());
    } finally {
      lock.unlockRead(stamp);
    }
  }

  /** Cancels a running {@link #shrink}, so that the rows can be closed. */
  public void stopShrinking() {
    store.stopShrinking();
  }

  /** Wakes the threads that wait for an applied entry. Threads: the updater's. */
  public void signalApplied() {
    if (waiterCount.get() > 0) {
      progress.lock();
      try {
        appliedMore.signalAll();
      } finally {
        progress.unlock();
      }
    }
  }

  @Override
  public void awaitApplied(long index, long deadlineNanos) throws IOException {
    if (applied().index() >= index) {
      return;
    }
    progress.lock();
    try {
      waiterCount.incrementAndGet();
      while (applied().index() < index) {
        long left = deadlineNanos - System.nanoTime();
        if (left <= 0) {
          throw new IOException(
              "index rows: have applied entry " + applied().index() + ", expected " + index);
        }
        // The wait ends periodically, because the writer checks for waiters without the lock.
        var _ = appliedMore.awaitNanos(Math.min(left, 5_000_000));
      }
    } catch (InterruptedException e) {
      throw Interruptibly.failure("interrupted while waiting for applied entries");
    } finally {
      waiterCount.decrementAndGet();
      progress.unlock();
    }
  }

  /**
   * Makes a received snapshot the rows of the next start, or of {@link #replace}.
   *
   * @param snapshot a folder with RocksDB's fsynced files, which is moved away
   */
  public void keep(Path snapshot) throws IOException {
    Folders.fsync(snapshot);
    if (Files.exists(completeFolder(folder))) {
      Folders.delete(incomingFolder(folder));
      Files.move(completeFolder(folder), incomingFolder(folder));
    }
    Files.move(snapshot, completeFolder(folder));
    Folders.fsync(folder.path());
  }

  /**
   * Replaces these rows by the snapshot that was kept. A failure leaves them closed, and the next
   * start finishes the installation. Threads: the updater's.
   */
  public void replace() throws IOException {
    long stamp = lock.writeLock();
    try {
      buckets.beginChange();
      hasStore = false;
      store.close();
      swapIn(folder, memory);
      store = RocksRowStore.open(folder.rows(), memory).borrowingFrom(folder.reserve());
      readBounds();
      buckets.endChange();
      hasStore = true;
    } finally {
      if (!hasStore) {
        // RocksDB would crash the process if its closed database were used.
        closed = true;
      }
      lock.unlockWrite(stamp);
    }

    signalApplied();
  }

  private static void swapIn(IndexFolder folder, RocksMemory memory) throws IOException {
    try (var snapshot = RocksRowStore.open(completeFolder(folder), memory)) {
      folder.installedPosition(snapshot.applied());
    }
    Folders.delete(folder.rows());
    Files.move(completeFolder(folder), folder.rows());
    Folders.fsync(folder.rows().toAbsolutePath().getParent());
  }

  /**
   * Flushes and closes when no query runs any more.
   *
   * @throws IOException if queries still run after that time; the rows then stay open
   */
  public void close(Duration drain) throws IOException {
    closed = true;
    long stamp;
    try {
      stamp = lock.tryWriteLock(drain.toNanos(), TimeUnit.NANOSECONDS);
      if (stamp == 0) {
        throw new IOException(
            lock.getReadLockCount() + " queries to the index did not end within " + drain);
      }
    } catch (InterruptedException e) {
      throw Interruptibly.failure("interrupted while closing the index");
    }
    try (var closing = store) {
      if (hasStore) {
        closing.flush();
      }
    } finally {
      lock.unlockWrite(stamp);
    }
  }

  /** Closes without a flush; the next start replays unflushed entries from the log. */
  @Override
  public void close() {
    closed = true;
    store.close();
  }

  /** Applies the entries in the log of a closed replica that its rows lack. */
  public static void applyLog(Path segments, RocksRowStore store) throws IOException {
    LogInspector.read(
        segments,
        store.applied().index(),
        entry ->
            store.write(
                IndexStateMachine.changesOf(
                    entry.getStateMachineLogEntry().getLogData().toByteArray(), store.live()),
                new AppliedPosition(entry.getTerm(), entry.getIndex())));
  }
}
