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
import ninebark.storagenode.shard.ContainerScan.Gap;
import ninebark.storagenode.shard.ErrorHistory.Kind;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks containers that are in use and repairs damage that needs no other disk.
 *
 * <p>A damaged container header is written again, since its content is known. A region without a
 * readable record header and without a live shard is replaced by a filler. If the region held a
 * tombstone, the erased shard could reappear only after the loss of the whole index. It would then
 * be an orphan, which garbage collection erases. A page that the drive cannot read is first
 * overwritten with zeros, once repair has moved its live shards elsewhere.
 *
 * <p>Threads: any; the disk's writer makes the changes.
 */
record ContainerInspection(
    String description,
    ShardIndex index,
    ContainerLog log,
    DiskWriter writer,
    Reclaimer reclaimer,
    DiskMetrics metrics,
    ErrorCounter errors) {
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
    // The page cache would hide damage on the drive.
    file.get().evict(0, file.get().length() + DiskFile.PAGE_BYTES);
    var salvaged = log.salvaged(file.get(), number);
    var header = checkHeader(salvaged, number);
    var headerBytes = new AtomicLong(ContainerFormat.HEADER_BYTES);
    var gaps = gaps(salvaged, number, record -> headerBytes.addAndGet(record.headerBytes()));
    var found = new Inspection(headerBytes.get(), 0, 0);
    return header instanceof ContainerFormat.HeaderCheck.Own && gaps.isEmpty()
        ? found
        : found.plus(repair(file.get(), number));
  }

  private ContainerFormat.HeaderCheck checkHeader(SalvagedFile file, int number)
      throws IOException {
    var header = ByteBuffer.allocate(ContainerFormat.HEADER_BYTES);
    file.read(header, 0);
    return log.checkHeader(number, header.flip());
  }

  private List<Gap> gaps(SalvagedFile file, int number, ContainerScan.Visitor visitor)
      throws IOException {
    // Records written later are left to the next inspection.
    long end = log.containers().endOffset(number);
    return ContainerScan.walk(file, number, ContainerFormat.HEADER_BYTES, end, visitor);
  }

  /** Looks again while no record changes, because the first walk may have run into a new hole. */
  private Inspection repair(DiskFile container, int number) throws IOException {
    reclaimer.lock.lock();
    try {
      var file = log.salvaged(container, number);
      var header = checkHeader(file, number);
      long end = log.containers().endOffset(number);
      var gaps = gaps(file, number, _ -> {});
      var badPages = file.unreadablePages();
      var live = gaps.isEmpty() && badPages.isEmpty() ? List.<Gap>of() : liveRecords(number);
      // Those in a page of a live shard stay, because a later attempt might still read them.
      var unused =
          badPages.stream().filter(page -> page < end && !overlaps(live, pageAt(page))).toList();
      var rewritten =
          unused.isEmpty() ? unused : writer.call(() -> log.rewritePages(number, unused, end));
      var stillBad =
          badPages.stream()
              .filter(page -> !rewritten.contains(page))
              .map(ContainerInspection::pageAt)
              .toList();
      var found = repairHeader(number, header, !overlaps(stillBad, pageAt(0)));
      for (var gap : gaps) {
        var filler = new Gap(gap.from(), gap.from() + Fillers.MIN_RUN_BYTES);
        found =
            found.plus(repairGap(number, gap, overlaps(live, gap), !overlaps(stillBad, filler)));
        if (badPages.subSet(SalvagedFile.pageOf(gap.from()), gap.to()).isEmpty()) {
          // A read of the shard with this header has counted the same page.
          errors.noteDamage(
              Kind.CHECKSUM, new LogPosition(number, SalvagedFile.pageOf(gap.from())));
        }
      }
      if (!(header instanceof ContainerFormat.HeaderCheck.Own) && !badPages.contains(0L)) {
        errors.noteDamage(Kind.CHECKSUM, new LogPosition(number, 0));
      }
      return found;
    } finally {
      reclaimer.lock.unlock();
    }
  }

  private static Gap pageAt(long offset) {
    return new Gap(offset, offset + DiskFile.PAGE_BYTES);
  }

  private static boolean overlaps(List<Gap> regions, Gap other) {
    return regions.stream().anyMatch(one -> one.from() < other.to() && other.from() < one.to());
  }

  private Inspection repairHeader(
      int number, ContainerFormat.HeaderCheck header, boolean isWritable) throws IOException {
    return switch (header) {
      case ContainerFormat.HeaderCheck.Own() -> Inspection.NOTHING;
      case ContainerFormat.HeaderCheck.Foreign(var owner) -> {
        reportDamage(number, "has the header of " + owner + "; its records are used");
        yield new Inspection(0, 1, 0);
      }
      case ContainerFormat.HeaderCheck.Damaged(), ContainerFormat.HeaderCheck.Blank() -> {
        reportDamage(number, "has a damaged header; its records are used");
        if (isWritable) {
          writer.run(() -> log.writeHeader(number));
        }
        yield new Inspection(0, 1, isWritable ? 1 : 0);
      }
    };
  }

  private Inspection repairGap(int number, Gap gap, boolean holdsLive, boolean isWritable)
      throws IOException {
    reportDamage(
        number,
        "cannot be read from "
            + gap.from()
            + " to "
            + gap.to()
            + (holdsLive ? "; live shards are affected" : "; no live shard is affected"));
    if (holdsLive
        || !isWritable
        || gap.bytes() < RecordFormat.FILLER_HEADER_BYTES
        || gap.bytes() > Integer.MAX_VALUE) {
      return new Inspection(gap.bytes(), 1, 0);
    }
    writer.run(() -> log.fill(number, List.of(gap)));
    reclaimer.revisit(number);
    return new Inspection(gap.bytes(), 1, 1);
  }

  /** Returns the regions of the live shards in a container. */
  private List<Gap> liveRecords(int number) throws IOException {
    List<Gap> regions = new ArrayList<>();
    Optional<ShardKey> after = Optional.empty();
    while (true) {
      var page = index.list(after, PAGE_ROWS);
      for (var entry : page) {
        var position = entry.location().position();
        if (position.container() == number) {
          regions.add(
              new Gap(position.offset(), position.offset() + entry.location().recordBytes()));
        }
      }
      if (page.size() < PAGE_ROWS) {
        return regions;
      }
      after = Optional.of(page.getLast().key());
    }
  }

  private void reportDamage(int number, String damage) {
    metrics.damaged.increment();
    LOG.error("{}: {} {}", description, ContainerFormat.fileName(number), damage);
  }
}
