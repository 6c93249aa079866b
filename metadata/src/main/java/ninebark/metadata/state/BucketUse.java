package ninebark.metadata.state;

import ninebark.metadata.BucketId;
import ninebark.metadata.Query;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;

/**
 * Use of one bucket, or a change of it. One row of the index. Immutable.
 *
 * @param objects current objects
 * @param bytes of all versions
 * @param noncurrent noncurrent versions and delete markers
 * @param uploads open multipart uploads
 * @param partBytes bytes of their parts
 */
record BucketUse(long objects, long bytes, long noncurrent, long uploads, long partBytes) {
  static final BucketUse NONE = new BucketUse(0, 0, 0, 0, 0);

  private static final int NUMBERS = 5;

  static BucketUse of(Rows rows, BucketId bucket) {
    return read(rows, RowKeys.bucketCounter(bucket));
  }

  /**
   * Returns what this partition contributes to the sum of all. Until a split partition is trimmed,
   * its counter contains objects that the new partition counts too. A contribution may be negative.
   */
  static BucketUse contribution(Rows rows, BucketId bucket) {
    return of(rows, bucket).plus(difference(rows, bucket));
  }

  static BucketUse difference(Rows rows, BucketId bucket) {
    return read(rows, RowKeys.bucketDifference(bucket));
  }

  /** Notes what was trimmed, which changes the counter, but not the contribution. */
  static void trimmed(Draft rows, BucketId bucket, BucketUse removed) {
    var key = RowKeys.bucketDifference(bucket);
    read(rows, key).plus(removed).put(key, rows);
  }

  /** Begins a new partition, which contributes nothing yet, with the counter of the one before. */
  static void begin(Draft rows, BucketId bucket) {
    of(rows, bucket).negated().put(RowKeys.bucketDifference(bucket), rows);
  }

  private static BucketUse read(Rows rows, byte[] key) {
    return rows.get(Family.COUNTERS, key).map(row -> decode(key, row)).orElse(NONE);
  }

  static BucketUse decode(byte[] key, byte[] value) {
    var numbers = NumbersRow.decode(key, value, NUMBERS);
    return new BucketUse(numbers[0], numbers[1], numbers[2], numbers[3], numbers[4]);
  }

  void save(BucketId bucket, Draft draft) {
    if (objects < 0 || bytes < 0 || noncurrent < 0 || uploads < 0 || partBytes < 0) {
      throw new IllegalStateException(
          "counters of bucket %s: must not be negative, found %s".formatted(bucket, this));
    }
    put(RowKeys.bucketCounter(bucket), draft);
  }

  BucketUse negated() {
    return new BucketUse(-objects, -bytes, -noncurrent, -uploads, -partBytes);
  }

  private void put(byte[] key, Draft draft) {
    draft.put(
        Family.COUNTERS,
        key,
        NumbersRow.encode(key, objects, bytes, noncurrent, uploads, partBytes));
  }

  BucketUse plus(BucketUse change) {
    return new BucketUse(
        objects + change.objects,
        bytes + change.bytes,
        noncurrent + change.noncurrent,
        uploads + change.uploads,
        partBytes + change.partBytes);
  }

  /** Returns what counts for a quota. */
  Query.Count total() {
    return new Query.Count(objects + noncurrent + uploads, bytes + partBytes);
  }
}
