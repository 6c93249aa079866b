package ninebark.gateway.s3.feed;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Change;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.ChangePosition;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the changes that {@link ChangeFeeds} finds to the consumers of one kind: each at least
 * once, and those of one key in their order. A consumer that fails delays only itself.
 *
 * <p>Threads: one for each bucket and consumer with new changes.
 */
public final class ChangeSender implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ChangeSender.class);

  private static final int BATCH_COUNT = 200;

  /**
   * Minimum time between two saved positions, each of which costs a commit. After a crash, what was
   * sent since then is sent again.
   */
  private static final long SAVE_NANOS = Duration.ofSeconds(2).toNanos();

  /** More unread changes of a bucket are a backlog. */
  private static final int MAX_NEW_CHANGES = 500;

  /** Time after which a bucket lets others take their turn, and its rules are read again. */
  private static final long MAX_NANOS = Duration.ofSeconds(5).toNanos();

  /** Time of one step of a comparison. Each waits for its last copies, and begins new listings. */
  private static final Duration STEP_TIME = Duration.ofSeconds(30);

  private final String work;
  private final Consumers consumers;
  private final Index index;
  private final InstantSource clock;
  private final Counter sent;
  private final Counter failures;
  private final Counter missed;
  private final ExecutorService deliveries = Executors.newVirtualThreadPerTaskExecutor();
  private final Map<Recipient, Delivery> running = new ConcurrentHashMap<>();
  private final Map<Slots, Semaphore> slots = new ConcurrentHashMap<>();
  private volatile long waiting;

  /** Written before the first changes are sent. */
  private BooleanSupplier isBackgroundLeader = () -> false;

  /** The kinds of turns. Each has slots of its own, so that short turns wait for no long ones. */
  private enum Turn {
    NEW_CHANGES(32),
    BACKLOG(8),
    COMPARISON(8);

    /** Maximum buckets with such a turn for one receiver, which limits the memory. */
    final int slotCount;

    Turn(int slotCount) {
      this.slotCount = slotCount;
    }
  }

  /**
   * @param receiver a destination of notifications, or another store with all of its buckets
   */
  private record Slots(String receiver, Turn turn) {}

  /** A consumer of a bucket. */
  private record Recipient(BucketId id, String bucket, String name) {}

  /**
   * A consumer that does not accept the changes of a bucket.
   *
   * @param since time of the oldest change that it has not accepted
   */
  public record Failure(String bucket, String consumer, Instant since, String reason) {}

  /**
   * A comparison of a bucket with its copy that is not finished.
   *
   * @param before the feeds before its first step
   */
  private record Comparison(Bucket bucket, List<Consumer.Gap> gaps, List<ChangeFeed> before) {}

  /** State of a consumer that has not received all changes. */
  private static final class Delivery {
    private volatile boolean isRunning;
    private volatile Optional<Instant> oldest = Optional.empty();
    private volatile Optional<String> failure = Optional.empty();
    private volatile long retryNanos = System.nanoTime();

    /** The feeds with changes that the consumer may lack, as they were a moment ago. */
    private volatile List<ChangeFeed> feeds = List.of();

    /** By the partitions of the feeds. Used by the thread that delivers. */
    private final Map<Long, Progress> progress = new HashMap<>();

    private final ComparisonSteps steps = new ComparisonSteps(STEP_TIME);
    private Optional<Comparison> comparison = Optional.empty();
    private int failures;

    boolean isDue() {
      return !isRunning && System.nanoTime() - retryNanos >= 0;
    }

    Progress of(ChangeFeed feed, String consumer) {
      return progress.computeIfAbsent(
          feed.partition(), _ -> new Progress(feed.positions().get(consumer)));
    }

    Turn nextTurn(String consumer) {
      if (comparison.isPresent()) {
        return Turn.COMPARISON;
      }
      long unread = 0;
      for (var feed : feeds) {
        unread += feed.last() - Math.max(feed.positions().get(consumer), of(feed, consumer).read);
      }
      // The changes from an outage may be throttled, also if they are few.
      return failures == 0 && unread <= MAX_NEW_CHANGES ? Turn.NEW_CHANGES : Turn.BACKLOG;
    }

    void succeed() {
      failures = 0;
      failure = Optional.empty();
      oldest = Optional.empty();
    }

    /** Increases the pause with each failure; its random part spreads the retries. */
    void fail(String reason, Instant now) {
      // None is known if the bucket could not be compared, or a destination is no longer declared.
      oldest = oldest.or(() -> Optional.of(now));
      long most = SendingWindow.pauseNanos(failures);
      failures++;
      failure = Optional.of(reason);
      retryNanos = System.nanoTime() + most / 2 + ThreadLocalRandom.current().nextLong(most / 2);
    }
  }

  /** The last change that a consumer has received from one feed. */
  private static final class Progress {
    /** Newer than the one in the list of feeds. */
    private long position;

    /** Number of the last change that was read. */
    private long read;

    /** The newest change before the last comparison began. Up to it, a gap needs no other one. */
    private long compared;

    private long saved;
    private long savedNanos = System.nanoTime();

    Progress(long position) {
      this.position = position;
      read = position;
      saved = position;
    }

    /** Returns true if the last comparison has covered all unread changes before this one. */
    boolean isComparedBefore(long next) {
      return read != ChangeFeed.NOTHING && next <= compared + 1;
    }

    /** Ends a delivery. The changes that were read but not received must be read again. */
    void rewind(long received) {
      position = received;
      read = received;
    }

    /** Begins another delivery, after the position in the list of feeds or a newer one. */
    void restart(long listed) {
      position = listed == ChangeFeed.NOTHING ? listed : Math.max(position, listed);
      read = position;
      saved = listed;
    }
  }

  /**
   * @param work the kind of work, which metrics and the log name: {@code notifications}
   */
  public ChangeSender(
      String work, Consumers consumers, Index index, InstantSource clock, MeterRegistry meters) {
    this.work = work;
    this.consumers = consumers;
    this.index = index;
    this.clock = clock;
    var name = "ninebark." + work;
    sent =
        Counter.builder(name + ".sent")
            .description("Changes that their receivers have accepted")
            .register(meters);
    failures =
        Counter.builder(name + ".failures")
            .description("Failed attempts to send changes; they are repeated")
            .register(meters);
    missed =
        Counter.builder(name + ".missed")
            .description("Changes that were not sent, because a receiver failed for too long")
            .register(meters);
    Gauge.builder(name + ".waiting", this, sender -> sender.waiting)
        .description("Changes that the slowest receiver of each bucket does not have")
        .register(meters);
    Gauge.builder(name + ".delay.seconds", this, ChangeSender::delaySeconds)
        .description("Age of the oldest change that a receiver does not have")
        .register(meters);
  }

  void setLeader(BooleanSupplier leads) {
    isBackgroundLeader = leads;
  }

  void countFailure() {
    failures.increment();
  }

  private double delaySeconds() {
    var now = clock.instant();
    return running.values().stream()
        .flatMap(delivery -> delivery.oldest.stream())
        .mapToDouble(since -> Math.max(0, Duration.between(since, now).toMillis()) / 1000.0)
        .max()
        .orElse(0);
  }

  /** Returns the consumers that fail, if this process sends the changes. */
  public List<Failure> failures() {
    return running.entrySet().stream()
        .flatMap(
            entry ->
                entry.getValue().failure.stream()
                    .map(
                        reason ->
                            new Failure(
                                entry.getKey().bucket(),
                                entry.getKey().name(),
                                entry.getValue().oldest.orElseGet(clock::instant),
                                reason)))
        .sorted(Comparator.comparing(Failure::since))
        .toList();
  }

  /** Forgets what it knows of the consumers, because another process sends the changes. */
  void pause() {
    waiting = 0;
    running.values().removeIf(delivery -> !delivery.isRunning);
  }

  /** Starts to send the changes that consumers have not received. */
  void send(List<ChangeFeed> feeds) {
    long behind = 0;
    var late = new LinkedHashMap<Recipient, List<ChangeFeed>>();
    for (var feed : feeds) {
      long slowest = feed.last();
      for (var position : feed.positions().entrySet()) {
        if (position.getValue() < feed.last() && consumers.include(position.getKey())) {
          slowest = Math.min(slowest, position.getValue());
          var recipient =
              new Recipient(feed.bucket().id(), feed.bucket().name().value(), position.getKey());
          late.computeIfAbsent(recipient, _ -> new ArrayList<>()).add(feed);
        }
      }
      behind += feed.last() - slowest;
    }
    waiting = behind;
    running.forEach(
        (recipient, delivery) -> {
          if (!late.containsKey(recipient)) {
            // It has everything, or is no longer a consumer.
            delivery.feeds = List.of();
          }
        });
    late.forEach(this::start);
    running
        .entrySet()
        .removeIf(entry -> !entry.getValue().isRunning && !late.containsKey(entry.getKey()));
  }

  /** Starts to send the changes of a bucket to a consumer, unless that is running already. */
  private void start(Recipient recipient, List<ChangeFeed> feeds) {
    var delivery = running.computeIfAbsent(recipient, _ -> new Delivery());
    delivery.feeds = feeds;
    if (!delivery.isDue()) {
      return;
    }
    delivery.isRunning = true;
    var name = recipient.name();
    deliveries.execute(
        () -> {
          try {
            deliver(name, delivery);
            delivery.succeed();
          } catch (InterruptedException | InterruptedIOException _) {
            // The server is stopping. Another process continues.
            Thread.currentThread().interrupt();
          } catch (IOException failure) {
            failures.increment();
            if (delivery.failures == 0) {
              LOG.warn(
                  "{} of bucket {} to {}: failed, and will be repeated: {}",
                  work,
                  recipient.bucket(),
                  name,
                  failure.toString());
            }
            delivery.fail(reason(failure), clock.instant());
          } catch (RuntimeException bug) {
            LOG.error("{} to {}: internal error", work, name, bug);
            delivery.fail("internal error, see the log", clock.instant());
          } finally {
            delivery.isRunning = false;
          }
        });
  }

  private static String reason(IOException failure) {
    return Optional.ofNullable(failure.getMessage())
        .orElseGet(
            () -> failure instanceof ConnectException ? "connection refused" : failure.toString());
  }

  /** Returns the slots of which the next turn of a delivery needs one. */
  private Semaphore slotsFor(String name, Delivery delivery) {
    var key =
        consumers
            .storeOfCopy(name)
            .map(store -> new Slots(store, delivery.nextTurn(name)))
            .orElseGet(() -> new Slots(name, Turn.BACKLOG));
    return slots.computeIfAbsent(key, _ -> new Semaphore(key.turn().slotCount, true));
  }

  /**
   * Sends all changes of a bucket to a consumer, and returns when there are no more. Takes a slot
   * for each turn, so that no bucket waits for ever.
   */
  private void deliver(String name, Delivery delivery) throws IOException, InterruptedException {
    delivery.oldest = delivery.oldest.or(() -> Optional.of(clock.instant()));
    // One for all partitions. So changes of a key that a split has moved stay in order.
    var window = new SendingWindow(deliveries, listener(name), System::nanoTime);
    try {
      for (boolean isFirst = true, isDone = false; !isDone; isFirst = false) {
        var slot = slotsFor(name, delivery);
        slot.acquire();
        try {
          // The newest rules and partitions.
          var feeds = new ArrayList<>(confirm(delivery.feeds, name));
          if (isFirst) {
            feeds.forEach(feed -> delivery.of(feed, name).restart(feed.positions().get(name)));
          }
          dropOutdatedComparison(name, delivery);
          isDone =
              feeds.isEmpty()
                  || !isBackgroundLeader.getAsBoolean()
                  || (!isFirst && delivery.comparison.isEmpty() && mustBeginAgain(feeds, name))
                  || takeTurn(feeds, name, delivery, window);
          while (!isDone
              && slot.hasQueuedThreads()
              && window.isSending()
              && isBackgroundLeader.getAsBoolean()) {
            window.await(true);
            noteProgress(feeds, name, delivery, window);
          }
        } finally {
          slot.release();
        }
      }
    } finally {
      window.close();
      delivery.oldest = window.oldest().or(() -> delivery.oldest);
      delivery.progress.forEach(
          (partition, progress) -> progress.rewind(window.position(partition, progress.read)));
    }
  }

  /** Gives up a comparison if rules were set since it began, as by a new request. */
  private void dropOutdatedComparison(String name, Delivery delivery) throws IOException {
    if (delivery.comparison.isPresent()) {
      var comparison = delivery.comparison.get();
      if (epoch(findFeeds(comparison.bucket(), name)) != epoch(comparison.before())) {
        delivery.comparison = Optional.empty();
      }
    }
  }

  /** Returns the epoch of the bucket when the consumers of its first feed were set. */
  private static long epoch(List<ChangeFeed> feeds) {
    return feeds.isEmpty() ? 0 : feeds.getFirst().bucket().epoch();
  }

  /** Reads feeds again that ask for a comparison, which may have ended since they were listed. */
  private List<ChangeFeed> confirm(List<ChangeFeed> listed, String name) throws IOException {
    if (!mustBeginAgain(listed, name)) {
      return listed;
    }
    var now = new HashMap<Long, ChangeFeed>();
    findFeeds(listed.getFirst().bucket(), name).forEach(feed -> now.put(feed.partition(), feed));
    return listed.stream().map(feed -> now.getOrDefault(feed.partition(), feed)).toList();
  }

  /** Returns the current feeds of a bucket that have this consumer, in the order of their keys. */
  private List<ChangeFeed> findFeeds(Bucket bucket, String name) throws IOException {
    return index.query(new Query.FindFeeds(bucket.id())).stream()
        .filter(feed -> feed.positions().containsKey(name))
        .toList();
  }

  /** Returns true if the consumer shall get everything that exists, which a new delivery does. */
  private static boolean mustBeginAgain(List<ChangeFeed> feeds, String name) {
    return feeds.stream().anyMatch(feed -> feed.positions().get(name) == ChangeFeed.NOTHING);
  }

  /**
   * Sends the changes that these feeds had when they were listed, for some time. Later ones may be
   * subject to other rules.
   *
   * @return true if the consumer has all of them. The next delivery sends what has gathered until
   *     then, which costs less than single changes
   */
  private boolean takeTurn(
      List<ChangeFeed> feeds, String name, Delivery delivery, SendingWindow window)
      throws IOException, InterruptedException {
    var newest = Collections.max(feeds, Comparator.comparingLong(feed -> feed.bucket().epoch()));
    var consumer = consumers.find(newest, name, delivery.steps);
    if (delivery.comparison.isPresent()) {
      compare(delivery.comparison.get(), name, consumer, delivery);
      return false;
    }
    long began = System.nanoTime();
    boolean isLast = false;
    while (!isLast && isBackgroundLeader.getAsBoolean() && System.nanoTime() - began < MAX_NANOS) {
      window.retry(consumer);
      isLast = sendNext(feeds, name, consumer, delivery, window);
      if (delivery.comparison.isPresent()) {
        return false;
      }
      window.await(isLast);
      noteProgress(feeds, name, delivery, window);
      // No partition is always served first.
      Collections.rotate(feeds, 1);
    }
    return isLast && window.oldest().isEmpty();
  }

  private void noteProgress(
      List<ChangeFeed> feeds, String name, Delivery delivery, SendingWindow window)
      throws IOException {
    if (window.hasAccepted() || window.refusal().isPresent()) {
      delivery.failure = window.refusal();
    }
    delivery.oldest = window.oldest();
    var recently = clock.instant().minusNanos(MAX_NANOS);
    if (window.hasAccepted() && delivery.oldest.map(recently::isBefore).orElse(true)) {
      // The outage is over, although the delivery of a busy bucket may never end.
      delivery.failures = 0;
    }
    for (var feed : feeds) {
      var progress = delivery.of(feed, name);
      progress.position = window.position(feed.partition(), progress.read);
      saveSometimes(feed, name, progress);
    }
  }

  private SendingWindow.Listener listener(String consumer) {
    return new SendingWindow.Listener() {
      @Override
      public void received(int count) {
        sent.increment(count);
      }

      @Override
      public void leftOut(Change change, RefusedException reason) {
        missed.increment();
        LOG.error(
            "{} to {}: the change of '{}' was not sent, because it was refused for an hour: {}",
            work,
            consumer,
            change.key().value(),
            reason.getMessage());
      }
    };
  }

  /**
   * Reads the next changes of each feed, and starts to send them.
   *
   * @return true if there were no more
   */
  private boolean sendNext(
      List<ChangeFeed> feeds,
      String name,
      Consumer consumer,
      Delivery delivery,
      SendingWindow window)
      throws IOException, InterruptedException {
    boolean isLast = true;
    var gaps = new ArrayList<Consumer.Gap>();
    for (var feed : feeds) {
      if (!window.hasRoom()) {
        return false;
      }
      var progress = delivery.of(feed, name);
      var changes =
          index.query(
              new Query.ListChanges(
                  feed.partition(), feed.bucket().id(), progress.read, BATCH_COUNT));
      isLast &= changes.size() < BATCH_COUNT || changes.getLast().sequence() >= feed.last();
      long next = changes.isEmpty() ? feed.removed() + 1 : changes.getFirst().sequence();
      if (next > progress.read + 1) {
        if (!progress.isComparedBefore(next)) {
          gaps.add(new Consumer.Gap(feed.partition(), progress.read + 1, next));
          continue;
        }
        missed.increment((double) (next - 1 - progress.read));
        progress.read = next - 1;
      }
      for (var change : changes) {
        if (change.sequence() > feed.last()) {
          break;
        }
        if (feed.has(change.key())) {
          window.send(consumer, feed.partition(), change);
        }
        progress.read = change.sequence();
      }
    }
    if (!gaps.isEmpty()) {
      window.finish();
      var bucket = feeds.getFirst().bucket();
      if (consumers.storeOfCopy(name).isPresent()) {
        delivery.steps.reset();
        delivery.comparison = Optional.of(new Comparison(bucket, gaps, findFeeds(bucket, name)));
      } else {
        consumer.miss(gaps);
        skip(bucket, name, gaps, delivery);
      }
    }
    return isLast && gaps.isEmpty();
  }

  /** Saves the position, unless that was done a moment ago. */
  private void saveSometimes(ChangeFeed feed, String name, Progress progress) throws IOException {
    if (progress.position > progress.saved
        && System.nanoTime() - progress.savedNanos > SAVE_NANOS) {
      save(feed.partition(), feed.bucket(), name, progress, false);
    }
  }

  private void save(
      long partition, Bucket bucket, String name, Progress progress, boolean hasExisting)
      throws IOException {
    progress.saved = progress.position;
    progress.savedNanos = System.nanoTime();
    var _ =
        index.submit(
            new Command.SaveReceived(
                partition, bucket.id(), Map.of(name, progress.position), hasExisting));
  }

  /**
   * Runs one step of a comparison. A finished one covers the earlier changes of all feeds, apart
   * from deletions. So those that are still kept are sent, and the others are no new gap.
   */
  private void compare(Comparison comparison, String name, Consumer consumer, Delivery delivery)
      throws IOException, InterruptedException {
    delivery.oldest = delivery.oldest.or(() -> Optional.of(clock.instant()));
    boolean isFinished = delivery.steps.runNext(consumer, comparison.gaps());
    delivery.failures = 0;
    delivery.failure = Optional.empty();
    dropOutdatedComparison(name, delivery);
    if (!isFinished || delivery.comparison.isEmpty()) {
      return;
    }
    var bucket = comparison.bucket();
    var before = comparison.before();
    skip(bucket, name, comparison.gaps(), delivery);
    // Partitions may have been split meanwhile.
    var feeds = findFeeds(bucket, name);
    var compared = ChangePosition.end(before).in(feeds);
    for (var feed : feeds) {
      var progress = delivery.of(feed, name);
      progress.compared = compared.of(feed);
      if (mustBeginAgain(before, name) && feed.positions().get(name) == ChangeFeed.NOTHING) {
        progress.restart(Math.min(feed.removed(), progress.compared));
        save(feed.partition(), bucket, name, progress, true);
      }
    }
    delivery.comparison = Optional.empty();
  }

  /** Goes on after gaps of which the consumer has learned. */
  private void skip(Bucket bucket, String name, List<Consumer.Gap> gaps, Delivery delivery)
      throws IOException {
    for (var gap : gaps) {
      var progress = delivery.progress.get(gap.partition());
      progress.read = gap.next() - 1;
      progress.position = progress.read;
      save(gap.partition(), bucket, name, progress, gap.first() == 0);
      if (gap.first() > 0) {
        missed.increment((double) (gap.next() - gap.first()));
        LOG.error(
            "{} of bucket {} to {}: {} changes were not sent, because it failed for too long",
            work,
            bucket.name(),
            name,
            gap.next() - gap.first());
      }
    }
  }

  @Override
  public void close() {
    var _ = deliveries.shutdownNow();
    deliveries.close();
    consumers.close();
  }
}
