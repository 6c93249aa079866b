package ninebark.metadata.state;

import java.util.Arrays;
import java.util.Optional;
import ninebark.metadata.ChangedObjects;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.LifecycleCandidatePage;
import ninebark.metadata.Listing;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Query;
import ninebark.metadata.Tombstone;
import ninebark.metadata.VersionListing;
import ninebark.metadata.VersionState;
import ninebark.metadata.rows.Cursor;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.rows.WorkBudget;

/**
 * Evaluates queries on one of several partitions. Its rows may still contain keys that belong to
 * another partition; scans leave them out.
 */
public final class OwnRows implements Rows {
  private final Rows rows;
  private final byte[] start;
  private final byte[] end;
  private final boolean isLast;

  public OwnRows(Rows rows, PartitionBounds bounds) {
    this.rows = rows;
    start = startOf(bounds);
    end = endOf(bounds);
    isLast = bounds.next().isEmpty();
  }

  /** Returns the first row key of a partition in the families that are sorted by key. */
  public static byte[] startOf(PartitionBounds bounds) {
    return bounds.own().map(own -> rowOf(own.from())).orElseGet(() -> new byte[0]);
  }

  /** Returns the first row key behind a partition. */
  public static byte[] endOf(PartitionBounds bounds) {
    return bounds
        .next()
        .map(next -> rowOf(next.from()))
        .orElseGet(() -> RowKeys.after(new byte[0]));
  }

  private static byte[] rowOf(KeyPosition position) {
    return RowKeys.object(position.bucket(), position.key());
  }

  /** Returns the result; empty if the next partition must be asked. */
  public <R> Optional<R> evaluate(Query<R> query) {
    return switch (QueryScope.of(query)) {
      case QueryScope.Root _ -> accessState(query);
      case QueryScope.At(var key) -> contains(key) ? found(query) : Optional.empty();
      case QueryScope.Range(var from, var until) ->
          isLast || Arrays.compareUnsigned(until, end) <= 0
              ? found(query)
              : Arrays.compareUnsigned(from, end) < 0
                  ? found(query).flatMap(OwnRows::followed)
                  : Optional.empty();
      // The caller does not know yet that there are other partitions.
      case QueryScope.All _, QueryScope.Chosen _ -> Optional.empty();
    };
  }

  /** Returns this partition's share of the result; empty if the next partition must be asked. */
  public <R> Optional<R> evaluateShare(Query<R> query) {
    return switch (QueryScope.of(query)) {
      case QueryScope.All _, QueryScope.Chosen _ -> Optional.of(contribution(query));
      case QueryScope.Root _, QueryScope.At _, QueryScope.Range _ -> evaluate(query);
    };
  }

  @SuppressWarnings("unchecked") // The result has the type that the query declares.
  private <R> R contribution(Query<R> query) {
    return switch (query) {
      case Query.CountObjects(var bucket) -> {
        var use = BucketUse.contribution(rows, bucket);
        yield (R) new Query.Count(use.objects(), use.bytes());
      }
      case Query.MeasureUse(var bucket) -> (R) BucketUse.contribution(rows, bucket).total();
      case Query.MeasureHeader _ -> new QueryEvaluator(this).evaluate(query);
      case Query.OfRoot<?> _,
          Query.OfReplica<?> _,
          Query.OfKey<?> _,
          Query.OfRange<?> _,
          Query.OfAllPartitions<?> _ ->
          new QueryEvaluator(rows).evaluate(query);
    };
  }

  boolean contains(byte[] key) {
    return Arrays.compareUnsigned(key, start) >= 0 && Arrays.compareUnsigned(key, end) < 0;
  }

  private <R> Optional<R> found(Query<R> query) {
    return Optional.of(new QueryEvaluator(this).evaluate(query));
  }

  /** The object that a request needs may belong to another partition than the buckets. */
  private <R> Optional<R> accessState(Query<R> query) {
    var result = found(query);
    boolean isMoved =
        query instanceof Query.ReadAccessState access
            && access.readsObject()
            && result.get() instanceof Query.AccessState state
            && state
                .bucket()
                .map(bucket -> RowKeys.object(bucket.id(), access.object().get().key()))
                .filter(key -> !contains(key))
                .isPresent();
    return isMoved ? Optional.empty() : result;
  }

  /**
   * Returns the last page of this partition with its last entry as the position from which the next
   * page continues; empty if it has no entries.
   */
  @SuppressWarnings("unchecked") // Pages keep their type.
  private static <R> Optional<R> followed(R page) {
    return (Optional<R>)
        switch (page) {
          case Listing listing when !listing.truncated() ->
              listing.entries().isEmpty() ? Optional.empty() : Optional.of(listing.continued());
          case VersionListing listing when listing.resumeAfter().isEmpty() ->
              listing.entries().isEmpty() ? Optional.empty() : Optional.of(listing.continued());
          case VersionState.Page states when states.resumeAfter().isEmpty() ->
              states.versions().isEmpty() ? Optional.empty() : Optional.of(states.continued());
          case Tombstone.Page removed when removed.resumeAfter().isEmpty() ->
              removed.tombstones().isEmpty() ? Optional.empty() : Optional.of(removed.continued());
          case ChangedObjects changed when changed.resumeAfter().isEmpty() ->
              changed.entries().isEmpty() ? Optional.empty() : Optional.of(changed.continued());
          case Query.UploadListing(var uploads, var prefixes, boolean truncated, var key, var id)
              when !truncated ->
              uploads.isEmpty() && prefixes.isEmpty()
                  ? Optional.empty()
                  : Optional.of(new Query.UploadListing(uploads, prefixes, true, key, id));
          case LifecycleCandidatePage(var versions, var resumeAfter) when resumeAfter.isEmpty() ->
              versions.isEmpty()
                  ? Optional.empty()
                  : Optional.of(
                      new LifecycleCandidatePage(
                          versions,
                          Optional.of(
                              LifecycleCandidatePage.Position.after(versions.getLast().key()))));
          default -> Optional.of(page);
        };
  }

  @Override
  public Optional<byte[]> get(Family family, byte[] key) {
    // Of a key in another partition, some rows may be trimmed already.
    return isSortedByKey(family) && !contains(key) ? Optional.empty() : rows.get(family, key);
  }

  private static boolean isSortedByKey(Family family) {
    return switch (family) {
      case OBJECTS, VERSIONS, VERSION_IDS, UPLOADS, TOMBSTONES -> true;
      case SYSTEM,
          BUCKETS,
          ANNOTATIONS,
          CONTENTS,
          PARTS,
          COMPLETED,
          GARBAGE,
          CHANGES,
          STRIPES,
          COUNTERS ->
          false;
    };
  }

  @Override
  public Optional<Row> last(Family family, byte[] atMost, byte[] atLeast) {
    return rows.last(family, atMost, atLeast);
  }

  @Override
  public Cursor scan(Family family, byte[] from, byte[] until) {
    if (!isSortedByKey(family)) {
      return rows.scan(family, from, until);
    }
    var last = Arrays.compareUnsigned(until, end) < 0 ? until : end;
    var first = Arrays.compareUnsigned(from, start) > 0 ? from : start;
    return rows.scan(family, Arrays.compareUnsigned(first, last) < 0 ? first : last, last);
  }

  @Override
  public WorkBudget budget() {
    return rows.budget();
  }
}
