package ninebark.gateway.remote.replication;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import ninebark.gateway.events.feed.ChangeRefusedException;
import ninebark.gateway.events.feed.Consumer;
import ninebark.metadata.BucketId;
import ninebark.metadata.Change;

/**
 * Throttles the replication of a backlog while clients are busy. A backlog is throttled only while
 * it is replicated {@link #SPEED_UP} times as fast as it was written, so it always ends. Threads:
 * safe.
 */
final class CatchUp {
  private static final int SPEED_UP = 3;

  /** Newer changes begin no backlog, and are replicated at once. */
  private static final Duration MIN_AGE = Duration.ofSeconds(10);

  /** A backlog ends with changes of this age. Replicating more at once would delay clients. */
  private static final Duration END_AGE = Duration.ofSeconds(1);

  /** Small objects that are replicated in a second, for each processor but the first one. */
  static final int COPIES_PER_PROCESSOR = 300;

  /** Bytes that cost as much as replicating a small object. */
  private static final int BYTES_PER_COPY = 128 << 10;

  /** Time over which the requests of clients are counted. */
  private static final long SAMPLE_NANOS = Duration.ofSeconds(2).toNanos();

  /** Clients with fewer requests in a second would hardly notice replication. */
  private static final int BUSY_REQUESTS = 10;

  /** With so many processors, replication needs half of them at most. */
  private static final int ENOUGH_PROCESSORS = 16;

  /** The most time by which a backlog counts as early or late. It also limits each pause. */
  private static final long MAX_LEAD_NANOS = Duration.ofSeconds(10).toNanos();

  /** Time after which a consumer that gets no changes is forgotten. */
  private static final long MEMORY_NANOS = Duration.ofMinutes(10).toNanos();

  private final LongSupplier clientRequests;
  private final InstantSource clock;
  private final LongSupplier nanoClock;
  private final int processorCount;
  private final Map<Recipient, Backlog> backlogs = new HashMap<>();
  private Sample sample;

  /** Time at which the rate allows the next throttled transfer, of any bucket. */
  private long nextNanos;

  record Recipient(BucketId bucket, String consumer) {}

  /**
   * @param newest time of the newest change whose replication has begun
   * @param dueNanos time at which it is due, at {@link #SPEED_UP} times the speed of its writers
   */
  private record Backlog(Instant newest, long dueNanos) {}

  /**
   * @param requests of all clients since the start
   */
  private record Sample(long nanos, long requests, boolean isBusy) {}

  /**
   * @param clientRequests counts the requests to this process, without those of replication
   */
  CatchUp(
      LongSupplier clientRequests,
      InstantSource clock,
      LongSupplier nanoClock,
      int processorCount) {
    this.clientRequests = clientRequests;
    this.clock = clock;
    this.nanoClock = nanoClock;
    this.processorCount = processorCount;
    nextNanos = nanoClock.getAsLong();
    sample = new Sample(nextNanos, 0, false);
  }

  /** Returns a consumer that gets the changes of a backlog later, and fewer of them at once. */
  Consumer throttle(Recipient recipient, Consumer consumer) {
    return processorCount < ENOUGH_PROCESSORS ? new Throttled(consumer, recipient) : consumer;
  }

  /** Notes that changes are about to be replicated. Returns the nanoseconds to wait before that. */
  synchronized long reserve(Recipient recipient, List<Change> changes) {
    long now = nanoClock.getAsLong();
    takeSample(now);
    var newest = changes.getLast().time();
    var minAge = backlogs.containsKey(recipient) ? END_AGE : MIN_AGE;
    if (newest.plus(minAge).isAfter(clock.instant())) {
      backlogs.remove(recipient);
      return 0;
    }
    var backlog = advance(backlogs.getOrDefault(recipient, new Backlog(newest, now)), newest, now);
    backlogs.put(recipient, backlog);
    if (!sample.isBusy || backlog.dueNanos - now <= 0) {
      return 0;
    }
    long wait = Math.clamp(nextNanos - now, 0, backlog.dueNanos - now);
    long copies = changes.stream().mapToLong(each -> 1 + each.length() / BYTES_PER_COPY).sum();
    long rate = (long) COPIES_PER_PROCESSOR * Math.max(1, processorCount - 1);
    nextNanos = now + wait + copies * 1_000_000_000L / rate;
    return wait;
  }

  private static Backlog advance(Backlog backlog, Instant newest, long now) {
    // Several threads and partitions mix the order of changes.
    if (!newest.isAfter(backlog.newest)) {
      return backlog;
    }
    long lead = Math.max(backlog.dueNanos - now, -MAX_LEAD_NANOS);
    long written = TimeUnit.NANOSECONDS.convert(Duration.between(backlog.newest, newest));
    // A long pause of the writers must not allow as long a delay of what they write afterwards.
    return new Backlog(newest, now + Math.min(lead + written / SPEED_UP, MAX_LEAD_NANOS));
  }

  private void takeSample(long now) {
    if (now - sample.nanos >= SAMPLE_NANOS) {
      long requests = clientRequests.getAsLong();
      double perSecond = (requests - sample.requests) * 1e9 / (now - sample.nanos);
      sample = new Sample(now, requests, perSecond > BUSY_REQUESTS);
      backlogs.values().removeIf(old -> now - old.dueNanos > MEMORY_NANOS);
    }
  }

  private synchronized boolean yields(Recipient recipient) {
    var backlog = backlogs.get(recipient);
    return sample.isBusy && backlog != null && backlog.dueNanos - nanoClock.getAsLong() > 0;
  }

  private synchronized void forget(Recipient recipient) {
    backlogs.remove(recipient);
  }

  private final class Throttled implements Consumer {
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
      TimeUnit.NANOSECONDS.sleep(reserve(recipient, changes));
      try {
        return consumer.receiveAll(changes);
      } catch (IOException failure) {
        if (!(failure instanceof ChangeRefusedException)) {
          // The time without the target need not be made up for.
          forget(recipient);
        }
        throw failure;
      }
    }

    @Override
    public void resync(List<Gap> gaps) throws IOException, InterruptedException {
      consumer.resync(gaps);
    }
  }
}
