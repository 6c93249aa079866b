package ninebark.storagenode.stripe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import ninebark.erasure.Scheme;
import ninebark.erasure.checksum.Crc;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Compression;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Extent;
import ninebark.storagenode.ReadAhead;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.ShardRange;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.StripeWriter;
import ninebark.storagenode.fixture.Pace;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.placement.Placement;
import ninebark.storagenode.shard.ShardStoreConfig;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests uploads that fill packs of their own. Stripes have 1 MiB here, and packs 10 MiB. */
@Tag("gate")
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class UploadPackTest {
  private static final int MIB = 1 << 20;
  private static final Scheme LONG_TERM = Scheme.rs(10, 4);
  private static final long MEMORY_BYTES = 48 * MIB;
  private static final byte[] RANDOM = TestCluster.random(24 * MIB, 1);

  private TestCluster cluster;
  private final AtomicLong limitBytes = new AtomicLong();

  @BeforeAll
  void start(@TempDir Path folder) throws IOException {
    cluster = new TestCluster(folder, TestCluster.SMALL, ShardStoreConfig.DEFAULT);
    var wide =
        (Placement.Result.Placed)
            Placement.place(cluster.locations, LONG_TERM, 8, 16, 42, Placement.Demand.NOTHING);
    var groups = Stream.concat(cluster.map.groups().stream(), wide.groups().stream()).toList();
    cluster.map = new ClusterMap(cluster.cluster, 2, cluster.locations, groups);
  }

  @BeforeEach
  void restore() {
    limitBytes.set(MEMORY_BYTES);
    cluster.putAllBack();
    cluster.wrapper = UnaryOperator.identity();
    cluster.restartStore(
        new StripeStore.ClientServices(
            Optional.empty(), Optional.empty(), () -> false, limitBytes::get, Optional.empty()));
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  private StripeWriter writer(OptionalLong length, Optional<Compression> compression)
      throws IOException {
    return cluster.store.write(
        new StripeOwner(1, "k".repeat(1024), 7, 0),
        new StripeKind(TestCluster.RS62, Optional.empty(), compression),
        new StripeKind(LONG_TERM, Optional.empty(), compression),
        length);
  }

  private StripeWriter writer(int length) throws IOException {
    return writer(OptionalLong.of(length), Optional.empty());
  }

  private List<Extent> put(int length) throws IOException {
    return put(writer(length), Arrays.copyOf(RANDOM, length));
  }

  /** Writes the bytes with the longest recovery record, and checks that they can be read. */
  private List<Extent> put(StripeWriter writer, byte[] bytes) throws IOException {
    try (writer) {
      for (int at = 0; at < bytes.length; at += 70_001) {
        writer.write(ByteBuffer.wrap(bytes, at, Math.min(70_001, bytes.length - at)));
      }
      writer.setRecoveryRecord(RecoveryRecord.of(new byte[RecoveryRecord.MAX_BYTES - 32]));
      var extents = writer.finish();
      assertThat(writer.crc64()).isEqualTo(Crc.CRC64NVME.of(MemorySegment.ofArray(bytes)));
      assertReadable(extents, bytes, 0, bytes.length);
      return extents;
    }
  }

  @Test
  void a_download_that_waits_for_a_disk_announces_each_later_shard_once_before_it_reads_it()
      throws IOException {
    var extents = put(RANDOM.length);
    var announced = new ConcurrentHashMap<ShardKey, ReadAhead>();
    var unannounced = ConcurrentHashMap.<ShardKey>newKeySet();
    cluster.wrapper =
        disk ->
            new TroubleTest.Intercepted(disk) {
              @Override
              public void readAhead(ShardKey key, ReadAhead range) {
                assertThat(announced.put(key, range)).isNull();
                disk.readAhead(key, range);
              }

              @Override
              public void read(ShardKey key, int offset, MemorySegment into) throws IOException {
                if (!announced.containsKey(key)) {
                  unannounced.add(key);
                }
                super.read(key, offset, into);
              }
            };
    var first = RangeFetch.shardRanges(extents.getFirst()).stream().map(ShardRange::key).toList();
    long storedBytes = extents.stream().skip(1).mapToLong(Extent::storedLength).sum();

    // Each download must return its permit.
    for (int count = 0; count <= ExtentReader.MAX_READING_AHEAD; count++) {
      announced.clear();
      assertReadable(extents, RANDOM, 0, RANDOM.length);
      assertThat(unannounced).isSubsetOf(first);
      assertThat(announced.values().stream().mapToLong(range -> range.to() - range.from()).sum())
          .isEqualTo(storedBytes);
    }

    announced.clear();
    assertReadable(extents, RANDOM, MIB / 2, MIB + MIB / 2);
    assertThat(announced).as("a range loads no extent that it needs only partly").isEmpty();
  }

  private void assertReadable(List<Extent> extents, byte[] bytes, int from, int to)
      throws IOException {
    var found = cluster.get(extents, from, to - from);
    assertThat(Arrays.mismatch(found, 0, found.length, bytes, from, to)).isEqualTo(-1);
  }

  private static boolean isPacked(Extent extent) {
    return extent.location() instanceof Extent.InPack;
  }

  private static List<Extent> stripesOf(List<Extent> extents) {
    return extents.stream().map(Extent::wholeStripe).distinct().toList();
  }

  private long liveBytes() {
    return cluster.disks.all().stream().mapToLong(disk -> disk.status().liveBytes()).sum();
  }

  @Test
  void a_long_upload_is_written_once_in_packs_of_equal_length() throws IOException {
    for (int length : List.of(MIB + 1, 5 * MIB, 10 * MIB, 10 * MIB + 1, 24 * MIB)) {
      double before = cluster.metric("ninebark.disk.written.bytes");

      var extents = put(length);

      assertThat(extents).allMatch(UploadPackTest::isPacked).allMatch(Extent::isAsUploaded);
      var packs = stripesOf(extents);
      assertThat(packs).hasSize(Math.ceilDiv(length, 10 * MIB));
      assertThat(packs)
          .allMatch(pack -> cluster.group(pack).scheme().equals(LONG_TERM))
          .allMatch(pack -> pack.length() >= length / packs.size() - 1);
      assertThat((cluster.metric("ninebark.disk.written.bytes") - before) / length)
          .isBetween(1.4, 1.4 * 1.1);
    }
  }

  @Test
  void an_upload_of_one_stripe_waits_for_re_encoding() throws IOException {
    assertThat(put(MIB)).noneMatch(UploadPackTest::isPacked);
    assertThat(put(writer(OptionalLong.empty(), Optional.empty()), Arrays.copyOf(RANDOM, MIB)))
        .noneMatch(UploadPackTest::isPacked);
  }

  @Test
  void an_upload_of_unknown_length_fills_packs_and_leaves_a_short_rest_in_a_stripe()
      throws IOException {
    var bytes = Arrays.copyOf(RANDOM, 20 * MIB + 5);

    var extents = put(writer(OptionalLong.empty(), Optional.empty()), bytes);

    assertThat(extents.subList(0, 20)).allMatch(UploadPackTest::isPacked);
    assertThat(stripesOf(extents)).hasSize(3).endsWith(extents.getLast());
  }

  @Test
  void the_table_names_the_offset_of_each_blob_and_the_record_of_the_last() throws IOException {
    var extents = put(11 * MIB);

    var owners = new ArrayList<StripeOwner>();
    for (var pack : stripesOf(extents)) {
      var disk = cluster.disks.disk(cluster.group(pack).disks().getFirst()).orElseThrow();
      var label = disk.label(new ShardKey(pack.group(), pack.stripe(), 0));
      assertThat(label.owner().isPack()).isTrue();
      assertThat(label.owner().isPackOfCopies()).as("may use the space of compaction").isFalse();
      for (var blob : cluster.store.packs().blobs(pack, (int) label.owner().offset())) {
        assertThat(blob.extent()).isEqualTo(extents.get(owners.size()));
        assertThat(blob.owner().offset())
            .isEqualTo(Extent.length(extents.subList(0, owners.size())));
        owners.add(blob.owner());
      }
    }
    assertThat(owners).hasSameSizeAs(extents);
    assertThat(owners)
        .filteredOn(owner -> !owner.recoveryRecord().isEmpty())
        .containsExactly(owners.getLast());
  }

  @Test
  void compressed_blobs_leave_no_gaps_and_ranges_survive_the_loss_of_four_disks()
      throws IOException {
    var bytes = Arrays.copyOf(RANDOM, 7 * MIB + 3);
    Arrays.fill(bytes, MIB, 3 * MIB, (byte) 7);

    var extents = put(writer(OptionalLong.of(bytes.length), Optional.of(Compression.ZSTD)), bytes);

    assertThat(extents).filteredOn(Extent::isCompressed).hasSize(2);
    assertThat(stripesOf(extents)).singleElement().matches(pack -> pack.length() < 5.1 * MIB);
    cluster.group(extents.getFirst()).disks().subList(1, 5).forEach(cluster::remove);
    var random = new Random(2);
    for (int round = 0; round < 10; round++) {
      int from = random.nextInt(bytes.length);
      assertReadable(extents, bytes, from, Math.min(bytes.length, from + 300_000));
    }
  }

  @Test
  void an_upload_writes_stripes_until_there_is_memory_for_a_pack() throws IOException {
    limitBytes.set(0);
    assertThat(put(3 * MIB)).noneMatch(UploadPackTest::isPacked);

    try (var writer = writer(6 * MIB)) {
      writer.write(ByteBuffer.wrap(RANDOM, 0, MIB));
      limitBytes.set(MEMORY_BYTES);
      writer.write(ByteBuffer.wrap(RANDOM, MIB, 5 * MIB));
      var extents = writer.finish();

      assertThat(extents.stream().map(UploadPackTest::isPacked))
          .containsExactly(false, true, true, true, true, true);
      assertReadable(extents, RANDOM, 0, 6 * MIB);
    }
  }

  @Test
  void an_upload_writes_stripes_if_every_pack_would_lack_shards() throws IOException {
    cluster.locations.subList(0, 3).forEach(location -> cluster.remove(location.disk()));

    assertThat(put(3 * MIB)).noneMatch(UploadPackTest::isPacked);
  }

  @Test
  void a_pack_is_written_again_if_a_disk_fails() throws IOException {
    var hasFailed = new AtomicBoolean();
    cluster.wrapper = disk -> failingOnce(disk, hasFailed);

    assertThat(put(3 * MIB)).allMatch(UploadPackTest::isPacked).allMatch(Extent::isAsUploaded);
    assertThat(hasFailed).isTrue();
  }

  private static ShardDisk failingOnce(ShardDisk disk, AtomicBoolean hasFailed) {
    return (ShardDisk)
        Proxy.newProxyInstance(
            ShardDisk.class.getClassLoader(),
            new Class<?>[] {ShardDisk.class},
            (_, method, arguments) -> {
              if (method.getName().equals("append") && !hasFailed.getAndSet(true)) {
                throw new IOException("the disk fails");
              }
              try {
                return method.invoke(disk, arguments);
              } catch (InvocationTargetException thrown) {
                throw thrown.getCause();
              }
            });
  }

  @Test
  void an_abandoned_upload_leaves_neither_shards_nor_buffers() throws Exception {
    long before = liveBytes();

    try (var writer = writer(24 * MIB)) {
      writer.write(ByteBuffer.wrap(RANDOM, 0, 11 * MIB));
      Waiting.await(() -> liveBytes() > before);
    }

    Waiting.await(() -> cluster.store.packBuffers.usedBytes() == 0 && liveBytes() == before);
  }

  @Test
  void a_thousand_slow_uploads_stay_within_the_memory_and_do_not_stop_a_fast_upload()
      throws Exception {
    var writers = new ArrayList<StripeWriter>();
    var usedBytes = new ConcurrentLinkedQueue<Long>();
    var isOver = new AtomicBoolean();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int i = 0; i < 1000; i++) {
        writers.add(writer(16 * MIB));
      }
      var slow =
          writers.stream()
              .map(writer -> threads.submit(stalling(writer, usedBytes, isOver)))
              .toList();
      try {
        Waiting.await(Duration.ofMinutes(4), () -> usedBytes.size() == writers.size());
        assertThat(Collections.max(usedBytes)).isBetween(MEMORY_BYTES / 2, MEMORY_BYTES);
        var _ = put(3 * MIB);
      } finally {
        isOver.set(true);
      }
      for (var upload : slow) {
        assertReadable(upload.get(), RANDOM, 0, 20_000);
      }
    }
    Waiting.await(() -> cluster.store.packBuffers.usedBytes() == 0);
  }

  /** Sends enough to need a buffer, and then nothing until the test is over. */
  private Callable<List<Extent>> stalling(
      StripeWriter writer, Queue<Long> usedBytes, AtomicBoolean isOver) {
    return () -> {
      try (writer) {
        writer.write(ByteBuffer.wrap(RANDOM, 0, 20_000));
        usedBytes.add(cluster.store.packBuffers.usedBytes());
        while (!isOver.get()) {
          writer.pause();
          Pace.pause(Duration.ofMillis(200));
        }
        return writer.finish();
      }
    };
  }

  @Test
  void a_slow_client_gives_up_its_pack_when_another_upload_was_refused() throws Exception {
    var nanos = new AtomicLong();
    try (var buffers = new PackBuffers(() -> 4 * MIB, MIB, nanos::incrementAndGet)) {
      var slow = buffers.acquire(3 * MIB, true).orElseThrow();
      nanos.addAndGet(Duration.ofMinutes(1).toNanos());
      assertThat(slow.isWanted()).isFalse();

      assertThat(buffers.acquire(MIB, true)).isEmpty();

      assertThat(slow.isWanted()).isTrue();
      slow.release();
    }
  }

  @Test
  void idle_buffers_are_reused_or_make_room_for_other_sizes() throws Exception {
    try (var buffers = new PackBuffers(() -> 8 * MIB, MIB, System::nanoTime)) {
      var first = buffers.acquire(6 * MIB, false).orElseThrow();
      first.release();
      var second = buffers.acquire(5 * MIB, false).orElseThrow();
      assertThat(second.memory()).isEqualTo(first.memory());
      second.release();

      var small = new ArrayList<PackBuffers.Buffer>();
      for (int i = 0; i < 4; i++) {
        small.add(buffers.acquire(MIB, false).orElseThrow());
      }

      assertThat(first.memory().scope().isAlive()).isFalse();
      small.forEach(PackBuffers.Buffer::release);
    }
  }

  private StripeWriter writerThatCannotEncrypt() throws IOException {
    return cluster
        .store
        .with(DataCipher.withoutKey())
        .write(
            new StripeOwner(1, "a/key", 7, 0),
            StripeKind.of(TestCluster.RS62),
            StripeKind.of(LONG_TERM),
            OptionalLong.of(3 * MIB));
  }

  @Test
  void an_upload_whose_blobs_cannot_be_encrypted_fails_and_returns_its_buffer() throws IOException {
    try (var writer = writerThatCannotEncrypt()) {
      writer.write(ByteBuffer.wrap(RANDOM, 0, 3 * MIB));

      assertThatThrownBy(writer::finish).hasMessageContaining("no key");
    }

    assertThat(cluster.store.packBuffers.usedBytes()).isZero();
  }

  @Test
  void an_upload_whose_pack_was_lost_during_a_pause_cannot_be_finished() throws IOException {
    try (var writer = writerThatCannotEncrypt()) {
      writer.write(ByteBuffer.wrap(RANDOM, 0, MIB + 1));
      var buffers = cluster.store.packBuffers;
      assertThat(buffers.acquire(MEMORY_BYTES, false)).as("another upload is refused").isEmpty();

      Waiting.await(() -> {
        writer.pause();
        return buffers.usedBytes() == 0;
      });

      assertThatThrownBy(writer::finish)
          .isInstanceOf(IOException.class)
          .hasMessageContaining("no key");
    }
  }
}
