package ninebark.metadata.raft.storage;

import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;

/**
 * Cache of buckets by name, and of the identity epoch. Every request looks both up, and they rarely
 * change.
 *
 * <p>Threads: any number read; one changes buckets. Invariant: a cached bucket was in the rows at
 * some moment of the call, because no change began or ended since it was read.
 */
final class BucketCache {
  private static final int MAX_BUCKETS = 1_000;

  private record CachedBucket(Bucket bucket, long changes) {}

  private record CachedEpoch(long epoch, long changes) {}

  private final ConcurrentHashMap<BucketName, CachedBucket> buckets = new ConcurrentHashMap<>();

  /** Number of changes that began plus those that ended: odd while a change is running. */
  private final AtomicLong changes = new AtomicLong();

  private volatile CachedEpoch identityEpoch = new CachedEpoch(0, -1);

  long identityEpoch(LongSupplier rows) {
    long before = changes.get();
    var hit = identityEpoch;
    if (hit.changes == before) {
      return hit.epoch;
    }
    long epoch = rows.getAsLong();
    if (before % 2 == 0 && changes.get() == before) {
      identityEpoch = new CachedEpoch(epoch, before);
    }
    return epoch;
  }

  Optional<Bucket> find(BucketName name, Supplier<Optional<Bucket>> rows) {
    long before = changes.get();
    var hit = buckets.get(name);
    if (hit != null && hit.changes == before) {
      return Optional.of(hit.bucket);
    }
    var found = rows.get();
    if (found.isPresent() && before % 2 == 0 && changes.get() == before) {
      if (buckets.size() >= MAX_BUCKETS) {
        buckets.clear();
      }
      buckets.put(name, new CachedBucket(found.get(), before));
    }
    return found;
  }

  void beginChange() {
    changes.incrementAndGet();
  }

  void endChange() {
    changes.incrementAndGet();
  }
}
