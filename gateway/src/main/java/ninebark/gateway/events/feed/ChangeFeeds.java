package ninebark.gateway.events.feed;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import ninebark.metadata.BucketView;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.RestoreHold;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;

/**
 * Looks for new changes in the feeds of all buckets, for all senders. Adds those that are due, and
 * removes those that all consumers have received.
 *
 * <p>A round reads only the feeds that have changed. The changes of watched and deleted buckets are
 * removed by their age instead, for which an hourly pass lists all feeds. That work is spread over
 * the rounds, so it delays no event.
 *
 * <p>Threads: one.
 */
public final class ChangeFeeds implements Worker.Owner, AutoCloseable {
  private static final Duration INTERVAL = Duration.ofMillis(250);
  private static final int AGED_PER_ROUND = 100;
  private static final int SAMPLE_COUNT = 50;
  private static final long SAMPLE_NANOS = Duration.ofMinutes(1).toNanos();
  private static final Duration PASS_INTERVAL = Duration.ofHours(1);

  /** One command removes only some thousand changes, so a longer feed needs more than the pass. */
  private static final int LONG_FEED_CHANGES = 5_000;

  private static final Duration LONG_FEED_INTERVAL = Duration.ofMinutes(1);

  private final Index index;
  private final InstantSource clock;
  private final List<ChangeSender> senders = new CopyOnWriteArrayList<>();
  private final BackgroundLoop loop;

  private volatile long keptBytes;

  private final BucketView<ChangeFeed> active;

  /** The feeds that may have old changes. Used by the loop, like the next four fields. */
  private final SequencedSet<Command.SaveReceived> aging = new LinkedHashSet<>();

  private Deadline nextPass = Deadline.after(LONG_FEED_INTERVAL);
  private Deadline nextLongFeeds = Deadline.after(LONG_FEED_INTERVAL);

  private long nextSampleNanos = System.nanoTime();
  private double averageChangeBytes;

  /** Written before the loop starts. */
  private BooleanSupplier isBackgroundLeader = () -> false;

  public ChangeFeeds(Index index, InstantSource clock, MeterRegistry meters) {
    this.index = index;
    this.clock = clock;
    active =
        BucketView.ofFeeds(
            index,
            feed -> feed.keptCount() > 0 || feed.due().isPresent() || received(feed) < feed.last());
    loop = new BackgroundLoop("change feeds", Cost.PER_CHANGE, INTERVAL, this::run);
    Gauge.builder("ninebark.feeds.bytes", this, feeds -> feeds.keptBytes)
        .description(
            "Size of the changes that the index keeps for receivers, estimated from a sample")
        .register(meters);
  }

  /** Adds a sender, which is closed with the feeds. */
  public void add(ChangeSender sender) {
    senders.add(sender);
  }

  /** Returns the consumers that fail in one kind of work, if this process sends the changes. */
  public List<ChangeSender.Failure> failures(String work) {
    return senders.stream()
        .filter(sender -> sender.work().equals(work))
        .flatMap(sender -> sender.failures().stream())
        .toList();
  }

  /**
   * @param isBackgroundLeader returns true while this process sends the changes
   */
  public void start(BooleanSupplier isBackgroundLeader) {
    this.isBackgroundLeader = isBackgroundLeader;
    senders.forEach(sender -> sender.setLeader(isBackgroundLeader));
    loop.start(index.activity());
  }

  private Duration run() throws IOException, InterruptedException {
    if (!isBackgroundLeader.getAsBoolean()) {
      senders.forEach(ChangeSender::pause);
      keptBytes = 0;
      return INTERVAL;
    }
    var feeds = active.list();
    var sendable =
        new ArrayList<>(
            withoutHeld(feeds.stream().filter(feed -> received(feed) < feed.last()).toList()));
    // No bucket is always served first.
    Collections.shuffle(sendable, ThreadLocalRandom.current());
    for (var sender : senders) {
      sender.runRound(sendable);
    }
    // Old changes can wait, because no feed grows while the store is idle.
    if (!index.activity().isIdle()) {
      findAging(feeds);
    }
    advance(feeds);
    keptBytes = estimateBytes(feeds);
    return sendable.isEmpty() ? INTERVAL : loop.dueIn(INTERVAL);
  }

  /** Returns the number of the last change that all consumers have received. */
  private static long received(ChangeFeed feed) {
    return feed.positions().isEmpty() ? feed.last() : Collections.min(feed.positions().values());
  }

  private void findAging(List<ChangeFeed> feeds) throws IOException {
    if (nextLongFeeds.left().isZero()) {
      nextLongFeeds = Deadline.after(LONG_FEED_INTERVAL);
      feeds.stream()
          .filter(feed -> feed.keptCount() > LONG_FEED_CHANGES)
          .forEach(feed -> aging.add(advancing(feed)));
    }
    if (nextPass.left().isZero()) {
      var oldest = clock.instant().minus(ChangeFeed.WATCHED_FOR);
      BucketView.ofFeeds(
              index,
              feed -> feed.keptCount() > 0 || feed.watched().filter(oldest::isAfter).isPresent())
          .list()
          .forEach(feed -> aging.add(advancing(feed)));
      nextPass = Deadline.after(PASS_INTERVAL);
    }
  }

  /** Lets the index add the changes that are due, and remove those that are no longer needed. */
  private void advance(List<ChangeFeed> feeds) throws IOException {
    var commands = new LinkedHashSet<Command.SaveReceived>();
    while (!aging.isEmpty() && commands.size() < AGED_PER_ROUND) {
      commands.add(aging.removeFirst());
    }
    var now = clock.instant();
    for (var feed : feeds) {
      feed.due().ifPresent(due -> loop.dueIn(Duration.between(now, due)));
      if (feed.due().filter(due -> !due.isAfter(now)).isPresent()
          || (feed.watched().isEmpty() && feed.removed() < received(feed))) {
        commands.add(advancing(feed));
      }
    }
    for (var some :
        commands.stream()
            .collect(Collectors.groupingBy(Command.SaveReceived::partition))
            .values()) {
      var _ = index.submitAll(some);
    }
  }

  private static Command.SaveReceived advancing(ChangeFeed feed) {
    return new Command.SaveReceived(feed.partition(), feed.bucket().id(), Map.of());
  }

  /**
   * Leaves out the feeds of buckets under a {@link RestoreHold}. The hold is read after the feeds,
   * and only listed changes are sent, so no change of a restore can pass.
   */
  private List<ChangeFeed> withoutHeld(List<ChangeFeed> feeds) throws IOException {
    if (feeds.isEmpty()) {
      return feeds;
    }
    var isHeld = new RestoreHold(index).isHeld();
    return feeds.stream().filter(feed -> !isHeld.test(feed.bucket().id())).toList();
  }

  /**
   * Estimates the bytes of all kept changes by a sample. The index limits feeds by their number of
   * changes, and does not count their bytes.
   */
  private long estimateBytes(List<ChangeFeed> feeds) throws IOException {
    long keptCount = feeds.stream().mapToLong(ChangeFeed::keptCount).sum();
    if (keptCount > 0 && System.nanoTime() - nextSampleNanos >= 0) {
      sample(Collections.max(feeds, Comparator.comparingLong(ChangeFeed::keptCount)));
    }
    return Math.round(keptCount * averageChangeBytes);
  }

  /** Measures the oldest changes of a feed, unless all were removed since it was listed. */
  private void sample(ChangeFeed longest) throws IOException {
    var sample =
        index.query(
            new Query.ListChanges(
                longest.partition(), longest.bucket().id(), longest.removed(), SAMPLE_COUNT));
    if (!sample.isEmpty()) {
      averageChangeBytes =
          sample.stream().mapToInt(ChangeFeed::storedBytes).average().orElseThrow();
      nextSampleNanos = System.nanoTime() + SAMPLE_NANOS;
    }
  }

  /** Returns the feeds of all buckets in all partitions. */
  public static List<ChangeFeed> all(Index index) throws IOException {
    return BucketView.ofFeeds(index, _ -> true).list();
  }

  @Override
  public List<Worker> workers() {
    var all = new ArrayList<Worker>(List.of(loop));
    senders.forEach(sender -> all.addAll(sender.workers()));
    return all;
  }

  @Override
  public void close() {
    loop.close();
    senders.forEach(ChangeSender::close);
  }
}
