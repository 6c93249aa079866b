package ninebark.storagenode.shard;

import static ninebark.storagenode.file.DiskFile.PAGE_BYTES;
import static ninebark.storagenode.file.DiskFile.SECTOR_BYTES;
import static ninebark.storagenode.shard.RecordFormat.FILLER_HEADER_BYTES;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import ninebark.storagenode.file.DiskFile;
import ninebark.storagenode.shard.ContainerScan.Gap;

/**
 * Turns runs of records into fillers, by overwriting the first header of each run.
 *
 * <p>A power cut must leave either the old records or the filler, but a drive writes only a single
 * sector atomically. Where the header would lie in two sectors, the run therefore gets two fillers:
 * an empty one, and one for the rest, whose header lies in the second sector. That sector is
 * fsynced first. So at worst the empty filler is unreadable, and no shard or tombstone fits into so
 * short a gap.
 */
final class Fillers {
  /** The length of two headers. No record of a shard is shorter. */
  static final int MIN_RUN_BYTES = 2 * FILLER_HEADER_BYTES;

  private Fillers() {}

  /** Writes and fsyncs the fillers for some runs of a container. */
  static void write(DiskFile file, int number, List<Gap> runs) throws IOException {
    for (var run : runs) {
      if (needsTwo(run)) {
        var rest = new Gap(run.from() + FILLER_HEADER_BYTES, run.to());
        int skipped = bytesLeftInSector(run);
        file.write(
            List.of(emptyFiller(number, run).position(skipped), header(number, rest)),
            run.from() + skipped);
      } else {
        file.write(List.of(header(number, run)), run.from());
      }
    }
    file.force();
    var unfinished = runs.stream().filter(Fillers::needsTwo).toList();
    for (var run : unfinished) {
      file.write(List.of(emptyFiller(number, run)), run.from());
    }
    if (!unfinished.isEmpty()) {
      file.force();
    }
  }

  /** Returns true if an unreadable region is an empty filler that a power cut has interrupted. */
  static boolean isUnfinished(Gap gap) {
    return gap.bytes() == FILLER_HEADER_BYTES && bytesLeftInSector(gap) < FILLER_HEADER_BYTES;
  }

  /** Returns the whole pages of a run after the headers of its fillers. There may be none. */
  static Gap holeIn(Gap run) {
    long body = run.from() + (needsTwo(run) ? MIN_RUN_BYTES : FILLER_HEADER_BYTES);
    long from = Math.ceilDiv(body, PAGE_BYTES) * PAGE_BYTES;
    return new Gap(from, Math.max(from, run.to() / PAGE_BYTES * PAGE_BYTES));
  }

  private static boolean needsTwo(Gap run) {
    return bytesLeftInSector(run) < FILLER_HEADER_BYTES && run.bytes() >= MIN_RUN_BYTES;
  }

  private static int bytesLeftInSector(Gap run) {
    return SECTOR_BYTES - (int) (run.from() % SECTOR_BYTES);
  }

  private static ByteBuffer emptyFiller(int number, Gap run) {
    return header(number, new Gap(run.from(), run.from() + FILLER_HEADER_BYTES));
  }

  /** The filler declares its region durable, as the headers that it hides may have done. */
  private static ByteBuffer header(int number, Gap region) {
    return header(number, region, region.to());
  }

  /** Returns the header of a single filler for a region. */
  static ByteBuffer header(int number, Gap region, long durableBefore) {
    var header = ByteBuffer.allocate(FILLER_HEADER_BYTES);
    var filler = new ContainerRecord.Filler(Math.toIntExact(region.bytes()) - FILLER_HEADER_BYTES);
    RecordFormat.encodeHeader(
        filler, new LogPosition(number, region.from()), durableBefore, header);
    return header.flip();
  }
}
