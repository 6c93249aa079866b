package ninebark.metadata.state;

import ninebark.metadata.ClusterClock;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;

/**
 * The numbers that all commands share: clock, GC watermark, and the last number of each sequence.
 * One row of the index. Immutable.
 *
 * @param gcWatermark creation time in milliseconds below which no stripe can be committed
 * @param deletedBucketCount deleted buckets whose uploads still exist
 * @param lastPartition highest number of a partition; 0 if the keyspace was never split
 */
record IndexState(
    ClusterClock clock,
    long gcWatermark,
    long lastBucket,
    long lastContent,
    long lastGarbage,
    long deletedBucketCount,
    long lastPartition) {
  private static final int NUMBERS = 10;

  static IndexState of(Rows rows) {
    var numbers =
        rows.get(Family.SYSTEM, RowKeys.STATE)
            .map(row -> NumbersRow.decode(RowKeys.STATE, row, NUMBERS))
            .orElseGet(() -> new long[NUMBERS]);
    return new IndexState(
        new ClusterClock(numbers[0], numbers[6], numbers[7], numbers[8]),
        numbers[1],
        numbers[2],
        numbers[3],
        numbers[4],
        numbers[5],
        numbers[9]);
  }

  void save(Draft draft) {
    draft.put(
        Family.SYSTEM,
        RowKeys.STATE,
        NumbersRow.encode(
            RowKeys.STATE,
            clock.millis(),
            gcWatermark,
            lastBucket,
            lastContent,
            lastGarbage,
            deletedBucketCount,
            clock.beforeJump(),
            clock.afterJump(),
            clock.correctedAt(),
            lastPartition));
  }

  /** Returns the state after a command with this timestamp. */
  IndexState at(long timeMillis) {
    return withClock(clock.advancedTo(timeMillis));
  }

  IndexState withClock(ClusterClock next) {
    return new IndexState(
        next, gcWatermark, lastBucket, lastContent, lastGarbage, deletedBucketCount, lastPartition);
  }

  IndexState withGcWatermark(long createdMillis) {
    return new IndexState(
        clock,
        createdMillis,
        lastBucket,
        lastContent,
        lastGarbage,
        deletedBucketCount,
        lastPartition);
  }

  IndexState withLastBucket(long number) {
    return new IndexState(
        clock, gcWatermark, number, lastContent, lastGarbage, deletedBucketCount, lastPartition);
  }

  IndexState withLastContent(long number) {
    return new IndexState(
        clock, gcWatermark, lastBucket, number, lastGarbage, deletedBucketCount, lastPartition);
  }

  IndexState withLastGarbage(long serial) {
    return new IndexState(
        clock, gcWatermark, lastBucket, lastContent, serial, deletedBucketCount, lastPartition);
  }

  IndexState withDeletedBucketCount(long count) {
    return new IndexState(
        clock, gcWatermark, lastBucket, lastContent, lastGarbage, count, lastPartition);
  }

  IndexState withLastPartition(long number) {
    return new IndexState(
        clock, gcWatermark, lastBucket, lastContent, lastGarbage, deletedBucketCount, number);
  }
}
