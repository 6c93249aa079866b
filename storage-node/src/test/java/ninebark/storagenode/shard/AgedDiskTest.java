package ninebark.storagenode.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.file.DiskFiles;
import ninebark.storagenode.file.RealDiskFiles;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the costs of three aged disks of 1, 4 and 16 times a size. */
@Tag("gate")
class AgedDiskTest {
  private static final int SMALLEST_CONTAINER_COUNT = 1000;
  private static final List<Disk> DISKS = new ArrayList<>();

  @TempDir static Path folder;
  private static RocksMemory memory;

  /** An open disk that counts the calls to its file system and to its shard index. */
  private static final class Disk {
    final AtomicLong calls = new AtomicLong();
    final int containerCount;
    final long callsOfStart;
    final ShardStore store;
    ShardIndex index;

    Disk(int containerCount) throws IOException {
      this.containerCount = containerCount;
      var root = Files.createDirectory(folder.resolve("disk-" + containerCount));
      ShardStore.initialize(new RealDiskFiles(root), SimulatedDisk.IDENTITY);
      open(root).close();
      AgedDisks.age(root, containerCount);
      calls.set(0);
      store = open(root);
      callsOfStart = calls.get();
    }

    private ShardStore open(Path root) throws IOException {
      return ShardStore.open(
          counted(DiskFiles.class, new RealDiskFiles(root)),
          SimulatedDisk.IDENTITY,
          ShardStoreConfig.DEFAULT,
          () -> {
            index = new RocksShardIndex(root.resolve("index"), memory, 1 << 20);
            return counted(ShardIndex.class, index);
          },
          new SimpleMeterRegistry());
    }

    private <T> T counted(Class<T> type, T target) {
      return type.cast(
          Proxy.newProxyInstance(
              type.getClassLoader(),
              new Class<?>[] {type},
              (_, method, arguments) -> {
                calls.incrementAndGet();
                return method.invoke(target, arguments);
              }));
    }
  }

  private interface Operation {
    void run(ShardStore store) throws Exception;
  }

  @BeforeAll
  static void openDisks() throws IOException {
    memory = new RocksMemory(8 << 20);
    for (int factor : new int[] {1, 4, 16}) {
      DISKS.add(new Disk(factor * SMALLEST_CONTAINER_COUNT));
    }
  }

  @AfterAll
  static void closeDisks() {
    DISKS.forEach(disk -> disk.store.close());
    memory.close();
  }

  @Test
  void a_start_lists_the_containers_and_their_rows_once_and_opens_none_of_them() {
    for (var disk : DISKS) {
      assertThat(disk.callsOfStart).isEqualTo(DISKS.getFirst().callsOfStart);
      assertThat(disk.store.status().liveBytes() / AgedDisks.LIVE_BYTES)
          .isEqualTo(disk.containerCount);
    }
  }

  @Test
  void the_cost_of_the_status_does_not_grow() throws Exception {
    assertConstant(ShardStore::status);
  }

  @Test
  void the_cost_of_an_idle_round_does_not_grow() throws Exception {
    assertConstant(ShardStore::maintain);
  }

  @Test
  void the_cost_of_a_write_an_erasure_and_the_round_after_them_does_not_grow() throws Exception {
    var bytes = SimulatedDisk.nativeCopy(SimulatedDisk.content(1, 500));
    assertConstant(store -> {
      var deadline = Deadline.after(SimulatedDisk.minute());
      store.append(SimulatedDisk.label(1, 500), bytes, deadline).awaitDurable(deadline);
      store.maintain();
      store.erase(List.of(SimulatedDisk.key(1)));
    });
  }

  @Test
  void the_row_of_a_container_stays_small_when_shards_of_all_containers_are_erased()
      throws IOException {
    var disk = new Disk(ContainerLog.MAX_TOMBSTONE_TARGETS + 1000);
    Map<ShardKey, Optional<ShardLocation>> shards = new HashMap<>();
    for (int number = 0; number < disk.containerCount; number++) {
      var position = new LogPosition(AgedDisks.FIRST_CONTAINER + number, 64);
      shards.put(SimulatedDisk.key(number), Optional.of(new ShardLocation(position, 128, 1024)));
    }
    try (var store = disk.store) {
      disk.index.apply(new ShardIndex.Change(shards, Map.of(), Optional.empty()));
      store.erase(shards.keySet());
      assertThat(store.list(Optional.empty(), 1)).isEmpty();
      // The request that reaches the limit may exceed it.
      int limit = ContainerLog.MAX_TOMBSTONE_TARGETS + 500;
      disk.index.forEachContainer(
          (row, _) -> assertThat(row.tombstones().targetCount()).isLessThanOrEqualTo(limit));
    }
  }

  /**
   * Compares the cheapest of many runs on each disk. A loop over the containers in memory makes no
   * calls, so the CPU time of all threads of the disk counts too. Only its ratio matters, which
   * such a loop would bring near sixteen.
   */
  private static void assertConstant(Operation operation) throws Exception {
    var calls = new long[DISKS.size()];
    var nanos = new long[DISKS.size()];
    Arrays.fill(calls, Long.MAX_VALUE);
    Arrays.fill(nanos, Long.MAX_VALUE);
    var threads = callerAndWriters();
    for (int run = 0; run < 40; run++) {
      for (int size = 0; size < DISKS.size(); size++) {
        var disk = DISKS.get(size);
        disk.calls.set(0);
        long before = cpuNanos(threads);
        operation.run(disk.store);
        nanos[size] = Math.min(nanos[size], cpuNanos(threads) - before);
        calls[size] = Math.min(calls[size], disk.calls.get());
      }
    }
    assertThat(calls).containsOnly(calls[0]);
    assertThat(nanos[2]).as("CPU time: %s", Arrays.toString(nanos)).isLessThan(4 * nanos[0]);
  }

  private static List<Long> callerAndWriters() {
    var threads = ManagementFactory.getThreadMXBean();
    List<Long> ids = new ArrayList<>(List.of(Thread.currentThread().threadId()));
    for (var thread : threads.getThreadInfo(threads.getAllThreadIds())) {
      if (thread != null && thread.getThreadName().endsWith("-writer")) {
        ids.add(thread.getThreadId());
      }
    }
    return ids;
  }

  private static long cpuNanos(List<Long> threads) {
    return threads.stream().mapToLong(ManagementFactory.getThreadMXBean()::getThreadCpuTime).sum();
  }
}
