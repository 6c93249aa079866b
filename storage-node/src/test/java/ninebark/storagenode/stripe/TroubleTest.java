package ninebark.storagenode.stripe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import ninebark.storagenode.CachedShard;
import ninebark.storagenode.ChosenCodes;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.Extent;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.ShardAppend;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardLabel;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.UnwritableException;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.shard.ShardStoreConfig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests stalled and failing disks, and many writers with little memory. */
@Tag("gate")
class TroubleTest {
  private static final StripeConfig TIGHT =
      new StripeConfig(
          3L << 20,
          1L << 20,
          new StripeConfig.Internal(
              256 << 10,
              64 << 10,
              64 << 10,
              Duration.ofSeconds(60),
              Duration.ofMillis(100),
              Duration.ofSeconds(60),
              Duration.ofSeconds(60),
              Duration.ofMillis(30),
              100,
              Duration.ofMillis(200),
              Duration.ofSeconds(1)));

  @TempDir Path folder;

  /** Passes all calls to a disk; subclasses intercept reads and appends. */
  static class Intercepted implements ShardDisk {
    final ShardDisk disk;

    Intercepted(ShardDisk disk) {
      this.disk = disk;
    }

    void beforeRead() throws IOException {}

    void beforeAppend() throws IOException {}

    @Override
    public DiskId id() {
      return disk.id();
    }

    @Override
    public DiskState state() {
      return disk.state();
    }

    @Override
    public UUID incarnation() {
      return disk.incarnation();
    }

    @Override
    public DiskStatus status() {
      return disk.status();
    }

    @Override
    public ShardAppend append(ShardLabel label, MemorySegment bytes, Deadline deadline)
        throws IOException {
      beforeAppend();
      return disk.append(label, bytes, deadline);
    }

    @Override
    public void read(ShardKey key, int offset, MemorySegment into) throws IOException {
      beforeRead();
      disk.read(key, offset, into);
    }

    @Override
    public ShardLabel label(ShardKey key) throws IOException {
      return disk.label(key);
    }

    @Override
    public void erase(Collection<ShardKey> keys) throws IOException {
      disk.erase(keys);
    }

    @Override
    public List<StoredShard> list(Optional<ShardKey> after, int limit) throws IOException {
      return disk.list(after, limit);
    }

    @Override
    public void close() {}
  }

  @Test
  void data_on_a_stalled_disk_is_reconstructed() throws IOException {
    try (var cluster = new TestCluster(folder, TIGHT, ShardStoreConfig.DEFAULT)) {
      var bytes = TestCluster.random(200_000, 1);
      var extents = cluster.put(bytes);
      var stalled = cluster.group(extents.getFirst()).disks().getFirst();
      var release = new CountDownLatch(1);
      cluster.wrapper =
          disk ->
              disk.id().equals(stalled)
                  ? new Intercepted(disk) {
                    @Override
                    void beforeRead() throws IOException {
                      try {
                        release.await();
                      } catch (InterruptedException unexpected) {
                        throw new AssertionError(unexpected);
                      }
                    }
                  }
                  : disk;
      try {
        assertThat(cluster.get(extents, 0, bytes.length)).isEqualTo(bytes);
        assertThat(cluster.metric("ninebark.stripes.hedged")).isPositive();
      } finally {
        release.countDown();
      }
    }
  }

  @Test
  @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void a_hedge_that_meets_stalled_disks_gives_way_to_the_read_that_it_was_to_replace()
      throws IOException {
    var never = Duration.ofMinutes(5);
    var lag = Duration.ofSeconds(2);
    var times =
        new StripeConfig.Internal(
            4 << 20,
            256 << 10,
            512 << 10,
            never,
            never,
            never,
            lag,
            Duration.ofMillis(20),
            5,
            lag,
            never);
    var config = new StripeConfig(80L << 20, 32L << 20, times);
    try (var cluster = new TestCluster(folder, config, ShardStoreConfig.DEFAULT)) {
      var bytes = TestCluster.random(1_500_000, 1);
      var extents = cluster.put(bytes);
      var disks = cluster.group(extents.getFirst()).disks();
      var hedge = new CompletableFuture<Boolean>();
      var release = new CompletableFuture<Boolean>();
      cluster.wrapper =
          disk ->
              new Intercepted(disk) {
                @Override
                void beforeRead() {
                  int shard = disks.indexOf(id());
                  if (shard == 0) {
                    hedge.join();
                  } else if (shard >= TestCluster.RS62.k()) {
                    hedge.complete(true);
                    release.join();
                  }
                }
              };
      try {
        assertThat(cluster.get(extents, 0, 100)).isEqualTo(Arrays.copyOf(bytes, 100));
        assertThat(hedge).isDone();
      } finally {
        release.complete(true);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"0, 1500000", "100001, 999999"})
  @EnabledOnOs(OS.LINUX)
  void data_in_memory_is_read_without_the_disks(int offset, int length) throws IOException {
    // This configuration has no hedges, whose reads could reach a disk during the next download.
    try (var cluster = new TestCluster(folder, TestCluster.SMALL, ShardStoreConfig.DEFAULT)) {
      var bytes = TestCluster.random(1_500_000, 1);
      var extents = cluster.put(bytes);
      var readDisks = ConcurrentHashMap.<DiskId>newKeySet();
      cluster.wrapper =
          disk ->
              new Intercepted(disk) {
                @Override
                void beforeRead() {
                  readDisks.add(disk.id());
                }

                @Override
                public Optional<CachedShard> cached(ShardKey key) {
                  return disk.cached(key);
                }
              };
      // The first download fills the page cache, from which Linux may evict a page at any time.
      int attemptCount = 0;
      do {
        readDisks.clear();
        assertThat(cluster.get(extents, offset, length))
            .isEqualTo(Arrays.copyOfRange(bytes, offset, offset + length));
      } while (!readDisks.isEmpty() && ++attemptCount < 10);
      assertThat(readDisks).isEmpty();
    }
  }

  @Test
  void stripes_avoid_a_disk_that_fails_writes() throws IOException {
    try (var cluster = new TestCluster(folder, TestCluster.SMALL, ShardStoreConfig.DEFAULT)) {
      var bad = cluster.map.groups().getFirst().disks().getFirst();
      cluster.wrapper =
          disk ->
              disk.id().equals(bad)
                  ? new Intercepted(disk) {
                    @Override
                    void beforeAppend() throws IOException {
                      throw new IOException("Input/output error");
                    }
                  }
                  : disk;
      // Groups are chosen at random, so it may take some stripes until one uses the disk. The
      // stripes are long enough to have a shard on each disk of their group.
      for (int round = 0; round < 30 || cluster.metric("ninebark.stripes.retried") == 0; round++) {
        assertThat(round).as("stripes without one on the disk").isLessThan(3000);
        var bytes = TestCluster.random(200_000, round);
        var extents = cluster.put(bytes);
        assertThat(cluster.get(extents, 0, bytes.length)).isEqualTo(bytes);
      }
      assertThat(cluster.metric("ninebark.stripes.degraded"))
          .as("a complete group was always available")
          .isZero();
    }
  }

  @Test
  void disks_that_return_while_a_write_looks_for_a_group_are_not_reported_as_full()
      throws IOException {
    try (var cluster = new TestCluster(folder, TIGHT, ShardStoreConfig.DEFAULT)) {
      var offlineAnswers = new AtomicInteger();
      cluster.wrapper =
          disk ->
              new Intercepted(disk) {
                @Override
                public DiskState state() {
                  return offlineAnswers.getAndDecrement() > 0 ? DiskState.OFFLINE : DiskState.UP;
                }
              };
      for (int count = 0; count < 160; count += 10) {
        offlineAnswers.set(count);
        assertThat(catchThrowable(() -> cluster.put(new byte[1])))
            .satisfiesAnyOf(
                failure -> assertThat(failure).isNull(),
                failure -> assertThat(failure).isInstanceOf(UnwritableException.class));
      }
    }
  }

  @Test
  void a_bit_flipped_before_a_disk_takes_the_data_makes_the_write_fail() throws IOException {
    try (var cluster = new TestCluster(folder, TIGHT, ShardStoreConfig.DEFAULT)) {
      var bytes = TestCluster.random(700_000, 5);
      for (int stripe : new int[] {0, 1, 2}) {
        var flipped = new AtomicInteger();
        cluster.wrapper =
            disk ->
                new Intercepted(disk) {
                  @Override
                  public ShardAppend append(
                      ShardLabel label, MemorySegment shard, Deadline deadline) throws IOException {
                    // Stripes of the writer before may still be on their way.
                    boolean data = label.key().shard() == 3 && label.owner().content() == stripe;
                    if (data && label.owner().offset() > 0 == stripe > 0) {
                      if (flipped.getAndIncrement() == Math.max(0, stripe - 1)) {
                        long at = shard.byteSize() / 2;
                        byte old = shard.get(ValueLayout.JAVA_BYTE, at);
                        shard.set(ValueLayout.JAVA_BYTE, at, (byte) (old ^ 1));
                      }
                    }
                    return super.append(label, shard, deadline);
                  }
                };
        try (var writer =
            cluster.store.write(new StripeOwner(1, "k", stripe, 0), TestCluster.RS62)) {
          assertThatThrownBy(
                  () -> {
                    writer.write(ByteBuffer.wrap(bytes));
                    writer.finish();
                  })
              .hasMessageContaining("changed in memory");
          assertThat(flipped.get()).as("flipped stripes").isPositive();
        }
      }
    }
  }

  @Test
  void many_concurrent_uploads_finish_with_little_memory() throws Exception {
    try (var cluster = new TestCluster(folder, TIGHT, ShardStoreConfig.DEFAULT);
        var clients = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<List<Extent>>> uploads = new ArrayList<>();
      for (int client = 0; client < 64; client++) {
        int number = client;
        uploads.add(
            clients.submit(() -> cluster.put(TestCluster.random(1_000_000 + number, number))));
      }
      for (int client = 0; client < 64; client++) {
        var bytes = TestCluster.random(1_000_000 + client, client);
        assertThat(cluster.get(uploads.get(client).get(), 0, bytes.length)).isEqualTo(bytes);
      }
      // A read that was overtaken by its hedge may hold its buffer a little longer.
      Waiting.awaitAsserted(
          Waiting.TIMEOUT,
          () -> assertThat(usedBytes(cluster)).as("all memory is released").isZero());
    }
  }

  private static double usedBytes(TestCluster cluster) {
    return cluster.registry.find("ninebark.stripes.memory.bytes").gauges().stream()
        .mapToDouble(gauge -> gauge.value())
        .sum();
  }

  @Test
  void an_abandoned_writer_leaves_no_shards() throws IOException {
    var cluster = new TestCluster(folder, TIGHT, ShardStoreConfig.DEFAULT);
    try (var writer = cluster.store.write(new StripeOwner(1, "k", 1, 0), TestCluster.RS62)) {
      writer.write(ByteBuffer.wrap(TestCluster.random(900_000, 1)));
    }
    // Closing waits for the erasure that the writer started.
    cluster.store.close();
    for (var disk : cluster.disks.all()) {
      assertThat(disk.list(Optional.empty(), 10)).isEmpty();
    }
    cluster.disks.close();
    cluster.memory.close();
  }

  @Test
  void a_degraded_download_is_right_although_a_source_returns_wrong_bytes_unchecked()
      throws IOException {
    try (var cluster = new TestCluster(folder, TestCluster.SMALL, ShardStoreConfig.DEFAULT)) {
      var bytes = TestCluster.random(600_000, 1);
      var extents = cluster.put(bytes);
      var extent = extents.getFirst();
      cluster.remove(cluster.group(extent).disks().getFirst());
      var parityRanges = ConcurrentHashMap.<ReadAhead>newKeySet();
      cluster.wrapper =
          disk ->
              new Intercepted(disk) {
                @Override
                public boolean startUncheckedRead(
                    ShardKey key,
                    int offset,
                    MemorySegment into,
                    ReadAhead ahead,
                    Consumer<Optional<IOException>> onEnd)
                    throws IOException {
                  if (key.shard() < TestCluster.RS62.k()) {
                    return disk.startUncheckedRead(key, offset, into, ahead, onEnd);
                  }
                  parityRanges.add(ahead);
                  into.fill((byte) 1);
                  onEnd.accept(Optional.empty());
                  return true;
                }
              };
      assertThat(cluster.get(extents, 0, bytes.length)).isEqualTo(bytes);
      assertThat(parityRanges).containsExactly(new ReadAhead(0, extent.shardBytes()));
    }
  }

  @Test
  void a_download_from_distant_machines_reads_ahead_with_up_to_half_of_the_memory()
      throws IOException {
    try (var cluster = new TestCluster(folder, TestCluster.SMALL, ShardStoreConfig.DEFAULT)) {
      cluster.map = cluster.map.withCodes(Optional.of(new ChosenCodes(Map.of(), false)));
      var bytes = TestCluster.random(12 << 20, 1);
      var extents = cluster.put(bytes);

      cluster.wrapper =
          disk ->
              new Intercepted(disk) {
                @Override
                void beforeRead() {
                  Pace.pause(Duration.ofMillis(100));
                }
              };
      var read = ByteBuffer.allocate(bytes.length);
      long mostBytes = 0;
      try (var reader = cluster.store.read(extents, 0, bytes.length)) {
        while (read.hasRemaining()) {
          try (var piece = reader.next().orElseThrow()) {
            mostBytes = Math.max(mostBytes, cluster.store.pieceBuffers.usedBytes());
            read.put(piece.bytes());
          }
        }
      }
      assertThat(read.array()).isEqualTo(bytes);
      assertThat(mostBytes / cluster.store.pieceBuffers.bufferBytes())
          .as("of 23 buffers")
          .isEqualTo(12);
    }
  }
}
