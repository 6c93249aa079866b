package ninebark.deploy.replicate;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import ninebark.gateway.s3.feed.Consumer;
import ninebark.metadata.BucketId;
import ninebark.metadata.Change;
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

  /** Returns a consumer that always follows the newest decision. Decides again if it is time. */
  Consumer throttle(ChangeFeed feed, String name, Consumer consumer) {
    var recipient = new Recipient(feed.bucket().id(), feed.partition(), name);
    decide(recipient, feed);
    return new Throttled(consumer, recipient);
  }

  private synchronized void decide(Recipient recipient, ChangeFeed feed) {
    long now = nanoClock.getAsLong();
    var sample = samples.get(recipient);
    if (sample == null || now - sample.nanos >= INTERVAL.toNanos()) {
      long position = feed.positions().getOrDefault(recipient.consumer, feed.last());
      long requests = clientRequests.getAsLong();
      boolean yields =
          sample != null
              && position - sample.position > 2 * (feed.last() - sample.last)
              && (requests - sample.requests) * 1e9 > BUSY_REQUESTS * (double) (now - sample.nanos);
      sample = new Sample(now, feed.last(), position, requests, yields);
      samples.values().removeIf(old -> now - old.nanos > MEMORY.toNanos());
      samples.put(recipient, sample);
    }
  }

  private synchronized boolean yields(Recipient recipient) {
    var sample = samples.get(recipient);
    return sample != null && sample.yields && processorCount < ENOUGH_PROCESSORS;
  }

  /** A consumer that gets fewer changes at once while it yields, and rests if that is only one. */
  private final class Throttled implements Consumer {
    /** Pause after copies, as a multiple of the time that they took. */
    private static final int REST_FACTOR = 8;

    private static final long MAX_REST_NANOS = 300_000_000;

    private final Consumer consumer;
    private final Recipient recipient;

    Throttled(Consumer consumer, Recipient recipient) {
      this.consumer = consumer;
      this.recipient = recipient;
    }

    private int share(int most) {
      return yields(recipient) ? Math.max(1, most * processorCount / ENOUGH_PROCESSORS) : most;
    }

    @Override
    public int parallelCount() {
      return share(consumer.parallelCount());
    }

    @Override
    public int groupCount() {
      return share(consumer.groupCount());
    }

    @Override
    public int batchCount(Change change) {
      return consumer.batchCount(change);
    }

    @Override
    public boolean receive(Change change) throws IOException, InterruptedException {
      return consumer.receive(change);
    }

    @Override
    public int receiveAll(List<Change> changes) throws IOException, InterruptedException {
      long began = System.nanoTime();
      int count = consumer.receiveAll(changes);
      // Even one copy at a time is much for a machine with two processors.
      if (parallelCount() == 1) {
        TimeUnit.NANOSECONDS.sleep(
            Math.min(MAX_REST_NANOS, REST_FACTOR * (System.nanoTime() - began)));
      }
      return count;
    }

    @Override
    public void miss(List<Gap> gaps) throws IOException, InterruptedException {
      consumer.miss(gaps);
    }
  }
}
