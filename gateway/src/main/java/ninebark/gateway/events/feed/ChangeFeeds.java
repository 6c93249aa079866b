package ninebark.gateway.events.feed;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import ninebark.metadata.BucketId;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.RestoreHold;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.Worker;

/**
 * Looks for new changes in the feeds of all buckets, for all senders. Adds those that are due, and
 * removes those that all consumers have received. Threads: one.
 */
public final class ChangeFeeds implements Worker.Owner, AutoCloseable {
  private static final Duration INTERVAL = Duration.ofMillis(250);
  private static final int FEEDS_PER_PAGE = 500;
  private static final int SAMPLE_COUNT = 50;
  private static final long SAMPLE_NANOS = Duration.ofMinutes(1).toNanos();
  private static final long REMOVAL_NANOS = Duration.ofMinutes(1).toNanos();

  private final Index index;
  private final InstantSource clock;
  private final List<ChangeSender> senders = new CopyOnWriteArrayList<>();
  private final BackgroundLoop loop;

  private volatile long keptBytes;

  /** Read and written by the loop, like the next two fields. */
  private long removedOldNanos = System.nanoTime();

  private long nextSampleNanos = System.nanoTime();
  private double averageChangeBytes;

  /** Written before the loop starts. */
  private BooleanSupplier isBackgroundLeader = () -> false;

  public ChangeFeeds(Index index, InstantSource clock, MeterRegistry meters) {
    this.index = index;
    this.clock = clock;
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
    loop.start();
  }

  private Duration run() throws IOException, InterruptedException {
    if (!isBackgroundLeader.getAsBoolean()) {
      senders.forEach(ChangeSender::pause);
      keptBytes = 0;
      return INTERVAL;
    }
    var feeds = all(index);
    // No bucket is always served first.
    Collections.shuffle(feeds, ThreadLocalRandom.current());
    var sendable = withoutHeld(feeds);
    for (var sender : senders) {
      sender.runRound(sendable);
    }
    boolean removesOld = System.nanoTime() - removedOldNanos > REMOVAL_NANOS;
    if (removesOld) {
      removedOldNanos = System.nanoTime();
    }
    for (var feed : feeds) {
      long received =
          feed.positions().values().stream().mapToLong(each -> each).min().orElse(feed.last());
      boolean isDue = feed.due().filter(due -> !due.isAfter(clock.instant())).isPresent();
      // Those of a watched or a deleted bucket are removed by age.
      boolean mayBeOld = feed.watched().isPresent() || feed.removed() < feed.last();
      if (isDue
          || (removesOld && mayBeOld)
          || (feed.watched().isEmpty() && feed.removed() < received)) {
        var _ =
            index.submit(new Command.SaveReceived(feed.partition(), feed.bucket().id(), Map.of()));
      }
    }
    keptBytes = estimateBytes(feeds);
    return INTERVAL;
  }

  /**
   * Leaves out the feeds of buckets under a {@link RestoreHold}. The hold is read after the feeds,
   * and only listed changes are sent, so no change of a restore can pass.
   */
  private List<ChangeFeed> withoutHeld(List<ChangeFeed> feeds) throws IOException {
    if (feeds.stream().allMatch(feed -> feed.positions().isEmpty())) {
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
    var all = new ArrayList<ChangeFeed>();
    for (var partition : index.partitions()) {
      for (Optional<BucketId> after = Optional.empty(); ; ) {
        var page = partition.query(new Query.ListFeeds(after, FEEDS_PER_PAGE));
        all.addAll(page);
        if (page.size() < FEEDS_PER_PAGE) {
          break;
        }
        after = Optional.of(page.getLast().bucket().id());
      }
    }
    return all;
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
