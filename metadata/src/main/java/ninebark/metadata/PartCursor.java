package ninebark.metadata;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;

/**
 * Lists the parts of an upload or an object in the order of their numbers, without their extents.
 * Work that needs the extents reads them with {@link Query.ReadPart}, for one part at a time.
 *
 * <p>The index ends a page when it has read enough bytes, so a page of large parts is short, and
 * only an empty page is the end. The parts of a deleted object disappear one by one, so a caller
 * that needs all of them counts up to {@link Content.Parts#count}.
 *
 * <p>Threads: one.
 */
public final class PartCursor {
  private static final int PAGE = 1_000;

  private final Index index;
  private final PageQuery query;
  private final ArrayDeque<PartInfo> fetched = new ArrayDeque<>();
  private int position;

  private interface PageQuery {
    Query<List<PartInfo>> of(int after, int limit);
  }

  /**
   * Parts as they were at one moment.
   *
   * @param isTruncated true if further parts follow
   */
  public record Page(List<PartInfo> parts, boolean isTruncated) {}

  private PartCursor(Index index, PageQuery query) {
    this.index = index;
    this.query = query;
  }

  public static PartCursor of(Index index, Content.Parts content) {
    return new PartCursor(
        index, (after, limit) -> new Query.ListStoredParts(content, after, limit));
  }

  public static PartCursor of(Index index, BucketId bucket, Upload upload) {
    return new PartCursor(
        index,
        (after, limit) -> new Query.ListParts(bucket, upload.key(), upload.id(), after, limit));
  }

  /** Returns the next part; empty at the end. */
  public Optional<PartInfo> next() throws IOException {
    return nextAfter(position);
  }

  /** Skips the parts up to this number, and returns the next part; empty at the end. */
  public Optional<PartInfo> nextAfter(int number) throws IOException {
    position = Math.max(position, number);
    while (!fetched.isEmpty() && fetched.getFirst().number() <= position) {
      fetched.removeFirst();
    }
    if (fetched.isEmpty()) {
      fetched.addAll(index.query(query.of(position, PAGE)));
    }
    var next = Optional.ofNullable(fetched.poll());
    next.ifPresent(part -> position = part.number());
    return next;
  }

  /** Returns a page for a client, which may be short. The cursor does not move. */
  public Page page(int after, int limit) throws IOException {
    var parts = index.query(query.of(after, limit));
    return new Page(
        parts, !parts.isEmpty() && !index.query(query.of(parts.getLast().number(), 1)).isEmpty());
  }
}
