package ninebark.metadata.state;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.Content;
import ninebark.metadata.ContentSlice;
import ninebark.metadata.PartInfo;
import ninebark.metadata.Query;
import ninebark.metadata.StoredPart;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.PartRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.storagenode.Extent;

/**
 * Evaluates one query for the parts of an upload or an object. The row of a part has between a
 * hundred bytes and a hundred kilobytes, so pages are limited in bytes. Threads: one.
 */
final class PartQueries {
  /** A page that returns extents ends with the row at which it has read this many bytes. */
  static final int EXTENT_PAGE_BYTES = 256 << 10;

  /** A page without extents decodes little of each row, so it may read more. */
  private static final int SUMMARY_PAGE_BYTES = 4 << 20;

  private final Rows rows;
  private final long contentId;
  private long readBytes;

  PartQueries(Rows rows, long contentId) {
    this.rows = rows;
    this.contentId = contentId;
  }

  List<PartInfo> summaries(int after, int limit) {
    var parts = new ArrayList<PartInfo>();
    if (after >= PartInfo.MAX_NUMBER) {
      return parts;
    }
    // A gateway of release 0.3.0 would take a short page for the last one.
    boolean mayBeShort = RootState.featureLevelOf(rows) >= Query.ReadSlice.LEVEL;
    var from = RowKeys.part(contentId, Math.max(after, 0) + 1);
    try (var walk = rows.scan(Family.PARTS, from, RowKeys.after(RowKeys.parts(contentId)))) {
      for (; walk.isValid() && parts.size() < limit; walk.next()) {
        var row = walk.row();
        parts.add(PartRow.decodeInfo(row.key(), row.value(), RowKeys.partNumberOf(row.key())));
        readBytes += row.value().length;
        if (mayBeShort && readBytes >= SUMMARY_PAGE_BYTES) {
          break;
        }
      }
    }
    return parts;
  }

  Optional<StoredPart> part(int number) {
    return rows.number(Family.PARTS, RowKeys.partStart(contentId, number))
        .flatMap(offset -> read(number, offset));
  }

  List<StoredPart> parts(long offset, int limit) {
    var parts = new ArrayList<StoredPart>();
    var part = partAt(offset).filter(_ -> limit > 0);
    while (part.isPresent()) {
      parts.add(part.get());
      part = parts.size() < limit ? nextInPage(part.get()) : Optional.empty();
    }
    return parts;
  }

  /** Joins the extents of consecutive parts, so that small parts do not need a query each. */
  Optional<ContentSlice> slice(Query.ReadSlice read) {
    var part = partAt(read.offset());
    var first = part.flatMap(read::within);
    if (first.isEmpty() || !(first.get().content() instanceof Content.Striped(var leading))) {
      return first;
    }
    var extents = new ArrayList<Extent>(leading);
    while (extents.size() < read.limit() && part.get().end() - read.offset() < read.length()) {
      part = nextInPage(part.get());
      if (part.isEmpty() || !(part.get().content() instanceof Content.Striped(var more))) {
        break;
      }
      extents.addAll(more);
    }
    return Optional.of(
        new ContentSlice(first.get().offset(), new Content.Striped(extents))
            .narrow(read.offset(), read.length(), read.limit()));
  }

  /**
   * Returns the last part that begins at or before a byte. Garbage collection removes the parts of
   * an object before their offsets, and a later part must never take the place of a removed one.
   */
  private Optional<StoredPart> partAt(long offset) {
    return rows.last(
            Family.PARTS, RowKeys.partOffset(contentId, offset), RowKeys.partOffsets(contentId))
        .flatMap(row ->
            read(
                (int) NumbersRow.decode(row.key(), row.value(), 1)[0],
                RowKeys.partOffsetOf(row.key())));
  }

  private Optional<StoredPart> nextInPage(StoredPart part) {
    // Only the last part can be empty.
    return readBytes >= EXTENT_PAGE_BYTES || part.info().length() == 0
        ? Optional.empty()
        : rows.number(Family.PARTS, RowKeys.partOffset(contentId, part.end()))
            .flatMap(number -> read(number.intValue(), part.end()));
  }

  private Optional<StoredPart> read(int number, long offset) {
    var key = RowKeys.part(contentId, number);
    var value = rows.get(Family.PARTS, key);
    readBytes += value.map(bytes -> bytes.length).orElse(0);
    return value
        .map(bytes -> PartRow.decode(key, bytes))
        .map(part -> new StoredPart(part.info(number), offset, part.content()));
  }
}
