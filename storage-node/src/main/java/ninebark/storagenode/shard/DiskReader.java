package ninebark.storagenode.shard;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import ninebark.storagenode.BlockChecksums;
import ninebark.storagenode.CachedShard;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.ShardDamagedException;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.ShardMissingException;
import ninebark.storagenode.ShardRange;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.Uninterruptibly;
import ninebark.storagenode.failure.Failures;
import ninebark.storagenode.file.BadSectorException;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.file.DiskFile;
import ninebark.storagenode.file.IoError;
import ninebark.storagenode.shard.ErrorHistory.Kind;
import ninebark.storagenode.trace.StepKind;
import ninebark.storagenode.trace.Trace;

/**
 * Reads shards of a disk: finds them in the index, reads the requested range and checks it.
 *
 * <p>Reads run on a few threads of the disk. A virtual thread that reads a file occupies one of the
 * process' few carrier threads, so a stalled disk would block them all.
 *
 * <p>A shard with a bad sector is damaged, just like one with a wrong checksum. Only the failure of
 * the whole drive leaves the state of a shard unknown.
 *
 * <p>A shard may be erased or replaced during a read, and its record may then become a hole. So a
 * failed check is damage only if the index still points to the record, and a read without checks
 * asks the index again if any hole may have been punched meanwhile.
 */
final class DiskReader {
  /**
   * The number of times that a read finds the file of a container closed before it counts as
   * missing.
   */
  private static final int ATTEMPTS = 3;

  /** The most reads that wait for a thread; further callers block. */
  private static final int QUEUE_LENGTH = 256;

  /** Shorter checked reads are left to Linux, which also reads ahead into neighbouring shards. */
  private static final int LONG_READ_BYTES = 512 << 10;

  /** A read that fails only after this time is not repeated for {@link #BAD_SHARD_TIME}. */
  private static final Duration SLOW_FAILURE = Duration.ofSeconds(1);

  private static final Duration BAD_SHARD_TIME = Duration.ofMinutes(10);
  private static final int MAX_BAD_SHARDS = 1024;

  private final DiskIdentity identity;
  private final ShardIndex index;
  private final ContainerLog log;
  private final DiskMetrics metrics;
  private final DeviceMonitor device;
  private final ThreadPoolExecutor readers;
  private final Semaphore waiting;
  private final CacheWindow window = new CacheWindow();

  /**
   * The records that the drive took long to give up on, the oldest first. A hard disk can retry a
   * sector for longer than any timeout, and serves nothing else meanwhile. Guarded by itself.
   */
  private final LinkedHashMap<LogPosition, Deadline> badShards = new LinkedHashMap<>();

  /** One block, for checking a range that covers only a part of it. */
  private final ThreadLocal<ByteBuffer> block =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(BlockChecksums.BLOCK_BYTES));

  DiskReader(
      DiskIdentity identity,
      ShardStoreConfig config,
      ShardIndex index,
      ContainerLog log,
      DiskMetrics metrics,
      DeviceMonitor device) {
    this.identity = identity;
    this.device = device;
    this.index = index;
    this.log = log;
    this.metrics = metrics;
    int threads = config.internal().readerThreads();
    waiting = new Semaphore(threads + QUEUE_LENGTH);
    var name = "disk-" + identity.az() + "-" + identity.disk().toString().substring(0, 8);
    readers =
        new ThreadPoolExecutor(
            threads,
            threads,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().name(name + "-reader-", 0).daemon().factory());
    readers.allowCoreThreadTimeOut(true);
  }

  void read(ShardKey key, int offset, MemorySegment into) throws IOException {
    read(key, offset, into, false);
  }

  void readFromDrive(ShardKey key, int offset, MemorySegment into) throws IOException {
    read(key, offset, into, true);
  }

  /** Fills a buffer from an offset of a container, or as far as the container reaches. */
  private interface Source {
    void read(ByteBuffer into, long position) throws IOException;
  }

  private Source cachedSource(DiskFile file) {
    return (into, position) -> device.read(file, into, position);
  }

  private void read(ShardKey key, int offset, MemorySegment into, boolean isFromDrive)
      throws IOException {
    var trace = Trace.current();
    long queued = System.nanoTime();
    onReader(() -> {
      trace.add(StepKind.DISK_QUEUE, identity.disk(), queued);
      var bytes = into.asByteBuffer();
      attempt(
          key,
          (file, location) -> {
            if (!isFromDrive && bytes.remaining() >= LONG_READ_BYTES) {
              readAheadBlocks(file, location, offset, bytes.remaining());
            }
            Source source =
                isFromDrive
                    ? (target, at) -> device.readFromDrive(file, target, at)
                    : cachedSource(file);
            return read(source, location, header(source, location, key), offset, bytes);
          });
      metrics.readBytes.increment((double) into.byteSize());
      return true;
    });
  }

  /** Reads ahead the blocks of a range, and the header with their checksums if it is near. */
  private static void readAheadBlocks(DiskFile file, ShardLocation location, int offset, int length)
      throws IOException {
    long block = BlockChecksums.BLOCK_BYTES;
    long end = Math.min(location.shardBytes(), Math.ceilDiv((long) offset + length, block) * block);
    file.readAhead(
        offset < ReadAhead.MAX_GAP_BYTES
            ? location.position().offset()
            : location.bodyOffset() + offset / block * block,
        location.bodyOffset() + end);
  }

  /** See {@link ninebark.storagenode.ShardDisk#prefetch}. Does nothing if the queue is full. */
  void prefetch(List<ShardRange> ranges, DeviceClass deviceClass) {
    // An SSD has no seeks to save, and would only read the gaps in addition.
    boolean loads = deviceClass == DeviceClass.HDD;
    // The gaps between short ranges often hold the objects of the next pack, so these stay cached.
    boolean evicts = ranges.stream().anyMatch(DiskReader::isLong);
    if (!(loads || evicts) || !waiting.tryAcquire()) {
      return;
    }
    try {
      readers.execute(() -> {
        try {
          var runs = runs(ranges);
          if (loads) {
            load(runs);
          }
          if (evicts) {
            evict(window.advance(runs));
          }
        } catch (IOException _) {
          // The reads that follow report the failure.
        } finally {
          waiting.release();
        }
      });
    } catch (RejectedExecutionException _) {
      waiting.release();
    }
  }

  private static boolean isLong(ShardRange range) {
    return range.length() >= ReadAhead.LONG_SHARD_BYTES;
  }

  /**
   * Returns the headers and the blocks of these ranges, in the order of the log. A short range
   * without a neighbour saves no seek, so it is left to its read, which waits for its turn. Long
   * ranges are few, so they are always loaded, and keep the drive busy while the caller computes.
   * So are single headers, unless the hint has short ranges.
   */
  private List<CacheWindow.Run> runs(List<ShardRange> ranges) throws IOException {
    int block = BlockChecksums.BLOCK_BYTES;
    boolean loadsAll = ranges.stream().allMatch(range -> range.length() == 0 || isLong(range));
    var byContainer = new TreeMap<Integer, Set<ReadAhead>>();
    for (var range : ranges) {
      var found = index.find(range.key());
      if (found.isPresent()) {
        var location = found.get();
        int body = Math.toIntExact(location.bodyOffset());
        int end = Math.ceilDiv(range.offset() + range.length(), block) * block;
        var blocks =
            new ReadAhead(range.offset() / block * block, end).within(0, location.shardBytes());
        var wanted =
            ReadAhead.joined(
                List.of(
                    new ReadAhead(body - location.headerBytes(), body),
                    new ReadAhead(body + blocks.from(), body + blocks.to())));
        byContainer
            .computeIfAbsent(location.position().container(), _ -> new HashSet<>())
            .addAll(wanted);
      }
    }
    var runs = new ArrayList<CacheWindow.Run>();
    for (var container : byContainer.entrySet()) {
      for (var run : ReadAhead.joined(container.getValue())) {
        if (loadsAll
            || run.to() - run.from() >= ReadAhead.LONG_SHARD_BYTES
            || !container.getValue().contains(run)) {
          runs.add(new CacheWindow.Run(container.getKey(), run));
        }
      }
    }
    return runs;
  }

  private void load(List<CacheWindow.Run> runs) throws IOException {
    for (var run : runs) {
      var file = log.file(run.container());
      if (file.isPresent()) {
        file.get().readAhead(run.range().from(), run.range().to());
      }
    }
  }

  private void evict(List<CacheWindow.Run> runs) throws IOException {
    for (var run : runs) {
      var file = log.file(run.container());
      if (file.isPresent()) {
        file.get().evict(run.range().from(), run.range().to());
      }
    }
  }

  /** Starts a read without the record's header. Returns false if the queue is full or closed. */
  boolean startUnchecked(
      ShardKey key,
      int offset,
      MemorySegment into,
      ReadAhead ahead,
      Consumer<Optional<IOException>> onEnd) {
    if (!waiting.tryAcquire()) {
      return false;
    }
    var trace = Trace.current();
    long queued = System.nanoTime();
    try {
      readers.execute(() -> {
        Optional<IOException> failure = Optional.empty();
        try {
          trace.add(StepKind.DISK_QUEUE, identity.disk(), queued);
          readUnchecked(key, offset, into, ahead);
        } catch (IOException expected) {
          failure = Optional.of(expected);
        } catch (RuntimeException bug) {
          failure = Optional.of(new IOException("internal error while reading a shard", bug));
        } finally {
          waiting.release();
          onEnd.accept(failure);
        }
      });
      return true;
    } catch (RejectedExecutionException _) {
      waiting.release();
      return false;
    }
  }

  /** Counts no damage, because a checked read follows each failure. */
  private void readUnchecked(ShardKey key, int offset, MemorySegment into, ReadAhead ahead)
      throws IOException {
    long fillCount = log.fillCount();
    var location = locate(key);
    int length = (int) into.byteSize();
    var file = log.file(location.position().container());
    if (file.isPresent() && offset <= location.shardBytes() - length && !isKnownBad(location)) {
      var range = ahead.within(0, location.shardBytes()).around(offset, length);
      long body = location.bodyOffset();
      file.get().readAhead(body + range.from(), body + range.to());
      if (file.get().read(into.asByteBuffer(), body + offset) == length
          && (fillCount == log.fillCount() || locate(key).equals(location))) {
        metrics.readBytes.increment(length);
        return;
      }
    }
    throw new IOException(
        identity.disk() + ": shard " + key + ": the range is not in its container");
  }

  /**
   * Returns a shard whose location is known without a disk access. Runs on the caller's thread, and
   * so does reading it.
   */
  Optional<CachedShard> cached(ShardKey key) {
    long fillCount = log.fillCount();
    var location = index.findCached(key);
    if (location.isEmpty()) {
      return Optional.empty();
    }
    try {
      return log.file(location.get().position().container())
          .map(file ->
              (offset, into) ->
                  readCached(file, location.get(), offset, into)
                      && (fillCount == log.fillCount() || index.findCached(key).equals(location)));
    } catch (IOException _) {
      // The ordinary read that follows reports the failure.
      return Optional.empty();
    }
  }

  private boolean readCached(
      DiskFile file, ShardLocation location, int offset, MemorySegment into) {
    // Without mincore, Linux begins to read what is not in memory. If the disk has stalled, that
    // could wait.
    if (waiting.availablePermits() <= QUEUE_LENGTH
        || offset > location.shardBytes() - into.byteSize()
        || !file.readCached(into, location.bodyOffset() + offset)) {
      return false;
    }
    metrics.readBytes.increment((double) into.byteSize());
    return true;
  }

  ShardLabel label(ShardKey key) throws IOException {
    return onlyHeader(key).label();
  }

  BlockChecksums checksums(ShardKey key) throws IOException {
    return onlyHeader(key).checksums();
  }

  private ContainerRecord.Shard onlyHeader(ShardKey key) throws IOException {
    Use<ContainerRecord.Shard> read =
        (file, location) -> {
          // After a read of the previous shard, Linux would otherwise load this whole shard too.
          if (location.shardBytes() >= LONG_READ_BYTES) {
            file.readAhead(location.position().offset(), location.bodyOffset());
          }
          return header(cachedSource(file), location, key);
        };
    return onReader(() -> attempt(key, read));
  }

  List<StoredShard> list(Optional<ShardKey> after, int limit) throws IOException {
    return onReader(() -> listPresent(after, limit));
  }

  /** Leaves out the {@link AbsentRecords}, because a listed shard counts as redundancy. */
  private List<StoredShard> listPresent(Optional<ShardKey> after, int limit) throws IOException {
    var present = new ArrayList<StoredShard>();
    var last = after;
    while (true) {
      var page = index.list(last, limit);
      for (var entry : page) {
        if (present.size() < limit && !log.absent().contains(entry.location())) {
          present.add(new StoredShard(entry.key(), entry.location().shardBytes()));
        }
      }
      if (page.size() < limit || present.size() == limit) {
        return List.copyOf(present);
      }
      last = Optional.of(page.getLast().key());
    }
  }

  /** Runs other work on the disk's reader threads, so that it waits in the same queue as reads. */
  <T> T run(Callable<T> work) throws IOException {
    return onReader(work);
  }

  void close() {
    readers.shutdown();
    Uninterruptibly.await(() -> readers.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS));
  }

  private interface Use<T> {
    T apply(DiskFile file, ShardLocation location) throws IOException;
  }

  private ShardLocation locate(ShardKey key) throws IOException {
    return index
        .find(key)
        .orElseThrow(() -> new ShardMissingException(identity.disk() + ": no such shard: " + key));
  }

  private <T> T attempt(ShardKey key, Use<T> use) throws IOException {
    for (int attempt = 1; ; ) {
      var location = locate(key);
      var file = log.file(location.position().container());
      if (isKnownBad(location)) {
        throw damaged(key, "its drive has just failed to read it");
      }
      var slowAt = Deadline.after(SLOW_FAILURE);
      try {
        if (file.isPresent()) {
          return use.apply(file.get(), location);
        }
      } catch (ShardDamagedException damage) {
        if (locate(key).equals(location)) {
          count(Kind.CHECKSUM, location);
          throw damage;
        }
      } catch (BadSectorException badSector) {
        count(Kind.READ, location);
        if (slowAt.left().isZero()) {
          rememberBad(location);
        }
        if (locate(key).equals(location)) {
          throw damaged(key, "its drive cannot read it: " + Failures.describe(badSector));
        }
      } catch (ClosedChannelException | NoSuchFileException _) {
        // The container was deleted during the read, by the reclaimer or by a user.
      } catch (IOException failure) {
        // For any other failure, the disk counts as not responding, and nothing is repaired.
        throw IoError.of(failure) == IoError.DENIED
            ? damaged(key, Failures.describe(failure))
            : failure;
      }
      if (locate(key).equals(location) && attempt++ == ATTEMPTS) {
        metrics.damaged.increment();
        throw damaged(key, "container " + location.position().container() + " is missing");
      }
    }
  }

  /** Shards that begin in the same page count once, because one sector may hold a dozen. */
  private void count(Kind kind, ShardLocation location) {
    metrics.damaged.increment();
    var start = location.position();
    var page = new LogPosition(start.container(), SalvagedFile.pageOf(start.offset()));
    device.errors().noteDamage(kind, page);
  }

  private void rememberBad(ShardLocation location) {
    synchronized (badShards) {
      badShards.putLast(location.position(), Deadline.after(BAD_SHARD_TIME));
      if (badShards.size() > MAX_BAD_SHARDS) {
        badShards.pollFirstEntry();
      }
    }
  }

  private boolean isKnownBad(ShardLocation location) {
    synchronized (badShards) {
      var until = badShards.get(location.position());
      return until != null && until.left().isPositive();
    }
  }

  private ContainerRecord.Shard header(Source file, ShardLocation location, ShardKey key)
      throws IOException {
    var bytes = ByteBuffer.allocate(location.headerBytes());
    file.read(bytes, location.position().offset());
    if (bytes.hasRemaining()) {
      throw damaged(key, "its container ends before its header");
    }
    var name = ContainerFormat.fileName(location.position().container());
    var header = RecordFormat.decodeHeader(bytes.flip(), location.position(), name);
    if (header.isPresent()
        && header.get().record() instanceof ContainerRecord.Shard shard
        && shard.key().equals(key)
        && shard.bodyBytes() == location.shardBytes()) {
      return shard;
    }
    throw damaged(key, "its header is damaged");
  }

  private boolean read(
      Source file, ShardLocation location, ContainerRecord.Shard shard, int offset, ByteBuffer into)
      throws IOException {
    int length = into.remaining();
    if (offset < 0 || length < 0 || offset > shard.bodyBytes() - length) {
      throw new IllegalArgumentException(
          "shard: found the range %s to %s, expected at most %s"
              .formatted(offset, offset + length, shard.bodyBytes()));
    }
    long body = location.bodyOffset();
    int blockBytes = BlockChecksums.BLOCK_BYTES;
    int at = offset;
    int rangeEnd = offset + length;
    while (at < rangeEnd) {
      int blockStart = at / blockBytes * blockBytes;
      int blockEnd = Math.min(blockStart + blockBytes, shard.bodyBytes());
      if (at == blockStart && blockEnd <= rangeEnd) {
        // Complete blocks are read directly into the caller's buffer.
        int wholeBlocksEnd =
            rangeEnd == shard.bodyBytes() ? rangeEnd : rangeEnd / blockBytes * blockBytes;
        var target = into.slice(at - offset, wholeBlocksEnd - at);
        readFully(file, target, body + at, shard.key());
        for (int from = at; from < wholeBlocksEnd; from += blockBytes) {
          int bytes = Math.min(blockBytes, wholeBlocksEnd - from);
          check(shard, from / blockBytes, target.slice(from - at, bytes));
        }
        at = wholeBlocksEnd;
      } else {
        var wholeBlock = block.get().clear().limit(blockEnd - blockStart);
        readFully(file, wholeBlock, body + blockStart, shard.key());
        check(shard, blockStart / blockBytes, wholeBlock.flip());
        int partEnd = Math.min(rangeEnd, blockEnd);
        into.put(at - offset, wholeBlock, at - blockStart, partEnd - at);
        at = partEnd;
      }
    }
    return true;
  }

  private void readFully(Source file, ByteBuffer into, long position, ShardKey key)
      throws IOException {
    file.read(into, position);
    if (into.hasRemaining()) {
      throw damaged(key, "its container ends before the shard does");
    }
  }

  private void check(ContainerRecord.Shard shard, int index, ByteBuffer bytes)
      throws ShardDamagedException {
    if (!shard.checksums().matches(index, bytes)) {
      throw damaged(shard.key(), "block " + index + " is damaged");
    }
  }

  private ShardDamagedException damaged(ShardKey key, String description) {
    return new ShardDamagedException(identity.disk() + ": shard " + key + ": " + description);
  }

  private <T> T onReader(Callable<T> work) throws IOException {
    try {
      waiting.acquire();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the disk's readers");
    }
    try {
      var task = new FutureTask<>(work);
      readers.execute(task);
      return uninterrupted(task);
    } catch (RejectedExecutionException _) {
      throw new DiskOfflineException(identity.disk() + " is closed");
    } finally {
      waiting.release();
    }
  }

  /**
   * Waits until the reader has ended even if interrupted, because the reader writes to the caller's
   * memory.
   */
  private static <T> T uninterrupted(FutureTask<T> task) throws IOException {
    try {
      return Uninterruptibly.await(task::get);
    } catch (ExecutionException failure) {
      switch (failure.getCause()) {
        case IOException expected -> throw expected;
        case RuntimeException bug -> throw bug;
        default -> throw new IOException(failure.getCause());
      }
    }
  }
}
