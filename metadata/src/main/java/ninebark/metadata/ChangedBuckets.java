package ninebark.metadata;

import java.util.List;
import java.util.Optional;

/**
 * The buckets whose rows have changed in one partition since a reader last asked.
 *
 * @param position what the reader passes the next time; empty before feature level 4
 * @param buckets empty if the changes are unknown or very many, so that the reader must list all
 *     buckets
 */
public record ChangedBuckets(Optional<Position> position, Optional<List<BucketId>> buckets) {
  public static final int LEVEL = 4;

  public static final ChangedBuckets UNKNOWN =
      new ChangedBuckets(Optional.empty(), Optional.empty());

  /** The rows of a bucket whose changes are recorded. */
  public enum Subject {
    SETTINGS,
    FEED
  }

  /**
   * A place in the history of one partition.
   *
   * @param count the number of changes so far
   * @param millis the time of the last change, which differs if the index was restored and has
   *     reached the same count again
   */
  public record Position(PartitionBounds bounds, long count, long millis) {}
}
