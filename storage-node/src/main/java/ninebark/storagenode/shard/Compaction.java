package ninebark.storagenode.shard;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import ninebark.storagenode.BlockChecksums;
import ninebark.storagenode.Deadline;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The fallback for file systems on which holes free no space. It writes the live shards of the
 * container with the most garbage again, so that the {@link Reclaimer} can delete that container.
 *
 * <p>Freeing a byte from a container that is half garbage costs one copied byte, and from a fuller
 * one much more. So those are compacted only while the disk is full or has more garbage than free
 * space, or when clients have left the disk alone for a moment. Their garbage has then stopped
 * growing, and an owner who has deleted much expects the space back.
 *
 * <p>Threads: the disk's maintenance.
 */
final class Compaction {
  private static final Logger LOG = LoggerFactory.getLogger(Compaction.class);
  private static final int CHEAP_GARBAGE_PERCENT = 50;
  private static final int QUIET_GARBAGE_PERCENT = 25;

  /** Shorter than the time after which a drive spins down, so that none is woken for this. */
  private static final Duration QUIET_TIME = Duration.ofSeconds(10);

  /** The bytes whose copies share an fsync. */
  private static final int STEP_BYTES = 4 << 20;

  private final String description;
  private final ShardIndex index;
  private final ContainerLog log;
  private final DiskWriter writer;
  private final Reclaimer reclaimer;

  /** The container that is being compacted, and its shards that are not copied yet. */
  private int number;

  private final Queue<RecordFormat.Header> remaining = new ArrayDeque<>();

  Compaction(
      String description,
      ShardIndex index,
      ContainerLog log,
      DiskWriter writer,
      Reclaimer reclaimer) {
    this.reclaimer = reclaimer;
    this.description = description;
    this.index = index;
    this.log = log;
    this.writer = writer;
  }

  /** Copies until a container is empty or the time ends. Returns false if none is worth it. */
  boolean round(Deadline end) throws IOException {
    if (remaining.isEmpty()) {
      var totals = log.containers().totals();
      boolean isQuiet = log.timeWithoutClients().compareTo(QUIET_TIME) >= 0;
      if (totals.mostGarbagePercent() == 0
          || (totals.mostGarbagePercent()
                  < (isQuiet ? QUIET_GARBAGE_PERCENT : CHEAP_GARBAGE_PERCENT)
              && !isShortOfSpace(totals))) {
        return false;
      }
      var emptiest = writer.call(log.containers()::emptiest);
      if (emptiest.isEmpty()) {
        return false;
      }
      number = emptiest.get();
      writer.run(() -> log.rollIfOpen(number));
    }
    do {
      try (var arena = Arena.ofShared()) {
        writer.perform(readStep(arena));
      } catch (IOException failure) {
        remaining.clear();
        throw failure;
      }
    } while (!remaining.isEmpty() && !end.left().isZero());
    if (remaining.isEmpty() && writer.call(() -> log.containers().liveBytes(number)) > 0) {
      // A shard that is still there is damaged, and stays until it is repaired or erased.
      writer.run(() -> log.containers().defer(number));
    }
    return true;
  }

  /**
   * A full disk still has a little free space, which uploads cannot use. They would wait for ever
   * for garbage that is less than that.
   */
  private boolean isShortOfSpace(ContainerTable.Totals totals) {
    long free = log.freeBytes();
    return !log.isRoom(free) || totals.reclaimableBytes() > free;
  }

  /** Returns true if a container is compacted at the latest when the disk is quiet. */
  boolean isPending() {
    return log.containers().totals().mostGarbagePercent() >= QUIET_GARBAGE_PERCENT;
  }

  /** Returns true if the container that was emptied last still takes its space. */
  boolean awaitsDeletion() throws IOException {
    var containers = log.containers();
    return containers.hasFile(number) && writer.call(() -> containers.liveBytes(number)) == 0;
  }

  private List<ShardStore.RequestMaker> readStep(Arena arena) {
    var copies = new ArrayList<ShardStore.RequestMaker>();
    try {
      var file = log.file(number).map(found -> log.salvaged(found, number));
      if (file.isEmpty()) {
        remaining.clear();
      } else if (remaining.isEmpty()) {
        long end = log.containers().endOffset(number);
        ContainerScan.walk(file.get(), number, ContainerFormat.HEADER_BYTES, end, this::addIfLive);
      }
      for (long bytes = 0; bytes < STEP_BYTES && !remaining.isEmpty(); ) {
        var header = remaining.remove();
        var shard = (ContainerRecord.Shard) header.record();
        var body = arena.allocate(shard.bodyBytes());
        file.orElseThrow()
            .read(body.asByteBuffer(), header.position().offset() + header.headerBytes());
        if (BlockChecksums.of(body).equals(shard.checksums())) {
          copies.add(done -> new WriteRequest.Copy(shard, header.position(), body, done));
        }
        bytes += header.recordBytes();
      }
    } catch (IOException failure) {
      LOG.warn("{}: container {} cannot be read for its compaction", description, number, failure);
      remaining.clear();
      // The reclaimer's retry rewrites the container's statistics, so compaction selects it again.
      reclaimer.lock.lock();
      try {
        reclaimer.revisit(number);
      } finally {
        reclaimer.lock.unlock();
      }
    }
    return copies;
  }

  private void addIfLive(RecordFormat.Header header) throws IOException {
    if (index.pointsTo(header)) {
      remaining.add(header);
    }
  }
}
