package ninebark.metadata;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Lists the buckets of all accounts. Threads: safe. */
public record AllBuckets(Index index, Supplier<List<AccountId>> accounts) {
  private static final int PAGE = 1_000;

  /** Returns all buckets by their ids, including those of the store itself. */
  public static List<Bucket> byId(Query.Lookups<IOException> index) throws IOException {
    var all = new ArrayList<Bucket>();
    List<Bucket> page;
    do {
      var from = new BucketId(all.isEmpty() ? 0 : all.getLast().id().value() + 1);
      page = index.query(new Query.ListAllBuckets(from, PAGE));
      all.addAll(page);
    } while (page.size() == PAGE);
    return all;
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
