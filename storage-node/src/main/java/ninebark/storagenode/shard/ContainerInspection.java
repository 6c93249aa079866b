package ninebark.storagenode.shard;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.storagenode.DiskInspector.Inspection;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.file.DiskFile;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks containers that are in use and repairs damage that needs no other disk.
 *
 * <p>A damaged container header is written again, since its content is known. A region without a
 * readable record header and without a live shard is replaced by a filler. If the region held a
 * tombstone, the erased shard could reappear only after the loss of the whole index. It would then
 * be an orphan, which garbage collection erases.
 *
 * <p>Threads: any; the disk's writer makes the changes.
 */
record ContainerInspection(
    String description,
    ShardIndex index,
    ContainerLog log,
    DiskWriter writer,
    Reclaimer reclaimer,
    DiskMetrics metrics) {
  private static final Logger LOG = LoggerFactory.getLogger(ContainerInspection.class);

  /** The number of index rows read in one step. */
  private static final int PAGE_ROWS = 2_000;

  Inspection inspect(int number) throws IOException {
    try {
      return inspectRecords(number);
    } catch (ClosedChannelException _) {
      // The container was deleted during the inspection, because nothing in it is needed any more.
      return Inspection.NOTHING;
    } catch (NoSuchFileException _) {
      reportDamage(number, "is missing; its live shards are lost");
      return new Inspection(0, 1, 0);
    }
  }

  private Inspection inspectRecords(int number) throws IOException {
    var file = log.file(number);
    if (file.isEmpty()) {
      return Inspection.NOTHING;
    }
    var found = inspectHeader(number);
    var headerBytes = new AtomicLong();
    if (!gaps(file.get(), number, header -> headerBytes.addAndGet(header.headerBytes()))
        .isEmpty()) {
      found = found.plus(inspectGaps(file.get(), number));
    }
    return found.plus(new Inspection(headerBytes.get(), 0, 0));
  }

  private List<ContainerScan.Gap> gaps(DiskFile file, int number, ContainerScan.Visitor visitor)
      throws IOException {
    // Records written later are left to the next inspection.
    long end = log.containers().endOffset(number);
    return ContainerScan.walk(file, number, ContainerFormat.HEADER_BYTES, end, visitor);
  }

  /** Looks again while no record changes, because the first walk may have run into a new hole. */
  private Inspection inspectGaps(DiskFile file, int number) throws IOException {
    reclaimer.lock.lock();
    try {
      var found = Inspection.NOTHING;
      var gaps = gaps(file, number, _ -> {});
      var live = gaps.isEmpty() ? List.<Long>of() : livePositions(number);
      for (var gap : gaps) {
        found = found.plus(inspectGap(number, gap, live));
      }
      return found;
    } finally {
      reclaimer.lock.unlock();
    }
  }

  private Inspection inspectHeader(int number) throws IOException {
    var header = ByteBuffer.allocate(ContainerFormat.HEADER_BYTES);
    var file = log.file(number);
    if (file.isEmpty()) {
      return Inspection.NOTHING;
    }
    file.get().read(header, 0);
    var decision = log.checkHeader(number, header.flip());
    int bytes = ContainerFormat.HEADER_BYTES;
    return switch (decision) {
      case ContainerFormat.HeaderCheck.Own() -> new Inspection(bytes, 0, 0);
      case ContainerFormat.HeaderCheck.Foreign(var owner) -> {
        reportDamage(number, "has the header of " + owner + "; its records are used");
        yield new Inspection(bytes, 1, 0);
      }
      case ContainerFormat.HeaderCheck.Damaged(), ContainerFormat.HeaderCheck.Blank() -> {
        reportDamage(number, "has a damaged header, which is written again");
        writer.run(() -> log.writeHeader(number));
        yield new Inspection(bytes, 1, 1);
      }
    };
  }

  private Inspection inspectGap(int number, ContainerScan.Gap gap, List<Long> live)
      throws IOException {
    boolean holdsLive = live.stream().anyMatch(at -> at >= gap.from() && at < gap.to());
    reportDamage(
        number,
        "cannot be read from "
            + gap.from()
            + " to "
            + gap.to()
            + (holdsLive ? "; live shards are affected" : "; no live shard is affected"));
    if (holdsLive
        || gap.bytes() < RecordFormat.FILLER_HEADER_BYTES
        || gap.bytes() > Integer.MAX_VALUE) {
      return new Inspection(gap.bytes(), 1, 0);
    }
    writer.run(() -> log.fill(number, List.of(gap)));
    reclaimer.revisit(number);
    return new Inspection(gap.bytes(), 1, 1);
  }

  /** Returns the offsets of the live shards in a container. */
  private List<Long> livePositions(int number) throws IOException {
    List<Long> positions = new ArrayList<>();
    Optional<ShardKey> after = Optional.empty();
    while (true) {
      var page = index.list(after, PAGE_ROWS);
      for (var entry : page) {
        var position = entry.location().position();
        if (position.container() == number) {
          positions.add(position.offset());
        }
      }
      if (page.size() < PAGE_ROWS) {
        return positions;
      }
      after = Optional.of(page.getLast().key());
    }
  }

  private void reportDamage(int number, String damage) {
    metrics.damaged.increment();
    LOG.error("{}: {} {}", description, ContainerFormat.fileName(number), damage);
  }
}
