package ninebark.metadata;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Lists the buckets of all accounts. Threads: safe. */
public record AllBuckets(Index index, Supplier<List<AccountId>> accounts) {
  private static final int PAGE = 1_000;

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
