package ninebark.gateway.events.feed;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.function.BooleanSupplier;
import ninebark.gateway.events.feed.Slots.Turn;
import ninebark.metadata.Change;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.storagenode.ClientId;
import ninebark.storagenode.FairSemaphore;
import ninebark.storagenode.failure.Backoff;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The delivery of one bucket's changes to one consumer, until the consumer has all of them.
 *
 * <p>Threads: one that starts it, one at a time that delivers, and any that ask for its state.
 */
final class Delivery {
  private static final Logger LOG = LoggerFactory.getLogger(Delivery.class);

  private static final int BATCH_COUNT = 200;

  /** More unread changes of a bucket are a backlog. */
  private static final int MAX_NEW_CHANGES = 500;

  /** Time after which a bucket lets others take their turn, and its rules are read again. */
  private static final long MAX_NANOS = Duration.ofSeconds(5).toNanos();

  private final Recipient recipient;
  private final Consumers consumers;
  private final Index index;
  private final InstantSource clock;
  private final DeliveryCounters counters;
  private final Slots slots;
  private final BooleanSupplier isBackgroundLeader;

  private volatile boolean isRunning;
  private volatile Optional<Instant> oldest = Optional.empty();
  private volatile Optional<String> failure = Optional.empty();
  private volatile long retryNanos = System.nanoTime();

  /** The feeds with changes that the consumer may lack, as they were a moment ago. */
  private volatile List<ChangeFeed> listedFeeds = List.of();

  /** By the partitions of the feeds. Used by the thread that delivers, like the next fields. */
  private final Map<Long, FeedProgress> progresses = new HashMap<>();

  private final Resync resync = new Resync();
  private int failuresInRow;

  Delivery(
      Recipient recipient,
      Consumers consumers,
      Index index,
      InstantSource clock,
      DeliveryCounters counters,
      Slots slots,
      BooleanSupplier isBackgroundLeader) {
    this.recipient = recipient;
    this.consumers = consumers;
    this.index = index;
    this.clock = clock;
    this.counters = counters;
    this.slots = slots;
    this.isBackgroundLeader = isBackgroundLeader;
  }

  boolean isRunning() {
    return isRunning;
  }

  /** Returns the time of the oldest change that the consumer lacks. */
  Optional<Instant> oldest() {
    return oldest;
  }

  /** Returns the reason why the consumer does not accept changes. */
  Optional<String> failure() {
    return failure;
  }

  /** Sets the feeds with changes that the consumer may lack, for the next turn. */
  void setFeeds(List<ChangeFeed> feeds) {
    listedFeeds = feeds;
  }

  /** Starts to send, unless the delivery is running or pauses after a failure. */
  void startIfDue(ExecutorService threads) {
    if (!isRunning && System.nanoTime() - retryNanos >= 0) {
      isRunning = true;
      threads.execute(() -> run(threads));
    }
  }

  private void run(ExecutorService threads) {
    try {
      deliver(threads);
      failuresInRow = 0;
      failure = Optional.empty();
      oldest = Optional.empty();
    } catch (SocketTimeoutException late) {
      // It is an InterruptedIOException, but no interrupt.
      report(late);
    } catch (InterruptedException | InterruptedIOException _) {
      // The server is stopping. Another process continues.
      Thread.currentThread().interrupt();
    } catch (IOException failed) {
      report(failed);
    } catch (RuntimeException bug) {
      LOG.error("{} to {}: internal error", counters.work(), recipient.name(), bug);
      fail("internal error, see the log");
    } finally {
      isRunning = false;
    }
  }

  private void report(IOException failed) {
    counters.failures().increment();
    if (failuresInRow == 0) {
      LOG.warn(
          "{} of bucket {} to {}: failed, and will be retried: {}",
          counters.work(),
          recipient.bucket(),
          recipient.name(),
          failed.toString());
    }
    fail(Failures.describe(failed));
  }

  /** Increases the pause with each failure; its random part spreads the retries. */
  private void fail(String reason) {
    // None is known if the bucket could not be compared, or a destination is no longer declared.
    noteWaiting();
    long most = SendingWindow.pauseNanos(failuresInRow);
    failuresInRow++;
    failure = Optional.of(reason);
    retryNanos = System.nanoTime() + Backoff.withJitter(Duration.ofNanos(most)).toNanos();
  }

  /** Lets the delay count from now, unless an older change is known. */
  private void noteWaiting() {
    oldest = oldest.or(() -> Optional.of(clock.instant()));
  }

  /** Sends all changes, and returns when there are no more. */
  private void deliver(ExecutorService threads) throws IOException, InterruptedException {
    noteWaiting();
    // One for all partitions. So changes of a key that a split has moved stay in order.
    var window = new SendingWindow(threads, listener(), System::nanoTime);
    try {
      boolean isDone = takeTurn(window, true);
      while (!isDone) {
        isDone = takeTurn(window, false);
      }
    } finally {
      window.close();
      oldest = window.oldest().or(() -> oldest);
      progresses.forEach(
          (partition, progress) -> progress.rewind(window.position(partition, progress.read())));
    }
  }

  /**
   * Works for some time in a slot, so that no bucket waits for ever.
   *
   * @return true if the delivery ends
   */
  private boolean takeTurn(SendingWindow window, boolean isFirst)
      throws IOException, InterruptedException {
    var slot = nextSlots();
    if (!slot.tryAcquire(1)) {
      // Accounts take turns, however many buckets each has.
      var owner = index.findBucket(recipient.bucket()).map(bucket -> bucket.owner().value());
      slot.acquire(new ClientId(owner.orElse(""), ""), 1);
    }
    try {
      var feeds = new ArrayList<>(prepareTurn());
      if (isFirst) {
        feeds.forEach(feed -> progressIn(feed).restart(recipient.positionIn(feed)));
      }
      // Only a new delivery goes back in the feeds.
      boolean needsNew = !isFirst && !resync.isRunning() && recipient.needsResync(feeds);
      if (feeds.isEmpty() || !isBackgroundLeader.getAsBoolean() || needsNew) {
        return true;
      }
      var consumer = findConsumer(feeds);
      if (resync.isRunning()) {
        runResyncStep(consumer);
      } else if (sendListed(feeds, consumer, window)) {
        return true;
      }
      // The changes in the window still take the memory that the slots limit.
      while (slot.hasWaiters() && window.isSending() && isBackgroundLeader.getAsBoolean()) {
        window.await(true);
        noteProgress(feeds, window);
      }
      return false;
    } finally {
      slot.release(1);
    }
  }

  /** Returns the slots of which the next turn needs one. */
  private FairSemaphore nextSlots() {
    return consumers
        .targetStore(recipient.name())
        .map(store -> slots.of(store, nextTurnOfReplication()))
        .orElseGet(() -> slots.of(recipient.name(), Turn.BACKLOG));
  }

  private Turn nextTurnOfReplication() {
    if (resync.isRunning()) {
      return Turn.RESYNC;
    }
    long unread = 0;
    for (var feed : listedFeeds) {
      unread += feed.last() - Math.max(recipient.positionIn(feed), progressIn(feed).read());
    }
    // The changes from an outage may be throttled, also if they are few.
    return failuresInRow == 0 && unread <= MAX_NEW_CHANGES ? Turn.NEW_CHANGES : Turn.BACKLOG;
  }

  /** Returns the feeds with the newest rules and partitions, and drops an outdated resync. */
  private List<ChangeFeed> prepareTurn() throws IOException {
    var listed = listedFeeds;
    boolean asksForResync = recipient.needsResync(listed);
    if (!asksForResync && !resync.isRunning()) {
      return listed;
    }
    var current = findFeeds();
    resync.dropIfOutdated(current);
    // The resync that the listed feeds ask for may have ended meanwhile.
    return asksForResync ? withCurrentState(listed, current) : listed;
  }

  private static List<ChangeFeed> withCurrentState(
      List<ChangeFeed> listed, List<ChangeFeed> current) {
    var byPartition = new HashMap<Long, ChangeFeed>();
    current.forEach(feed -> byPartition.put(feed.partition(), feed));
    return listed.stream().map(feed -> byPartition.getOrDefault(feed.partition(), feed)).toList();
  }

  /**
   * Returns the current feeds of the bucket that have this consumer, in the order of their keys.
   */
  private List<ChangeFeed> findFeeds() throws IOException {
    return index.query(new Query.FindFeeds(recipient.id())).stream()
        .filter(feed -> feed.positions().containsKey(recipient.name()))
        .toList();
  }

  private Consumer findConsumer(List<ChangeFeed> feeds) throws IOException {
    var newest = Collections.max(feeds, Comparator.comparingLong(feed -> feed.bucket().epoch()));
    return consumers.find(newest, recipient.name(), resync.steps());
  }

  private FeedProgress progressIn(ChangeFeed feed) {
    return progresses.computeIfAbsent(
        feed.partition(), _ -> new FeedProgress(index, recipient, feed));
  }

  /**
   * Sends the changes that these feeds had when they were listed, for some time. Later ones may be
   * subject to other rules.
   *
   * @return true if the consumer has all of them. The next delivery sends what has gathered until
   *     then, which costs less than single changes
   */
  private boolean sendListed(List<ChangeFeed> feeds, Consumer consumer, SendingWindow window)
      throws IOException, InterruptedException {
    long began = System.nanoTime();
    boolean isLast = false;
    while (!isLast && isBackgroundLeader.getAsBoolean() && System.nanoTime() - began < MAX_NANOS) {
      window.retry(consumer);
      isLast = sendNext(feeds, consumer, window);
      if (resync.isRunning()) {
        return false;
      }
      window.await(isLast);
      noteProgress(feeds, window);
      // No partition is always served first.
      Collections.rotate(feeds, 1);
    }
    return isLast && window.oldest().isEmpty();
  }

  private void noteProgress(List<ChangeFeed> feeds, SendingWindow window) throws IOException {
    if (window.hasAccepted() || window.refusal().isPresent()) {
      failure = window.refusal();
    }
    oldest = window.oldest();
    var recently = clock.instant().minusNanos(MAX_NANOS);
    if (window.hasAccepted() && oldest.map(recently::isBefore).orElse(true)) {
      // The outage is over, although the delivery of a busy bucket may never end.
      failuresInRow = 0;
    }
    for (var feed : feeds) {
      var progress = progressIn(feed);
      progress.noteReceived(window.position(feed.partition(), progress.read()));
    }
  }

  private SendingWindow.Listener listener() {
    return new SendingWindow.Listener() {
      @Override
      public void received(int count) {
        counters.sent().increment(count);
      }

      @Override
      public void leftOut(Change change, ChangeRefusedException reason) {
        counters.missed().increment();
        LOG.error(
            "{} to {}: the change of '{}' was not sent, because it was refused for an hour: {}",
            counters.work(),
            recipient.name(),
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
  private boolean sendNext(List<ChangeFeed> feeds, Consumer consumer, SendingWindow window)
      throws IOException, InterruptedException {
    boolean isLast = true;
    var gaps = new ArrayList<Consumer.Gap>();
    for (var feed : feeds) {
      if (!window.hasRoom()) {
        return false;
      }
      var progress = progressIn(feed);
      long read = progress.read();
      var changes =
          index.query(new Query.ListChanges(feed.partition(), recipient.id(), read, BATCH_COUNT));
      isLast &= changes.size() < BATCH_COUNT || changes.getLast().sequence() >= feed.last();
      long next = changes.isEmpty() ? feed.removed() + 1 : changes.getFirst().sequence();
      if (next > read + 1) {
        if (read == ChangeFeed.NOTHING || next > resync.lastCovered(feed) + 1) {
          gaps.add(new Consumer.Gap(feed.partition(), read + 1, next));
          continue;
        }
        counters.missed().increment((double) (next - 1 - read));
        progress.noteRead(next - 1);
      }
      for (var change : changes) {
        if (change.sequence() > feed.last()) {
          break;
        }
        if (feed.has(change.key())) {
          window.send(consumer, feed.partition(), change);
        }
        progress.noteRead(change.sequence());
      }
    }
    if (!gaps.isEmpty()) {
      window.finish();
      reportGaps(gaps, consumer);
    }
    return isLast && gaps.isEmpty();
  }

  /** Reports gaps to the consumer. A replication target catches up in the steps of a resync. */
  private void reportGaps(List<Consumer.Gap> gaps, Consumer consumer)
      throws IOException, InterruptedException {
    if (consumers.targetStore(recipient.name()).isPresent()) {
      resync.begin(gaps, findFeeds());
    } else {
      consumer.resync(gaps);
      skip(gaps);
    }
  }

  /** Runs one step of the resync. */
  private void runResyncStep(Consumer consumer) throws IOException, InterruptedException {
    noteWaiting();
    boolean isLast = resync.runStep(consumer);
    failuresInRow = 0;
    failure = Optional.empty();
    if (isLast) {
      // After any other step, the next turn looks for new rules.
      resync.dropIfOutdated(findFeeds());
      if (resync.isRunning()) {
        finishResync();
      }
    }
  }

  private void finishResync() throws IOException {
    var start = resync.start();
    skip(start.gaps());
    // Skipping has changed positions, and partitions may have been split meanwhile.
    var feeds = findFeeds();
    resync.cover(feeds);
    boolean hasExisting = recipient.needsResync(start.feeds());
    for (var feed : feeds) {
      var progress = progressIn(feed);
      if (hasExisting && recipient.positionIn(feed) == ChangeFeed.NOTHING) {
        progress.restart(Math.min(feed.removed(), resync.lastCovered(feed)));
        progress.save(true);
      }
    }
    resync.end();
  }

  /** Goes on after gaps of which the consumer has learned. */
  private void skip(List<Consumer.Gap> gaps) throws IOException {
    for (var gap : gaps) {
      progresses.get(gap.partition()).skip(gap);
      if (gap.first() > 0) {
        counters.missed().increment((double) (gap.next() - gap.first()));
        LOG.error(
            "{} of bucket {} to {}: {} changes were not sent, because it failed for too long",
            counters.work(),
            recipient.bucket(),
            recipient.name(),
            gap.next() - gap.first());
      }
    }
  }
}
