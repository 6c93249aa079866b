package ninebark.gateway.events.feed;

import static ninebark.storagenode.fixture.Waiting.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.DoubleSupplier;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketName;
import ninebark.metadata.ChangedBuckets;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.Index;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.MemoryIndex;
import org.junit.jupiter.api.Test;

class ChangeFeedsTest {
  private static final AccountId OWNER = new AccountId("owner");
  private static final int KEY_BYTES = 500;

  private final MemoryIndex index = new MemoryIndex();

  @Test
  void the_leader_exports_the_bytes_that_all_feeds_keep() {
    keepChanges("long", 200);
    keepChanges("short", 100);
    var meters = new SimpleMeterRegistry();
    var isLeader = new AtomicBoolean(true);

    try (var feeds = new ChangeFeeds(index, InstantSource.system(), meters)) {
      DoubleSupplier bytes = meters.get("ninebark.feeds.bytes").gauge()::value;
      feeds.start(isLeader::get);

      await(() -> bytes.getAsDouble() > 0);
      assertThat(bytes.getAsDouble()).isBetween(300.0 * KEY_BYTES, 300.0 * (KEY_BYTES + 100));
      isLeader.set(false);
      await(() -> bytes.getAsDouble() == 0);
    }
  }

  @Test
  void the_size_of_changes_is_not_sampled_again_in_each_pass() {
    keepChanges("photos", 100);
    var counting = new CountingIndex();
    var meters = new SimpleMeterRegistry();
    try (var feeds = new ChangeFeeds(counting, InstantSource.system(), meters)) {
      DoubleSupplier bytes = meters.get("ninebark.feeds.bytes").gauge()::value;
      feeds.start(() -> true);
      await(() -> bytes.getAsDouble() > 0);

      keepChanges("films", 100);
      await(() -> bytes.getAsDouble() > 200.0 * KEY_BYTES);

      assertThat(counting.sampleCount).hasValue(1);
    }
  }

  @Test
  void of_10_000_watched_buckets_a_round_reads_only_the_one_that_has_changed() {
    index.submit(new Command.RaiseFeatureLevel(ChangedBuckets.LEVEL));
    for (int number = 1; number < 10_000; number++) {
      keepChanges("idle-" + number, 0);
    }
    var counting = new CountingIndex();
    var meters = new SimpleMeterRegistry();
    try (var feeds = new ChangeFeeds(counting, InstantSource.system(), meters)) {
      feeds.start(() -> true);
      await(() -> feeds.workers().getFirst().status().roundCount() > 0);
      counting.feedCount.set(0);

      keepChanges("busy", 1);
      await(() -> meters.get("ninebark.feeds.bytes").gauge().value() > 0);

      assertThat(counting.feedCount).hasValueBetween(1, 2);
    }
  }

  /** The index of the test, which counts the reads of changes and feeds. */
  private final class CountingIndex implements Index {
    final AtomicInteger sampleCount = new AtomicInteger();
    final AtomicInteger feedCount = new AtomicInteger();

    @Override
    public <R extends Reply> R submit(Command<R> command) {
      return index.submit(command);
    }

    @Override
    public <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands) {
      return index.submitAll(commands);
    }

    @Override
    public <R> R query(Query<R> query) {
      if (query instanceof Query.ListChanges) {
        sampleCount.incrementAndGet();
      }
      if (query instanceof Query.ListFeeds list) {
        feedCount.addAndGet(index.query(list).size());
      }
      return index.query(query);
    }
  }

  private void keepChanges(String name, int count) {
    var create = new Command.CreateBucket(new BucketName(name), OWNER, "us-east-1");
    var bucket = ((Reply.CreateBucket.Created) index.submit(create)).bucket().id();
    index.submit(new Command.WatchChanges(bucket));
    var content = new Content.Inline(new byte[1]);
    var object = new NewObject(new ETag("e"), 1, "STANDARD", OWNER, List.of(), List.of(), content);
    var key = new ObjectKey("k".repeat(KEY_BYTES));
    for (int i = 0; i < count; i++) {
      index.submit(new Command.PutObject(bucket, key, object, Precondition.NONE));
    }
  }
}
