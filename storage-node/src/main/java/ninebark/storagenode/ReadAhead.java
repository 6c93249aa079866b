package ninebark.storagenode;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * The range of a shard or stripe that a request will read piece by piece. A disk reads it into the
 * page cache with the first piece, so that all pieces cost one seek.
 *
 * @param to exclusive
 */
public record ReadAhead(int from, int to) {
  public static final ReadAhead NONE = new ReadAhead(0, 0);

  /** A spinning drive reads so many bytes sooner than it skips them. */
  public static final int MAX_GAP_BYTES = 1 << 20;

  /** The shards of packs are at least so long, and each is worth a request to its drive. */
  public static final int LONG_SHARD_BYTES = 384 << 10;

  public ReadAhead {
    if (from < 0 || to < from) {
      throw new IllegalArgumentException(
          "read-ahead: found %s to %s, expected an ascending range".formatted(from, to));
    }
  }

  /** Returns the fewest ranges that cover these ranges and no long gap, in ascending order. */
  public static List<ReadAhead> joined(Collection<ReadAhead> ranges) {
    var runs = new ArrayList<ReadAhead>();
    for (var range : ranges.stream().sorted(Comparator.comparingInt(ReadAhead::from)).toList()) {
      if (runs.isEmpty() || range.from - runs.getLast().to > MAX_GAP_BYTES) {
        runs.add(range);
      } else {
        var last = runs.removeLast();
        runs.add(new ReadAhead(last.from, Math.max(last.to, range.to)));
      }
    }
    return runs;
  }

  /** Returns the part that lies in a section, counted from the section's start. */
  public ReadAhead within(int start, int length) {
    return new ReadAhead(
        Math.clamp((long) from - start, 0, length), Math.clamp((long) to - start, 0, length));
  }

  /** Returns the part from a position on. */
  public ReadAhead after(int position) {
    return new ReadAhead(Math.clamp(position, from, to), to);
  }

  /** Returns the range to read for a piece: the piece itself, and this range if it is near. */
  public ReadAhead around(int offset, int length) {
    int end = offset + length;
    return from < to && offset - to <= MAX_GAP_BYTES && from - end <= MAX_GAP_BYTES
        ? new ReadAhead(Math.min(from, offset), Math.max(to, end))
        : new ReadAhead(offset, end);
  }
}
