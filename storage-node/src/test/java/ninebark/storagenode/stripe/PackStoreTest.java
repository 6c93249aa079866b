package ninebark.storagenode.stripe;

import static ninebark.storagenode.fixture.Waiting.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import ninebark.storagenode.Compression;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Packs;
import ninebark.storagenode.RemotePacks;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StoredForm;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.shard.ShardStoreConfig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests packs on real disks. */
class PackStoreTest {
  @TempDir Path folder;
  private TestCluster cluster;
  private final Map<Extent, byte[]> contents = new LinkedHashMap<>();

  @BeforeEach
  void writeStripes() throws IOException {
    cluster = new TestCluster(folder, TestCluster.SMALL, ShardStoreConfig.DEFAULT);
    for (int length : List.of(1, 20 << 10, 65_536, 65_537, 700_001, 100 << 10)) {
      var bytes = TestCluster.random(length, length);
      contents.put(cluster.put(bytes).getFirst(), bytes);
    }
    var text = "compressible ".repeat(30_000).getBytes(StandardCharsets.UTF_8);
    var kind = new StripeKind(TestCluster.RS62, Optional.empty(), Optional.of(Compression.ZSTD));
    contents.put(cluster.put(text, kind).getFirst(), text);
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  private Map<Extent, Extent> pack(Collection<Extent> blobs) throws IOException {
    return cluster
        .store
        .packs()
        .write(
            List.copyOf(blobs), Packs.Target.of(cluster.map.groups(), false), Packs.Throttle.NONE);
  }

  @Test
  void any_range_of_a_blob_is_read_without_any_two_neighbouring_disks() throws IOException {
    var moved = pack(contents.keySet());
    cluster.store.erase(contents.keySet());
    var disks = cluster.group(moved.values().iterator().next()).disks();
    var random = new Random(1);
    for (int lost = 0; lost < disks.size(); lost++) {
      cluster.putAllBack();
      cluster.remove(disks.get(lost));
      cluster.remove(disks.get((lost + 1) % disks.size()));
      for (var content : contents.entrySet()) {
        var bytes = content.getValue();
        var blob = List.of(moved.get(content.getKey()));
        int from = random.nextInt(bytes.length);
        int length = 1 + random.nextInt(bytes.length - from);
        assertThat(cluster.get(blob, 0, bytes.length)).isEqualTo(bytes);
        assertThat(cluster.get(blob, from, length))
            .isEqualTo(Arrays.copyOfRange(bytes, from, from + length));
      }
    }
  }

  @Test
  void the_shards_alone_name_the_blobs_of_a_pack_that_was_made_from_another() throws IOException {
    var blobs = pack(List.copyOf(pack(contents.keySet()).values()).reversed()).values();
    var any = blobs.iterator().next();
    var label =
        cluster
            .disks
            .disk(cluster.group(any).disks().get(7))
            .orElseThrow()
            .label(new ShardKey(any.group(), any.stripe(), 7));

    var found = cluster.store.packs().blobs(label.extent(), (int) label.owner().offset());

    assertThat(label.owner().isPack()).isTrue();
    assertThat(found).extracting(Packs.Blob::extent).containsExactlyElementsOf(blobs);
    for (var blob : found) {
      assertThat(cluster.store.cipher.decrypt(blob.owner()).key()).isEqualTo("a/key");
    }
  }

  @Test
  void blobs_in_a_tier_are_read_in_their_order_so_that_they_share_requests() throws IOException {
    var stored = new LinkedHashMap<Extent, byte[]>();
    for (var local : contents.keySet()) {
      var place = new Extent.Remote("COLD", stored.size() << 20, "");
      stored.put(
          Extent.remote(StoredForm.of(local), new StripeId(1, 1), place),
          cluster.store.storedBytes(local));
    }
    var reads = new CopyOnWriteArrayList<Extent>();
    var tier =
        new RemotePacks() {
          @Override
          public byte[] read(Extent extent, int from, int length) {
            throw new UnsupportedOperationException();
          }

          @Override
          public byte[] readVerified(Extent extent) {
            // A parallel read would overtake the first one.
            Pace.pause(Duration.ofMillis(extent.offset() == 0 ? 100 : 0));
            reads.add(extent);
            return stored.get(extent);
          }

          @Override
          public boolean isOnline(String name) {
            return true;
          }
        };
    cluster.restartStore(
        new StripeStore.ClientServices(
            Optional.empty(), Optional.of(tier), () -> false, () -> 0, Optional.empty()));

    assertThat(pack(stored.keySet())).hasSameSizeAs(stored);
    assertThat(reads).containsExactlyElementsOf(stored.keySet());
  }

  @Test
  void an_unreadable_blob_is_left_out() throws IOException {
    var lost = List.copyOf(contents.keySet()).get(2);
    cluster.store.erase(List.of(lost));

    var moved = pack(contents.keySet());

    assertThat(moved).hasSize(contents.size() - 1).doesNotContainKey(lost);
    for (var each : moved.entrySet()) {
      assertThat(cluster.get(List.of(each.getValue()), 0, each.getValue().length()))
          .isEqualTo(contents.get(each.getKey()));
    }
  }

  @Test
  void with_little_memory_a_pack_waits_until_the_one_before_it_is_written() throws Exception {
    var blobs = List.copyOf(contents.keySet());
    var target = Packs.Target.of(cluster.map.groups(), false);
    var hasBegun = new AtomicBoolean();
    var second =
        new FutureTask<>(() ->
            cluster.store.packs().write(blobs.subList(1, 2), target, _ -> hasBegun.set(true)));
    var thread = Thread.ofPlatform().unstarted(second);

    var first =
        cluster
            .store
            .packs()
            .write(
                blobs.subList(0, 1),
                target,
                _ -> {
                  thread.start();
                  await(() -> hasBegun.get() || thread.getState() == Thread.State.WAITING);
                  assertThat(hasBegun).isFalse();
                });

    assertThat(first).hasSize(1);
    assertThat(second.get()).hasSize(1);
  }

  @Test
  void no_pack_is_written_without_all_its_shards() {
    cluster.locations.stream().limit(4).forEach(location -> cluster.remove(location.disk()));

    assertThatThrownBy(() -> pack(contents.keySet())).hasMessageContaining("disks are offline");
  }
}
