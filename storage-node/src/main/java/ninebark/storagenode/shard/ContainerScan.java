package ninebark.storagenode.shard;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import ninebark.storagenode.BlockChecksums;
import ninebark.storagenode.file.DiskFile;

/**
 * The records and gaps found in a container after a crash.
 *
 * <p>An unreadable record is either damaged or <em>torn</em>: part of the last commit, which was
 * never acknowledged. Each record header states the offset up to which the container had been
 * fsynced before. Everything below the highest of these offsets was acknowledged, so an unreadable
 * record there is damaged and kept. An unreadable record above it is torn, unless the drive has a
 * bad sector there.
 *
 * @param records intact headers in order; the bodies were checked only where records may be torn
 * @param damage acknowledged regions without a readable record
 * @param torn unacknowledged regions between complete records
 * @param end the offset of the next record
 * @param tailBytes the length of the unacknowledged data after the end
 */
record ContainerScan(
    List<RecordFormat.Header> records, List<Gap> damage, List<Gap> torn, long end, long tailBytes) {
  private static final int HEADER_GUESS_BYTES = 4 << 10;
  private static final int SEARCH_BYTES = 256 << 10;

  /** Most of what is searched are preallocated blocks, which are compared with this at once. */
  private static final ByteBuffer ZEROS = ByteBuffer.allocate(SEARCH_BYTES);

  /** The bytes from one offset (inclusive) to another (exclusive). */
  record Gap(long from, long to) {
    long bytes() {
      return to - from;
    }
  }

  long tornBytes() {
    return tailBytes + torn.stream().mapToLong(Gap::bytes).sum();
  }

  /**
   * @param from the start of a record
   * @param acknowledged an offset below which everything was fsynced
   * @param sealed true if a later container exists. All of this container was then fsynced, unless
   *     an fsync failed, so unreadable records are damaged
   */
  static ContainerScan scan(
      SalvagedFile file, int number, long from, long acknowledged, boolean sealed)
      throws IOException {
    long length = file.length();
    List<RecordFormat.Header> records = new ArrayList<>();
    var gaps = walk(file, number, from, length, records::add);
    // What follows the last record may be preallocated.
    gaps.removeIf(gap -> gap.to == length);
    long durable = acknowledged;
    for (var header : records) {
      durable = Math.max(durable, header.durableBefore());
    }
    return classify(file, from, records, gaps, durable, length, sealed);
  }

  interface Visitor {
    void visit(RecordFormat.Header header) throws IOException;
  }

  /**
   * Passes the headers between two offsets to a visitor, and returns the regions without a readable
   * record. Reads no bodies, and so no holes.
   */
  static List<Gap> walk(SalvagedFile file, int number, long from, long to, Visitor visitor)
      throws IOException {
    List<Gap> gaps = new ArrayList<>();
    for (long at = from; at < to; ) {
      var position = new LogPosition(number, at);
      var header = readHeader(file, position);
      if (header.isPresent() && header.get().end() <= to) {
        visitor.visit(header.get());
        at = header.get().end();
        continue;
      }
      var next = nextHeader(file, number, at + RecordFormat.ALIGNMENT, Math.min(to, file.length()));
      var gap = new Gap(at, next.orElse(to));
      if (next.isPresent() && Fillers.isUnfinished(gap)) {
        var filler = new ContainerRecord.Filler(0);
        visitor.visit(new RecordFormat.Header(filler, position, at, (int) gap.bytes()));
      } else {
        gaps.add(gap);
      }
      at = gap.to;
    }
    return gaps;
  }

  private static ContainerScan classify(
      SalvagedFile file,
      long from,
      List<RecordFormat.Header> records,
      List<Gap> gaps,
      long durable,
      long length,
      boolean sealed)
      throws IOException {
    List<RecordFormat.Header> intact = new ArrayList<>();
    List<Gap> unreadable = new ArrayList<>(gaps);
    long end = Math.max(from, Math.min(durable, length));
    for (var header : records) {
      if (header.position().offset() < durable
          || (isBodyIntact(file, header) && hasNewRecord(header, durable, intact))) {
        intact.add(header);
        end = Math.max(end, header.end());
      } else {
        unreadable.add(header.region());
      }
    }
    long tail = Math.max(0, lastNonZero(file, end, length) - end);
    // A bad sector may hide the header that proves a commit to be acknowledged.
    var badPages = file.unreadablePages();
    List<Gap> damage = new ArrayList<>();
    List<Gap> torn = new ArrayList<>();
    for (var gap : unreadable) {
      if (sealed || !badPages.isEmpty() || gap.from < durable) {
        damage.add(gap);
      } else if (gap.from < end) {
        torn.add(gap);
      }
    }
    if (length < from && from > ContainerFormat.HEADER_BYTES) {
      damage.add(new Gap(length, from));
    }
    long lastEnd = records.isEmpty() ? from : records.getLast().end();
    if (lastEnd < durable) {
      damage.add(new Gap(lastEnd, durable));
    }
    if (!badPages.isEmpty() && end < length && badPages.last() + DiskFile.PAGE_BYTES > end) {
      damage.add(new Gap(end, length));
    }
    return new ContainerScan(intact, damage, torn, end, tail);
  }

  /**
   * Returns true if the tombstone may count. A shard that is written again comes with a tombstone
   * for its older record. Without the new record, the tombstone would remove the shard altogether.
   */
  private static boolean hasNewRecord(
      RecordFormat.Header header, long durable, List<RecordFormat.Header> intact) {
    if (!(header.record() instanceof ContainerRecord.Tombstone tombstone)) {
      return true;
    }
    var asOf = tombstone.asOf();
    if (asOf.container() != header.position().container()
        || asOf.offset() < durable
        || asOf.equals(header.position())) {
      return true;
    }
    return intact.stream().anyMatch(other -> other.position().equals(asOf));
  }

  /** Returns the record header at a position, empty if there is no intact one for this position. */
  static Optional<RecordFormat.Header> readHeader(SalvagedFile file, LogPosition position)
      throws IOException {
    var firstBytes = ByteBuffer.allocate(HEADER_GUESS_BYTES);
    file.read(firstBytes, position.offset());
    firstBytes.flip();
    var headerBytes = RecordFormat.headerBytes(firstBytes);
    if (headerBytes.isEmpty()) {
      return Optional.empty();
    }
    return readHeader(file, position, headerBytes.get(), firstBytes);
  }

  private static Optional<RecordFormat.Header> readHeader(
      SalvagedFile file, LogPosition position, int headerBytes, ByteBuffer firstBytes)
      throws IOException {
    var header = firstBytes;
    if (headerBytes > firstBytes.limit()) {
      header = ByteBuffer.allocate(headerBytes);
      file.read(header, position.offset());
      header.flip();
      if (header.limit() < headerBytes) {
        return Optional.empty();
      }
    }
    return RecordFormat.decodeHeader(
        header.slice(0, headerBytes), position, ContainerFormat.fileName(position.container()));
  }

  static boolean isBodyIntact(SalvagedFile file, RecordFormat.Header header) throws IOException {
    if (!(header.record() instanceof ContainerRecord.Shard shard)) {
      return true;
    }
    int bytes = shard.bodyBytes();
    long bodyAt = header.position().offset() + header.headerBytes();
    var block = ByteBuffer.allocate(BlockChecksums.BLOCK_BYTES);
    for (int index = 0; index < shard.checksums().count(); index++) {
      int from = index * BlockChecksums.BLOCK_BYTES;
      block.clear().limit(Math.min(BlockChecksums.BLOCK_BYTES, bytes - from));
      file.read(block, bodyAt + from);
      if (block.hasRemaining() || !shard.checksums().matches(index, block.flip())) {
        return false;
      }
    }
    return true;
  }

  /** Returns the offset of the first intact header at or after an offset. */
  private static OptionalLong nextHeader(SalvagedFile file, int number, long from, long length)
      throws IOException {
    var window = ByteBuffer.allocate(SEARCH_BYTES);
    for (long at = from; at < length; at += SEARCH_BYTES) {
      window.clear();
      file.read(window, at);
      window.flip();
      if (isZero(window)) {
        continue;
      }
      for (int offset = 0; offset + 4 <= window.limit(); offset += RecordFormat.ALIGNMENT) {
        if (window.getInt(offset) == RecordFormat.MAGIC) {
          var header = readHeader(file, new LogPosition(number, at + offset));
          if (header.isPresent() && header.get().end() <= length) {
            return OptionalLong.of(at + offset);
          }
        }
      }
    }
    return OptionalLong.empty();
  }

  private static long lastNonZero(SalvagedFile file, long from, long length) throws IOException {
    var window = ByteBuffer.allocate(SEARCH_BYTES);
    long last = from;
    for (long at = from; at < length; at += SEARCH_BYTES) {
      window.clear();
      file.read(window, at);
      window.flip();
      if (!isZero(window)) {
        int offset = window.limit();
        while (window.get(offset - 1) == 0) {
          offset--;
        }
        last = at + offset;
      }
    }
    return last;
  }

  private static boolean isZero(ByteBuffer window) {
    return window.mismatch(ZEROS.slice(0, window.limit())) < 0;
  }
}
