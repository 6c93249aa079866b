package ninebark.storagenode.stripe;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.shard.ShardStoreConfig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** No disk answers before all bytes were requested, so a second round trip would time out. */
@Tag("gate")
class ShardRoundTripsTest {
  private static final int LENGTH = 1 << 20;

  @TempDir Path folder;
  private final AtomicLong requestedBytes = new AtomicLong();
  private final AtomicInteger writeCount = new AtomicInteger();

  @Test
  @Timeout(value = 50, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void the_shards_of_a_mebibyte_are_written_in_one_round_trip_and_read_in_one() throws IOException {
    // These are the default sizes, without hedged reads.
    var config =
        StripeConfig.forPackOrder(StripeConfig.DEFAULT.stripeBytes())
            .withLongerTimeouts(Duration.ofMinutes(5));
    try (var cluster = new TestCluster(folder, config, ShardStoreConfig.DEFAULT)) {
      cluster.map = cluster.map.withCodes(Optional.of(new ChosenCodes(Map.of(), false)));
      cluster.wrapper = DistantDisk::new;
      var bytes = TestCluster.random(LENGTH, 1);
      assertThat(cluster.get(cluster.put(bytes), 0, LENGTH)).isEqualTo(bytes);
      assertThat(writeCount).hasValue(TestCluster.RS62.n());
      assertThat(requestedBytes.get()).isBetween((long) LENGTH, LENGTH + 4096L);
    }
  }

  private final class DistantDisk extends TroubleTest.Intercepted {
    DistantDisk(ShardDisk disk) {
      super(disk);
    }

    @Override
    void beforeAppend() {
      writeCount.incrementAndGet();
      Waiting.await(() -> writeCount.get() >= TestCluster.RS62.n());
    }

    @Override
    public void read(ShardKey key, int offset, MemorySegment into) throws IOException {
      requestedBytes.addAndGet(into.byteSize());
      Waiting.await(() -> requestedBytes.get() >= LENGTH);
      super.read(key, offset, into);
    }
  }
}
