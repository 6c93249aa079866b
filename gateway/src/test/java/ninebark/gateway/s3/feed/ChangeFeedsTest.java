package ninebark.gateway.s3.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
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

  private static void await(BooleanSupplier condition) {
    long deadline = System.nanoTime() + Duration.ofSeconds(30).toNanos();
    while (!condition.getAsBoolean()) {
      assertThat(deadline - System.nanoTime()).as("time left").isPositive();
      LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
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
