package ninebark.metadata.state;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.metadata.Ledger;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.GarbageRow;
import ninebark.metadata.rows.LedgerRows;
import ninebark.metadata.rows.MarkerRow;
import ninebark.metadata.rows.ObjectRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.storagenode.Extent;

/**
 * Keeps the {@link Ledger.Leftovers} of a partition. Like {@link LedgerUpdate}, it derives them
 * from the changed rows of a draft, so that no command has to know of them.
 *
 * <p>An upgraded store counts its existing rows in steps. Invariant: the sum is that of the rows
 * before the cursor of these steps.
 */
final class LeftoverTotals {
  private static final List<Family> SOURCES =
      List.of(Family.COUNTERS, Family.GARBAGE, Family.VERSIONS);

  /** An entry that changes none of these families changes no leftovers, and is spared the reads. */
  private static final List<Family> SIGNS =
      List.of(Family.GARBAGE, Family.VERSIONS, Family.PARTS, Family.UPLOADS, Family.BUCKETS);

  private static final byte[] KEY = LedgerRows.LEFTOVERS_KEY;
  private static final byte[] START = {};

  private LeftoverTotals() {}

  /** Returns the leftovers once all rows are counted. */
  static Optional<Ledger.Leftovers> read(Rows rows) {
    return stored(rows)
        .filter(count -> count.doneCount() == SOURCES.size())
        .map(LedgerRows.LeftoverCount::sum);
  }

  private static Optional<LedgerRows.LeftoverCount> stored(Rows rows) {
    return rows.get(Family.SYSTEM, KEY).map(row -> LedgerRows.LEFTOVERS.decode(KEY, row));
  }

  /**
   * Adds the change of the sum to a draft. It must be called exactly once for each draft.
   *
   * @param stepSize the number of existing rows to count; any number above 0 begins the count
   */
  static void update(Draft rows, long clock, int stepSize) {
    if (SIGNS.stream().anyMatch(rows::isChanged)) {
      stored(rows).ifPresent(count -> followChanges(rows, clock, count));
    }
    if (stepSize > 0 && RootState.featureLevelOf(rows) >= Ledger.Leftovers.LEVEL) {
      var first = new LedgerRows.LeftoverCount(Ledger.Leftovers.NONE, 0, RowKeys.bucketCounters());
      countFurther(rows, stored(rows).orElse(first), Math.min(stepSize, LedgerUpdate.MAX_STEP));
    }
  }

  private static void followChanges(Draft rows, long clock, LedgerRows.LeftoverCount count) {
    var old = count.sum();
    // The date of a clock that was ahead must not hide later deletions.
    var sum =
        new Ledger.Leftovers(
            old.noncurrentBytes(),
            old.uploadBytes(),
            old.unlistedGarbageBytes(),
            Math.min(clock, old.lastDeletionMillis()));
    for (var family : SOURCES) {
      int order = Integer.compare(SOURCES.indexOf(family), count.doneCount());
      for (var change : rows.changes(family).entrySet()) {
        var key = change.getKey();
        if (isSource(family, key)
            && (order < 0 || (order == 0 && Arrays.compareUnsigned(key, count.next()) < 0))) {
          sum =
              rows.before(family, key)
                  .map(value -> of(family, key, value, -1))
                  .map(sum::plus)
                  .orElse(sum);
          sum =
              change.getValue().map(value -> of(family, key, value, 1)).map(sum::plus).orElse(sum);
        }
      }
    }
    if (!sum.equals(old)) {
      save(rows, new LedgerRows.LeftoverCount(sum, count.doneCount(), count.next()));
    }
  }

  private static void countFurther(Draft rows, LedgerRows.LeftoverCount count, int stepSize) {
    var sum = count.sum();
    int doneCount = count.doneCount();
    var next = count.next();
    int left = stepSize;
    while (left > 0 && doneCount < SOURCES.size()) {
      var family = SOURCES.get(doneCount);
      var end = RowKeys.after(family == Family.COUNTERS ? RowKeys.bucketCounters() : START);
      try (var walk = rows.scan(family, next, end)) {
        for (; walk.isValid() && left > 0; walk.next()) {
          var row = walk.row();
          sum = sum.plus(of(family, row.key(), row.value(), 1));
          left = rows.budget().isSpent() ? 0 : left - 1;
        }
        next = walk.isValid() ? walk.row().key() : START;
        doneCount += walk.isValid() ? 0 : 1;
      }
    }
    save(rows, new LedgerRows.LeftoverCount(sum, doneCount, next));
  }

  private static void save(Draft rows, LedgerRows.LeftoverCount count) {
    rows.put(Family.SYSTEM, KEY, LedgerRows.LEFTOVERS.encode(KEY, count));
  }

  private static boolean isSource(Family family, byte[] key) {
    return family != Family.COUNTERS || key[0] == RowKeys.bucketCounters()[0];
  }

  /** Returns the change by a row that is added (sign 1) or removed (sign -1). */
  private static Ledger.Leftovers of(Family family, byte[] key, byte[] value, int sign) {
    if (family == Family.COUNTERS) {
      return new Ledger.Leftovers(Map.of(), sign * BucketUse.decode(key, value).partBytes(), 0, 0);
    }
    if (family == Family.GARBAGE) {
      long bytes =
          GarbageRow.decode(key, value) instanceof GarbageRow.Extents(var extents, _)
              ? Extent.length(extents)
              : 0;
      return new Ledger.Leftovers(
          Map.of(), 0, sign * bytes, sign > 0 ? RowKeys.garbageOf(key).sinceMillis() : 0);
    }
    if (MarkerRow.is(value)) {
      return Ledger.Leftovers.NONE;
    }
    var version = ObjectRow.decode(key, value);
    long bytes = version.place() instanceof ObjectRow.Place.Inline ? 0 : version.length();
    return new Ledger.Leftovers(Map.of(version.storageClass(), sign * bytes), 0, 0, 0);
  }
}
