package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.Ledger;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Upgrade;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.HostileCommands;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.fixture.Seeds;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LeftoverTotalsTest {
  private final MemoryIndex index = MemoryIndex.atLevel(Upgrade.OLDEST_LEVEL);
  private final Random random = new Random(Seeds.choose());
  private final Map<ObjectKey, Integer> lengths = new HashMap<>();
  private long replacedBytes;

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void an_upgraded_index_counts_its_rows_in_steps_while_clients_write(boolean isVersioned) {
    var reply =
        index.submit(
            new Command.CreateBucket(new BucketName("bucket"), new AccountId("a"), "us-east-1"));
    var bucket = ((Reply.CreateBucket.Created) reply).bucket().id();
    if (isVersioned) {
      index.submit(new Command.SetVersioning(bucket, Versioning.ENABLED));
    }
    IntStream.range(0, 100).forEach(_ -> overwrite(bucket));
    index.submit(new Command.BuildLedger(1_000));
    assertThat(index.query(new Query.ReadLeftovers()))
        .as("release 0.3.0 would not keep them")
        .isEmpty();

    index.submit(new Command.RaiseFeatureLevel(Ledger.Leftovers.LEVEL));
    while (index.query(new Query.ReadLeftovers()).isEmpty()) {
      index.submit(new Command.BuildLedger(3));
      overwrite(bucket);
    }

    var sums = index.query(new Query.ReadLeftovers()).orElseThrow();
    assertThat(sums.noncurrentBytes())
        .isEqualTo(isVersioned ? Map.of("STANDARD", replacedBytes) : Map.of());
    assertThat(sums.unlistedGarbageBytes()).isEqualTo(isVersioned ? 0 : replacedBytes);
  }

  @ParameterizedTest
  @ValueSource(ints = {20, 2_000})
  void the_steps_depend_on_the_noncurrent_versions_and_not_on_the_objects(int objectCount) {
    var reply =
        index.submit(
            new Command.CreateBucket(new BucketName("bucket"), new AccountId("a"), "us-east-1"));
    var bucket = ((Reply.CreateBucket.Created) reply).bucket().id();
    index.submit(new Command.SetVersioning(bucket, Versioning.ENABLED));
    for (int i = 0; i < objectCount + 95; i++) {
      index.submit(HostileCommands.put(bucket, "key-" + i % objectCount));
    }
    index.submit(new Command.RaiseFeatureLevel(Ledger.Leftovers.LEVEL));

    int stepCount = 0;
    for (; index.query(new Query.ReadLeftovers()).isEmpty(); stepCount++) {
      index.submit(new Command.BuildLedger(10));
    }

    assertThat(stepCount).isEqualTo(10);
  }

  private void overwrite(BucketId bucket) {
    var key = new ObjectKey("k" + random.nextInt(20));
    int length = 1 + random.nextInt(1_000);
    var content =
        new Content.Striped(
            List.of(
                new Extent(
                    new StripeId(1, random.nextLong(Long.MAX_VALUE)),
                    new GroupId(0),
                    length,
                    length)));
    var object =
        new NewObject(
            new ETag("e"), length, "STANDARD", new AccountId("a"), List.of(), List.of(), content);
    index.submit(new Command.PutObject(bucket, key, object, Precondition.NONE));
    replacedBytes += lengths.getOrDefault(key, 0);
    lengths.put(key, length);
  }
}
