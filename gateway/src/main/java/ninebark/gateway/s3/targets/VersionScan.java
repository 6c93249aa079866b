package ninebark.gateway.s3.targets;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.function.Function;
import ninebark.metadata.BucketId;
import ninebark.metadata.Index;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Tombstone;
import ninebark.metadata.VersionListing.Position;
import ninebark.metadata.VersionState;

/** Reads the versions or the tombstones of a bucket in the order of their keys. Threads: one. */
public final class VersionScan<T> {
  private static final int PAGE_ENTRIES = 250;

  private final Pages<T> pages;
  private final Function<T, ObjectKey> keys;
  private final Queue<T> read = new ArrayDeque<>();
  private Optional<Position> position;
  private boolean hasMore = true;

  private record Page<T>(List<T> entries, Optional<Position> resumeAfter) {}

  private interface Pages<T> {
    Page<T> read(Optional<Position> after) throws IOException;
  }

  private VersionScan(Optional<ObjectKey> start, Pages<T> pages, Function<T, ObjectKey> keys) {
    this.pages = pages;
    this.keys = keys;
    position = start.map(key -> new Position(key.value(), Optional.empty()));
  }

  /** Scans the versions of the keys behind a key. */
  public static VersionScan<VersionState> versions(
      Index index, BucketId bucket, Optional<ObjectKey> after) {
    return new VersionScan<>(
        after,
        position -> {
          var page = index.query(new Query.ListVersionStates(bucket, position, PAGE_ENTRIES));
          return new Page<>(page.versions(), page.resumeAfter());
        },
        VersionState::key);
  }

  /** Scans the tombstones of this key and of those behind it. */
  public static VersionScan<Tombstone> tombstones(
      Index index, BucketId bucket, Optional<ObjectKey> from) {
    return new VersionScan<>(
        from,
        position -> {
          var page = index.query(new Query.ListTombstones(bucket, position, PAGE_ENTRIES));
          return new Page<>(page.tombstones(), page.resumeAfter());
        },
        Tombstone::key);
  }

  /**
   * Returns the next entry, unless it is behind a key.
   *
   * @param end empty for the end of the bucket
   */
  public Optional<T> next(Optional<ObjectKey> end) throws IOException {
    return isAtEnd() || ComparisonFormat.isBehind(keys.apply(read.element()), end)
        ? Optional.empty()
        : Optional.of(read.remove());
  }

  public boolean isAtEnd() throws IOException {
    while (read.isEmpty() && hasMore) {
      var page = pages.read(position);
      read.addAll(page.entries);
      position = page.resumeAfter;
      hasMore = position.isPresent();
    }
    return read.isEmpty();
  }
}
