package ninebark.storagenode.stripe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import ninebark.storagenode.Compression;
import ninebark.storagenode.Extent;
import ninebark.storagenode.RemotePacks;
import ninebark.storagenode.StoredForm;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.shard.ShardStoreConfig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StripeCacheTest {
  private static final int MIB = 1 << 20;

  @TempDir Path folder;
  private TestCluster cluster;
  private Optional<StripeCache> cache = Optional.empty();
  private final Provider provider = new Provider();

  private static final class Provider implements RemotePacks {
    final Map<Extent, byte[]> stored = new ConcurrentHashMap<>();
    final List<Integer> requests = new CopyOnWriteArrayList<>();
    volatile CompletableFuture<Void> response = CompletableFuture.completedFuture(null);
    volatile boolean garbles;

    @Override
    public byte[] read(Extent extent, int from, int length) {
      requests.add(length);
      response.join();
      return garbles
          ? new byte[length]
          : Arrays.copyOfRange(stored.get(extent), from, from + length);
    }

    @Override
    public byte[] readVerified(Extent extent) {
      return stored.get(extent);
    }

    @Override
    public boolean isOnline(String tier) {
      return true;
    }
  }

  @BeforeEach
  void start() throws IOException {
    cluster = new TestCluster(folder, TestCluster.SMALL, ShardStoreConfig.DEFAULT);
    restartStore();
  }

  private void restartStore() {
    cluster.restartStore(
        new StripeStore.ClientServices(
            cache, Optional.of(provider), () -> false, () -> 0, Optional.empty()));
  }

  @AfterEach
  void stop() throws IOException {
    cluster.close();
    if (cache.isPresent()) {
      cache.get().close();
    }
  }

  private void useCache(long memoryBytes, Optional<Path> flash) throws IOException {
    cache =
        Optional.of(
            new StripeCache(new CacheConfig(memoryBytes, flash, 16 * MIB), true, cluster.registry));
    restartStore();
  }

  private List<Extent> offload(List<Extent> local) throws IOException {
    var remote = new ArrayList<Extent>();
    for (var extent : local) {
      remote.add(
          Extent.remote(
              StoredForm.of(extent),
              new StripeId(1, provider.stored.size()),
              new Extent.Remote("COLD", 1234, "")));
      provider.stored.put(remote.getLast(), cluster.store.storedBytes(extent));
    }
    cluster.store.erase(local);
    return remote;
  }

  private void assertReads(List<Extent> extents, byte[] bytes) throws IOException {
    assertThat(Arrays.mismatch(cluster.get(extents, 0, bytes.length), bytes)).isEqualTo(-1);
  }

  @Test
  void hot_data_is_read_without_the_disks_and_a_scan_does_not_evict_it() throws IOException {
    useCache(2 * MIB, Optional.empty());
    var bytes = TestCluster.random(200_000, 1);
    var hot = cluster.put(bytes);
    assertReads(hot, bytes);
    assertReads(hot, bytes);
    var large = TestCluster.random(6 * MIB, 2);
    assertReads(cluster.put(large), large);
    cluster.locations.forEach(place -> cluster.remove(place.disk()));
    assertReads(hot, bytes);
    assertThat(cluster.metric("ninebark.stripes.cache.hit.bytes")).isEqualTo(bytes.length);
  }

  @Test
  void flash_holds_more_than_memory_and_its_damage_is_a_miss() throws IOException {
    useCache(MIB, Optional.of(folder.resolve("flash")));
    var bytes = TestCluster.random(4 * MIB, 1);
    var remote = offload(cluster.put(bytes));
    assertReads(remote, bytes);
    assertReads(remote, bytes);
    assertThat(provider.requests).hasSameSizeAs(remote);

    var file = folder.resolve("flash/stripes.cache");
    assertThat(Files.size(file)).isLessThanOrEqualTo(16 * MIB);
    Files.write(file, new byte[16 * MIB]);
    assertReads(remote, bytes);
    assertThat(cluster.metric("ninebark.stripes.cache.failures")).isPositive();
  }

  @Test
  void a_remote_extent_costs_one_request_and_a_range_only_its_blocks() throws IOException {
    var bytes =
        HexFormat.of().formatHex(TestCluster.random(MIB, 1)).getBytes(StandardCharsets.US_ASCII);
    for (var compression : List.of(Optional.<Compression>empty(), Optional.of(Compression.ZSTD))) {
      var remote =
          offload(
              cluster.put(bytes, new StripeKind(TestCluster.RS62, Optional.empty(), compression)));
      provider.requests.clear();
      assertThat(cluster.get(remote, 300_000, 10))
          .isEqualTo(Arrays.copyOfRange(bytes, 300_000, 300_010));
      assertThat(provider.requests.stream().mapToInt(length -> length).sum()).isLessThan(MIB / 3);
      provider.requests.clear();
      assertReads(remote, bytes);
      assertThat(provider.requests).hasSameSizeAs(remote);
    }
  }

  @Test
  void garbled_bytes_of_a_provider_reach_no_client_now_or_from_the_cache() throws IOException {
    useCache(4 * MIB, Optional.empty());
    var bytes = TestCluster.random(MIB, 1);
    var remote = offload(cluster.put(bytes));
    provider.garbles = true;
    assertReads(remote, bytes);
    assertReads(remote, bytes);
  }

  @Test
  void a_provider_that_hangs_delays_no_download_from_the_disks() throws Exception {
    var bytes = TestCluster.random(300_000, 1);
    var remote = offload(cluster.put(bytes));
    var local = cluster.put(bytes);
    provider.response = new CompletableFuture<>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      try {
        for (int i = 0; i < 100; i++) {
          var _ = threads.submit(() -> cluster.get(remote, 0, bytes.length));
        }
        Waiting.awaitAsserted(
            Duration.ofMinutes(1),
            () -> assertThat(cluster.store.remotePieceBuffers.hasWaiters()).isTrue());
        assertReads(local, bytes);
      } finally {
        provider.response.complete(null);
      }
    }
  }

  @Test
  void a_cache_that_does_not_fit_its_drive_is_refused_and_leaves_its_folder_unlocked()
      throws IOException {
    var flash = folder.resolve("flash");
    var failures = cluster.registry.counter("failures");

    assertThatThrownBy(() -> new CacheFile(flash, Long.MAX_VALUE, failures))
        .hasMessageContaining("stripes.cache.folder-bytes");

    new CacheFile(flash, MIB, failures).close();
  }
}
