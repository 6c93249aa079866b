package ninebark.metadata.lease;

import static ninebark.storagenode.fixture.Waiting.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.metadata.Command;
import ninebark.metadata.fixture.StandaloneIndex;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.RaftIndex;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
class BackgroundLeaderTest {

  @TempDir Path folder;

  private RaftIndex index(RocksMemory memory) throws Exception {
    return StandaloneIndex.open(folder, IndexLimits.DEFAULT, memory);
  }

  @Test
  void another_process_takes_over_when_the_background_leader_stops_and_all_get_the_watermark()
      throws Exception {
    var gcWatermark = new AtomicLong();
    var lease = Duration.ofSeconds(3);
    try (var memory = new RocksMemory(16 << 20, 16 << 20);
        var index = index(memory)) {
      var first =
          BackgroundLeader.start(index, lease, () -> true, _ -> {}, new SimpleMeterRegistry());
      await(first::isHeld);
      try (var second =
          BackgroundLeader.start(
              index, lease, () -> true, gcWatermark::set, new SimpleMeterRegistry())) {
        index.submit(new Command.RaiseGcWatermark(123));
        await(() -> gcWatermark.get() == 123);
        first.close();
        assertThat(first.isHeld()).isFalse();
        await(second::isHeld);
      }
    }
  }
}
