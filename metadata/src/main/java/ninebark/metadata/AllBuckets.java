package ninebark.metadata;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/** Lists the buckets of all accounts. Threads: safe. */
public record AllBuckets(Index index, Supplier<List<AccountId>> accounts) {
  private static final int PAGE = 1_000;

  /** Returns all buckets by their ids, including those of the store itself. */
  public static List<Bucket> byId(Query.Lookups<IOException> index) throws IOException {
    return readPages(
        index,
        after ->
            new Query.ListAllBuckets(
                new BucketId(after.map(id -> id.value() + 1).orElse(0L)), PAGE));
  }

  /** Returns the buckets that have this document, by their ids. */
  public static List<Bucket> withDocument(Index index, DocumentName name) throws IOException {
    return readPages(index::query, after -> new Query.ListBucketsWithDocument(name, after, PAGE));
  }

  private static List<Bucket> readPages(
      Query.Lookups<IOException> index, Function<Optional<BucketId>, Query<List<Bucket>>> pageAfter)
      throws IOException {
    var all = new ArrayList<Bucket>();
    List<Bucket> page;
    do {
      page =
          index.query(
              pageAfter.apply(all.isEmpty() ? Optional.empty() : Optional.of(all.getLast().id())));
      all.addAll(page);
    } while (page.size() == PAGE);
    return all;
  }

  /** Returns the bucket with this id, unless it was deleted. */
  public static Optional<Bucket> find(Index index, BucketId id) throws IOException {
    return index.query(new Query.ListAllBuckets(id, 1)).stream()
        .filter(bucket -> bucket.id().equals(id))
        .findFirst();
  }

  /** Returns the accounts that may own buckets. */
  public List<AccountId> owners() {
    return accounts.get();
  }

  public List<Bucket> list() throws IOException {
    List<Bucket> all = new ArrayList<>();
    for (var owner : owners()) {
      var after = "";
      List<Bucket> page;
      do {
        page = index.query(new Query.ListBuckets(owner, "", after, PAGE));
        all.addAll(page);
        after = page.isEmpty() ? after : page.getLast().name().value();
      } while (page.size() == PAGE);
    }
    return all;
  }
}
