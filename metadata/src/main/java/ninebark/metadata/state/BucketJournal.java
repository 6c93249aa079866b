package ninebark.metadata.state;

import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import ninebark.metadata.BucketId;
import ninebark.metadata.ChangedBuckets;
import ninebark.metadata.Query;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;

/**
 * Records which buckets have changed last, so that workers need not list all buckets in each round.
 *
 * <p>Like the ledger, it is derived from the changed rows of each batch, so no command knows of it.
 * Each subject has a ring of slots that are overwritten, so the journal needs no cleaning. A reader
 * that is more than a ring behind lists all buckets.
 */
final class BucketJournal {
  private static final int SLOT_COUNT = 2_000;

  private BucketJournal() {}

  /** Adds the buckets that a draft has changed. */
  static void record(Draft rows, long clock) {
    if ((rows.isChanged(Family.BUCKETS) || rows.isChanged(Family.CHANGES)) && isKept(rows)) {
      append(
          rows,
          ChangedBuckets.Subject.SETTINGS,
          rows.changes(Family.BUCKETS).keySet().stream().filter(RowKeys::isBucketId),
          clock);
      append(
          rows, ChangedBuckets.Subject.FEED, rows.changes(Family.CHANGES).keySet().stream(), clock);
    }
  }

  private static boolean isKept(Rows rows) {
    return RootState.featureLevelOf(rows) >= ChangedBuckets.LEVEL;
  }

  private static void append(
      Draft rows, ChangedBuckets.Subject subject, Stream<byte[]> keys, long clock) {
    var buckets = keys.map(RowKeys::taggedBucketOf).distinct().toList();
    if (buckets.isEmpty()) {
      return;
    }
    var countKey = RowKeys.journalCount(subject);
    long count = rows.number(Family.SYSTEM, countKey).orElse(0L);
    for (var bucket : buckets) {
      var key = RowKeys.journalSlot(subject, ++count % SLOT_COUNT);
      rows.put(Family.SYSTEM, key, NumbersRow.encode(key, bucket.value(), clock));
    }
    rows.put(Family.SYSTEM, countKey, NumbersRow.encode(countKey, count));
  }

  static ChangedBuckets list(Rows rows, Query.ListChangedBuckets query) {
    if (!isKept(rows)) {
      return ChangedBuckets.UNKNOWN;
    }
    var subject = query.subject();
    long count = rows.number(Family.SYSTEM, RowKeys.journalCount(subject)).orElse(0L);
    var buckets =
        query
            .after()
            .filter(after -> after.count() <= count && after.count() > count - SLOT_COUNT)
            .filter(after -> after.equals(position(rows, subject, after.count())))
            .map(after ->
                LongStream.rangeClosed(after.count() + 1, count)
                    .mapToObj(number -> new BucketId(slot(rows, subject, number)[0]))
                    .distinct()
                    .toList());
    return new ChangedBuckets(Optional.of(position(rows, subject, count)), buckets);
  }

  private static ChangedBuckets.Position position(
      Rows rows, ChangedBuckets.Subject subject, long count) {
    return new ChangedBuckets.Position(
        PartitionState.boundsOf(rows), count, slot(rows, subject, count)[1]);
  }

  /** Returns the bucket and the time of a change; zeros before the first change. */
  private static long[] slot(Rows rows, ChangedBuckets.Subject subject, long number) {
    var key = RowKeys.journalSlot(subject, number % SLOT_COUNT);
    return rows.get(Family.SYSTEM, key)
        .map(row -> NumbersRow.decode(key, row, 2))
        .orElseGet(() -> new long[2]);
  }
}
