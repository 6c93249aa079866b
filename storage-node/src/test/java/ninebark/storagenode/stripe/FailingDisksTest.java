package ninebark.storagenode.stripe;

import static ninebark.storagenode.fixture.Waiting.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Compression;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskTimeoutException;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Packs;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.UnreadableException;
import ninebark.storagenode.fixture.FailingMethod;
import ninebark.storagenode.shard.ShardStoreConfig;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.PeerUnreachableException;
import ninebark.storagenode.task.TaskRunner;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Reads, writes, packs and rebuilds stripes while calls to their disks fail. */
@Tag("gate")
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class FailingDisksTest {
  private static final byte[] BYTES = TestCluster.random(600_000, 1);
  private static final IOException BROKEN = new IOException("Input/output error");

  private TestCluster cluster;
  private ClusterMap map;

  @BeforeAll
  void start(@TempDir Path folder) throws IOException {
    cluster = new TestCluster(folder, TestCluster.SMALL, ShardStoreConfig.DEFAULT);
    map = cluster.map;
  }

  @BeforeEach
  void restore() {
    cluster.restartStore(StripeStore.ClientServices.NONE);
    cluster.found.clear();
    cluster.wrapper = UnaryOperator.identity();
    cluster.map = map;
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  private ShardDisk holder(Extent extent, int shard) {
    return cluster.disks.disk(cluster.group(extent).disks().get(shard)).orElseThrow();
  }

  private static ShardKey key(Extent extent, int shard) {
    return new ShardKey(extent.group(), extent.stripe(), shard);
  }

  private long liveBytes() {
    return cluster.disks.all().stream().mapToLong(disk -> disk.status().liveBytes()).sum();
  }

  private Map<Extent, Extent> pack(List<Extent> blobs) throws IOException {
    var target = Packs.Target.of(map.groups(), false);
    return cluster.store.packs().write(blobs, target, Packs.Throttle.NONE);
  }

  /** Hides the page cache, and lets the reads of the given shards fail. */
  private void failReads(Predicate<ShardKey> isFailing) {
    cluster.wrapper =
        disk ->
            new TroubleTest.Intercepted(disk) {
              @Override
              public boolean startUncheckedRead(
                  ShardKey key,
                  int offset,
                  MemorySegment into,
                  ReadAhead ahead,
                  Consumer<Optional<IOException>> onEnd)
                  throws IOException {
                throw new DiskTimeoutException("too many requests are pending");
              }

              @Override
              public void read(ShardKey key, int offset, MemorySegment into) throws IOException {
                if (isFailing.test(key)) {
                  throw BROKEN;
                }
                disk.read(key, offset, into);
              }
            };
  }

  @Test
  void a_disk_that_fails_a_read_is_replaced_by_the_others() throws IOException {
    var extent = cluster.put(BYTES).getFirst();
    failReads(key -> key.shard() == 1);

    assertThat(cluster.get(List.of(extent), 0, BYTES.length)).isEqualTo(BYTES);

    assertThat(cluster.found).as("the shards that are reported as lost").isEmpty();
  }

  @Test
  void a_compressed_stripe_that_cannot_be_read_fails_and_returns_its_buffers() throws IOException {
    var extents = cluster.put(CompressionTest.text(BYTES.length, 1), CompressionTest.COMPRESSED);
    failReads(_ -> true);

    assertThatThrownBy(() -> cluster.get(extents, 0, BYTES.length))
        .isInstanceOf(UnreadableException.class);

    var pools =
        List.of(
            cluster.store.pieceBuffers,
            cluster.store.smallPieceBuffers,
            cluster.store.compressedPieceBuffers(extents.getFirst()));
    await(() -> pools.stream().allMatch(pool -> pool.usedBytes() == 0));
  }

  @Test
  void data_under_the_key_of_a_client_is_not_due_for_compression() throws IOException {
    var ofClient = cluster.store.with(cluster.store.cipher.with(new byte[] {1}));
    try (var writer = ofClient.write(new StripeOwner(1, "a/key", 7, 0), TestCluster.RS62)) {
      writer.write(ByteBuffer.wrap(CompressionTest.text(100_000, 1)));

      assertThat(cluster.store.matchCompression(writer.finish(), Optional.of(Compression.ZSTD)))
          .isTrue();
    }
  }

  @Test
  void an_abandoned_upload_ends_although_its_stripes_cannot_be_erased() throws IOException {
    long before = liveBytes();
    try (var writer = cluster.store.write(new StripeOwner(1, "a/key", 7, 0), TestCluster.RS62)) {
      // The fourth stripe begins only when the first is stored.
      writer.write(ByteBuffer.allocate((3 << 20) + 1));
      cluster.map = new ClusterMap(cluster.cluster, 0, cluster.locations, List.of());
    }

    // This waits for all users of the store.
    cluster.restartStore(StripeStore.ClientServices.NONE);

    assertThat(liveBytes()).as("what is left to garbage collection").isGreaterThan(before);
  }

  @Test
  void a_pack_that_cannot_be_read_back_is_erased() throws IOException {
    var blob = cluster.put(BYTES).getFirst();
    long before = liveBytes();
    failReads(key -> !key.stripe().equals(blob.stripe()));

    assertThatThrownBy(() -> pack(List.of(blob))).hasMessageContaining("shards can be read");

    assertThat(liveBytes()).isEqualTo(before);
  }

  @Test
  void a_pack_whose_reads_are_stopped_fails_instead_of_leaving_its_blobs_out() throws IOException {
    var blobs = cluster.put(BYTES);
    var stop = new InterruptedIOException("stopped");
    cluster.wrapper = disk -> FailingMethod.on(ShardDisk.class, disk, "label", stop);

    assertThatThrownBy(() -> pack(blobs)).hasRootCause(stop);
  }

  /** Returns a short blob in the first shard of a pack, whose table is in the last data shard. */
  private Extent firstBlobOfPack() throws IOException {
    var first = cluster.put(Arrays.copyOf(BYTES, 100)).getFirst();
    return pack(List.of(first, cluster.put(BYTES).getFirst())).get(first);
  }

  @Test
  void a_readable_blob_is_saved_from_a_pack_whose_table_is_lost() throws IOException {
    var blob = firstBlobOfPack();
    for (int shard = 1; shard < TestCluster.RS62.n(); shard++) {
      holder(blob, shard).erase(List.of(key(blob, shard)));
    }

    var moved = pack(List.of(blob)).get(blob);

    assertThat(cluster.get(List.of(moved), 0, 100)).isEqualTo(Arrays.copyOf(BYTES, 100));
  }

  @Test
  void a_blob_whose_table_is_read_wrongly_stays_where_it_is_and_the_others_are_packed()
      throws IOException {
    var blob = firstBlobOfPack();
    var other = cluster.put(BYTES).getFirst();
    cluster.wrapper =
        disk ->
            new TroubleTest.Intercepted(disk) {
              @Override
              public void read(ShardKey key, int offset, MemorySegment into) throws IOException {
                disk.read(key, offset, into);
                if (key.stripe().equals(blob.stripe()) && key.shard() > 0) {
                  into.fill((byte) 1);
                }
              }
            };

    var moved = pack(List.of(blob, other));

    assertThat(moved).containsOnlyKeys(other);
    assertThat(cluster.get(List.of(moved.get(other)), 0, BYTES.length)).isEqualTo(BYTES);
  }

  /** Returns a runner of tasks that lacks the disk of one shard. */
  private TaskRunner runnerWithout(Extent extent, int shard) {
    var offline = holder(extent, shard).id();
    return new TaskRunner(id -> cluster.disks.disk(id).filter(_ -> !id.equals(offline)));
  }

  @Test
  void a_node_writes_a_pack_although_a_disk_of_its_blobs_has_gone_offline() throws IOException {
    var blob = cluster.put(BYTES).getFirst();
    var offline = holder(blob, 0).id();
    var target =
        map.groups().stream().filter(group -> !group.uses(offline)).findFirst().orElseThrow();
    var order =
        new PackOrder(
            List.of(blob),
            new StripeId(1, 1),
            Packs.Target.of(List.of(target), false),
            target.disks(),
            List.of(target, cluster.group(blob)),
            Set.of(),
            TestCluster.SMALL.stripeBytes());

    var written =
        runnerWithout(blob, 0).run(target.disks().getFirst(), new DiskTask.WritePack(order));

    assertThat(written.outcome().result())
        .isInstanceOfSatisfying(
            PackOrder.Result.Written.class, result -> assertThat(result.leftOut()).isEmpty());
  }

  /**
   * Erases the last shard of a stripe, and returns the order to rebuild it from the data shards.
   */
  private DiskTask.LostShard loseLastShard(Extent extent) throws IOException {
    holder(extent, 7).erase(List.of(key(extent, 7)));
    var holders = new HashMap<Integer, DiskId>();
    IntStream.range(0, 6).forEach(shard -> holders.put(shard, holder(extent, shard).id()));
    return new DiskTask.LostShard(
        key(extent, 7),
        holder(extent, 7).id(),
        TestCluster.RS62,
        extent.shardBytes(),
        holders,
        Optional.empty());
  }

  @Test
  void a_batch_reports_no_shard_as_rebuilt_whose_source_is_offline() throws IOException {
    var extent = cluster.put(BYTES).getFirst();
    var lost = loseLastShard(extent);
    var task = new DiskTask.Rebuild(List.of(lost));

    assertThat(runnerWithout(extent, 1).run(lost.target(), task).outcomes()).isEmpty();
    assertThat(runnerWithout(extent, 6).run(lost.target(), task).outcomes()).containsOnlyKeys(0);
  }

  @Test
  void a_batch_fails_as_a_whole_if_its_node_cannot_reach_a_peer() throws IOException {
    var lost = loseLastShard(cluster.put(BYTES).getFirst());
    var unreachable = new PeerUnreachableException("no route to node-2");
    var runner =
        new TaskRunner(id ->
            cluster
                .disks
                .disk(id)
                .map(disk -> FailingMethod.on(ShardDisk.class, disk, "label", unreachable)));

    assertThatThrownBy(() -> runner.run(lost.target(), new DiskTask.Rebuild(List.of(lost))))
        .isSameAs(unreachable);
  }

  @Test
  void a_missing_shard_has_no_count_of_data_shards_but_the_others_have() throws IOException {
    var extent = cluster.put(BYTES).getFirst();
    var task = new DiskTask.CountDataShards(List.of(key(extent, 1), key(extent, 0)));

    assertThat(new TaskRunner(cluster.disks::disk).run(holder(extent, 0).id(), task).counts())
        .isEqualTo(Map.of(1, extent.storedDataShardCount()));
  }
}
