package ninebark.metadata;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The buckets or change feeds that concern one worker, kept in memory. Each call reads only those
 * that have {@linkplain ChangedBuckets changed} since the call before, and is as current as a
 * listing would be. All buckets are listed at first, after a split or merge, and until the upgrade
 * to feature level 4 is finished.
 *
 * <p>Threads: safe; calls wait for each other.
 */
public final class BucketView<T> {
  private static final int PAGE = 500;

  /** A query for one bucket costs as much as this many rows of a listing. */
  private static final int ROWS_PER_QUERY = 10;

  /** Creates the query that lists rows from a bucket on. */
  private interface PageQuery<T> {
    Query<List<T>> from(long bucket, int limit);
  }

  private final Index index;
  private final ChangedBuckets.Subject subject;
  private final PageQuery<T> pages;
  private final Function<T, BucketId> bucketOf;
  private final Predicate<T> filter;
  private final ReentrantLock lock = new ReentrantLock();

  /** In the order of the partitions. A position is valid only for the partition that gave it. */
  private final List<PartitionView> views = new ArrayList<>();

  private BucketView(
      Index index,
      ChangedBuckets.Subject subject,
      PageQuery<T> pages,
      Function<T, BucketId> bucketOf,
      Predicate<T> filter) {
    this.index = index;
    this.subject = subject;
    this.pages = pages;
    this.bucketOf = bucketOf;
    this.filter = filter;
  }

  /**
   * @param filter must depend on nothing but the bucket
   */
  public static BucketView<Bucket> ofSettings(Index index, Predicate<Bucket> filter) {
    return new BucketView<>(
        index,
        ChangedBuckets.Subject.SETTINGS,
        (bucket, limit) -> new Query.ListAllBuckets(new BucketId(bucket), limit),
        Bucket::id,
        filter);
  }

  /**
   * @param filter must depend on nothing but the feed, if the view is used more than once
   */
  public static BucketView<ChangeFeed> ofFeeds(Index index, Predicate<ChangeFeed> filter) {
    return new BucketView<>(
        index,
        ChangedBuckets.Subject.FEED,
        (bucket, limit) ->
            new Query.ListFeeds(
                bucket == 0 ? Optional.empty() : Optional.of(new BucketId(bucket - 1)), limit),
        feed -> feed.bucket().id(),
        filter);
  }

  /** Returns the entries that currently pass the filter, by partition and then by bucket. */
  public List<T> list() throws IOException {
    lock.lock();
    try {
      var partitions = subject == ChangedBuckets.Subject.FEED ? index.partitions() : List.of(index);
      views.subList(Math.min(views.size(), partitions.size()), views.size()).clear();
      var all = new ArrayList<T>();
      for (int at = 0; at < partitions.size(); at++) {
        if (at == views.size()) {
          views.add(new PartitionView());
        }
        all.addAll(views.get(at).refresh(partitions.get(at)));
      }
      return all;
    } finally {
      lock.unlock();
    }
  }

  private final class PartitionView {
    private final Map<Long, T> kept = new TreeMap<>();
    private Optional<ChangedBuckets.Position> position = Optional.empty();
    private long listedCount;

    Collection<T> refresh(Index partition) throws IOException {
      var after = position;
      // After a failure, the rows in memory may belong to no position.
      position = Optional.empty();
      // The position is read before the rows, so a change in between is only read twice.
      var changed =
          after.isPresent() || partition.query(new Query.ReadFeatureLevel()) >= ChangedBuckets.LEVEL
              ? partition.query(new Query.ListChangedBuckets(subject, after))
              : ChangedBuckets.UNKNOWN;
      if (changed
          .buckets()
          .filter(some -> some.size() <= listedCount / ROWS_PER_QUERY)
          .isPresent()) {
        for (var bucket : changed.buckets().get()) {
          kept.remove(bucket.value());
          partition.query(pages.from(bucket.value(), 1)).forEach(this::keep);
        }
      } else {
        listAll(partition);
      }
      position = changed.position();
      return kept.values();
    }

    private void listAll(Index partition) throws IOException {
      kept.clear();
      listedCount = 0;
      for (long from = 0; ; ) {
        var page = partition.query(pages.from(from, PAGE));
        page.forEach(this::keep);
        listedCount += page.size();
        if (page.size() < PAGE) {
          return;
        }
        from = bucketOf.apply(page.getLast()).value() + 1;
      }
    }

    private void keep(T row) {
      if (filter.test(row)) {
        kept.put(bucketOf.apply(row).value(), row);
      }
    }
  }
}
