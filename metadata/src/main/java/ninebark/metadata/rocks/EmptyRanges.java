package ninebark.metadata.rocks;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import ninebark.metadata.rows.RowKeys;

/**
 * Remembers the ranges of one column family in which a scan has found nothing but deleted rows, so
 * that later scans jump over them.
 *
 * <p>RocksDB keeps a deletion marker for each deleted row until a compaction drops it, and every
 * scan steps over these markers one by one. Replicas compact at different times, so the markers
 * must not count against the budget of a command, whose outcome would then differ between replicas.
 * Instead, only the first scan pays for a run of them. No result depends on what is remembered.
 *
 * <p>Threads: one writes, and any number search. Invariant: a remembered range has had no row from
 * its sequence number until now, because a write takes its keys out of the ranges before it begins.
 */
final class EmptyRanges {
  /** Beyond this number, all ranges are forgotten. Scans find those again that still matter. */
  private static final int MAX_RANGES = 1_000;

  /**
   * @param until the first key behind the range
   * @param since a sequence number of RocksDB
   */
  @SuppressWarnings("ArrayRecordComponent")
  private record Range(byte[] from, byte[] until, long since) {}

  /** A search in a snapshot that steps over any number of deleted rows. */
  interface Search {
    /** Returns the key of the first row of a range in the direction of the search. */
    Optional<byte[]> find(byte[] from, byte[] until);
  }

  /** By their first keys. They do not overlap. */
  private final NavigableMap<byte[], Range> ranges = new TreeMap<>(Arrays::compareUnsigned);

  /** For each running search whose result can be remembered, the keys written since it began. */
  private final Map<Thread, List<byte[]>> writtenMeanwhile = new HashMap<>();

  /** Older snapshots lack rows that this family has now, or is about to get. */
  private long completeSince;

  /**
   * Must be called before a row is written.
   *
   * @param sequence the lowest sequence number of a snapshot that may contain the row
   */
  synchronized void beforeWrite(byte[] key, long sequence) {
    completeSince = sequence;
    writtenMeanwhile.values().forEach(keys -> keys.add(key));
    exclude(key);
  }

  /** Returns the first key from {@code from} to before {@code until} in a snapshot. */
  Optional<byte[]> first(long sequence, byte[] from, byte[] until, Search forward) {
    try {
      var found = find(beginSearch(sequence, from, until), forward);
      remember(new Range(from, found.orElse(until), sequence));
      return found;
    } finally {
      endSearch();
    }
  }

  /** Returns the last key from {@code from} to before {@code until} in a snapshot. */
  Optional<byte[]> last(long sequence, byte[] from, byte[] until, Search backward) {
    try {
      var found = find(beginSearch(sequence, from, until).reversed(), backward);
      remember(new Range(found.map(RowKeys::justAfter).orElse(from), until, sequence));
      return found;
    } finally {
      endSearch();
    }
  }

  private static Optional<byte[]> find(List<Range> pieces, Search search) {
    return pieces.stream()
        .flatMap(piece -> search.find(piece.from, piece.until).stream())
        .findFirst();
  }

  /** Returns the pieces of a range that may have rows in a snapshot, in their order. */
  private synchronized List<Range> beginSearch(long sequence, byte[] from, byte[] until) {
    if (sequence >= completeSince) {
      writtenMeanwhile.put(Thread.currentThread(), new ArrayList<>());
    }
    var pieces = new ArrayList<Range>();
    var next = from;
    for (var empty : touching(from, until)) {
      if (empty.since <= sequence) {
        pieces.add(new Range(next, empty.from, sequence));
        next = empty.until;
      }
    }
    pieces.add(new Range(next, until, sequence));
    pieces.removeIf(piece -> !isBefore(piece.from, piece.until));
    return pieces;
  }

  private synchronized void endSearch() {
    writtenMeanwhile.remove(Thread.currentThread());
  }

  private synchronized void remember(Range found) {
    var written = writtenMeanwhile.get(Thread.currentThread());
    if (written == null) {
      return;
    }
    var merged = found;
    for (var other : touching(found.from, found.until)) {
      ranges.remove(other.from);
      merged =
          new Range(
              isBefore(other.from, merged.from) ? other.from : merged.from,
              isBefore(merged.until, other.until) ? other.until : merged.until,
              // A scan that has learned nothing must not take the range from older snapshots.
              isBefore(merged.from, other.from) || isBefore(other.until, merged.until)
                  ? Math.max(merged.since, other.since)
                  : other.since);
    }
    add(merged);
    written.forEach(this::exclude);
  }

  /** Returns the remembered ranges that overlap or adjoin a range, in their order. */
  private List<Range> touching(byte[] from, byte[] until) {
    var before = ranges.floorEntry(from);
    var start = before == null || isBefore(before.getValue().until, from) ? from : before.getKey();
    return List.copyOf(ranges.subMap(start, true, until, true).values());
  }

  private void exclude(byte[] key) {
    var before = ranges.floorEntry(key);
    if (before != null && isBefore(key, before.getValue().until)) {
      var divided = ranges.remove(before.getKey());
      add(new Range(divided.from, key, divided.since));
      add(new Range(RowKeys.justAfter(key), divided.until, divided.since));
    }
  }

  private void add(Range range) {
    if (ranges.size() == MAX_RANGES) {
      ranges.clear();
    }
    if (isBefore(range.from, range.until)) {
      ranges.put(range.from, range);
    }
  }

  private static boolean isBefore(byte[] first, byte[] second) {
    return Arrays.compareUnsigned(first, second) < 0;
  }
}
