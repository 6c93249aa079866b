package ninebark.deploy.replicate;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import ninebark.metadata.BucketId;
import ninebark.metadata.ChangeFeed;

/**
 * Throttles the replication of a backlog while clients are busy. The throttle applies only while
 * the backlog shrinks quickly, so replication always catches up. Threads: safe.
 */
final class CatchUp {
  /** Time between two decisions; longer than the time between two saved positions. */
  static final Duration INTERVAL = Duration.ofSeconds(4);

  /** Time after which a consumer that was not asked for is forgotten. */
  private static final Duration MEMORY = Duration.ofMinutes(10);

  /** Clients with fewer requests in a second would hardly notice the copies. */
  private static final int BUSY_REQUESTS = 10;

  /** With so many processors, all copies together need half of them at most. */
  private static final int ENOUGH_PROCESSORS = 16;

  private final LongSupplier clientRequests;
  private final LongSupplier nanoClock;
  private final int processorCount;
  private final Map<Recipient, Sample> samples = new HashMap<>();

  private record Recipient(BucketId bucket, long partition, String consumer) {}

  /**
   * The state of a feed at a decision.
   *
   * @param last number of the newest change
   * @param position number of the last change that was copied
   * @param requests of all clients since the start
   */
  private record Sample(long nanos, long last, long position, long requests, boolean yields) {}

  /**
   * @param clientRequests counts the requests to this process, without those for copies
   */
  CatchUp(LongSupplier clientRequests, LongSupplier nanoClock, int processorCount) {
    this.clientRequests = clientRequests;
    this.nanoClock = nanoClock;
    this.processorCount = processorCount;
  }

  /**
   * Returns the number of keys that a consumer copies at the same time in the next seconds.
   *
   * @param most the number at full speed
   */
  synchronized int parallelCount(ChangeFeed feed, String consumer, int most) {
    var recipient = new Recipient(feed.bucket().id(), feed.partition(), consumer);
    long now = nanoClock.getAsLong();
    var sample = samples.get(recipient);
    if (sample == null || now - sample.nanos >= INTERVAL.toNanos()) {
      long position = feed.positions().getOrDefault(consumer, feed.last());
      long requests = clientRequests.getAsLong();
      boolean yields =
          sample != null
              && position - sample.position > 2 * (feed.last() - sample.last)
              && (requests - sample.requests) * 1e9 > BUSY_REQUESTS * (double) (now - sample.nanos);
      sample = new Sample(now, feed.last(), position, requests, yields);
      samples.values().removeIf(old -> now - old.nanos > MEMORY.toNanos());
      samples.put(recipient, sample);
    }
    return sample.yields
        ? Math.clamp((long) most * processorCount / ENOUGH_PROCESSORS, 1, most)
        : most;
  }
}
