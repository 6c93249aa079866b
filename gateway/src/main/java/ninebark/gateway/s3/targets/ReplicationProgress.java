package ninebark.gateway.s3.targets;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import ninebark.gateway.events.feed.ChangeSender;
import ninebark.metadata.BucketId;

/**
 * Versions that this process has replicated since its start. The other gateways know nothing of
 * them. Threads: safe.
 *
 * @param start to be read with {@link #since}
 * @param failures returns the current failures
 */
public record ReplicationProgress(
    AtomicReference<Instant> start,
    Supplier<List<ChangeSender.Failure>> failures,
    Map<String, Count> counts) {

  /**
   * Versions that were replicated from one bucket to one target.
   *
   * @param refused the versions that cannot be replicated, including those from before the start
   */
  public record Count(LongAdder versions, LongAdder bytes, RefusedCount refused) {
    Count() {
      this(new LongAdder(), new LongAdder(), new RefusedCount());
    }

    public void add(long copiedBytes) {
      versions.increment();
      bytes.add(copiedBytes);
    }
  }

  public ReplicationProgress(Instant since, Supplier<List<ChangeSender.Failure>> failures) {
    this(new AtomicReference<>(since), failures, new ConcurrentHashMap<>());
  }

  /**
   * Returns the start of this process. If the clock was ahead then, the start moves back to the
   * present, because a source doubts each comparison that began before the start of its target.
   */
  public Instant since(Instant now) {
    return start.updateAndGet(known -> known.isAfter(now) ? now : known);
  }

  /** Returns the count for a bucket and a target, which grows. */
  public Count of(BucketId bucket, String arn) {
    return counts.computeIfAbsent(bucket + " " + arn, _ -> new Count());
  }
}
