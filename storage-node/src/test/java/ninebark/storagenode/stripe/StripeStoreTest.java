package ninebark.storagenode.stripe;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.erasure.ShardSet;
import ninebark.erasure.checksum.Crc;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Compression;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.DegradedStripe;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StoredShard;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.UnreadableException;
import ninebark.storagenode.WrongKeyException;
import ninebark.storagenode.placement.HandoffDisks;
import ninebark.storagenode.shard.ShardStoreConfig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StripeStoreTest {
  private static final int[] SIZES = {
    1,
    100,
    16 << 10,
    32 << 10,
    (32 << 10) + 1,
    40 << 10,
    100_000,
    256 << 10,
    (1 << 20) - 1,
    1 << 20,
    (1 << 20) + 1,
    5_000_001
  };

  @TempDir Path folder;
  private TestCluster cluster;

  @BeforeEach
  void start() throws IOException {
    cluster = new TestCluster(folder, TestCluster.SMALL, ShardStoreConfig.DEFAULT);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void written_data_can_be_read() throws IOException {
    for (int size : SIZES) {
      var bytes = TestCluster.random(size, size);
      var extents = cluster.put(bytes);
      assertThat(extents.stream().mapToLong(Extent::length).sum()).isEqualTo(size);
      assertThat(cluster.get(extents, 0, size)).isEqualTo(bytes);
    }
    assertThat(cluster.metric("ninebark.stripes.reconstructed")).isZero();
  }

  @Test
  void a_writer_returns_the_checksum_of_the_written_data() throws IOException {
    for (int size : SIZES) {
      var bytes = TestCluster.random(size, size);
      try (var writer = cluster.store.write(new StripeOwner(1, "k", 1, 0), TestCluster.RS62)) {
        assertThatThrownBy(writer::crc64).isInstanceOf(IllegalStateException.class);
        writer.write(ByteBuffer.wrap(bytes));
        writer.finish();
        assertThat(writer.crc64()).as("%d bytes", size).isEqualTo(Crc.CRC64NVME.of(bytes));
      }
    }
  }

  @Test
  void stripes_of_different_writers_can_be_distinguished() throws IOException {
    var once = cluster.put(TestCluster.random(5_000_001, 1));
    var again = cluster.put(TestCluster.random(5_000_001, 1));
    assertThat(once).hasSizeGreaterThan(1);
    for (var extent : once) {
      assertThat(extent.stripe().hasSameWriter(once.getFirst().stripe())).isTrue();
      assertThat(again).noneMatch(other -> other.stripe().hasSameWriter(extent.stripe()));
    }
  }

  @Test
  void an_empty_object_has_no_extents() throws IOException {
    assertThat(cluster.put(new byte[0])).isEmpty();
    assertThat(cluster.get(List.of(), 0, 0)).isEmpty();
  }

  @Test
  void a_small_stripe_stores_few_shards() throws IOException {
    var extent = cluster.put(TestCluster.random(40 << 10, 1)).getFirst();
    assertThat(extent.storedDataShardCount()).isEqualTo(2);
    assertThat(extent.shardBytes()).isEqualTo((20 << 10) + 64);
    long stored = 0;
    for (var disk : cluster.disks.all()) {
      stored += disk.list(java.util.Optional.empty(), 100).size();
    }
    assertThat(stored).isEqualTo(4);
  }

  @Test
  void any_range_equals_the_slice() throws IOException {
    long seed = 1;
    var random = new Random(seed);
    for (int size : new int[] {1000, 100_000, 3_300_000}) {
      var bytes = TestCluster.random(size, seed);
      var extents = cluster.put(bytes);
      for (int round = 0; round < 60; round++) {
        int from = random.nextInt(size + 1);
        int length = random.nextInt(size - from + 1);
        var expected = java.util.Arrays.copyOfRange(bytes, from, from + length);
        assertThat(cluster.get(extents, from, length)).isEqualTo(expected);
      }
      assertThatThrownBy(() -> cluster.get(extents, 1, size))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void data_can_be_read_without_any_two_disks_of_a_group() throws IOException {
    List<byte[]> contents = new ArrayList<>();
    List<List<Extent>> stored = new ArrayList<>();
    for (int size : new int[] {1, 50_000, 200_000, 1_500_000}) {
      contents.add(TestCluster.random(size, size));
      stored.add(cluster.put(contents.getLast()));
    }
    int patterns = 0;
    for (int one = 0; one < 8; one++) {
      for (int other = one + 1; other < 8; other++) {
        patterns++;
        for (int object = 0; object < stored.size(); object++) {
          for (var extent : stored.get(object)) {
            cluster.remove(cluster.group(extent).disks().get(one));
            cluster.remove(cluster.group(extent).disks().get(other));
            var part = cluster.get(List.of(extent), 0, extent.length());
            assertThat(part).isEqualTo(slice(contents.get(object), stored.get(object), extent));
            cluster.putAllBack();
          }
        }
      }
    }
    assertThat(patterns).isEqualTo(28);
    assertThat(cluster.metric("ninebark.stripes.reconstructed")).isPositive();
  }

  private static byte[] slice(byte[] content, List<Extent> extents, Extent wanted) {
    int at = 0;
    for (var extent : extents) {
      if (extent.equals(wanted)) {
        return java.util.Arrays.copyOfRange(content, at, at + extent.length());
      }
      at += extent.length();
    }
    throw new AssertionError();
  }

  @Test
  void data_can_be_read_without_any_az() throws IOException {
    var bytes = TestCluster.random(3_000_000, 5);
    var extents = cluster.put(bytes);
    for (int az = 1; az <= 4; az++) {
      for (var location : cluster.locations) {
        if (location.az().equals("az-" + az)) {
          cluster.remove(location.disk());
        }
      }
      assertThat(cluster.get(extents, 0, bytes.length)).isEqualTo(bytes);
      assertThatThrownBy(() -> cluster.put(bytes))
          .as("every stripe lacks two shards, one more than allowed")
          .hasMessageContaining("too few disks accept writes");
      cluster.putAllBack();
    }
  }

  @Test
  void a_stripe_is_written_again_if_another_process_has_released_its_handoff_disks()
      throws IOException {
    removeAz("az-1");
    cluster.map = withHandoffDisks(cluster.map);
    cluster.published = Optional.of(cluster.map.withCompleted(cluster.map.shardMoves()));
    // Only the first attempt finds the AZ offline.
    beforeAppends(cluster::putAllBack);

    var extents = cluster.put(TestCluster.random(900_000, 7));

    cluster.map = cluster.published.orElseThrow();
    assertOnlyAssignedDisksHaveShards(extents.getFirst());
  }

  @Test
  void a_stripe_is_written_again_if_a_whole_move_has_overtaken_it() throws IOException {
    var moved = cluster.map.withGroups(cluster.map.groups().stream().map(this::afterMove).toList());
    beforeAppends(() -> cluster.map = moved);

    var extents = cluster.put(TestCluster.random(900_000, 8));

    assertOnlyAssignedDisksHaveShards(extents.getFirst());
  }

  @Test
  void without_the_index_only_stripes_on_handoff_disks_fail_and_they_leave_no_shards()
      throws IOException {
    var bytes = TestCluster.random(900_000, 9);
    removeAz("az-1");
    cluster.map = withHandoffDisks(cluster.map);
    cluster.isIndexOffline = true;

    assertThatThrownBy(() -> cluster.put(bytes)).hasMessageContaining("the index does not respond");
    cluster.putAllBack();
    var extents = cluster.put(bytes);

    assertOnlyAssignedDisksHaveShards(extents.getFirst());
  }

  private ClusterMap withHandoffDisks(ClusterMap map) {
    return HandoffDisks.assign(
            map, disk -> !cluster.removed.contains(disk), cluster.removed::contains)
        .orElseThrow();
  }

  private PlacementGroup afterMove(PlacementGroup group) {
    var unused = cluster.locations.stream().filter(place -> !group.uses(place.disk())).findFirst();
    return group.withMove(0, unused.orElseThrow().disk()).withoutMove();
  }

  private void beforeAppends(Runnable action) {
    cluster.wrapper =
        disk ->
            new TroubleTest.Intercepted(disk) {
              @Override
              void beforeAppend() {
                action.run();
              }
            };
  }

  /** Closes the store first, which waits until it has erased its failed attempts. */
  private void assertOnlyAssignedDisksHaveShards(Extent extent) throws IOException {
    cluster.restartStore(StripeStore.ClientServices.NONE);
    var assigned = cluster.group(extent).disks();
    for (var disk : cluster.disks.all()) {
      var expected =
          IntStream.range(0, assigned.size())
              .filter(shard -> assigned.get(shard).equals(disk.id()))
              .mapToObj(shard -> new ShardKey(extent.group(), extent.stripe(), shard));
      assertThat(disk.list(Optional.empty(), 10))
          .extracting(StoredShard::key)
          .containsExactlyElementsOf(expected.toList());
    }
  }

  @Test
  void stripes_written_to_handoff_disks_have_all_their_shards() throws IOException {
    var bytes = TestCluster.random(2_000_000, 6);
    for (int az = 1; az <= 4; az++) {
      var lost = "az-" + az;
      removeAz(lost);
      cluster.map = withHandoffDisks(cluster.map.withCompleted(cluster.map.shardMoves()));
      var extents = cluster.put(bytes);
      assertThat(cluster.metric("ninebark.stripes.degraded")).isZero();
      var left =
          cluster.locations.stream().filter(location -> !location.az().equals(lost)).toList();
      for (int one = 0; one < left.size(); one++) {
        cluster.remove(left.get(one).disk());
        cluster.remove(left.get((one + 1 + az) % left.size()).disk());
        assertThat(cluster.get(extents, 0, bytes.length)).isEqualTo(bytes);
        cluster.putAllBack();
        removeAz(lost);
      }
      cluster.putAllBack();
      assertThat(cluster.get(extents, 0, bytes.length)).isEqualTo(bytes);
      cluster.store.erase(extents);
      for (var disk : cluster.disks.all()) {
        assertThat(disk.list(Optional.empty(), 10)).isEmpty();
      }
    }
    assertThat(cluster.found).as("a shard on a handoff disk is not missing").isEmpty();
  }

  @Test
  void an_acknowledged_stripe_survives_the_loss_of_any_disk() throws IOException {
    var random = new Random(1);
    var bytes = TestCluster.random(1000, 1);
    for (var scheme : List.of(Scheme.rs(1, 2), Scheme.rs(2, 2))) {
      var other = folder.resolve(scheme.formatName());
      try (var small =
          new TestCluster(other, TestCluster.SMALL, ShardStoreConfig.DEFAULT, scheme, 1)) {
        // With as many disks as shards, a handoff disk holds another shard of the same stripe.
        var disks = small.map.groups().getFirst().disks();
        var places =
            small.locations.stream().filter(place -> disks.contains(place.disk())).toList();
        small.map = new ClusterMap(small.cluster, 1, places, small.map.groups());
        List<Extent> acknowledged = new ArrayList<>();
        int refusedCount = 0;
        for (int round = 0; round < 30; round++) {
          disks.stream().filter(_ -> random.nextInt(3) == 0).forEach(small::remove);
          HandoffDisks.assign(
                  small.map, disk -> !small.removed.contains(disk), small.removed::contains)
              .ifPresent(after -> small.map = after);
          if (random.nextBoolean()) {
            small.remove(disks.get(random.nextInt(disks.size())));
          }
          try {
            acknowledged.addAll(small.put(bytes));
          } catch (IOException tooFewDisks) {
            refusedCount++;
          }
          small.putAllBack();
        }
        for (var lost : disks) {
          small.remove(lost);
          for (var extent : acknowledged) {
            assertThat(small.get(List.of(extent), 0, bytes.length)).isEqualTo(bytes);
          }
          small.putAllBack();
        }
        assertThat(refusedCount).isBetween(1, 25);
      }
    }
  }

  private void removeAz(String az) {
    cluster.locations.stream()
        .filter(location -> location.az().equals(az))
        .forEach(location -> cluster.remove(location.disk()));
  }

  @Test
  void a_write_that_lacks_a_shard_is_reported_as_degraded() throws IOException {
    var group = cluster.map.groups().getFirst();
    cluster.map = new ClusterMap(cluster.cluster, 2, cluster.locations, List.of(group));
    // The disks outside the group are removed too, so that none of them takes the shard.
    cluster.locations.forEach(location -> cluster.remove(location.disk()));
    group.disks().subList(0, 7).forEach(cluster.removed::remove);
    var bytes = TestCluster.random(400_000, 6);
    try (var writer = cluster.store.write(new StripeOwner(1, "k", 1, 0), TestCluster.RS62)) {
      writer.write(java.nio.ByteBuffer.wrap(bytes));
      var extents = writer.finish();
      assertThat(writer.degraded())
          .containsExactly(new DegradedStripe(extents.getFirst(), ShardSet.of(7)));
      assertThat(cluster.get(extents, 0, bytes.length)).isEqualTo(bytes);
    }
  }

  @Test
  void reading_without_three_shards_fails() throws IOException {
    var bytes = TestCluster.random(300_000, 7);
    var extent = cluster.put(bytes).getFirst();
    for (int shard = 0; shard < 3; shard++) {
      cluster.remove(cluster.group(extent).disks().get(shard));
    }
    assertThatThrownBy(() -> cluster.get(List.of(extent), 0, extent.length()))
        .isInstanceOf(UnreadableException.class);
  }

  @Test
  void erased_stripes_cannot_be_read() throws IOException {
    var extents = cluster.put(TestCluster.random(2_500_000, 8));
    cluster.store.erase(extents);
    assertThatThrownBy(() -> cluster.get(extents, 0, 100)).isInstanceOf(UnreadableException.class);
    for (var disk : cluster.disks.all()) {
      assertThat(disk.list(java.util.Optional.empty(), 10)).isEmpty();
    }
  }

  @Test
  @Tag("gate")
  void other_schemes_work_too() throws IOException {
    for (var scheme :
        List.of(Scheme.rs(1, 2), Scheme.rs(4, 2), Scheme.rs(10, 4), Scheme.rs(3, 0))) {
      var other = folder.resolve(scheme.formatName());
      try (var small =
          new TestCluster(other, TestCluster.SMALL, ShardStoreConfig.DEFAULT, scheme, 8)) {
        var bytes = TestCluster.random(2_222_222, 9);
        var extents = small.put(bytes);
        assertThat(small.get(extents, 0, bytes.length)).isEqualTo(bytes);
      }
    }
  }

  @Test
  void data_with_a_secret_can_only_be_read_with_it_but_copied_without() throws IOException {
    var bytes = TestCluster.random(2_500_000, 11);
    var keyed = cluster.store.with(new DataCipher(new byte[32]).with("secret".getBytes(UTF_8)));
    List<Extent> original;
    try (var writer = keyed.write(new StripeOwner(1, "k", 1, 0), TestCluster.RS62)) {
      writer.write(ByteBuffer.wrap(bytes));
      original = writer.finish();
    }
    assertThatThrownBy(() -> cluster.get(original, 0, bytes.length))
        .isInstanceOf(WrongKeyException.class);

    List<Extent> copy;
    try (var writer = cluster.store.write(new StripeOwner(1, "k", 2, 0), TestCluster.RS62)) {
      for (var stripe : original) {
        writer.copy(stripe);
      }
      copy = writer.finish();
    }
    cluster.store.erase(original);
    assertThat(copy).hasSameSizeAs(original).doesNotContainAnyElementsOf(original);
    assertThat(read(keyed, copy, bytes.length)).isEqualTo(bytes);
  }

  private static byte[] read(Stripes stripes, List<Extent> extents, int length) throws IOException {
    var all = ByteBuffer.allocate(length);
    try (var reader = stripes.read(extents, 0, length)) {
      for (var next = reader.next(); next.isPresent(); next = reader.next()) {
        try (var piece = next.get()) {
          all.put(piece.bytes());
        }
      }
    }
    return all.array();
  }

  @Test
  void data_with_a_secret_moves_to_any_scheme_and_keeps_its_compression() throws IOException {
    // The first stripes are full, the last ones compressed.
    var bytes = java.util.Arrays.copyOf(TestCluster.random(2_500_000, 12), 5_000_000);
    var keyed = cluster.store.with(new DataCipher(new byte[32]).with("secret".getBytes(UTF_8)));
    var owner = new StripeOwner(1, "k", 1, 0);
    var target = StripeKind.of(Scheme.rs(4, 4));
    var groups = new ArrayList<>(cluster.map.groups());
    groups.add(
        new PlacementGroup(
            new GroupId(999),
            target.scheme(),
            cluster.map.groups(StripeKind.of(TestCluster.RS62)).getFirst().disks()));
    cluster.map = cluster.map.withGroups(groups);
    List<Extent> original;
    try (var writer =
        keyed.write(
            owner,
            new StripeKind(TestCluster.RS62, Optional.empty(), Optional.of(Compression.ZSTD)))) {
      writer.write(ByteBuffer.wrap(bytes));
      original = writer.finish();
    }
    assertThat(original).anyMatch(Extent::isCompressed);

    assertThat(cluster.store.canCopy(original, target)).isTrue();
    try (var writer = cluster.store.write(owner, target)) {
      for (var stripe : original) {
        writer.copy(stripe);
      }
      var copy = writer.finish();
      assertThat(read(keyed, copy, bytes.length)).isEqualTo(bytes);
      assertThat(cluster.store.matchCompression(copy, Optional.empty())).isTrue();
    }
  }
}
