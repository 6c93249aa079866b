package ninebark.metadata.lease;

import static ninebark.storagenode.fixture.Waiting.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.metadata.Command;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.StandaloneIndex;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.replica.RaftIndex;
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
          BackgroundLeader.start(
              index, lease, () -> true, () -> false, _ -> {}, new SimpleMeterRegistry());
      await(first::isHeld);
      try (var second =
          BackgroundLeader.start(
              index, lease, () -> true, () -> false, gcWatermark::set, new SimpleMeterRegistry())) {
        index.submit(new Command.RaiseGcWatermark(123));
        await(() -> gcWatermark.get() == 123);
        first.close();
        assertThat(first.isHeld()).isFalse();
        await(second::isHeld);
      }
    }
  }

  @Test
  void an_impaired_holder_offers_the_lease_once_and_goes_on_if_no_other_takes_it()
      throws Exception {
    var leases = new CopyOnWriteArrayList<Long>();
    try (var memory = new RocksMemory(16 << 20, 16 << 20);
        var index = index(memory)) {
      var recording =
          new ForwardingIndex() {
            @Override
            public Index index() {
              return index;
            }

            @Override
            public <R extends Reply> R submit(Command<R> command) throws IOException {
              if (command instanceof Command.AcquireLease(var _, long millis)) {
                leases.add(millis);
              }
              return index.submit(command);
            }
          };
      try (var _ =
          BackgroundLeader.start(
              recording,
              Duration.ofSeconds(3),
              () -> true,
              () -> true,
              _ -> {},
              new SimpleMeterRegistry())) {
        await(() -> Collections.indexOfSubList(List.copyOf(leases), List.of(0L, 3000L, 3000L)) > 0);
      }
    }
  }
}
