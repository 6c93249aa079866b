package ninebark.storagenode.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.file.CountedFiles;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Replaces the shards of a disk in random order, which leaves garbage in all containers, and counts
 * the pages that the file system holds and writes.
 */
@Tag("gate")
class TurnoverTest {
  /** The smallest disk whose containers have the full 256 MiB. */
  private static final long CAPACITY_BYTES = 32L << 30;

  private static final int STEPS_PER_TURNOVER = 100;

  private final Random random = new Random(Seeds.choose());
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final List<ShardKey> live = new ArrayList<>();
  private CountedFiles files;
  private ShardStore store;
  private MemorySegment body;
  private int nextNumber;

  /**
   * @param held the most allocated bytes for each live byte
   * @param written the written bytes for each new byte
   * @param reads the reads for each erased shard
   */
  private record Result(double held, double written, double reads, int containerCount) {}

  @AfterEach
  void closeStore() {
    store.close();
  }

  /** The first case fills 90 % of the disk. Preallocation adds up to 8 MiB to what is held. */
  @ParameterizedTest
  @CsvSource({
    "4194304, 7373, 1, 1.005, 1.005",
    "174800, 6000, 4, 1.04, 1.08",
    "32000, 10000, 2, 1.15, 1.4"
  })
  void a_turnover_copies_nothing_and_leaves_little_garbage(
      int shardBytes, int shardCount, int turnovers, double held, double written) throws Exception {
    files = new CountedFiles(CAPACITY_BYTES, true);
    open(ShardStoreConfig.DEFAULT);
    var result = turnOver(shardBytes, shardCount, Soak.choose(turnovers, 12));
    assertThat(registry.get("ninebark.disk.compacted.bytes").counter().count()).isZero();
    assertThat(result.held).isLessThan(held);
    assertThat(result.written).isLessThan(written);
    assertThat(result.reads).isLessThan(20);
    assertThat(store.status().reclaimableBytes()).isZero();

    store.close();
    open(ShardStoreConfig.DEFAULT);
    assertThat(store.list(Optional.empty(), nextNumber).stream().map(StoredShard::key).toList())
        .as("the shards of a rebuilt index")
        .isEqualTo(live.stream().sorted().toList());
    assertThat(store.status().damageCount()).isZero();
    assertThat(store.status().usedBytes()).isCloseTo(files.allocatedBytes(), withinPercentage(0.1));

    append(1);
    store.erase(live.subList(0, shardCount));
    reclaim();
    assertThat(files.allocatedBytes())
        .as("with one shard left")
        .isLessThan(shardBytes * 9L / 8 + (100 << 10));
  }

  @Test
  void a_disk_that_cannot_punch_holes_takes_a_turnover_when_it_is_nine_tenths_full()
      throws Exception {
    files = new CountedFiles(128 << 20, false);
    open(ShardStoreConfig.DEFAULT.withSpace(1 << 20, 128 << 20));
    assertThat(turnOver(100_000, 1208, 1).written).isBetween(2.0, 10.0);
  }

  @Test
  void with_much_free_space_such_a_disk_copies_less_than_it_is_sent() throws Exception {
    files = new CountedFiles(128 << 20, false);
    open(ShardStoreConfig.DEFAULT.withSpace(1 << 20, 128 << 20));
    assertThat(turnOver(100_000, 300, 3).written).isLessThan(2);
  }

  /** Opens the disk with an empty shard index. */
  private void open(ShardStoreConfig config) throws IOException {
    ShardStore.initialize(files, SimulatedDisk.IDENTITY);
    store = ShardStore.open(files, SimulatedDisk.IDENTITY, config, SimulatedIndex::new, registry);
  }

  private Result turnOver(int shardBytes, int shardCount, int turnovers) throws Exception {
    body = Arena.ofAuto().allocate(shardBytes);
    append(shardCount);
    files.writtenBytes.set(0);
    long mostBytes = 0;
    for (int step = 0; step < turnovers * STEPS_PER_TURNOVER; step++) {
      List<ShardKey> erased = new ArrayList<>();
      while (erased.size() < shardCount / STEPS_PER_TURNOVER) {
        erased.add(live.remove(random.nextInt(live.size())));
      }
      store.erase(erased);
      append(erased.size());
      reclaim();
      mostBytes = Math.max(mostBytes, files.allocatedBytes());
      assertThat(store.status().needsSpace()).isFalse();
    }
    assertThat(store.status().usedBytes()).isCloseTo(files.allocatedBytes(), withinPercentage(1));
    double replacedCount = nextNumber - shardCount;
    var result =
        new Result(
            (double) mostBytes / shardCount / shardBytes,
            files.writtenBytes.doubleValue() / replacedCount / shardBytes,
            files.readCount.doubleValue() / replacedCount,
            store.status().containerCount());
    System.out.println(shardCount + " shards of " + shardBytes + " bytes: " + result);
    return result;
  }

  private void reclaim() throws IOException {
    while (store.maintain()) {
      Thread.onSpinWait();
    }
  }

  private void append(int count) throws Exception {
    List<ShardAppend> appends = new ArrayList<>();
    while (appends.size() < count) {
      var label = SimulatedDisk.label(nextNumber++, (int) body.byteSize());
      appends.add(store.append(label, body, Deadline.after(SimulatedDisk.minute())));
      live.add(label.key());
    }
    for (var append : appends) {
      append.awaitDurable(Deadline.after(SimulatedDisk.minute()));
    }
  }
}
