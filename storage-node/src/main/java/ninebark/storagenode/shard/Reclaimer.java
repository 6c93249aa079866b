package ninebark.storagenode.shard;

import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.file.DiskFile;
import ninebark.storagenode.file.DiskFiles;
import ninebark.storagenode.shard.ContainerScan.Gap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the space of erased shards back to the file system, without copying. It deletes a container
 * that has no live shard, and punches holes into the others.
 *
 * <p>An erasure only appends a tombstone. Each of the following steps is durable before the next
 * begins, so the power may fail at any moment:
 *
 * <ol>
 *   <li>The shard index is flushed beyond the dead records, so that no replay begins among them.
 *   <li>They become a {@linkplain Fillers filler}. A scan jumps over it, so zeros anywhere else are
 *       still damage. A rebuilt index no longer finds the shard, so its tombstone is now obsolete.
 *   <li>The pages of the filler are punched out.
 *   <li>The statistics of the container record that. Until then they show erased bytes, so the work
 *       is repeated after a crash. The garbage of earlier releases is found in the same way.
 * </ol>
 *
 * <p>Usually only the headers of the erased shards are read. Each hole then keeps about a page, so
 * from time to time all headers of a container are read, and neighbouring holes and obsolete
 * tombstones are merged into one filler.
 *
 * <p>A <em>pass</em> visits the containers that are due, oldest first. A tombstone lies after its
 * shard, so one from before the pass is obsolete when the pass reaches it, unless the work on its
 * target has failed.
 *
 * <p>A pass can take a day, for example after an upgrade. So every second round of a pass visits
 * the containers with new erasures out of turn, and keeps the tombstones whose targets the pass has
 * not reached.
 *
 * <p>Threads: the disk's maintenance. Steps that must not run beside commits go to the writer.
 */
final class Reclaimer {
  private static final Logger LOG = LoggerFactory.getLogger(Reclaimer.class);

  /** Uploads wait while fillers are written, and each may cost a seek. */
  private static final int FILLERS_PER_FSYNC = 32;

  private static final long MAX_RETRY_SECONDS = 3600;

  /** Held while records change, so that an inspection can tell a new hole from damage. */
  final ReentrantLock lock = new ReentrantLock();

  private final DiskFiles files;
  private final ShardIndex index;
  private final ContainerLog log;
  private final ContainerTable containers;
  private final DiskWriter writer;
  private final DiskMetrics metrics;

  /** The containers that may hold erased shards although a pass has visited them. */
  private final Set<Integer> failed = new HashSet<>();

  /** The failed containers, and the empty ones that hold tombstones for them. */
  private final Set<Integer> toRetry = new HashSet<>();

  /** The last step for each container. It waits, so that the holes share a journal commit. */
  private final Map<Integer, WriteRequest.Action> lastSteps = new LinkedHashMap<>();

  private Deadline nextRetry = Deadline.after(Duration.ZERO);
  private long retrySeconds;

  /** The end of the log when the pass began. */
  private LogPosition passStart = LogPosition.START;

  /** The container that the pass has visited last; 0 between two passes. */
  private int cursor;

  private boolean isOutOfTurn;

  /** True if the current round has deleted a container. */
  private boolean hasDropped;

  Reclaimer(
      DiskFiles files, ShardIndex index, ContainerLog log, DiskWriter writer, DiskMetrics metrics) {
    this.files = files;
    this.index = index;
    this.log = log;
    containers = log.containers();
    this.writer = writer;
    this.metrics = metrics;
  }

  /** Works until the pass or the time ends. Touches no file unless a container is due. */
  void round(Deadline end) throws IOException {
    if (!lock.tryLock()) {
      return;
    }
    try {
      retryIfDue();
      if (!isInPass()) {
        if (!hasWork()) {
          return;
        }
        passStart = writer.call(index::indexedUpTo);
      }
      isOutOfTurn = isInPass() && !isOutOfTurn && visitNewErasures(end);
      if (!isOutOfTurn) {
        continuePass(end);
      }
      for (var step : lastSteps.entrySet()) {
        attempt(step.getKey(), () -> writer.run(step.getValue()));
      }
      writer.run(log::trimPreallocation);
      if (hasDropped) {
        // Not on the writer, because uploads need not wait for this.
        files.updateFreeSpace();
        writer.run(log::checkSpace);
      }
    } finally {
      hasDropped = false;
      lastSteps.clear();
      lock.unlock();
    }
  }

  private void continuePass(Deadline end) throws IOException {
    do {
      cursor = writer.call(() -> containers.nextDue(cursor)).orElse(0);
      if (isInPass()) {
        attempt(cursor, () -> reclaim(cursor));
      }
    } while (isInPass() && !end.left().isZero());
  }

  /** Begins with the newest container, which the pass reaches last. Returns false without any. */
  private boolean visitNewErasures(Deadline end) throws IOException {
    var next = writer.call(() -> containers.lastWithNewErasures(Integer.MAX_VALUE));
    boolean hasAny = next.isPresent();
    while (next.isPresent()) {
      int number = next.get();
      attempt(number, () -> reclaim(number));
      next =
          end.left().isZero()
              ? Optional.empty()
              : writer.call(() -> containers.lastWithNewErasures(number));
    }
    return hasAny;
  }

  boolean isInPass() {
    return cursor != 0;
  }

  boolean hasWork() {
    return isInPass() || containers.totals().dueCount() > 0;
  }

  boolean isRetryDue() {
    return !toRetry.isEmpty() && nextRetry.left().isZero();
  }

  /** Has all headers of a container read again soon. The caller holds the {@link #lock}. */
  void revisit(int number) {
    failed.add(number);
    toRetry.add(number);
  }

  private void retryIfDue() throws IOException {
    if (toRetry.isEmpty() && failed.isEmpty()) {
      retrySeconds = 0;
      nextRetry = Deadline.after(Duration.ZERO);
    } else if (!isInPass() && nextRetry.left().isZero()) {
      writer.run(() -> toRetry.forEach(containers::markDue));
      toRetry.clear();
      retrySeconds = Math.min(MAX_RETRY_SECONDS, 2 * retrySeconds + 1);
      nextRetry = Deadline.after(Duration.ofSeconds(retrySeconds));
    }
  }

  /** A container that cannot be read or changed must not keep the space of the others. */
  private void attempt(int number, WriteRequest.Action work) throws IOException {
    try {
      work.run();
    } catch (IOException | RuntimeException failure) {
      if (!failed.contains(number)) {
        LOG.warn(
            "{}: the erased shards of container {} keep their space until a later attempt succeeds",
            files.description(),
            number,
            failure);
      }
      files.reserve().note(failure);
      revisit(number);
      writer.run(() -> containers.defer(number));
    }
  }

  private void reclaim(int number) throws IOException {
    var work = writer.call(() -> containers.take(number));
    var row = work.row();
    boolean isRetry = failed.contains(number);
    if (!containers.hasFile(number)) {
      // Unless its deletion has failed halfway, the file is lost or belongs to another disk.
      if (isRetry) {
        drop(number, row);
      }
      return;
    }
    var file = log.file(number).orElseThrow();
    var dead = new DeadRecords(index, log.salvaged(file, number), number);
    boolean readsAll;
    try {
      readsAll = isRetry || row.needsMerging() || !dead.findAt(work.erasedOffsets(), row);
      if (readsAll) {
        dead.findAll(row, this::isObsoleteTombstone);
      }
    } catch (IOException unreadable) {
      if (drop(number, row)) {
        return;
      }
      throw unreadable;
    }
    if (readsAll) {
      writer.run(() -> dead.keep(containers.erasedOffsets(number)));
      if (!dead.agreesWith(row)) {
        metrics.damaged.increment(isRetry ? 0 : 1);
        index.markDamaged();
        throw new IOException(
            "the shard index contradicts the container; it is rebuilt when the disk is next opened");
      }
    }
    if (drop(number, row) || (!readsAll && row.erasedBytes() == 0)) {
      return;
    }
    if (readsAll && row.erasedBytes() > 0 && row.tombstones().sum(target -> target == number) > 0) {
      // These shards must be gone before their tombstones are.
      fill(number, dead.shardRuns());
    }
    // After a failed fsync, a filler that can be read may still not be on the drive.
    fill(number, dead.runs().stream().filter(run -> isRetry || !dead.isFiller(run)).toList());
    punch(number, file, row, dead.runs(), readsAll);
    failed.remove(number);
  }

  private boolean isObsoleteTombstone(RecordFormat.Header header) {
    return header.record() instanceof ContainerRecord.Tombstone tombstone
        && header.position().compareTo(passStart) < 0
        && !isNeeded(tombstone.target(), header.position().container());
  }

  private boolean isNeeded(int target, int holder) {
    return target != holder && (target > cursor || failed.contains(target));
  }

  private boolean hasGrownInPass(int number, ContainerStats row) {
    return row.recordBytes() > 0
        && new LogPosition(number, row.endOffset()).compareTo(passStart) > 0;
  }

  private boolean hasNeededTombstones(int number, ContainerStats row) {
    return row.tombstones().sum(target -> isNeeded(target, number)) > 0;
  }

  /** Deletes a container if nothing in it is needed, and returns whether it did. */
  private boolean drop(int number, ContainerStats row) throws IOException {
    if (row.liveBytes() > 0) {
      return false;
    }
    if (hasGrownInPass(number, row) || (number > cursor && hasNeededTombstones(number, row))) {
      writer.run(() -> containers.markDue(number));
    } else if (hasNeededTombstones(number, row)) {
      toRetry.add(number);
    } else if (writer.call(() -> log.drop(number, row))) {
      hasDropped = true;
      failed.remove(number);
      return true;
    }
    return false;
  }

  /** Fsyncs even without any run, because a killed process may have left unsynced fillers. */
  private void fill(int number, List<Gap> runs) throws IOException {
    for (int from = 0; from == 0 || from < runs.size(); from += FILLERS_PER_FSYNC) {
      var some = runs.subList(from, Math.min(runs.size(), from + FILLERS_PER_FSYNC));
      writer.run(() -> log.fill(number, some));
    }
  }

  /** Punches the holes of some runs, or of all that the container has. */
  private void punch(int number, DiskFile file, ContainerStats row, List<Gap> runs, boolean areAll)
      throws IOException {
    long punched = areAll ? 0 : row.holes().punchedBytes();
    long refused = areAll ? 0 : row.holes().refusedBytes();
    // Splitting an extent may need a new block.
    try (var _ = files.reserve().lendIfShort()) {
      for (var run : runs) {
        var hole = Fillers.holeIn(run);
        if (hole.bytes() > 0 && file.punchHole(hole.from(), hole.to())) {
          punched += hole.bytes();
        } else {
          refused += hole.bytes();
        }
      }
    }
    // A visit ahead of the pass keeps tombstones, so the pass still has to merge this container.
    long overhead =
        areAll && number <= cursor
            ? row.recordBytes() - row.liveBytes() - punched - refused
            : row.holes().mergedOverheadBytes();
    var holes = new ContainerStats.Holes(row.deadBytes(), punched, refused, overhead);
    boolean keepsTombstones = hasGrownInPass(number, row) || hasNeededTombstones(number, row);
    lastSteps.put(
        number,
        () -> {
          log.fsync(number);
          boolean isUnchanged = containers.endOffset(number) == row.endOffset();
          // A start reads all rows, so those of old containers must not keep their tombstones.
          containers.record(number, holes, isUnchanged && !keepsTombstones);
          log.checkSpace();
          metrics.reclaimedBytes.increment(
              (double) Math.max(0, holes.punchedBytes() - row.holes().punchedBytes()));
        });
  }
}
