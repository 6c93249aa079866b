package ninebark.storagenode.stripe;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import ninebark.storagenode.Extent;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.StripeWriter;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.shard.ShardStoreConfig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests writers whose data arrives slowly while other writers wait for memory. */
@Tag("gate")
@Timeout(120)
class SlowWriterTest {
  private static final int STRIPE_SHARDS = 1 << 20;
  private static final int SMALL_BYTES = 128 << 10;

  @TempDir Path folder;
  private TestCluster cluster;

  @BeforeEach
  void start() throws Exception {
    // The smallest possible pools: two buffers of each size.
    cluster =
        new TestCluster(
            folder,
            new StripeConfig(1 << 20, 8L << 20, TestCluster.SMALL.internal()),
            ShardStoreConfig.DEFAULT);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private StripeWriter writer(int number) throws Exception {
    return cluster.store.write(new StripeOwner(1, "key-" + number, number, 0), TestCluster.RS62);
  }

  private double usedBytes() {
    return cluster.registry.find("ninebark.stripes.memory.bytes").gauges().stream()
        .mapToDouble(gauge -> gauge.value())
        .sum();
  }

  @Test
  void paused_writers_release_their_buffers_to_waiting_ones() throws Exception {
    for (int length : new int[] {SMALL_BYTES / 2, SMALL_BYTES * 2, STRIPE_SHARDS}) {
      var bytes = TestCluster.random(length + 50_000, length);
      var paused = new ArrayList<StripeWriter>();
      for (int i = 0; i < 2; i++) {
        paused.add(writer(i));
        paused.getLast().write(ByteBuffer.wrap(bytes, 0, length));
      }
      var other = CompletableFuture.supplyAsync(() -> put(bytes));
      Waiting.await(() -> {
        paused.forEach(StripeWriter::pause);
        return other.isDone();
      });
      assertThat(cluster.get(other.get(), 0, bytes.length)).isEqualTo(bytes);

      for (var writer : paused) {
        try (writer) {
          writer.write(ByteBuffer.wrap(bytes, length, 50_000));
          List<Extent> extents = writer.finish();
          assertThat(cluster.get(extents, 0, bytes.length)).isEqualTo(bytes);
        }
      }
    }
  }

  private List<Extent> put(byte[] bytes) {
    try {
      return cluster.put(bytes);
    } catch (java.io.IOException failed) {
      throw new java.io.UncheckedIOException(failed);
    }
  }

  @Test
  void a_slow_trickle_needs_no_buffer() throws Exception {
    var bytes = TestCluster.random(10_000, 1);
    try (var writer = writer(1)) {
      for (byte b : bytes) {
        writer.write(ByteBuffer.wrap(new byte[] {b}));
      }
      assertThat(usedBytes()).isZero();
      assertThat(cluster.get(writer.finish(), 0, bytes.length)).isEqualTo(bytes);
    }
  }
}
