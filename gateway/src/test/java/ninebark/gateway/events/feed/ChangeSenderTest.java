package ninebark.gateway.events.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Change;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Command;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Partition;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionId;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.background.Backlog;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ChangeSenderTest {
  private static final String COPY = ChangeFeed.REPLICATION + ":second:";
  private static final int KEPT_COUNT = 1_000;

  private final MemoryIndex buckets = new MemoryIndex();
  private final ShortFeeds index = new ShortFeeds();
  private final List<Feed> feeds = new CopyOnWriteArrayList<>();
  private final Set<String> received = ConcurrentHashMap.newKeySet();

  /** The buckets whose changes have begun to arrive, and never finish. */
  private final Set<String> slowBuckets = ConcurrentHashMap.newKeySet();

  /** The threads of slow buckets that have found no free slot, and have looked up their owners. */
  private final Set<Thread> queuedThreads = ConcurrentHashMap.newKeySet();

  /** The gaps of each call of {@link Consumer#resync}. */
  private final List<List<Consumer.Gap>> misses = new CopyOnWriteArrayList<>();

  /** Those of the consumer that was found last. */
  private volatile ResyncSteps steps = new ResyncSteps(Duration.ZERO);

  private volatile Runnable beforeReading = () -> {};
  private volatile Action whileMissing = () -> {};
  private volatile Action whileReceiving = () -> {};

  private final AtomicBoolean isNextSearchFailing = new AtomicBoolean();
  private final ChangeSender sender =
      new ChangeSender(
          "test", new Recorders(), index, InstantSource.system(), new SimpleMeterRegistry());

  private interface Action {
    void run() throws IOException, InterruptedException;
  }

  /** A feed with one consumer, which keeps few changes. */
  private static final class Feed {
    final long partition;
    final String consumer;
    volatile Bucket bucket;
    long last;
    long position;

    /** Changes that are added before each of the next reads. */
    int writesBeforeRead;

    Feed(Bucket bucket, long partition, String consumer, long position, long last) {
      this.bucket = bucket;
      this.partition = partition;
      this.consumer = consumer;
      this.position = position;
      this.last = last;
    }

    synchronized void write(int count) {
      last += count;
    }

    synchronized ChangeFeed state() {
      var from = new KeyPosition(bucket.id(), new ObjectKey("0"));
      var own =
          Optional.of(partition)
              .filter(n -> n > 0)
              .map(n -> new Partition(n, new UUID(0, n), List.of(), from));
      return new ChangeFeed(
          new PartitionBounds(own, Optional.empty()),
          bucket,
          last,
          Math.max(0, last - KEPT_COUNT),
          "",
          Optional.empty(),
          Map.of(consumer, position),
          Optional.empty());
    }

    synchronized List<Change> read(long after, int limit) {
      last += writesBeforeRead;
      return LongStream.rangeClosed(Math.max(after, state().removed()) + 1, last)
          .limit(limit)
          .mapToObj(sequence ->
              new Change(
                  sequence,
                  Change.Kind.DELETE,
                  new ObjectKey(key(sequence)),
                  VersionId.NULL,
                  Optional.empty(),
                  0,
                  Instant.EPOCH,
                  Optional.empty(),
                  Optional.empty()))
          .toList();
    }

    synchronized void save(Command.SaveReceived save) {
      if (position != ChangeFeed.NOTHING || save.hasExisting()) {
        position = Math.max(position, save.received().get(consumer));
      }
    }

    String key(long sequence) {
      return bucket.name().value() + "/" + partition + "/" + sequence;
    }
  }

  /** An index that has only the feeds of the test. */
  private final class ShortFeeds implements Index {
    private Feed find(BucketId bucket, long partition) {
      return feeds.stream()
          .filter(feed -> feed.bucket.id().equals(bucket) && feed.partition == partition)
          .findFirst()
          .orElseThrow();
    }

    @Override
    public <R extends Reply> R submit(Command<R> command) {
      var save = (Command.SaveReceived) command;
      find(save.bucket(), save.partition()).save(save);
      return buckets.submit(command);
    }

    @Override
    public <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands) {
      throw new UnsupportedOperationException();
    }

    @Override
    @SuppressWarnings("unchecked")
    public <R> R query(Query<R> query) throws IOException {
      if (query instanceof Query.FindBucket(var name)) {
        var found = buckets.query(query);
        if (name.value().startsWith("slow")) {
          queuedThreads.add(Thread.currentThread());
        }
        return found;
      }
      if (query instanceof Query.ListChanges list) {
        beforeReading.run();
        return (R) find(list.bucket(), list.partition()).read(list.after(), list.limit());
      }
      if (isNextSearchFailing.getAndSet(false)) {
        throw new IOException("no leader");
      }
      var id = ((Query.FindFeeds) query).bucket();
      return (R) list().stream().filter(feed -> feed.bucket().id().equals(id)).toList();
    }
  }

  private final class Recorders implements Consumers, Consumer {
    @Override
    public boolean include(String name) {
      return true;
    }

    @Override
    public Optional<String> targetStore(String name) {
      return Optional.of("second").filter(_ -> name.startsWith(COPY));
    }

    @Override
    public Consumer find(ChangeFeed feed, String name, ResyncSteps given) {
      steps = given;
      return this;
    }

    @Override
    public boolean receive(Change change) throws IOException, InterruptedException {
      whileReceiving.run();
      var bucket = change.key().value().replaceFirst("/.*", "");
      if (bucket.startsWith("slow")) {
        slowBuckets.add(bucket);
        waitForEver();
      }
      received.add(change.key().value());
      return true;
    }

    @Override
    public void resync(List<Gap> gaps) throws IOException, InterruptedException {
      misses.add(List.copyOf(gaps));
      whileMissing.run();
    }

    @Override
    public void close() {}
  }

  @AfterEach
  void close() {
    sender.close();
  }

  private Bucket bucket(String name) {
    var create = new Command.CreateBucket(new BucketName(name), new AccountId("o"), "us-east-1");
    return ((Reply.CreateBucket.Created) buckets.submit(create)).bucket();
  }

  private Feed add(Feed feed) {
    feeds.add(feed);
    return feed;
  }

  private List<ChangeFeed> list() {
    return feeds.stream().map(Feed::state).toList();
  }

  /** Lists the feeds for the sender again and again, until a condition holds. */
  private void sendUntil(BooleanSupplier condition) {
    sender.setLeader(() -> true);
    Waiting.await(() -> {
      if (condition.getAsBoolean()) {
        return true;
      }
      sender.send(list());
      return false;
    });
  }

  private boolean hasReceived(Feed feed, long sequence) {
    return received.contains(feed.key(sequence));
  }

  @ParameterizedTest
  @ValueSource(longs = {ChangeFeed.NOTHING, 0})
  void full_feeds_are_sent_after_one_resync_although_writes_go_on(long position) {
    var bucket = bucket("photos");
    var first = add(new Feed(bucket, 0, COPY, position, 5_000));
    // It overflows only during the resync.
    var second = add(new Feed(bucket, 1, COPY, position, KEPT_COUNT - 100));
    first.writesBeforeRead = 10;
    second.writesBeforeRead = 10;
    whileMissing = () -> feeds.forEach(feed -> feed.write(300));

    sendUntil(() -> misses.size() > 1 || (hasReceived(first, 5_300) && hasReceived(second, 1_200)));

    assertThat(misses).hasSize(1);
    sendUntil(() -> hasReceived(first, 4_400) && hasReceived(second, 300));
  }

  @Test
  void buckets_are_resynced_again_if_a_change_from_during_the_resync_is_dropped() {
    var feed = add(new Feed(bucket("photos"), 0, COPY, 0, 5_000));
    whileMissing = () -> feed.write(misses.size() == 1 ? KEPT_COUNT + 1 : 0);

    sendUntil(() -> hasReceived(feed, 6_001));

    assertThat(misses).hasSize(2);
  }

  @Test
  void a_split_during_the_first_resync_starts_no_other() {
    var bucket = bucket("photos");
    add(new Feed(bucket, 0, COPY, ChangeFeed.NOTHING, 10));
    var added = new Feed(bucket, 1, COPY, ChangeFeed.NOTHING, 20);
    whileMissing = () -> feeds.addAll(misses.size() == 1 ? List.of(added) : List.of());

    sendUntil(() -> hasReceived(added, 20));

    assertThat(misses).hasSize(1);
  }

  @Test
  void a_list_of_feeds_from_before_the_end_of_a_resync_starts_no_other() {
    var feed = add(new Feed(bucket("photos"), 0, COPY, ChangeFeed.NOTHING, 10));
    var old = list();
    sendUntil(() -> hasReceived(feed, 10));
    feed.write(1);
    sender.setLeader(() -> true);

    Waiting.await(() -> {
      sender.send(old);
      return hasReceived(feed, 11) || misses.size() != 1;
    });

    assertThat(misses).hasSize(1);
    assertThat(received).contains(feed.key(11));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void rules_that_are_set_during_a_resync_let_it_begin_again(boolean isLastStep) {
    var feed = add(new Feed(bucket("photos"), 0, COPY, ChangeFeed.NOTHING, 10));
    var beginnings = new CopyOnWriteArrayList<String>();
    whileMissing =
        () -> {
          beginnings.add(steps.cursor().after());
          if (misses.size() == 1) {
            var change = new Command.SetVersioning(feed.bucket.id(), Versioning.ENABLED);
            feed.bucket = ((Reply.ChangeBucket.Changed) buckets.submit(change)).bucket();
            if (!isLastStep) {
              steps.pauseAt(new ResyncSteps.Cursor(false, "m", 0, 0));
            }
          }
        };

    sendUntil(() -> hasReceived(feed, 10));

    assertThat(beginnings).containsExactly("", "");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_resync_goes_on_after_a_failure_unless_rules_were_set(boolean setsRules) {
    var feed = add(new Feed(bucket("photos"), 0, COPY, ChangeFeed.NOTHING, 10));
    var starts = new CopyOnWriteArrayList<String>();
    whileMissing =
        () -> {
          starts.add(steps.cursor().after());
          if (starts.size() == 1) {
            steps.pauseAt(new ResyncSteps.Cursor(false, "half", 0, 0));
          } else if (starts.size() == 2) {
            if (setsRules) {
              var change = new Command.SetVersioning(feed.bucket.id(), Versioning.ENABLED);
              feed.bucket = ((Reply.ChangeBucket.Changed) buckets.submit(change)).bucket();
            }
            throw new IOException("no response");
          }
        };

    sendUntil(() -> hasReceived(feed, 10));

    assertThat(starts).containsExactly("", "half", setsRules ? "" : "half");
  }

  @Test
  void changes_that_failed_are_sent_although_the_next_attempt_cannot_read_the_feeds() {
    var bucket = bucket("photos");
    var failed = add(new Feed(bucket, 0, COPY, 0, 1));
    add(new Feed(bucket, 1, COPY, ChangeFeed.NOTHING, 0));
    whileReceiving =
        () -> {
          whileReceiving = () -> {};
          isNextSearchFailing.set(true);
          throw new IOException("no response");
        };

    sendUntil(() -> !misses.isEmpty());

    assertThat(received).contains(failed.key(1));
  }

  @Test
  void a_socket_timeout_is_reported_as_a_failure() {
    add(new Feed(bucket("photos"), 0, COPY, 0, 1));
    whileReceiving =
        () -> {
          throw new SocketTimeoutException("Connect timed out");
        };

    sendUntil(() -> !sender.failures().isEmpty());

    assertThat(sender.failures().getFirst().reason()).contains("timed out");
  }

  private static void waitForEver() throws InterruptedException {
    new CountDownLatch(1).await();
  }

  private long waitingBacklogCount() {
    return queuedThreads.stream().filter(each -> each.getState() == Thread.State.WAITING).count();
  }

  @Test
  void few_backlogs_and_resyncs_go_to_a_site_at_once_and_new_changes_pass_them() {
    for (int i = 0; i < 20; i++) {
      add(new Feed(bucket("slow" + i), 0, COPY + "slow" + i, 0, KEPT_COUNT));
      add(new Feed(bucket("first" + i), 0, COPY + "first" + i, ChangeFeed.NOTHING, 0));
    }
    whileMissing = ChangeSenderTest::waitForEver;
    // A backlog that is read to its end keeps its slot only while others wait.
    beforeReading = () -> Waiting.await(() -> waitingBacklogCount() >= 20 - 8);
    sendUntil(() -> slowBuckets.size() >= 8 && misses.size() >= 8);

    var feed = add(new Feed(bucket("photos"), 0, COPY + "photos", 0, 3));
    sendUntil(() -> hasReceived(feed, 3));

    assertThat(slowBuckets).hasSize(8);
    assertThat(misses).hasSize(8);
  }

  @Test
  void a_destination_of_notifications_learns_of_each_gap() {
    var feed = add(new Feed(bucket("photos"), 0, "queue", 0, 5_000));
    whileMissing = () -> feed.write(misses.size() == 1 ? 7 : 0);

    sendUntil(() -> hasReceived(feed, 5_007));

    assertThat(misses)
        .containsExactly(
            List.of(new Consumer.Gap(0, 1, 4_001)), List.of(new Consumer.Gap(0, 4_001, 4_008)));
  }

  @Test
  void a_consumer_that_is_slow_makes_the_worker_late_until_it_has_caught_up() {
    var mayReceive = new CountDownLatch(1);
    whileReceiving = mayReceive::await;
    // The changes of the test are dated 1970.
    var feed = add(new Feed(bucket("photos"), 0, COPY, 0, 300));
    var worker = sender.workers().getFirst();
    assertThat(worker.status().backlog()).isEqualTo(Backlog.NONE);

    sendUntil(() -> worker.status().backlog().isLate());
    assertThat(sender.failures()).isEmpty();

    mayReceive.countDown();
    sendUntil(() -> hasReceived(feed, 300) && worker.status().backlog().equals(Backlog.NONE));
  }
}
