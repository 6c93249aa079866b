package ninebark.gateway.remote.replication;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import ninebark.gateway.events.feed.ChangeSender;

/**
 * The new buckets whose replication cannot start, although their site should get all buckets. They
 * have no consumer of their change feed yet, so no other worker knows that the site lacks them.
 *
 * <p>Threads: one writes, and any reads.
 */
final class RefusedBuckets {
  /** By the ids of the pairs. */
  private final Map<String, ChangeSender.Failure> failures = new ConcurrentHashMap<>();

  /** False until this process, as the background leader, has tried all new buckets. */
  private volatile boolean isComplete;

  void add(BucketPair pair, String reason, Instant now) {
    pair.addFailureTo(failures, reason, now);
  }

  /** Ends a round in which only the pairs with these ids were refused. */
  void retain(Set<String> ids) {
    failures.keySet().retainAll(ids);
    isComplete = true;
  }

  /** Forgets all buckets, because another process leads. */
  void clear() {
    isComplete = false;
    failures.clear();
  }

  /** Returns false if the pair with this id is known not to be refused. */
  boolean mayContain(String id) {
    return !isComplete || failures.containsKey(id);
  }

  List<ChangeSender.Failure> failures() {
    return List.copyOf(failures.values());
  }
}
