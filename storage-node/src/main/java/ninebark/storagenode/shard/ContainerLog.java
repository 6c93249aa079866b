package ninebark.storagenode.shard;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.storagenode.DiskFault;
import ninebark.storagenode.DiskFullException;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskSuspectException;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.file.Damage;
import ninebark.storagenode.file.DiskFile;
import ninebark.storagenode.file.DiskFiles;
import ninebark.storagenode.file.HugePages;
import ninebark.storagenode.file.IoError;
import ninebark.storagenode.file.LocalDigits;
import ninebark.storagenode.file.Reserve;
import ninebark.storagenode.file.Shortage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The containers of a disk, one of which is open for appending. Records are written, fsynced,
 * indexed and acknowledged in this order, all waiting records together.
 *
 * <p>A container is <em>open</em> until it is full or a write fails, and <em>sealed</em> from then
 * on. Its dead records {@linkplain #fill become fillers} in either state, and it is {@linkplain
 * #drop dropped} when nothing in it is needed.
 *
 * <p>After {@link #recover}, the log itself is in one of these states:
 *
 * <ul>
 *   <li>{@code UP} accepts all records.
 *   <li>{@code FULL} begins when the free space has shrunk to the reserve, or in a shortage.
 *       Erasures may still use the reserve. {@link #checkSpace} returns to {@code UP} when there is
 *       room again.
 *   <li>{@code SUSPECT} begins when a write or fsync fails, and refuses all records. A successful
 *       {@link #probe} returns to {@code UP} with a new container. If the shard index has failed,
 *       it may lack durable records, so only {@linkplain #needsReopening reopening} the disk helps,
 *       which replays them. A disk on a read-only file system begins in this state, and is reopened
 *       when a probe succeeds.
 * </ul>
 *
 * <p>Threads: the disk's writer, unless stated otherwise. Invariant: the index never points to
 * unsynced records; a container whose write or fsync failed is never appended to again.
 */
final class ContainerLog {
  private static final Logger LOG = LoggerFactory.getLogger(ContainerLog.class);
  private static final int HEADERS_BYTES = 512 << 10;
  private static final int RECORDS_PER_REPLAY_STEP = 4096;

  /** A replay with no more containers left than a crash leaves is never stopped. */
  private static final int SHORT_REPLAY_CONTAINERS = 2;

  /** While a disk is written to, its index is flushed in this interval. */
  private static final long FLUSH_NANOS = 30_000_000_000L;

  /** Replaying a record takes as long as reading so many bytes. */
  private static final long REPLAYED_RECORD_BYTES = 128 << 10;

  /** The growth step of a container on a disk that is nearly empty, or full. */
  private static final long SMALL_STEP_BYTES = 64 << 10;

  /** So many disks may share a file system, so each may use only this part of the room unseen. */
  private static final int DISKS_PER_FILE_SYSTEM = 16;

  private static final ByteBuffer PADDING = ByteBuffer.allocateDirect(RecordFormat.ALIGNMENT);

  /**
   * A container is sealed early when its tombstones have so many targets. Every commit writes the
   * open container's row, which would otherwise grow with the number of containers on the disk.
   */
  static final int MAX_TOMBSTONE_TARGETS = 4096;

  private final DiskIdentity identity;
  private final ShardStoreConfig config;
  private final DiskFiles files;
  private final DeviceMonitor device;
  private final ShardIndex index;
  private final DiskMetrics metrics;
  private final ByteBuffer headers = HugePages.untouched(HEADERS_BYTES);

  private final ContainerTable containers;
  private volatile Optional<Container> open = Optional.empty();
  private int lastNumber;

  private final AbsentRecords absent;

  /** The growth of containers that the file system may not have subtracted from its free space. */
  private long uncountedBytes;

  /** The cost of replaying the records that the durable index lacks, in bytes. */
  private long replayCost;

  private long flushNanos = System.nanoTime();
  private volatile long lastClientNanos = System.nanoTime();

  /** A position before which the durable index has all records. */
  private LogPosition flushedUpTo = LogPosition.START;

  private final AtomicLong fillCount = new AtomicLong();

  private volatile DiskState state = DiskState.UP;

  /** The reason why the disk is suspect, if a failed request revealed it. */
  private volatile Optional<DiskFault> fault = Optional.empty();

  private volatile boolean indexFailed;

  /** Present if the disk is only read. Later records may exist only in the page cache. */
  private volatile Optional<LogPosition> storedEnd = Optional.empty();

  ContainerLog(
      DiskIdentity identity,
      ShardStoreConfig config,
      DiskFiles files,
      DeviceMonitor device,
      ShardIndex index,
      DiskMetrics metrics) {
    this.identity = identity;
    this.config = config;
    this.files = files;
    this.device = device;
    this.index = index;
    this.metrics = metrics;
    containers = new ContainerTable(files, index);
    absent = new AbsentRecords(containers, this::reportDamage);
  }

  /** Any thread. */
  DiskState state() {
    return state;
  }

  /** Returns the reason why the disk is suspect, if known. Any thread. */
  Optional<DiskFault> fault() {
    return fault;
  }

  /** Returns the fault of a disk that is full although it has free bytes. Any thread. */
  Optional<DiskFault> shortage() {
    return state == DiskState.FULL && isRoom(freeBytes()) && files.reserve().shortage().isPresent()
        ? Optional.of(DiskFault.SHORTAGE)
        : Optional.empty();
  }

  /** Returns true if the disk accepts no writes until it is reopened. Any thread. */
  boolean needsReopening() {
    return indexFailed;
  }

  /** Returns the end of the acknowledged records. Visits all containers. Any thread. */
  LogPosition end() {
    var numbers = containers.withFile();
    int last = numbers.isEmpty() ? 0 : numbers.getLast();
    return new LogPosition(last, containers.endOffset(last));
  }

  /** Returns a position that the log reaches at least whenever it is opened again. Any thread. */
  LogPosition durableEnd() {
    var end = end();
    return storedEnd.filter(stored -> stored.compareTo(end) < 0).orElse(end);
  }

  /** Returns the table of containers, which only this log may change. Any thread. */
  ContainerTable containers() {
    return containers;
  }

  /** Returns a container's file, empty if the container was deleted. Any thread. */
  Optional<DiskFile> file(int number) throws IOException {
    return containers.file(number);
  }

  /** Returns the records that the index knows and the files lack. Any thread. */
  AbsentRecords absent() {
    return absent;
  }

  /** Returns a view of a container in which bad sectors read as zeros. Any thread. */
  SalvagedFile salvaged(DiskFile file, int number) {
    return new SalvagedFile(file, number, device);
  }

  /**
   * Overwrites unreadable pages that hold nothing needed with zeros, which makes the drive replace
   * their sectors. No shorter write would succeed, because Linux would have to read the rest of the
   * page. Writer only.
   *
   * @param judgedEnd the end of the container when the caller found these pages to be unused
   * @return the pages that were overwritten, which excludes one that has got a record since
   */
  List<Long> rewritePages(int number, List<Long> unused, long judgedEnd) throws IOException {
    boolean hasGrown = containers.endOffset(number) != judgedEnd;
    var pages =
        unused.stream()
            .filter(page -> !hasGrown || page + DiskFile.PAGE_BYTES <= judgedEnd)
            .toList();
    flushIndexUpTo(new LogPosition(number, containers.endOffset(number)));
    // The last page of the open container also belongs to its next record.
    rollIfOpen(number);
    fillCount.incrementAndGet();
    var file = file(number).orElseThrow(ClosedChannelException::new);
    try (var _ = files.reserve().lendIfShort()) {
      long length = file.length();
      for (long page : pages) {
        file.write(List.of(ByteBuffer.allocate(DiskFile.PAGE_BYTES)), page);
      }
      file.truncate(length);
      file.force();
    }
    return pages;
  }

  ContainerFormat.HeaderCheck checkHeader(int number, ByteBuffer header) throws IOException {
    return ContainerFormat.decode(header, identity.cluster(), identity.disk(), number);
  }

  /** Writes a container's header again. Writer only. */
  void writeHeader(int number) throws IOException {
    var file = file(number);
    if (file.isPresent()) {
      var header = ContainerFormat.encode(identity.cluster(), identity.disk(), number);
      file.get().write(List.of(header), 0);
      file.get().force();
    }
  }

  /** Replaces ascending regions that hold nothing needed by fillers, and fsyncs their container. */
  void fill(int number, List<ContainerScan.Gap> regions) throws IOException {
    if (!regions.isEmpty()) {
      flushIndexUpTo(new LogPosition(number, regions.getLast().to()));
      fillCount.incrementAndGet();
    }
    // A file system that copies on write needs new blocks even for this.
    try (var _ = files.reserve().lendIfShort()) {
      Fillers.write(file(number).orElseThrow(), number, regions);
    } catch (IOException failure) {
      if (isOpen(number)) {
        seal(failure);
      }
      throw failure;
    }
  }

  /** Fsyncs a container. On another thread, this could swallow the error of a commit's fsync. */
  void fsync(int number) throws IOException {
    fill(number, List.of());
  }

  /**
   * Opens the existing containers and replays missing records into the index. Called once, before
   * any other method.
   *
   * @param beforeLoss runs before the index passes over a damaged region, which may have held
   *     shards, and if a container with live shards is missing
   * @throws ReplayProgress.Stopped if the replay was stopped; the log must then be closed
   */
  void recover(ReplayProgress progress, WriteRequest.Action beforeLoss) throws IOException {
    LogPosition indexedUpTo;
    try {
      indexedUpTo = index.indexedUpTo();
      containers.load();
    } catch (IOException | RuntimeException failure) {
      var damage = Damage.orRethrow(failure);
      index.markDamaged();
      throw new ShardIndex.DamagedException(damage);
    }
    List<Integer> numbers = new ArrayList<>();
    var names = files.list(ContainerFormat.FOLDER);
    renameLocalDigits(names);
    for (var name : names) {
      ContainerFormat.number(name).ifPresent(numbers::add);
    }
    numbers.sort(null);
    lastNumber = Math.max(indexedUpTo.container(), numbers.isEmpty() ? 0 : numbers.getLast());
    for (int at = 0; at < numbers.size(); at++) {
      int number = numbers.get(at);
      int leftCount = numbers.size() - at;
      int percent = (int) (100L * at / numbers.size());
      if (number > indexedUpTo.container()
          && leftCount > SHORT_REPLAY_CONTAINERS
          && !progress.mayContinue(percent)) {
        index.flush();
        throw new ReplayProgress.Stopped(percent);
      }
      recover(number, indexedUpTo, leftCount == 1, beforeLoss);
    }
    for (int number : containers.withoutFile()) {
      recoverMissing(number, beforeLoss);
    }
    if (files.isLockedReadOnly()) {
      LOG.warn("{}: the file system is read-only, so the disk is only read", files.description());
      state = DiskState.SUSPECT;
      fault = Optional.of(DiskFault.READ_ONLY);
      storedEnd = Optional.of(indexedUpTo);
    }
    checkSpace();
  }

  /**
   * Renames the containers that an earlier release has named with the digits of its locale. That
   * release has taken them for lost at its next start, so the shard index is rebuilt.
   */
  private void renameLocalDigits(List<String> names) throws IOException {
    var misnamed =
        names.stream()
            .filter(name -> ContainerFormat.number(name).isEmpty())
            .filter(name -> ContainerFormat.number(LocalDigits.toAscii(name)).isPresent())
            .filter(name -> !files.exists(ContainerFormat.FOLDER + "/" + LocalDigits.toAscii(name)))
            .map(name -> ContainerFormat.FOLDER + "/" + name)
            .toList();
    if (!misnamed.isEmpty()) {
      index.markDamaged();
      for (var name : misnamed) {
        files.rename(name, LocalDigits.toAscii(name));
      }
      files.fsyncFolder(ContainerFormat.FOLDER);
      throw new ShardIndex.DamagedException(
          new IOException("containers were named with other digits, and have been renamed"));
    }
  }

  private void recover(
      int number, LogPosition position, boolean last, WriteRequest.Action beforeLoss)
      throws IOException {
    boolean isIndexed = containers.contains(number);
    if (number < position.container()) {
      // Not read, because a disk has tens of thousands of containers. Reads and scrubs find damage.
      if (isIndexed) {
        containers.attach(number);
      } else {
        LOG.warn(
            "{}/{}: not in the disk's shard index; the container is ignored",
            files.description(),
            ContainerFormat.fileName(number));
      }
      return;
    }
    var name = ContainerFormat.fileName(number);
    var file = files.open(name);
    var header = ByteBuffer.allocate(ContainerFormat.HEADER_BYTES);
    salvaged(file, number).read(header, 0);
    boolean usable =
        switch (ContainerFormat.decode(
            header.flip(), identity.cluster(), identity.disk(), number)) {
          case ContainerFormat.HeaderCheck.Own() -> true;
          case ContainerFormat.HeaderCheck.Foreign(var owner) -> {
            reportDamage(name + " belongs to " + owner + "; it is ignored");
            file.close();
            yield false;
          }
          case ContainerFormat.HeaderCheck.Damaged() -> {
            reportDamage(name + " has a damaged header; its records are used");
            yield true;
          }
          case ContainerFormat.HeaderCheck.Blank() -> {
            // A crash between creating the file and its first fsync has this effect, and so has
            // damage.
            if (isIndexed) {
              reportDamage(name + " has an erased header; its records are used");
            }
            yield true;
          }
        };
    if (!usable) {
      return;
    }
    long from = number == position.container() ? position.offset() : ContainerFormat.HEADER_BYTES;
    long acknowledged = isIndexed ? containers.endOffset(number) : from;
    // After a failed fsync, the page cache may have records that will never reach the drive.
    file.evict(0, file.length() + DiskFile.PAGE_BYTES);
    var scan = ContainerScan.scan(salvaged(file, number), number, from, acknowledged, !last);
    if (scan.damage().stream().anyMatch(gap -> gap.to() > from)) {
      beforeLoss.run();
    }
    replay(number, scan);
    for (var gap : scan.damage()) {
      reportDamage(
          name + " cannot be read from " + gap.from() + " to " + gap.to() + "; the region is kept");
    }
    if (scan.tornBytes() > 0 && !files.isLockedReadOnly()) {
      metrics.tornBytes.increment((double) scan.tornBytes());
      LOG.info(
          "{}/{}: removed {} unacknowledged bytes that a crash left",
          files.description(),
          name,
          scan.tornBytes());
    }
    adopt(number, file, scan, last);
  }

  private void adopt(int number, DiskFile file, ContainerScan scan, boolean last)
      throws IOException {
    boolean isTrimmed = last && scan.damage().isEmpty() && !files.isLockedReadOnly();
    boolean staysOpen = isTrimmed && scan.end() < config.containerBytes();
    if (isTrimmed) {
      // The bytes read may have been in the page cache only. They must be fsynced now, because the
      // next record header declares them durable.
      file.truncate(scan.end());
      for (var gap : scan.torn()) {
        file.write(List.of(Fillers.header(number, gap, gap.from())), gap.from());
      }
      if (scan.end() <= ContainerFormat.HEADER_BYTES) {
        var header = ContainerFormat.encode(identity.cluster(), identity.disk(), number);
        file.write(List.of(header), 0);
      }
      file.force();
      files.fsyncFolder(ContainerFormat.FOLDER);
    }
    containers.attach(number, file);
    if (staysOpen) {
      open = Optional.of(new Container(number, file, scan.end(), file.length()));
    } else {
      file.finishWriting();
    }
  }

  private void replay(int number, ContainerScan scan) throws IOException {
    var records = scan.records();
    for (int from = 0; from <= records.size(); from += RECORDS_PER_REPLAY_STEP) {
      int to = Math.min(records.size(), from + RECORDS_PER_REPLAY_STEP);
      var change = new IndexUpdate(index, containers);
      for (var header : records.subList(from, to)) {
        change.add(header.record(), header.position(), header.headerBytes());
      }
      long end = to == records.size() ? scan.end() : records.get(to - 1).end();
      change.endContainerAt(number, end);
      change.applyUpTo(new LogPosition(number, end));
    }
  }

  private void recoverMissing(int number, WriteRequest.Action beforeLoss) throws IOException {
    long liveBytes = containers.liveBytes(number);
    if (liveBytes == 0) {
      containers.remove(number);
    } else {
      // The index keeps the rows, because the owner may bring the file back.
      absent.addMissing(number);
      beforeLoss.run();
      reportDamage(
          ContainerFormat.fileName(number)
              + " is missing with "
              + liveBytes
              + " bytes of live shards");
    }
  }

  private void reportDamage(String what) {
    metrics.damaged.increment();
    LOG.error("{}: {}", files.description(), what);
  }

  /** Processes all waiting requests in order. */
  void serve(List<WriteRequest> requests) {
    var commit = new Commit();
    for (var request : requests) {
      device.stepBegan();
      switch (request) {
        case WriteRequest.Task task -> {
          commit.finish();
          run(task);
          commit = new Commit();
        }
        case WriteRequest.Append _, WriteRequest.Erase _, WriteRequest.Copy _ -> {
          if (!commit.hasRoomFor(request)) {
            commit.finish();
            commit = new Commit();
          }
          commit.add(request);
        }
      }
    }
    commit.finish();
  }

  private void run(WriteRequest.Task task) {
    try {
      task.action().run();
      task.completion().succeed();
    } catch (IOException failure) {
      task.completion().fail(failure);
    } catch (RuntimeException bug) {
      task.completion().fail(new IOException("internal error in a task of the disk", bug));
      LOG.error("{}: internal error in a task", files.description(), bug);
    }
  }

  /** Records that share one fsync. */
  private final class Commit {
    private final List<ByteBuffer> buffers = new ArrayList<>();
    private final List<WriteRequest.Completion> completions = new ArrayList<>();
    private final IndexUpdate change = new IndexUpdate(index, containers);
    private Optional<Container> container = Optional.empty();
    private long start;
    private long end;
    private long requestedBytes;
    private int recordCount;

    Commit() {
      headers.clear();
    }

    boolean hasRoomFor(WriteRequest request) {
      long headerBytes = headerBytes(request);
      long bytes = request.bytes() + headerBytes + RecordFormat.ALIGNMENT;
      return completions.isEmpty()
          || (requestedBytes + bytes <= config.internal().commitBytes()
              && headers.remaining() >= headerBytes
              && end + bytes <= config.containerBytes());
    }

    private static long headerBytes(WriteRequest request) {
      int tombstoneBytes = RecordFormat.TOMBSTONE_BYTES;
      return switch (request) {
        // Replacing a shard also writes a tombstone.
        case WriteRequest.Append append ->
            RecordFormat.maxHeaderBytes(append.record()) + tombstoneBytes;
        case WriteRequest.Copy copy -> RecordFormat.maxHeaderBytes(copy.record()) + tombstoneBytes;
        case WriteRequest.Erase erase -> (long) tombstoneBytes * erase.keys().size();
        case WriteRequest.Task _ -> 0;
      };
    }

    void add(WriteRequest request) {
      try {
        if (state == DiskState.SUSPECT) {
          var refusal = files.description() + " accepts no writes since one has failed";
          throw fault.equals(Optional.of(DiskFault.SHORTAGE))
              ? new DiskFullException(refusal)
              : new DiskSuspectException(refusal);
        }
        begin(request);
        switch (request) {
          case WriteRequest.Append append -> addAppend(append);
          case WriteRequest.Erase erase -> addErase(erase);
          case WriteRequest.Copy copy -> addCopy(copy);
          case WriteRequest.Task _ -> throw new IllegalStateException("a task is not committed");
        }
        if (!(request instanceof WriteRequest.Copy)) {
          lastClientNanos = System.nanoTime();
        }
        requestedBytes += request.bytes();
        completions.add(request.completion());
      } catch (IOException failure) {
        // The commit contains nothing of this request, or only some of its tombstones, which are
        // valid on their own.
        request.completion().fail(failure);
      }
    }

    private void begin(WriteRequest request) throws IOException {
      if (container.isEmpty()) {
        long needed = request.bytes() + headerBytes(request) + RecordFormat.ALIGNMENT;
        if (open.isPresent() && isFull(open.get(), needed)) {
          roll();
        }
        if (open.isEmpty()) {
          try (var _ = loanFor(request instanceof WriteRequest.Erase)) {
            openNext();
          }
        }
        container = open;
        start = open.get().end();
        end = start;
      }
    }

    /** Only the records that free space may use the {@link Reserve}. */
    private Reserve.Loan loanFor(boolean freesSpace) {
      return freesSpace ? files.reserve().lendIfShort() : () -> {};
    }

    private boolean isFull(Container target, long neededBytes) throws IOException {
      return target.end() > ContainerFormat.HEADER_BYTES
          && (target.end() + neededBytes > config.containerBytes()
              || containers.row(target.number).tombstones().targetCount() >= MAX_TOMBSTONE_TARGETS);
    }

    private void addAppend(WriteRequest.Append append) throws IOException {
      addShard(append.record(), append.body(), Headroom.of(append.record().label().owner()));
    }

    private void addShard(ContainerRecord.Shard record, MemorySegment body, Headroom headroom)
        throws IOException {
      growTo(end + RecordFormat.recordBytes(record, end) + RecordFormat.TOMBSTONE_BYTES, headroom);
      var before = change.find(record.key());
      var asOf = new LogPosition(container.orElseThrow().number, end);
      write(record, body);
      // The tombstone comes after the record, so that a crash between them leaves two shards rather
      // than none.
      tombstone(record.key(), before, asOf);
    }

    private void addErase(WriteRequest.Erase erase) throws IOException {
      growTo(end + headerBytes(erase), Headroom.NONE);
      for (var key : erase.keys()) {
        var asOf = new LogPosition(container.orElseThrow().number, end);
        tombstone(key, change.find(key), asOf);
      }
    }

    private void addCopy(WriteRequest.Copy copy) throws IOException {
      var record = copy.record();
      if (files.usableBytes() < config.reserveBytes() / 2) {
        // Deleting whole containers frees space without using any.
        throw new DiskFullException(
            files.description() + " has too little space to copy shards out of containers");
      }
      if (change.find(record.key()).filter(now -> now.position().equals(copy.from())).isPresent()) {
        addShard(record, copy.body(), Headroom.NONE);
        metrics.copiedBytes.increment(record.bodyBytes());
      }
    }

    private void tombstone(ShardKey key, Optional<ShardLocation> location, LogPosition asOf)
        throws IOException {
      if (location.isPresent()) {
        int target = location.get().position().container();
        write(new ContainerRecord.Tombstone(key, target, asOf), MemorySegment.NULL);
      }
    }

    private void write(ContainerRecord record, MemorySegment body) throws IOException {
      int headerBytes = RecordFormat.headerBytes(record, end);
      if (headers.remaining() < headerBytes) {
        throw new IllegalStateException("the headers of a commit exceed their buffer");
      }
      var position = new LogPosition(container.orElseThrow().number, end);
      int at = headers.position();
      RecordFormat.encodeHeader(record, position, start, headers);
      buffers.add(headers.slice(at, headerBytes));
      int padding = 0;
      if (record.bodyBytes() > 0) {
        buffers.add(body.asByteBuffer());
        padding =
            (int)
                (RecordFormat.recordBytes(headerBytes, record.bodyBytes())
                    - headerBytes
                    - record.bodyBytes());
        if (padding > 0) {
          buffers.add(PADDING.slice(0, padding));
        }
      }
      change.add(record, position, headerBytes);
      end += RecordFormat.recordBytes(headerBytes, record.bodyBytes());
      recordCount++;
    }

    private void growTo(long length, Headroom headroom) throws IOException {
      var target = container.orElseThrow();
      if (length <= target.preallocated()) {
        return;
      }
      boolean keepsReserve = headroom != Headroom.NONE;
      long room =
          keepsReserve ? currentRoom(headroom) : freeSpace(Headroom.UPLOAD).orElse(Long.MAX_VALUE);
      long step = growthStep(keepsReserve || room > 0 ? containers.totals().liveBytes() : 0);
      long to = (length + step - 1) / step * step;
      if (keepsReserve && room < to - target.preallocated()) {
        state = DiskState.FULL;
        throw new DiskFullException(
            "%s is full up to its reserve of %s bytes"
                .formatted(files.description(), config.reserveBytes()));
      }
      try (var _ = loanFor(!keepsReserve)) {
        uncountedBytes += to - target.preallocated();
        target.preallocate(to);
      } catch (IOException failure) {
        throw full(failure).orElseThrow(() -> failure);
      }
    }

    void finish() {
      if (buffers.isEmpty()) {
        completions.forEach(WriteRequest.Completion::succeed);
        completions.clear();
        return;
      }
      device.stepBegan();
      long began = System.nanoTime();
      completions.forEach(completion -> completion.begin(began));
      var target = container.orElseThrow();
      try {
        target.file.write(buffers, start);
      } catch (IOException failure) {
        var full = full(failure);
        if (full.isPresent()) {
          // Nothing was fsynced, and the next commit overwrites the partial records.
          state = DiskState.FULL;
          fail(full.get());
        } else {
          giveUp(target, failure);
        }
        return;
      }
      long written = System.nanoTime();
      completions.forEach(completion -> completion.release(written));
      try {
        metrics.fsync.recordCallable(() -> {
          target.file.force();
          return true;
        });
      } catch (Exception failure) {
        giveUp(target, new IOException(files.description() + ": fsync failed", failure));
        return;
      }
      device.wroteFor(System.nanoTime() - began);
      try {
        change.applyUpTo(new LogPosition(target.number, end));
      } catch (IOException failure) {
        // The records are durable, but the index must not skip them: they are only replayed when
        // the disk is reopened.
        indexFailed = true;
        seal(failure);
        fail(failure);
        return;
      }
      target.setEnd(end);
      metrics.writtenBytes.increment((double) (end - start));
      metrics.commitRecords.record(recordCount);
      completions.forEach(WriteRequest.Completion::succeed);
      replayCost += end - start + recordCount * REPLAYED_RECORD_BYTES;
      flushSometimes();
    }

    /**
     * Fails a commit that may not be on the drive, and cuts its records off. They could otherwise
     * still be read from the page cache, and no later fsync would store them. A replay would accept
     * them, and so let a copy that exists only in memory replace a durable shard.
     */
    private void giveUp(Container target, IOException failure) {
      seal(failure);
      fail(failure);
      try {
        target.trim();
      } catch (IOException refused) {
        LOG.warn(
            "{}: the records of a failed write could not be removed", files.description(), refused);
      }
    }

    private void fail(IOException failure) {
      var reason = Shortage.of(failure).isPresent() ? full(failure).orElseThrow() : failure;
      completions.forEach(completion -> completion.fail(reason));
      completions.clear();
      buffers.clear();
    }
  }

  /**
   * Returns the room for a write. If the file system counted the recent writes late, they would use
   * up the reserve, without which compaction cannot free anything.
   */
  private long currentRoom(Headroom headroom) {
    long room = freeSpace(headroom).orElse(Long.MAX_VALUE);
    if (uncountedBytes <= room / DISKS_PER_FILE_SYSTEM) {
      return room;
    }
    files.updateFreeSpace();
    uncountedBytes = 0;
    return freeSpace(headroom).orElse(Long.MAX_VALUE);
  }

  /** Returns the step in which the open container grows, so that small stores stay small. */
  private long growthStep(long liveBytes) {
    return Math.min(
        config.preallocationBytes(), Math.max(SMALL_STEP_BYTES, Long.highestOneBit(liveBytes / 8)));
  }

  /** Frees the preallocated blocks if they are too many for what is left on the disk. */
  void trimPreallocation() throws IOException {
    if (open.isPresent()
        && open.get().unusedBytes() > growthStep(containers.totals().liveBytes())) {
      open.get().trim();
      checkSpace();
    }
  }

  private void flushSometimes() {
    long now = System.nanoTime();
    if (replayCost < config.internal().replayBytes() && now - flushNanos < FLUSH_NANOS) {
      return;
    }
    flushNanos = now;
    replayCost = 0;
    try {
      if (files.reserve().shortage().isEmpty()) {
        index.beginFlush();
      } else {
        flushIndex();
      }
    } catch (IOException failure) {
      LOG.warn("{}: the disk's shard index could not be flushed", files.description(), failure);
    }
  }

  /** Makes sure that no replay begins before a position, or needs a tombstone there. */
  private void flushIndexUpTo(LogPosition position) throws IOException {
    if (flushedUpTo.compareTo(position) < 0) {
      flushIndex();
      flushedUpTo = index.indexedUpTo();
      replayCost = 0;
    }
  }

  /** After a failed flush, RocksDB refuses all writes until it is opened again. */
  private void flushIndex() throws IOException {
    try (var _ = files.reserve().lendIfShort()) {
      index.flush();
    } catch (IOException failure) {
      indexFailed = true;
      seal(failure);
      throw failure;
    }
  }

  private void seal(IOException failure) {
    files.reserve().note(failure);
    metrics.failedFsyncs.increment();
    fault = Optional.of(DeviceMonitor.fault(failure));
    if (IoError.of(failure) == IoError.DEVICE) {
      device.errors().noteFailure(ErrorHistory.Kind.WRITE);
    }
    LOG.error(
        "{}: write or fsync failed; container {} is sealed and the disk is suspect",
        files.description(),
        open.map(container -> container.number).orElse(0),
        failure);
    open.ifPresent(container -> containers.markDue(container.number));
    open = Optional.empty();
    state = DiskState.SUSPECT;
  }

  /** Returns the refusal of a write that a shortage has caused, and remembers that shortage. */
  private Optional<DiskFullException> full(IOException failure) {
    files.reserve().note(failure);
    return Shortage.of(failure)
        .map(shortage ->
            new DiskFullException(files.description() + ": " + shortage.description(), failure));
  }

  /** Seals the open container; the next record opens a new container. */
  private void roll() throws IOException {
    if (open.isEmpty()) {
      return;
    }
    var sealed = open.get();
    sealed.trim();
    containers.markDue(sealed.number);
    open = Optional.empty();
    sealed.file.finishWriting();
  }

  private void openNext() throws IOException {
    int number = lastNumber + 1;
    var name = ContainerFormat.fileName(number);
    try {
      var file = files.create(name);
      lastNumber = number;
      try {
        file.write(List.of(ContainerFormat.encode(identity.cluster(), identity.disk(), number)), 0);
        file.force();
        files.fsyncFolder(ContainerFormat.FOLDER);
      } catch (IOException failure) {
        // During a shortage, each attempt would otherwise keep an inode and a descriptor.
        file.finishWriting();
        file.close();
        files.delete(name);
        throw failure;
      }
      var container =
          new Container(number, file, ContainerFormat.HEADER_BYTES, ContainerFormat.HEADER_BYTES);
      containers.attach(number, file);
      open = Optional.of(container);
    } catch (IOException failure) {
      var full = full(failure);
      if (full.isPresent()) {
        throw full.get();
      }
      seal(failure);
      throw failure;
    }
  }

  /** Stops all writes after an internal error, until the disk is reopened. */
  void disable() {
    open = Optional.empty();
    indexFailed = true;
    state = DiskState.SUSPECT;
  }

  /** Ends the suspect state if a probe succeeds and a new container can be created. */
  void probe() throws IOException {
    if (state != DiskState.SUSPECT || indexFailed) {
      return;
    }
    device.probe();
    if (files.isLockedReadOnly()) {
      // The index was opened only for reading, and lacks the replayed records.
      indexFailed = true;
      return;
    }
    state = DiskState.UP;
    // Before the next step, which a shortage may refuse without making the disk suspect again.
    fault = Optional.empty();
    openNext();
    LOG.info("{}: a probe succeeded, the disk accepts writes again", files.description());
  }

  /**
   * Writes a probe to an idle disk, so that a failure is detected without other writes. Writer
   * only.
   */
  void probeIdle() throws IOException {
    if (state == DiskState.SUSPECT) {
      return;
    }
    try {
      device.probe();
    } catch (IOException failure) {
      if (full(failure).isEmpty()) {
        seal(failure);
        throw failure;
      }
    }
  }

  /** Switches between the states full and up, according to the free space. Writer only. */
  void checkSpace() {
    if (isSpaceStateStale()) {
      state = state == DiskState.FULL ? DiskState.UP : DiskState.FULL;
    }
  }

  /** Returns true if the state does not match the free space any more. Any thread. */
  boolean isSpaceStateStale() {
    var reported = state;
    var free = freeSpace(Headroom.UPLOAD);
    if (free.isEmpty()) {
      return false;
    }
    boolean room = isRoom(free.getAsLong()) && files.reserve().shortage().isEmpty();
    return room ? reported == DiskState.FULL : reported == DiskState.UP;
  }

  /** Returns false if a disk with so much free space is full. Any thread. */
  boolean isRoom(long freeBytes) {
    return freeBytes >= config.preallocationBytes();
  }

  /** Returns the time since a shard was last appended or erased. Any thread. */
  Duration timeWithoutClients() {
    return Duration.ofNanos(System.nanoTime() - lastClientNanos);
  }

  /** Returns a number that changes before the bytes of an erased shard do. Any thread. */
  long fillCount() {
    return fillCount.get();
  }

  /** Returns the free space without the reserve. Any thread. */
  long freeBytes() {
    return freeSpace(Headroom.UPLOAD).orElse(0);
  }

  /** Returns the space that all containers take, with their preallocated blocks. Any thread. */
  long usedBytes() {
    return containers.totals().usedBytes() + open.map(Container::unusedBytes).orElse(0L);
  }

  /**
   * Returns the free space without the reserve, empty if the file system does not report it. A disk
   * that is missing is not full.
   */
  private OptionalLong freeSpace(Headroom headroom) {
    try {
      long byLimit = config.maxBytes() - usedBytes();
      long free =
          Math.min(files.usableBytes(), byLimit)
              - config.reserveBytes()
              - headroom.bytes(config, capacityBytes());
      return OptionalLong.of(Math.max(0, free));
    } catch (IOException failure) {
      LOG.debug("{}: cannot determine the free space", files.description(), failure);
      return OptionalLong.empty();
    }
  }

  /** Any thread. */
  long capacityBytes() {
    try {
      return Math.min(files.capacityBytes(), config.maxBytes());
    } catch (IOException failure) {
      LOG.debug("{}: cannot determine the capacity", files.description(), failure);
      return 0;
    }
  }

  private boolean isOpen(int number) {
    return open.filter(container -> container.number == number).isPresent();
  }

  void rollIfOpen(int number) throws IOException {
    if (isOpen(number)) {
      roll();
    }
  }

  /**
   * Deletes a container in which nothing was needed when it had the given row. Returns false if it
   * has grown since, or if it is open and the next erasure would only have to create another.
   */
  boolean drop(int number, ContainerStats row) throws IOException {
    boolean staysOpen =
        row.recordBytes() == 0 || (row.deadBytes() == 0 && containers.totals().liveBytes() > 0);
    if (containers.endOffset(number) != row.endOffset() || (isOpen(number) && staysOpen)) {
      return false;
    }
    rollIfOpen(number);
    flushIndexUpTo(new LogPosition(number, row.endOffset()));
    containers.detach(number);
    files.delete(ContainerFormat.fileName(number));
    files.fsyncFolder(ContainerFormat.FOLDER);
    containers.remove(number);
    metrics.reclaimedBytes.increment((double) (row.endOffset() - row.holes().punchedBytes()));
    // Pack compaction also writes to full disks, and would take the space before waiting uploads.
    checkSpace();
    return true;
  }

  /** Any thread, after the writer has ended. */
  void close() {
    try {
      roll();
    } catch (IOException failure) {
      LOG.warn("{}: preallocated blocks could not be freed", files.description(), failure);
    }
    containers.close();
  }
}
