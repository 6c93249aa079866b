package ninebark.metadata.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.erasure.Scheme;
import ninebark.erasure.checksum.Crc;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Query;
import ninebark.metadata.ReferencePosition;
import ninebark.metadata.Reply;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.Compression;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.Packs;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.StoredForm;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.StripeReader;
import ninebark.storagenode.StripeWriter;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("gate")
class IndexSnapshotsTest {
  private static final byte[] TABLE = {1, 2, 3, 4, 5};

  @TempDir Path folder;

  private final AtomicLong millis = new AtomicLong(1_000_000_000_000L);
  private final MemoryIndex index = new MemoryIndex(() -> Instant.ofEpochMilli(millis.get()));
  private final MemoryStripes stripes = new MemoryStripes();
  private final AtomicInteger roleQueries = new AtomicInteger();
  private volatile boolean isLeader = true;

  /** Each object is one stripe in memory. */
  private static final class MemoryStripes implements Stripes {
    @Override
    public boolean canCopy(List<Extent> extents, StripeKind kind) {
      return false;
    }

    @Override
    public byte[] storedBytes(Extent extent) {
      throw new UnsupportedOperationException();
    }

    @Override
    public long storedCrc32c(Extent extent) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Packs packs() {
      throw new UnsupportedOperationException();
    }

    @Override
    public Stripes with(DataCipher cipher) {
      return this;
    }

    final Map<StripeId, byte[]> all = new HashMap<>();
    long writesLeft = Long.MAX_VALUE;
    private long count;

    Extent add(byte[] bytes) {
      var id = new StripeId(900_000_000_000L, ++count);
      all.put(id, bytes);
      return new Extent(id, new GroupId(1), bytes.length, bytes.length);
    }

    @Override
    public StripeWriter write(StripeOwner owner, StripeKind kind) throws IOException {
      if (writesLeft-- <= 0) {
        throw new IOException("the disks are offline");
      }
      var bytes = new ByteArrayOutputStream();
      return new StripeWriter() {
        @Override
        public void copy(StoredForm form, byte[] stored) {
          throw new UnsupportedOperationException();
        }

        @Override
        public void copy(Extent stripe) {
          throw new UnsupportedOperationException();
        }

        @Override
        public void write(ByteBuffer more) {
          while (more.hasRemaining()) {
            bytes.write(more.get());
          }
        }

        @Override
        public void setRecoveryRecord(RecoveryRecord recoveryRecord) {}

        @Override
        public List<Extent> finish() {
          return List.of(add(bytes.toByteArray()));
        }

        @Override
        public long crc64() {
          return Crc.CRC64NVME.of(bytes.toByteArray());
        }

        @Override
        public void close() {}
      };
    }

    @Override
    public StripeReader read(List<Extent> extents, long offset, long length) throws IOException {
      var bytes = all.get(extents.getFirst().stripe());
      if (bytes == null) {
        throw new IOException("stripe " + extents.getFirst().stripe() + " does not exist");
      }
      var pieces = List.of(ByteBuffer.wrap(bytes)).iterator();
      return new StripeReader() {
        @Override
        public Optional<Piece> next() {
          return pieces.hasNext() ? Optional.of(piece(pieces.next())) : Optional.empty();
        }

        @Override
        public void close() {}
      };
    }

    private static StripeReader.Piece piece(ByteBuffer bytes) {
      return new StripeReader.Piece() {
        @Override
        public ByteBuffer bytes() {
          return bytes;
        }

        @Override
        public void close() {}
      };
    }

    @Override
    public boolean matchCompression(List<Extent> extents, Optional<Compression> compression) {
      return true;
    }

    @Override
    public void erase(Collection<Extent> extents) {
      extents.forEach(extent -> all.remove(extent.stripe()));
    }
  }

  /** A replica with a single, immutable table. */
  private final class OneTable implements IndexSnapshots.Source {
    @Override
    public boolean isLeader() {
      boolean role = isLeader;
      roleQueries.incrementAndGet();
      return role;
    }

    @Override
    public void copyRows(Path into) throws IOException {
      Files.write(Files.createDirectory(into).resolve("000007.sst"), TABLE);
    }

    @Override
    public Inspection inspect() {
      return new Inspection(0, List.of());
    }
  }

  private IndexSnapshots.Storage storage() {
    return new IndexSnapshots.Storage(
        stripes,
        "STANDARD",
        () -> StripeKind.of(Scheme.rs(6, 2)),
        new AtomicLong(1)::getAndIncrement);
  }

  /** A replica whose ten tables have the same names as those of the others, but other contents. */
  private record Replica(byte number) implements IndexSnapshots.Source {
    @Override
    public boolean isLeader() {
      return true;
    }

    @Override
    public void copyRows(Path into) throws IOException {
      Files.createDirectory(into);
      for (byte table = 0; table < 10; table++) {
        Files.write(into.resolve(table + ".sst"), new byte[] {number, table});
      }
    }

    @Override
    public Inspection inspect() {
      return new Inspection(0, List.of());
    }
  }

  @Test
  void a_leader_stores_only_the_tables_that_are_left_from_a_failure_or_its_last_time_as_leader()
      throws IOException {
    var first = snapshots(new Replica((byte) 1));
    var second = snapshots(new Replica((byte) 2));
    var _ = first.take();

    stripes.writesLeft = 6;
    assertThatThrownBy(second::take).hasMessageContaining("offline");
    stripes.writesLeft = 4 + 1;
    assertThat(second.take().files()).hasSize(10);

    stripes.writesLeft = 1;
    assertThat(first.take().files())
        .as("only the manifest is new")
        .hasSize(10)
        .allMatch(file -> stripes.all.get(file.extents().getFirst().stripe())[0] == 1);
  }

  private IndexSnapshots snapshots() {
    return snapshots(new OneTable());
  }

  private IndexSnapshots snapshots(IndexSnapshots.Source source) {
    return new IndexSnapshots(
        folder.resolve("work"),
        source,
        index,
        storage(),
        new UUID(1, 1),
        SnapshotConfig.DEFAULT,
        () -> Instant.ofEpochMilli(millis.addAndGet(1000)),
        new SimpleMeterRegistry());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_leader_stores_a_snapshot_that_is_due_within_seconds(boolean wasLeader) throws Exception {
    isLeader = wasLeader;
    long began = System.nanoTime();
    try (var snapshots = snapshots()) {
      snapshots.start();
      if (!wasLeader) {
        // The worker asks for its role when the first snapshot of a new store is due.
        Waiting.await(() -> roleQueries.get() > 0);
        assertThat(snapshots.takenAfter(began)).isEmpty();
        isLeader = true;
      }
      // Less than the minute after which a snapshot is retried.
      Waiting.await(Duration.ofSeconds(40), () -> snapshots.takenAfter(began).contains(0L));
    }
  }

  @Test
  void a_request_is_answered_without_a_new_snapshot_while_the_newest_is_current() throws Exception {
    var replica = new LinkedTables();
    replica.add(0, 0);
    try (var snapshots = snapshotsOf(replica)) {
      snapshots.takeIfChanged();
      long stored = stripes.count;
      long began = System.nanoTime();
      snapshots.requestAfter(began);
      assertThat(snapshots.takenAfter(began)).isEmpty();

      snapshots.start();

      Waiting.await(() -> snapshots.takenAfter(began).contains(0L));
      assertThat(stripes.count).isEqualTo(stored);
      assertThat(snapshots.takenAfter(System.nanoTime())).isEmpty();
    }
  }

  @Test
  void changes_of_identities_are_on_the_disks_until_all_snapshots_contain_them() throws Exception {
    var bucket = new SnapshotBucket(index, storage());
    var copies =
        new IdentityCopies(index, storage(), () -> Instant.ofEpochMilli(millis.addAndGet(1000)));
    copies.store(1, Map.of("key", Optional.of("first")));
    copies.store(2, Map.of("key", Optional.of("second"), "user", Optional.empty()));
    var names = bucket.keys(bucket.bucket(), SnapshotNames.IDENTITIES_PREFIX);
    assertThat(names).hasSize(2);

    var restored = new MemoryIndex();
    restored.submit(new Command.ChangeIdentities(0, Map.of("key", Optional.of("first"))));
    var reader = new SnapshotReader(stripes);
    for (int at = 0; at < 2; at++) {
      var content =
          index
              .query(new Query.ReadObject(bucket.bucket().id(), new ObjectKey(names.get(at))))
              .hit()
              .orElseThrow()
              .content();
      var extents = ((Content.Striped) content).extents();
      assertThat(IdentityCopies.replay(restored, reader, names.get(at), extents))
          .isEqualTo(at == 1);
    }
    assertThat(restored.query(new Query.ListIdentityChanges(0, 10)).changes())
        .contains(new Query.IdentityChange("key", 2, Optional.of("second")));

    var snapshots = snapshots();
    var _ = snapshots.take();
    assertThat(bucket.keys(bucket.bucket(), SnapshotNames.IDENTITIES_PREFIX)).hasSize(2);
    millis.addAndGet(Duration.ofMinutes(11).toMillis());
    for (int i = 0; i < SnapshotConfig.DEFAULT.keepCount(); i++) {
      var _ = snapshots.take();
    }
    assertThat(bucket.keys(bucket.bucket(), SnapshotNames.IDENTITIES_PREFIX)).isEmpty();
  }

  @Test
  void a_snapshot_references_the_current_stripes_of_files_that_rebalancing_has_moved()
      throws Exception {
    var snapshots = snapshots();
    var before = snapshots.take().files().getFirst().extents().getFirst();
    var reference =
        index.query(new Query.ListReferences(ReferencePosition.START, 10)).references().stream()
            .filter(one -> one.extents().contains(before))
            .findFirst()
            .orElseThrow()
            .reference();
    var after = stripes.add(TABLE);
    assertThat(index.submit(new Command.MoveStripes(0, reference, before, after)))
        .isEqualTo(new Reply.MoveStripes.Moved(List.of()));
    stripes.erase(List.of(before));

    var snapshot = snapshots.take();
    assertThat(snapshot.files().getFirst().extents()).containsExactly(after);
    new SnapshotReader(stripes).restore(snapshot, folder.resolve("restored"));
    assertThat(folder.resolve("restored/000007.sst")).hasBinaryContent(TABLE);
  }

  @Test
  void snapshots_of_a_merged_partition_are_deleted_when_no_other_refers_to_it() throws Exception {
    var bucket = new SnapshotBucket(index, storage());
    var snapshots = snapshots();
    var _ = snapshots.take();
    for (var name : List.of(SnapshotNames.manifest(7, millis.get()), "partitions/7/files/a-1")) {
      bucket.store(bucket.bucket(), new ObjectKey(name), TABLE);
    }
    millis.addAndGet(Duration.ofMinutes(21).toMillis());
    for (int i = 1; i < SnapshotConfig.DEFAULT.keepCount(); i++) {
      var _ = snapshots.take();
      assertThat(bucket.keys(bucket.bucket(), "partitions/7/")).hasSize(2);
    }
    var _ = snapshots.take();
    assertThat(bucket.keys(bucket.bucket(), "partitions/")).isEmpty();
    assertThat(bucket.keys(bucket.bucket(), SnapshotNames.manifests(0))).isNotEmpty();
  }

  /** A replica whose copies are hard links to its tables, as those of RocksDB are. */
  private final class LinkedTables implements IndexSnapshots.Source {
    final List<Path> tables = new ArrayList<>();
    long clientChanges;
    PartitionBounds bounds = PartitionBounds.ALL;

    void add(int number, int fill) throws IOException {
      var table = folder.resolve("%06d.sst".formatted(number));
      var bytes = new byte[1_000];
      Arrays.fill(bytes, (byte) fill);
      var written = Files.write(folder.resolve("new"), bytes);
      Files.move(written, table, StandardCopyOption.REPLACE_EXISTING);
      tables.remove(table);
      tables.add(table);
      clientChanges++;
    }

    @Override
    public boolean isLeader() {
      return true;
    }

    @Override
    public void copyRows(Path into) throws IOException {
      Files.createDirectory(into);
      for (var table : tables) {
        Files.createLink(into.resolve(table.getFileName()), table);
      }
    }

    @Override
    public boolean hasShrunkFrom(long tableBytes) {
      return tableBytes > 2_000L * tables.size();
    }

    @Override
    public PartitionBounds bounds() {
      return bounds;
    }

    @Override
    public Optional<IndexSnapshots.Changes> changeCount() {
      return Optional.of(new IndexSnapshots.Changes(clientChanges, 0));
    }

    @Override
    public Inspection inspect() {
      inspections++;
      return new Inspection(0, List.of());
    }
  }

  private int inspections;
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();

  private IndexSnapshots snapshotsOf(LinkedTables replica) {
    return new IndexSnapshots(
        folder.resolve("work"),
        replica,
        index,
        storage(),
        new UUID(1, 1),
        SnapshotConfig.DEFAULT,
        () -> Instant.ofEpochMilli(millis.addAndGet(1000)),
        meters);
  }

  private double readBytes() {
    return meters.get("ninebark.index.snapshots.read.bytes").counter().count();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 4, 16})
  void an_idle_index_is_not_read_and_of_a_busy_index_only_the_new_tables(int size)
      throws Exception {
    var replica = new LinkedTables();
    for (int number = 0; number < size; number++) {
      replica.add(number, number);
    }
    var snapshots = snapshotsOf(replica);
    snapshots.takeIfChanged();
    assertThat(readBytes()).isEqualTo(size * 1_000);

    long stored = stripes.count;
    index.submit(new Command.RaiseGcWatermark(1));
    snapshots.takeIfChanged();
    assertThat(stripes.count).isEqualTo(stored);
    assertThat(readBytes()).isEqualTo(size * 1_000);

    replica.add(99, 99);
    snapshots.takeIfChanged();
    assertThat(stripes.count).as("the table and a manifest").isEqualTo(stored + 2);
    assertThat(readBytes()).isEqualTo((size + 1) * 1_000);
  }

  @Test
  void an_unchanged_partition_follows_the_changes_of_others_and_then_stores_nothing()
      throws Exception {
    var replica = new LinkedTables();
    replica.add(1, 1);
    replica.bounds = new PartitionBounds(Optional.empty(), Optional.empty(), true);
    var snapshots = snapshotsOf(replica);
    var bucket = new SnapshotBucket(index, storage());
    Callable<Long> storedInAnHour =
        () -> {
          long before = stripes.count;
          for (int round = 0; round < 6; round++) {
            snapshots.takeIfChanged();
            millis.addAndGet(Duration.ofMinutes(10).toMillis());
          }
          return stripes.count - before;
        };

    assertThat(storedInAnHour.call()).as("the table, its manifest and a later one").isEqualTo(3);
    assertThat(storedInAnHour.call()).isZero();

    // This index has one partition, so a manifest of another process stands for a second one.
    bucket.store(
        bucket.bucket(),
        new ObjectKey(SnapshotNames.manifest(0, millis.get())),
        SnapshotFormat.encode(
            new Snapshot(new UUID(1, 1), Instant.ofEpochMilli(millis.get()), List.of(), Map.of())));
    assertThat(storedInAnHour.call()).isOne();

    bucket.delete(bucket.bucket(), bucket.keys(bucket.bucket(), SnapshotNames.files(0)).getFirst());
    assertThat(storedInAnHour.call()).as("the lost table and a manifest").isEqualTo(2);
  }

  @Test
  void other_tables_with_the_same_names_and_sizes_are_stored_after_one_inspection()
      throws Exception {
    var replica = new LinkedTables();
    replica.add(1, 1);
    replica.add(2, 2);
    var snapshots = snapshotsOf(replica);
    var _ = snapshots.take();
    replica.add(1, 3);
    replica.add(2, 4);

    new SnapshotReader(stripes).restore(snapshots.take(), folder.resolve("restored"));

    for (var table : replica.tables) {
      assertThat(folder.resolve("restored").resolve(table.getFileName()))
          .hasSameBinaryContentAs(table);
    }
    assertThat(inspections).isOne();
  }

  @Test
  void an_idle_index_stores_a_table_or_a_manifest_again_whose_stripe_is_lost() throws Exception {
    var replica = new LinkedTables();
    replica.add(1, 1);
    replica.add(2, 2);
    var snapshots = snapshotsOf(replica);
    var table = snapshots.take().files().getFirst().extents().getFirst();
    var bucket = new SnapshotBucket(index, storage());
    var reader = new SnapshotReader(stripes);

    for (var lost : List.of("table", "manifest")) {
      stripes.erase(lost.equals("table") ? List.of(table) : newestManifest(bucket));
      var deleted =
          LostSnapshotFiles.delete(index, extent -> !stripes.all.containsKey(extent.stripe()));
      assertThat(deleted).hasSize(1);
      // A real replica counts the command that has deleted the file.
      replica.clientChanges++;
      snapshots.takeIfChanged();

      reader.restore(reader.manifest(newestManifest(bucket), lost), folder.resolve(lost));
      assertThat(folder.resolve(lost).resolve("000001.sst"))
          .hasSameBinaryContentAs(replica.tables.getFirst());
    }
  }

  @Test
  void an_unreadable_manifest_does_not_prevent_the_next_snapshot() throws Exception {
    var replica = new LinkedTables();
    replica.add(1, 1);
    var _ = snapshotsOf(replica).take();
    var bucket = new SnapshotBucket(index, storage());
    stripes.erase(newestManifest(bucket));

    var _ = snapshotsOf(replica).take();

    var reader = new SnapshotReader(stripes);
    reader.restore(reader.manifest(newestManifest(bucket), "newest"), folder.resolve("restored"));
    assertThat(folder.resolve("restored/000001.sst"))
        .hasSameBinaryContentAs(replica.tables.getFirst());
  }

  private List<Extent> newestManifest(SnapshotBucket bucket) throws IOException {
    var key = new ObjectKey(bucket.keys(bucket.bucket(), SnapshotNames.manifests(0)).getLast());
    var found = index.query(new Query.ReadObject(bucket.bucket().id(), key)).hit().orElseThrow();
    return ((Content.Striped) found.content()).extents();
  }

  @Test
  void a_clock_that_was_ahead_does_not_make_snapshots_seem_to_contain_later_changes()
      throws IOException {
    var replica = new LinkedTables();
    replica.add(1, 1);
    var snapshots = snapshotsOf(replica);
    var _ = snapshots.take();
    var correct = Instant.ofEpochMilli(millis.get());
    millis.addAndGet(Duration.ofDays(1_000).toMillis());
    var _ = snapshots.take();
    assertThat(IndexSnapshots.storedUntil(index, correct)).contains(Instant.EPOCH);

    millis.set(correct.toEpochMilli());
    var takenAt = snapshots.take().takenAt();
    assertThat(IndexSnapshots.storedUntil(index, correct.plus(Duration.ofDays(1))))
        .contains(takenAt);
  }

  @Test
  void the_first_snapshot_after_a_start_reads_only_the_new_tables() throws Exception {
    index.submit(new Command.RaiseFeatureLevel(Snapshot.StoredFile.FINGERPRINT_LEVEL));
    var replica = new LinkedTables();
    replica.add(1, 1);
    replica.add(2, 2);
    var _ = snapshotsOf(replica).take();
    replica.add(2, 3);

    new SnapshotReader(stripes).restore(snapshotsOf(replica).take(), folder.resolve("restored"));

    assertThat(readBytes()).isEqualTo(3_000);
    assertThat(folder.resolve("restored/000002.sst"))
        .hasSameBinaryContentAs(replica.tables.getLast());
  }

  @Test
  void an_idle_index_that_has_shrunk_gives_up_its_large_snapshots() throws Exception {
    var replica = new LinkedTables();
    for (int number = 0; number < 5; number++) {
      replica.add(number, number);
    }
    var snapshots = snapshotsOf(replica);
    snapshots.takeIfChanged();
    long stored = stripes.count;
    replica.tables.subList(1, 5).clear();

    for (int round = 0; round < 10; round++) {
      snapshots.takeIfChanged();
    }

    var bucket = new SnapshotBucket(index, storage());
    assertThat(bucket.keys(bucket.bucket(), SnapshotNames.files(0))).hasSize(1);
    assertThat(stripes.count).isEqualTo(stored + SnapshotConfig.DEFAULT.keepCount());
  }
}
