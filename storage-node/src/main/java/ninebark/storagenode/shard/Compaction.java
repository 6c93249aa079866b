package ninebark.storagenode.shard;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.file.DiskFile;
import ninebark.storagenode.file.DiskFiles;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the space of erased shards. Deletes containers that hold nothing needed, and copies the
 * live records out of those that are mostly garbage.
 *
 * <p>A crash may happen after any step. A copy is synced before the index points to it, and the
 * index is durable before the original is deleted. A tombstone is kept as long as the shard it
 * erased is still in a container. So an index that is rebuilt at any moment shows exactly what was
 * acknowledged.
 *
 * <p>Threads: one at a time (the disk's maintenance). Steps that must not run beside commits are
 * passed to the writer.
 */
final class Compaction {
  private static final Logger LOG = LoggerFactory.getLogger(Compaction.class);

  /**
   * An open container with live bytes is not sealed before it has this fraction of its full length.
   */
  private static final int MIN_OPEN_DIVISOR = 8;

  /** A sealed container with less live bytes than this is compacted. */
  private static final int MIN_LIVE_PERCENT = 50;

  /** The most bytes copied in one round, so that other maintenance has its turn. */
  private static final long BYTES_PER_ROUND = 64L << 20;

  /** The bytes of a container that are read with one seek, and whose copies share a sync. */
  private static final int STEP_BYTES = 4 << 20;

  private static final int STEP_RECORDS = 1024;

  /**
   * The length of a round beside reads, unless the disk is nearly full. A second passes between
   * rounds.
   */
  private static final Duration ROUND_BESIDE_READS = Duration.ofMillis(150);

  /** Passes requests to the disk's writer and waits until all are done. */
  interface Writer {
    void perform(List<ShardStore.RequestMaker> makers) throws IOException;

    default void run(WriteRequest.Action action) throws IOException {
      perform(List.of(completion -> new WriteRequest.Task(action, completion)));
    }
  }

  private final ShardStoreConfig config;
  private final DiskFiles files;
  private final ShardIndex index;
  private final ContainerLog log;
  private final Writer writer;
  private final DiskMetrics metrics;

  /**
   * Containers that could not be compacted because a live record in them is damaged, with their
   * live bytes at that time. They are not tried again until those change.
   */
  private final Map<Integer, Long> unreadable = new HashMap<>();

  /**
   * The disk's commit count when nothing was left to compact. Without further commits that is still
   * true.
   */
  private long finishedAtCommit = -1;

  /** The limit that applied then. */
  private int finishedMinLivePercent;

  /** The record at which the last round yielded to reads. */
  private Optional<LogPosition> paused = Optional.empty();

  Compaction(
      ShardStoreConfig config,
      DiskFiles files,
      ShardIndex index,
      ContainerLog log,
      Writer writer,
      DiskMetrics metrics) {
    this.config = config;
    this.files = files;
    this.index = index;
    this.log = log;
    this.writer = writer;
    this.metrics = metrics;
  }

  /** The containers to delete and to compact, as seen by the writer at one moment. */
  private record Plan(List<Integer> droppable, Optional<Integer> toCompact, long liveBytes) {}

  /**
   * Compacts containers, up to the configured number of bytes. Returns true if there is more to do.
   *
   * @param hasReads returns true if the disk has served reads during this round
   */
  boolean round(BooleanSupplier hasReads) throws IOException {
    var roundEnd = Deadline.after(ROUND_BESIDE_READS);
    BooleanSupplier yields =
        () -> roundEnd.left().isZero() && hasReads.getAsBoolean() && !log.isNearlyFull();
    long commits = log.commits();
    int minLivePercent =
        log.isNearlyFull() ? DiskStatus.MIN_LIVE_PERCENT_NEARLY_FULL : MIN_LIVE_PERCENT;
    if (commits == finishedAtCommit && minLivePercent <= finishedMinLivePercent) {
      return false;
    }
    long copied = 0;
    while (true) {
      var plan = plan(minLivePercent);
      if (!plan.droppable.isEmpty()) {
        writer.run(() -> log.drop(plan.droppable));
        continue;
      }
      if (plan.toCompact.isEmpty()) {
        finishedAtCommit = commits;
        finishedMinLivePercent = minLivePercent;
        return false;
      }
      if (copied >= BYTES_PER_ROUND) {
        return true;
      }
      compact(plan.toCompact.get(), plan.liveBytes, yields);
      if (paused.isPresent()) {
        return true;
      }
      copied += Math.max(1, plan.liveBytes);
    }
  }

  private Plan plan(int minLivePercent) throws IOException {
    var plans = new ArrayList<Plan>();
    writer.run(() -> plans.add(makePlan(minLivePercent)));
    return plans.getFirst();
  }

  private Plan makePlan(int minLivePercent) throws IOException {
    var open = log.openStats();
    if (open.isPresent() && isWorthSealing(open.get(), log.openNeededBytes(), minLivePercent)) {
      log.roll();
    }
    List<Integer> droppable = new ArrayList<>();
    Optional<Integer> toCompact = Optional.empty();
    long leastLivePercent = minLivePercent;
    for (var entry : log.sealedContainers().entrySet()) {
      int number = entry.getKey();
      long needed = log.neededBytes(number);
      if (needed == 0) {
        droppable.add(number);
        continue;
      }
      if (unreadable.getOrDefault(number, -1L) == entry.getValue().liveBytes()) {
        continue;
      }
      unreadable.remove(number);
      long length = Math.max(1, entry.getValue().endOffset() - ContainerFormat.HEADER_BYTES);
      long livePercent = log.compacting().contains(number) ? -1 : needed * 100 / length;
      if (livePercent < leastLivePercent) {
        leastLivePercent = livePercent;
        toCompact = Optional.of(number);
      }
    }
    return new Plan(droppable, toCompact, toCompact.map(log::neededBytes).orElse(0L));
  }

  /**
   * Returns true if the open container should be sealed. Only sealed containers are compacted, and
   * a disk with few writes would otherwise never seal one.
   */
  private boolean isWorthSealing(ContainerStats open, long neededBytes, int minLivePercent) {
    long length = open.endOffset() - ContainerFormat.HEADER_BYTES;
    boolean isLong = length >= config.containerBytes() / MIN_OPEN_DIVISOR;
    return length > 0
        && (neededBytes == 0 || (isLong && neededBytes * 100 / length < minLivePercent));
  }

  private void compact(int number, long neededBytes, BooleanSupplier yields) throws IOException {
    long at =
        paused
            .filter(position -> position.container() == number)
            .map(LogPosition::offset)
            .orElse((long) ContainerFormat.HEADER_BYTES);
    paused = Optional.empty();
    LOG.debug("{}: copying {} bytes out of container {}", files.description(), neededBytes, number);
    writer.run(() -> log.beginCompaction(number));
    var file = log.file(number);
    if (file.isEmpty()) {
      return;
    }
    long end = file.get().length();
    while (at < end) {
      at = copyStep(file.get(), new LogPosition(number, at), end);
      if (at < end && yields.getAsBoolean()) {
        paused = Optional.of(new LogPosition(number, at));
        return;
      }
    }
    writer.run(
        () -> {
          // The tombstones that are still needed have been copied, too.
          if (log.liveBytes(number) == 0) {
            log.drop(List.of(number));
          } else {
            unreadable.put(number, log.liveBytes(number));
            LOG.error(
                "{}: container {} holds {} live bytes that cannot be read; it is kept until these"
                    + " are repaired or erased",
                files.description(),
                number,
                log.liveBytes(number));
          }
        });
  }

  /** Copies the needed records of one step. Returns the offset of the next step. */
  private long copyStep(DiskFile file, LogPosition from, long end) throws IOException {
    int number = from.container();
    long at = from.offset();
    long stepEnd = Math.min(end, at + STEP_BYTES);
    file.readAhead(at, stepEnd);
    try (var arena = Arena.ofShared()) {
      var copies = new ArrayList<ShardStore.RequestMaker>();
      while (at < stepEnd && copies.size() < STEP_RECORDS) {
        var header = ContainerScan.readHeader(file, new LogPosition(number, at));
        if (header.isPresent() && header.get().end() <= end) {
          var found = header.get();
          neededBody(file, found, arena)
              .ifPresent(
                  body ->
                      copies.add(
                          completion ->
                              new WriteRequest.Copy(
                                  found.record(), found.position(), body, completion)));
          at = found.end();
        } else {
          at = ContainerScan.nextHeader(file, number, at + RecordFormat.ALIGNMENT, end).orElse(end);
        }
      }
      writer.perform(copies);
    }
    return at;
  }

  /** Returns the body of a record that must be copied; empty for garbage and damaged records. */
  private Optional<MemorySegment> neededBody(DiskFile file, RecordFormat.Header header, Arena arena)
      throws IOException {
    return switch (header.record()) {
      case ContainerRecord.Shard shard -> {
        if (!isLive(shard.key(), header.position())) {
          yield Optional.empty();
        }
        var body = arena.allocate(shard.bodyBytes());
        var bytes = body.asByteBuffer();
        file.readAhead(header.position().offset(), header.end());
        file.read(bytes, header.position().offset() + header.headerBytes());
        if (bytes.hasRemaining() || !BlockChecksums.of(body).equals(shard.checksums())) {
          metrics.damaged.increment();
          yield Optional.empty();
        }
        yield Optional.of(body);
      }
      case ContainerRecord.Filler _ -> Optional.empty();
      case ContainerRecord.Tombstone tombstone ->
          Optional.of(MemorySegment.NULL)
              .filter(_ -> log.isNeeded(tombstone, header.position().container()));
    };
  }

  private boolean isLive(ShardKey key, LogPosition position) throws IOException {
    return index.find(key).filter(location -> location.position().equals(position)).isPresent();
  }
}
