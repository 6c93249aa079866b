package ninebark.metadata;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import ninebark.storagenode.record.RecordCodec;

/**
 * State of a bucket's change feed in one partition of the index. A deleted bucket keeps its feed
 * until the last change is delivered.
 *
 * <p>When a partition is split, both keep the changes so far, under the same numbers. Each change
 * is delivered from the feed that {@linkplain #has has} its key, so those of one key stay in order.
 *
 * @param bounds the range of the partition when the feed was read
 * @param bucket as it was when its consumers were set
 * @param last number of the newest change
 * @param removed number of the newest change that is no longer kept
 * @param notifications the bucket's notification configuration
 * @param watched time of the last {@link Command.WatchChanges}; empty if that is over
 * @param positions number of the last change that each consumer has received, by its name. A
 *     consumer whose position is below {@code removed} has missed changes. One that has not
 *     received what existed before the first change is at {@link #NOTHING}.
 * @param due time at which the next restore is ready or expires, which is a change too. {@link
 *     Command.SaveReceived} adds it. A past time also while that command has rows of removed
 *     changes to delete
 */
public record ChangeFeed(
    PartitionBounds bounds,
    Bucket bucket,
    long last,
    long removed,
    String notifications,
    Optional<Instant> watched,
    Map<String, Long> positions,
    Optional<Instant> due) {
  /** Time for which changes are kept for clients that watch the bucket. */
  public static final Duration WATCHED_FOR = Duration.ofDays(1);

  /** Position of a consumer that must also receive what existed before the feed. */
  public static final long NOTHING = -1;

  /** Beginning of the names of consumers that copy the changes to other stores. */
  public static final String REPLICATION = "arn:minio:replication:";

  private static final RecordCodec<Change> CODEC = RecordCodec.of(Change.class);

  /** Returns true if a consumer copies the changes to another store. */
  public static boolean isReplication(String consumer) {
    return consumer.startsWith(REPLICATION);
  }

  public ChangeFeed {
    positions = Map.copyOf(positions);
  }

  /** Returns the bytes that a change takes in a row of the index, before compression. */
  public static int storedBytes(Change change) {
    return CODEC.encode(change).length;
  }

  /** Returns the number of changes that the feed keeps. */
  public long keptCount() {
    return last - removed;
  }

  /** Returns the number of the partition. */
  public long partition() {
    return bounds.number();
  }

  /** Returns true if the changes of this key are delivered from this feed. */
  public boolean has(ObjectKey key) {
    return bounds.contains(new KeyPosition(bucket.id(), key));
  }
}
