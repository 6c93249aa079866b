package ninebark.storagenode.shard;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardRange;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.task.DiskTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class PrefetchTest {
  private static final int SHARD_BYTES = 50_000;

  @Test
  void the_batch_of_a_rebuild_takes_one_fsync_and_its_long_shards_are_loaded_even_alone()
      throws Exception {
    assertThat(ShardStoreConfig.DEFAULT.internal().commitBytes())
        .isGreaterThan(DiskTask.Rebuild.MAX_BYTES + (1L << 20));
    var disk = new SimulatedDisk(1, ShardStoreConfig.DEFAULT);
    disk.files.setDeviceClass(DeviceClass.HDD);
    disk.loseIndexAndOpen();
    disk.put(99, SHARD_BYTES);
    int length = ReadAhead.LONG_SHARD_BYTES;
    var bytes = Arena.ofAuto().allocate(length);
    var deadline = Deadline.after(Duration.ofMinutes(1));
    var appends = new ArrayList<ShardAppend>();
    int fsyncsBefore = disk.files.fsyncs();

    disk.store.appendAll(
        IntStream.range(0, 8)
            .mapToObj(number -> new ShardDisk.NewShard(SimulatedDisk.label(number, length), bytes))
            .toList(),
        deadline,
        appends::add);
    appends.getLast().awaitDurable(deadline);
    assertThat(disk.files.fsyncs()).isEqualTo(fsyncsBefore + 1);

    disk.files.readAheads.clear();
    disk.store.prefetch(
        List.of(
            new ShardRange(SimulatedDisk.key(0), 0, length),
            new ShardRange(SimulatedDisk.key(7), 0, 0)));
    disk.store.close();
    assertThat(disk.files.readAheads)
        .map(run -> (run.to() - run.from()) / length)
        .containsExactly(1, 0);
  }

  @ParameterizedTest
  @EnumSource(DeviceClass.class)
  void long_shards_beside_short_ones_are_loaded_and_later_leave_the_page_cache(
      DeviceClass deviceClass) throws IOException {
    var disk = new SimulatedDisk(1, ShardStoreConfig.DEFAULT);
    int length = 1 << 20;
    for (int number = 0; number < 4; number++) {
      disk.put(number, length);
    }
    disk.files.setDeviceClass(deviceClass);
    disk.loseIndexAndOpen();
    disk.files.readAheads.clear();
    disk.files.evictions.clear();

    int hintCount = (int) (CacheWindow.KEPT_BYTES / length) + 5;
    for (int hint = 0; hint < hintCount; hint++) {
      disk.store.prefetch(
          List.of(
              new ShardRange(SimulatedDisk.key(0), 0, length),
              new ShardRange(SimulatedDisk.key(3), 0, SHARD_BYTES)));
    }
    disk.store.close();

    assertThat(disk.files.readAheads).hasSize(deviceClass == DeviceClass.HDD ? hintCount : 0);
    assertThat(disk.files.evictions).hasSize(5).allMatch(run -> run.to() - run.from() > length);
  }

  @Test
  void the_latest_hints_stay_in_the_page_cache_however_long_they_are() {
    var window = new CacheWindow();
    var range = new ReadAhead(0, (int) CacheWindow.KEPT_BYTES);
    assertThat(
            IntStream.range(0, CacheWindow.KEPT_HINTS + 2)
                .mapToObj(
                    container -> window.advance(List.of(new CacheWindow.Run(container, range))))
                .flatMap(List::stream)
                .map(CacheWindow.Run::container))
        .containsExactly(0, 1);
  }

  @ParameterizedTest
  @EnumSource(DeviceClass.class)
  void a_hard_disk_loads_each_run_of_neighbouring_shards_with_one_seek(DeviceClass deviceClass)
      throws IOException {
    var disk = new SimulatedDisk(1, SimulatedDisk.CONFIG.withContainerBytes(8 << 20));
    for (int number = 0; number < 70; number++) {
      disk.put(number, SHARD_BYTES);
    }
    disk.files.setDeviceClass(deviceClass);
    disk.loseIndexAndOpen();
    disk.files.readAheads.clear();

    // Two runs with short gaps, one shard far from both, and one that the disk lacks.
    disk.store.prefetch(
        IntStream.of(33, 0, 1, 4, 9, 36, 69, 99)
            .mapToObj(number -> new ShardRange(SimulatedDisk.key(number), 0, SHARD_BYTES))
            .toList());
    disk.store.close();

    assertThat(disk.files.readAheads)
        .map(run -> (run.to() - run.from()) / SHARD_BYTES)
        .isEqualTo(deviceClass == DeviceClass.HDD ? List.of(10, 4) : List.of());
  }
}
