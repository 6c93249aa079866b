package ninebark.gateway.events.feed;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.function.LongSupplier;
import ninebark.metadata.Change;
import ninebark.metadata.ObjectKey;
import ninebark.storagenode.failure.Backoff;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The changes of one bucket that are being sent to one consumer. Those of one key follow each
 * other; one that is slow or refused does not delay other keys. Threads: one that adds changes, and
 * a few that send them.
 */
final class SendingWindow implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SendingWindow.class);

  /** Maximum changes in memory. */
  private static final int MAX_CHANGES = 2_000;

  private static final long MAX_WAIT_MILLIS = 250;

  /** A consumer that refuses more different changes than this in a row accepts none at all. */
  private static final int MAX_REFUSED = 100;

  private static final Duration MIN_RETRY = Duration.ofMillis(500);
  private static final Duration MAX_RETRY = Duration.ofMinutes(1);

  /**
   * A change that was refused for so long while others were accepted is left out. Otherwise, all
   * that follow it would be sent again after a restart, and be kept for ever.
   */
  private static final Duration MAX_REFUSAL = Duration.ofHours(1);

  private final ExecutorService threads;
  private final Listener listener;
  private final LongSupplier nanoClock;

  /**
   * Times of the changes that have not been received, by the partitions of their feeds and their
   * numbers. Guarded by this.
   */
  private final Map<Long, TreeMap<Long, Instant>> unfinished = new HashMap<>();

  /** Number of these changes. Guarded by this. */
  private int count;

  private final Lane grouped = new Lane();
  private final Lane single = new Lane();

  /** Further changes of each key that is being sent or ready. Guarded by this. */
  private final Map<ObjectKey, Queue<Sending>> busy = new HashMap<>();

  /** The changes that the consumer has refused, by their keys. Guarded by this. */
  private final Map<ObjectKey, Refusal> refused = new LinkedHashMap<>();

  /** Time at which the consumer last accepted a change. Guarded by this. */
  private Optional<Long> acceptedNanos = Optional.empty();

  /** Changes that it has refused for the first time since then. Guarded by this. */
  private int refusedInRow;

  private Optional<IOException> failure = Optional.empty();
  private boolean isClosed;

  /** Learns of the changes that are done. */
  interface Listener {
    /** The consumer has received so many changes that it did not ignore. */
    void received(int count);

    /** The consumer refused a change for too long. */
    default void leftOut(Change change, ChangeRefusedException reason) {}
  }

  /**
   * @param isAlone true if it must not be sent together with others, because one of them is refused
   */
  private record Sending(Consumer consumer, long partition, Change change, boolean isAlone) {
    boolean isGrouped() {
      return !isAlone && consumer.batchCount(change) > 1;
    }

    @SuppressWarnings("ReferenceEquality") // To compare the rules of consumers would take long.
    boolean hasConsumerOf(Sending other) {
      return consumer == other.consumer;
    }
  }

  /** A refused change. Guarded by the window. */
  private static final class Refusal {
    final Sending sending;
    final long sinceNanos;
    ChangeRefusedException reason;
    int attempts;

    /** Time of the next attempt; empty while it is being sent. */
    Optional<Long> retryNanos = Optional.empty();

    Refusal(Sending sending, long sinceNanos, ChangeRefusedException reason) {
      this.sending = sending;
      this.sinceNanos = sinceNanos;
      this.reason = reason;
    }
  }

  /** Changes that are sent in groups, or those that are not. Guarded by the window. */
  private static final class Lane {
    /** The first change of each key that no thread sends yet. */
    final Queue<Sending> ready = new ArrayDeque<>();

    /** Number of threads that send. */
    int running;
  }

  SendingWindow(ExecutorService threads, Listener listener, LongSupplier nanoClock) {
    this.threads = threads;
    this.listener = listener;
    this.nanoClock = nanoClock;
  }

  synchronized boolean hasRoom() {
    return count < MAX_CHANGES;
  }

  /**
   * Starts to send a change, after those of the same key.
   *
   * @param partition number of the partition with its feed
   */
  synchronized void send(Consumer consumer, long partition, Change change) {
    unfinished
        .computeIfAbsent(partition, _ -> new TreeMap<>())
        .put(change.sequence(), change.time());
    count++;
    var sending = new Sending(consumer, partition, change, false);
    var queue = Optional.ofNullable(busy.get(change.key()));
    if (queue.isPresent()) {
      queue.get().add(sending);
    } else {
      busy.put(change.key(), new ArrayDeque<>(1));
      var lane = add(sending);
      // Others may follow at once. To send each group alone would cost more than its changes.
      if (lane == single || lane.ready.size() % consumer.batchCount(change) == 0) {
        startThread(lane);
      }
    }
  }

  private Lane add(Sending sending) {
    var lane = sending.isGrouped() ? grouped : single;
    lane.ready.add(sending);
    return lane;
  }

  /** Starts another thread if there is something to send for it. */
  private synchronized void startThread(Lane lane) {
    if (!lane.ready.isEmpty() && !isStopped() && lane.running < maxThreads(lane)) {
      threads.execute(() -> sendAll(lane));
      lane.running++;
    }
  }

  /** Returns the limit of the consumer that gets the next change. */
  private int maxThreads(Lane lane) {
    var consumer = lane.ready.element().consumer();
    return lane == grouped ? consumer.groupCount() : consumer.parallelCount();
  }

  /** Sends changes until there are no more or the consumer fails. */
  private void sendAll(Lane lane) {
    try {
      for (var next = next(lane); !next.isEmpty(); next = next(lane)) {
        if (lane == single) {
          new Series(next.getFirst()).send();
        } else {
          sendGroup(next);
        }
      }
    } catch (IOException unsent) {
      fail(unsent);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      fail(new InterruptedIOException("the server is stopping"));
    } catch (RuntimeException unexpected) {
      LOG.error("internal error", unexpected);
      fail(new IOException("internal error, see the log", unexpected));
    } finally {
      end(lane);
    }
  }

  private void sendGroup(List<Sending> group) throws IOException, InterruptedException {
    var changes = group.stream().map(Sending::change).toList();
    try {
      accepted(group, group.getFirst().consumer().receiveAll(changes));
    } catch (ChangeRefusedException reason) {
      refuse(group, reason);
    }
  }

  /** Single changes that one consumer takes one after another. */
  private final class Series implements Consumer.Series {
    /** The change that is being sent. */
    private volatile Sending current;

    Series(Sending first) {
      current = first;
    }

    void send() throws IOException, InterruptedException {
      try {
        current.consumer().receiveEach(current.change(), this);
      } catch (ChangeRefusedException reason) {
        refuse(List.of(current), reason);
      }
    }

    @Override
    public Optional<Change> next(boolean wasReceived) {
      synchronized (SendingWindow.this) {
        accepted(List.of(current), wasReceived ? 1 : 0);
        if (!needsThread(single) || !single.ready.element().hasConsumerOf(current)) {
          return Optional.empty();
        }
        current = single.ready.remove();
        return Optional.of(current.change());
      }
    }
  }

  /** Returns false if a running thread of this lane should end. */
  private boolean needsThread(Lane lane) {
    return !isStopped() && !lane.ready.isEmpty() && lane.running <= maxThreads(lane);
  }

  /** Returns changes of different keys for one consumer; none if this thread is not needed. */
  private synchronized List<Sending> next(Lane lane) {
    var batch = new ArrayList<Sending>();
    if (!needsThread(lane)) {
      return batch;
    }
    var first = lane.ready.remove();
    batch.add(first);
    int most = lane == grouped ? first.consumer().batchCount(first.change()) : 1;
    var others = lane.ready.iterator();
    while (batch.size() < most && others.hasNext()) {
      var other = others.next();
      if (other.hasConsumerOf(first)) {
        batch.add(other);
        others.remove();
      }
    }
    return batch;
  }

  private synchronized void end(Lane lane) {
    lane.running--;
    notifyAll();
    // Something may have become ready after this thread had found nothing.
    startThread(lane);
  }

  /**
   * @param receivedCount those that concerned the consumer; the others do not show that it works
   */
  private synchronized void accepted(List<Sending> sent, int receivedCount) {
    listener.received(receivedCount);
    if (receivedCount > 0) {
      acceptedNanos = Optional.of(nanoClock.getAsLong());
      refusedInRow = 0;
    }
    finished(sent);
  }

  private synchronized void refuse(List<Sending> sent, ChangeRefusedException reason) {
    if (sent.size() > 1) {
      // One by one, to find out which it is.
      for (var each : sent) {
        add(new Sending(each.consumer(), each.partition(), each.change(), true));
        startThread(single);
      }
      return;
    }
    var change = sent.getFirst().change();
    long now = nanoClock.getAsLong();
    var refusal =
        refused.computeIfAbsent(change.key(), _ -> new Refusal(sent.getFirst(), now, reason));
    long since = refusal.sinceNanos;
    if (now - since > MAX_REFUSAL.toNanos()
        && acceptedNanos.filter(accepted -> accepted - since > 0).isPresent()) {
      listener.leftOut(change, reason);
      finished(sent);
      return;
    }
    refusal.reason = reason;
    refusal.retryNanos =
        Optional.of(
            now + Backoff.withJitter(Duration.ofNanos(pauseNanos(refusal.attempts))).toNanos());
    refusal.attempts++;
    if (refusal.attempts == 1 && ++refusedInRow > MAX_REFUSED) {
      fail(reason);
    }
  }

  /**
   * Sends refused changes again if it is time.
   *
   * @param consumer has the newest rules
   */
  synchronized void retry(Consumer consumer) {
    long now = nanoClock.getAsLong();
    for (var refusal : refused.values()) {
      if (refusal.retryNanos.filter(due -> now - due >= 0).isPresent()) {
        refusal.retryNanos = Optional.empty();
        var last = refusal.sending;
        add(new Sending(consumer, last.partition(), last.change(), true));
        startThread(single);
      }
    }
  }

  /** Returns the pause before the next attempt, which increases with each failure. */
  static long pauseNanos(int failures) {
    return Math.min(MAX_RETRY.toNanos(), MIN_RETRY.toNanos() << Math.min(failures, 16));
  }

  /** Returns true if the consumer has accepted a change. */
  synchronized boolean hasAccepted() {
    return acceptedNanos.isPresent();
  }

  /** Returns why the change that was refused first is refused; empty if none is. */
  synchronized Optional<String> refusal() {
    return refused.values().stream()
        .findFirst()
        .map(first ->
            "%s of '%s': %s%s"
                .formatted(
                    refused.size() == 1 ? "the event" : refused.size() + " events, such as that",
                    first.sending.change().key().value(),
                    first.reason.getMessage(),
                    hasAccepted() ? ", others are accepted" : ""));
  }

  private synchronized void finished(List<Sending> sent) {
    boolean hadRoom = hasRoom();
    for (var each : sent) {
      var change = each.change();
      unfinished.get(each.partition()).remove(change.sequence());
      count--;
      refused.remove(change.key());
      var next = busy.get(change.key()).poll();
      if (next == null) {
        busy.remove(change.key());
      } else {
        var lane = add(next);
        if (lane.running == 0) {
          startThread(lane);
        }
      }
    }
    // To wake the thread that adds changes for each one would cost more than most of them.
    if (count == 0 || !hadRoom) {
      notifyAll();
    }
  }

  private synchronized void fail(IOException unsent) {
    failure = failure.or(() -> Optional.of(unsent));
    notifyAll();
  }

  private synchronized boolean isStopped() {
    return isClosed || failure.isPresent();
  }

  /**
   * Waits a moment until something was sent.
   *
   * @param isRest true if no other changes wait to be added, so that it may wait for all of these
   * @throws IOException if a change could not be sent
   */
  synchronized void await(boolean isRest) throws IOException, InterruptedException {
    startThread(grouped);
    // The consumer may take more changes at once than a moment ago.
    startThread(single);
    long end = System.nanoTime() + MAX_WAIT_MILLIS * 1_000_000;
    while (!isStopped() && (isRest ? count > 0 : !hasRoom()) && System.nanoTime() < end) {
      wait(MAX_WAIT_MILLIS);
    }
    throwFailure();
  }

  /** Waits until all changes were sent, apart from those that are refused. */
  synchronized void finish() throws IOException, InterruptedException {
    startThread(grouped);
    while (isSending() && !isStopped()) {
      wait();
    }
    throwFailure();
  }

  /** Returns false if all changes were received, or wait for one that is refused. */
  synchronized boolean isSending() {
    return grouped.running + single.running + grouped.ready.size() + single.ready.size() > 0;
  }

  private void throwFailure() throws IOException {
    if (failure.isPresent()) {
      throw failure.get();
    }
  }

  /** Returns the time of the oldest change that has not been received. */
  synchronized Optional<Instant> oldest() {
    return unfinished.values().stream()
        .filter(feed -> !feed.isEmpty())
        .map(feed -> feed.firstEntry().getValue())
        .min(Comparator.naturalOrder());
  }

  /**
   * Returns the number until which all changes of a feed were received.
   *
   * @param partition number of the partition with the feed
   * @param last number of the last change that was read
   */
  synchronized long position(long partition, long last) {
    var feed = unfinished.get(partition);
    return feed == null || feed.isEmpty() ? last : feed.firstKey() - 1;
  }

  /** Starts to send nothing more, and returns when nothing is being sent. */
  @Override
  public synchronized void close() {
    isClosed = true;
    boolean isInterrupted = false;
    while (grouped.running + single.running > 0) {
      try {
        wait();
      } catch (InterruptedException stopping) {
        // The threads that send are interrupted too.
        isInterrupted = true;
      }
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
