package ninebark.storagenode.shard;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.Closeable;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import ninebark.storagenode.BlockChecksums;
import ninebark.storagenode.CachedShard;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskInspector;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.Interruptibly;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.ShardRange;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.Uninterruptibly;
import ninebark.storagenode.WriteBatch;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.file.BadSectorException;
import ninebark.storagenode.file.Closing;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.DiskFiles;
import ninebark.storagenode.file.Drive;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The shard store of one disk: its containers, its index, one writer thread and a few reader
 * threads.
 *
 * <p>The containers are authoritative, the index can be rebuilt from them. A shard is acknowledged
 * when its record is fsynced and indexed.
 *
 * <p>Threads: see {@link ShardDisk}. Only the writer changes containers, statistics and the index.
 */
public final class ShardStore implements ShardDisk, DiskInspector {
  /** Writes wait when so many bytes are queued. */
  private static final long QUEUE_BYTES = 16L << 20;

  private static final Logger LOG = LoggerFactory.getLogger(ShardStore.class);
  static final String LOCK_FILE = "lock";

  /** Limited so that the tombstones of one request fit into one commit. */
  private static final int KEYS_PER_ERASE = 500;

  /** Freeing space pauses after this time, so that clients and other maintenance have a turn. */
  private static final Duration ROUND_TIME = Duration.ofSeconds(1);

  /** A drive that has completed a write this recently gets no probe on request. */
  private static final Duration FRESH_TIME = Duration.ofSeconds(5);

  /** A drive may have to spin up, and a storage node has 30 s for its reply. */
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(25);

  private static final Deadline NEVER = Deadline.after(Duration.ofDays(36_500));

  /** Changes only during the opening. */
  private volatile DiskIdentity identity;

  private final Drive drive;
  private final DiskFiles files;
  private final Closeable lock;
  private final ShardIndex index;
  private final DiskMetrics metrics;
  private final DeviceMonitor device;
  private final ContainerLog log;
  private final WriteQueue queue;
  private final DiskReader reader;
  private final Reclaimer reclaimer;
  private final Compaction compaction;
  private final ContainerInspection inspection;
  private final Thread writer;
  private final ReentrantLock maintenance = new ReentrantLock();
  private final AtomicBoolean closed = new AtomicBoolean();

  /** The reason why the file system accepts no writes. */
  private volatile Optional<DiskFault> fileSystemFault = Optional.empty();

  private volatile boolean slow;

  /** True once the shard index is known to be damaged, so that the disk must be opened again. */
  private volatile boolean isIndexDamaged;

  /** True if the incarnation was renewed during this opening. */
  private boolean hasLostShards;

  private ShardStore(
      DiskIdentity identity,
      ShardStoreConfig limits,
      DiskFiles files,
      Closeable lock,
      ShardIndex index,
      MeterRegistry registry,
      ErrorCounter errors)
      throws IOException {
    var config = limits.fitting(files.capacityBytes());
    this.identity = identity;
    drive = files.drive();
    this.files = files;
    this.lock = lock;
    this.index = index;
    metrics = new DiskMetrics(registry, identity);
    device = new DeviceMonitor(files, config.spinUpTime(), System::nanoTime, errors);
    log = new ContainerLog(identity, config, files, device, index, metrics);
    queue = new WriteQueue(QUEUE_BYTES);
    reader = new DiskReader(identity, config, index, log, metrics, device);
    reclaimer = new Reclaimer(files, index, log, this::performAll, metrics);
    compaction = new Compaction(files.description(), index, log, this::performAll, reclaimer);
    inspection =
        new ContainerInspection(
            files.description(), index, log, this::performAll, reclaimer, metrics, errors);
    writer =
        Thread.ofPlatform()
            .name("disk-" + identity.az() + "-" + shortName() + "-writer")
            .daemon()
            .unstarted(this::serve);
  }

  interface IndexOpener {
    ShardIndex open() throws IOException;
  }

  /** Writes the identity of a new disk, unless the disk has one already. The folder must exist. */
  static DiskIdentity initialize(DiskFiles files, DiskIdentity identity) throws IOException {
    if (files.exists(IdentityFormat.FILE)) {
      return IdentityFormat.read(files);
    }
    if (!files.list(ContainerFormat.FOLDER).isEmpty()) {
      throw new IOException(
          files.description() + " holds containers but no identity; it cannot become a new disk");
    }
    files.makeFolder(ContainerFormat.FOLDER);
    IdentityFormat.write(files, identity);
    return identity;
  }

  /** Opens a disk like the next method, however long its replay takes. */
  static ShardStore open(
      DiskFiles files,
      DiskIdentity identity,
      ShardStoreConfig config,
      IndexOpener opener,
      MeterRegistry registry)
      throws IOException {
    return open(
        files, identity, config, opener, registry, ReplayProgress.UNTIL_DONE, new ErrorCounter());
  }

  /**
   * Opens and recovers a disk. One of another cluster or a newer version, or in use, is refused.
   */
  static ShardStore open(
      DiskFiles files,
      DiskIdentity identity,
      ShardStoreConfig config,
      IndexOpener opener,
      MeterRegistry registry,
      ReplayProgress progress,
      ErrorCounter errors)
      throws IOException {
    var lock = files.lock(LOCK_FILE);
    Optional<ShardIndex> index = Optional.empty();
    try (var _ = files.reserve().lendAll()) {
      var found = IdentityFormat.read(files);
      if (!found.cluster().equals(identity.cluster())) {
        throw new IOException(
            "%s belongs to cluster %s, expected %s; the disk is not used"
                .formatted(files.description(), found.cluster(), identity.cluster()));
      }
      if (!found.disk().equals(identity.disk())) {
        throw new IOException(
            "%s is disk %s, expected %s; the disk is not used"
                .formatted(files.description(), found.disk(), identity.disk()));
      }
      files.makeFolder(ContainerFormat.FOLDER);
      index = Optional.of(opener.open());
      var store = new ShardStore(found, config, files, lock, index.get(), registry, errors);
      store.start(progress);
      return store;
    } catch (IOException | RuntimeException failure) {
      index.ifPresent(ShardIndex::close);
      lock.close();
      throw failure;
    }
  }

  private void start(ReplayProgress progress) throws IOException {
    try {
      log.recover(progress, this::renewIncarnation);
    } catch (IOException | RuntimeException failure) {
      log.close();
      throw failure;
    }
    try {
      var _ = repairIdentity();
    } catch (IOException failure) {
      LOG.warn(
          "{}: the copy of the identity is left to the next scrub", files.description(), failure);
    }
    writer.start();
  }

  /**
   * Nothing says which shards a damaged region held if the shard index does not know them. With a
   * new incarnation, the disk counts only after repair has compared it with the index of the store.
   */
  private void renewIncarnation() throws IOException {
    if (!hasLostShards) {
      var next = identity.afterPartialLoss();
      if (!files.isLockedReadOnly()) {
        IdentityFormat.write(files, next);
        device.noteNewIdentity();
      }
      identity = next;
      hasLostShards = true;
    }
  }

  @Override
  public DiskId id() {
    return identity.disk();
  }

  public DiskIdentity identity() {
    return identity;
  }

  @Override
  public UUID incarnation() {
    return identity.incarnation();
  }

  @Override
  public Drive drive() {
    return drive;
  }

  @Override
  public DiskState state() {
    if (closed.get() || device.busyTime().compareTo(DeviceMonitor.OFFLINE_AFTER) >= 0) {
      return DiskState.OFFLINE;
    }
    return fault()
        .map(fault -> fault == DiskFault.SHORTAGE ? DiskState.FULL : DiskState.SUSPECT)
        .orElseGet(log::state);
  }

  private Optional<DiskFault> fault() {
    if (device.busyTime().compareTo(DeviceMonitor.STALLED_AFTER) >= 0) {
      return Optional.of(DiskFault.STALLED);
    }
    return fileSystemFault
        .or(log::fault)
        .or(() -> slow ? Optional.of(DiskFault.SLOW) : Optional.empty())
        .or(log::shortage);
  }

  /**
   * Returns the fault if the disk's folder is missing or was replaced; the caller should then close
   * this store.
   */
  Optional<DiskFault> absence() {
    return device.absence();
  }

  boolean needsReopening() {
    // During a shortage, the open disk still serves reads, and a closed one might not open again.
    return (log.needsReopening() || isIndexDamaged)
        && (files.reserve().shortage().isEmpty() || files.reserve().allowsStart());
  }

  LogPosition end() {
    return log.end();
  }

  LogPosition durableEnd() {
    return log.durableEnd();
  }

  Duration fastestRecentWrite() {
    return device.fastestRecentWrite();
  }

  /** Sets whether writes are so slow that other disks should take them. */
  void setSlow(boolean now) {
    if (slow != now) {
      slow = now;
      LOG.warn(
          "{}: each write takes {} ms or more; the disk {}",
          files.description(),
          fastestRecentWrite().toMillis(),
          now ? "accepts no further writes" : "accepts writes again");
    }
  }

  @Override
  @Cost.Declared(Cost.CONSTANT)
  public DiskStatus status() {
    var figures = log.containers().totals();
    long free = closed.get() ? 0 : log.freeBytes();
    return new DiskStatus(
        state(),
        fault(),
        log.capacityBytes(),
        log.usedBytes(),
        free,
        figures.liveBytes(),
        figures.reclaimableBytes(),
        figures.containerCount(),
        (long) metrics.damaged.count());
  }

  int containerCount() {
    return log.containers().totals().containerCount();
  }

  @Override
  public ShardAppend append(ShardLabel label, MemorySegment bytes, Deadline deadline)
      throws IOException {
    return append(label, bytes, WriteBatch.ALONE, deadline);
  }

  @Override
  public ShardAppend append(
      ShardLabel label, MemorySegment bytes, WriteBatch batch, Deadline deadline)
      throws IOException {
    var request = appendRequest(label, bytes);
    queue.put(request, batch, deadline);
    return request.completion();
  }

  @Override
  public void appendAll(List<NewShard> shards, Deadline deadline, Consumer<ShardAppend> queued)
      throws IOException {
    var requests = shards.stream().map(one -> appendRequest(one.label(), one.bytes())).toList();
    queue.putAll(requests, deadline);
    requests.forEach(request -> queued.accept(request.completion()));
  }

  private WriteRequest appendRequest(ShardLabel label, MemorySegment bytes) {
    if (bytes.byteSize() != label.shardBytes()) {
      throw new IllegalArgumentException(
          "shard: the label gives " + label.shardBytes() + " bytes, found " + bytes.byteSize());
    }
    var record = new ContainerRecord.Shard(label, BlockChecksums.of(bytes));
    return new WriteRequest.Append(record, bytes, new WriteRequest.Completion(id()));
  }

  @Override
  public void read(ShardKey key, int offset, MemorySegment into) throws IOException {
    reader.read(key, offset, into);
  }

  @Override
  public void readFromDrive(ShardKey key, int offset, MemorySegment into) throws IOException {
    reader.readFromDrive(key, offset, into);
  }

  @Override
  public boolean startUncheckedRead(
      ShardKey key,
      int offset,
      MemorySegment into,
      ReadAhead ahead,
      Consumer<Optional<IOException>> onEnd) {
    return reader.startUnchecked(key, offset, into, ahead, onEnd);
  }

  @Override
  public void readAhead(ShardKey key, ReadAhead range) {
    var _ = reader.startUnchecked(key, range.from(), MemorySegment.NULL, range, _ -> {});
  }

  @Override
  public void prefetch(List<ShardRange> ranges) {
    reader.prefetch(ranges, drive().deviceClass());
  }

  @Override
  public Optional<CachedShard> cached(ShardKey key) {
    return reader.cached(key);
  }

  @Override
  public ShardLabel label(ShardKey key) throws IOException {
    return reader.label(key);
  }

  @Override
  public BlockChecksums checksums(ShardKey key) throws IOException {
    return reader.checksums(key);
  }

  @Override
  public void erase(Collection<ShardKey> keys) throws IOException {
    var all = List.copyOf(keys);
    for (int from = 0; from < all.size(); from += KEYS_PER_ERASE) {
      var batch = all.subList(from, Math.min(all.size(), from + KEYS_PER_ERASE));
      perform(completion -> new WriteRequest.Erase(batch, completion));
    }
  }

  @Override
  public List<StoredShard> list(Optional<ShardKey> after, int limit) throws IOException {
    return reader.list(after, limit);
  }

  /**
   * Runs one round of maintenance: checks the free space, probes a suspect disk, and frees the
   * space of erased shards. Returns true if there is more to do at once.
   */
  @Cost.Declared(Cost.PER_CHANGE)
  public boolean maintain() throws IOException {
    maintenance.lock();
    try {
      if (closed.get()) {
        return false;
      }
      if (!isWritable()) {
        return false;
      }
      files.reserve().maintain();
      if (log.isSpaceStateStale()) {
        runOnWriter(log::checkSpace);
      }
      if (log.state() == DiskState.SUSPECT) {
        runOnWriter(log::probe);
      }
      return log.state() != DiskState.SUSPECT && freeSpace(ROUND_TIME);
    } finally {
      maintenance.unlock();
    }
  }

  /** The part of {@link #maintain} that frees space. It takes at least one step. */
  boolean freeSpace(Duration time) throws IOException {
    var end = Deadline.after(time);
    do {
      reclaimer.round(end);
      // Further copies would fill the disk while an emptied container waits for a long pass.
      if ((reclaimer.isInPass() && compaction.awaitsDeletion())
          || !compaction.round(Deadline.after(time))) {
        return reclaimer.hasWork();
      }
    } while (!end.left().isZero());
    return true;
  }

  /** Makes a small fsynced write, unless the device has recently shown that it accepts writes. */
  void probeIfIdle() throws IOException {
    if (fileSystemFault.isEmpty() && device.isProbeDue()) {
      runOnWriter(log::probeIdle);
    }
  }

  @Override
  public void probe() throws IOException {
    if (fileSystemFault.isEmpty()
        && absence().isEmpty()
        && sinceLastWrite().compareTo(FRESH_TIME) >= 0) {
      var completion = new WriteRequest.Completion(id());
      var deadline = Deadline.after(PROBE_TIMEOUT);
      WriteRequest.Action probe =
          () -> {
            // Of many callers that wait together, only the first causes a write.
            if (sinceLastWrite().compareTo(FRESH_TIME) >= 0) {
              log.probeIdle();
            }
          };
      queue.put(new WriteRequest.Task(probe, completion), WriteBatch.ALONE, deadline);
      Interruptibly.await(
          () -> completion.awaitDurable(deadline), "interrupted while a disk was probed");
    }
  }

  /** Returns the time since the drive has last shown that it works. */
  Duration sinceLastWrite() {
    return device.sinceLastWrite();
  }

  /** Returns how often the drive was so slow with one write that the disk counted as offline. */
  long stallCount() {
    return device.stallCount();
  }

  /** Returns true if an I/O error calls for a probe, even while the process is idle. */
  boolean hasUnexplainedError() {
    return device.hasUnexplainedError();
  }

  /**
   * Verifies the shard index if an operation has met signs of damage. That waits until the index
   * can be rebuilt, because each failed lookup would otherwise have all of it read again.
   */
  void verifyIndexIfSuspect() {
    if (index.isSuspect() && !isIndexDamaged && mayRebuildIndex()) {
      try {
        var _ = verifyIndex();
      } catch (IOException unknown) {
        LOG.debug("{}: the shard index cannot be verified now", files.description(), unknown);
      }
    }
  }

  /** On a read-only file system, a damaged index stays in use, because most of it is readable. */
  private boolean mayRebuildIndex() {
    return !files.isLockedReadOnly() && fileSystemFault.isEmpty();
  }

  /** Returns true if the next opening rebuilds the shard index. */
  boolean isIndexDamaged() {
    return isIndexDamaged;
  }

  boolean maySleep() {
    return device.maySleep();
  }

  /** Returns true if {@link #maintain} will find work soon, even if nothing changes. */
  boolean awaitsCompaction() {
    return compaction.isPending();
  }

  /** Returns true if {@link #maintain} has a reason to use the drive. */
  boolean needsMaintenance() {
    return !state().isSound()
        || hasUnexplainedError()
        || index.isSuspect()
        || isIndexDamaged
        || reclaimer.hasWork()
        || reclaimer.isRetryDue()
        || log.isSpaceStateStale();
  }

  private boolean isWritable() {
    try {
      files.checkWritable();
      if (fileSystemFault.isPresent()) {
        LOG.info("{}: the file system accepts writes again", files.description());
        fileSystemFault = Optional.empty();
      }
      return true;
    } catch (IOException failure) {
      var reason = Optional.of(DeviceMonitor.fault(failure));
      if (!fileSystemFault.equals(reason)) {
        LOG.error("{}: the file system accepts no writes", files.description(), failure);
        fileSystemFault = reason;
      }
      return false;
    }
  }

  /** Returns true if erased shards keep their space, because holes would not free it. */
  public boolean lacksHolePunching() {
    return log.containers().totals().mostGarbagePercent() > 0;
  }

  public DeviceClass deviceClass() {
    return files.deviceClass();
  }

  @Override
  public List<Integer> containers() {
    return log.containers().withFile();
  }

  @Override
  public Inspection inspectContainer(int number) throws IOException {
    return reader.run(() -> inspection.inspect(number));
  }

  @Override
  public Inspection inspectIndex() throws IOException {
    return reader.run(() -> {
      var ofIndex = verifyIndex();
      IdentityFormat.evict(files);
      return absence().isPresent() ? ofIndex : ofIndex.plus(repairIdentity());
    });
  }

  /** With a damaged identity and a damaged copy, the disk would work only until the next start. */
  private synchronized Inspection repairIdentity() throws IOException {
    var before = files.inode(IdentityFormat.FILE);
    if (files.isLockedReadOnly() || !IdentityFormat.repair(files, identity)) {
      return Inspection.NOTHING;
    }
    device.noteNewIdentity();
    metrics.damaged.increment();
    device.errors().noteDamage(ErrorHistory.Kind.CHECKSUM, before);
    LOG.error("{}: a damaged copy of the identity was written again", files.description());
    return new Inspection(0, 1, 1);
  }

  private Inspection verifyIndex() throws IOException {
    var damage = index.findDamage(device::probeAfterError);
    if (damage.isEmpty()) {
      return Inspection.NOTHING;
    }
    LOG.error(
        "{}: the disk's shard index is damaged; it is rebuilt from the containers",
        files.description(),
        damage.get());
    index.markDamaged();
    isIndexDamaged = mayRebuildIndex();
    metrics.damaged.increment();
    boolean isUnreadable = damage.get() instanceof BadSectorException;
    device
        .errors()
        .noteDamage(isUnreadable ? ErrorHistory.Kind.READ : ErrorHistory.Kind.CHECKSUM, device);
    return new Inspection(0, 1, 0);
  }

  /** Makes the index durable, so that the next start replays no records. */
  public void flushIndex() throws IOException {
    runOnWriter(index::flush);
  }

  @Override
  public void close() {
    if (closed.getAndSet(true)) {
      return;
    }
    maintenance.lock();
    try {
      queue.close();
      Uninterruptibly.join(writer);
      reader.close();
      try (var _ = files.reserve().lendIfShort()) {
        index.flush();
      } catch (IOException failure) {
        LOG.warn(
            "{}: the disk's shard index could not be flushed at close",
            files.description(),
            failure);
      }
      log.close();
      index.close();
      Closing.closeOrLog(lock, files.description());
    } finally {
      maintenance.unlock();
    }
  }

  private void serve() {
    while (true) {
      var requests = queue.take();
      if (requests.isEmpty()) {
        return;
      }
      try {
        log.serve(requests);
      } catch (RuntimeException bug) {
        LOG.error("{}: internal error, the disk stops writing", files.description(), bug);
        log.disable();
        var failure = new IOException(files.description() + ": internal error", bug);
        requests.forEach(request -> request.completion().fail(failure));
      } finally {
        device.idle();
      }
    }
  }

  private void runOnWriter(WriteRequest.Action action) throws IOException {
    perform(completion -> new WriteRequest.Task(action, completion));
  }

  interface RequestMaker {
    WriteRequest with(WriteRequest.Completion completion);
  }

  private void perform(RequestMaker maker) throws IOException {
    var completion = new WriteRequest.Completion(id());
    queue.put(maker.with(completion), WriteBatch.ALONE, NEVER);
    await(completion);
  }

  private void await(WriteRequest.Completion completion) throws IOException {
    try {
      completion.await();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the disk");
    }
    if (closed.get() && log.state() == DiskState.OFFLINE) {
      throw new DiskOfflineException("the disk is closed");
    }
  }

  /**
   * Performs requests with one fsync. Returns or fails only when the writer no longer uses their
   * memory.
   */
  private void performAll(List<RequestMaker> makers) throws IOException {
    var batch = new WriteBatch(System.nanoTime(), makers.size(), WriteBatch.MAX_DELAY_NANOS);
    var queued = new ArrayList<WriteRequest.Completion>();
    try {
      for (var maker : makers) {
        var completion = new WriteRequest.Completion(id());
        queue.put(maker.with(completion), batch, NEVER);
        queued.add(completion);
      }
    } finally {
      queued.forEach(WriteRequest.Completion::joinReleased);
    }
    for (var completion : queued) {
      await(completion);
    }
  }

  private String shortName() {
    return identity.disk().toString().substring(0, 8);
  }
}
