package ninebark.metadata.raft.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.erasure.Scheme;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.Command;
import ninebark.metadata.Command.LifecycleTarget;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.Garbage;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.Ledger;
import ninebark.metadata.Listing;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionListing;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.ExpectedLedger;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.fixture.StandaloneIndex;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.replica.RaftIndex;
import ninebark.metadata.raft.replica.RaftIndexTest;
import ninebark.metadata.raft.replica.ReplicaMode;
import ninebark.metadata.raft.replica.SimulatedSettings;
import ninebark.metadata.raft.routing.PartitionedIndexTest.MemoryPartition;
import ninebark.metadata.raft.storage.ChangeCounter;
import ninebark.metadata.recovery.IndexRecovery;
import ninebark.metadata.recovery.RecoveryResult;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.RecoveryRecordFormat;
import ninebark.metadata.snapshot.IndexSnapshots;
import ninebark.metadata.snapshot.SnapshotConfig;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.metadata.state.Draft;
import ninebark.metadata.state.PartitionState;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.Extent;
import ninebark.storagenode.Packs;
import ninebark.storagenode.RecoveryRecord;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.background.ClientTraffic;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.fixture.ComputedDisk;
import ninebark.storagenode.placement.Placement;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.shard.RocksMemory;
import ninebark.storagenode.shard.ShardStoreConfig;
import ninebark.storagenode.stripe.ComputedStripes;
import ninebark.storagenode.stripe.StripeConfig;
import ninebark.storagenode.stripe.StripeStore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Recovers an index from snapshots of different times, on real disks. Its partitions begin at the
 * keys "h" and "p" of the bucket "kept".
 */
@Tag("gate")
class RecoverPartitionsTest {
  private static final UUID CLUSTER = new UUID(1, 1);
  private static final AccountId OWNER = new AccountId("owner");
  private static final Scheme SCHEME = Scheme.rs(2, 1);
  private static final DataCipher CIPHER = new DataCipher(new byte[32]);
  private static final int LENGTH = 100;

  @TempDir Path folder;
  private final RocksMemory memory = new RocksMemory(32 << 20);
  private final Map<UUID, MemoryPartition> partitions = new LinkedHashMap<>();
  private final MemoryPartition first =
      new MemoryPartition(
          partitions,
          new AtomicInteger(Integer.MAX_VALUE),
          new SimulatedSettings(new Random(1)),
          new MemoryRows());
  private final PartitionedIndex index =
      new PartitionedIndex(first, next -> partitions.get(next.group()));
  private volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private long serial;
  private List<DiskLocation> locations;
  private ClusterMap map;
  private LocalDisks disks;
  private StripeStore stripes;
  private MemoryPartition second;
  private MemoryPartition third;
  private Bucket bucket;
  private RecoveryResult result;

  @BeforeEach
  void split() throws IOException {
    var layout = new ArrayList<LocalDisks.Layout>();
    for (int az = 1; az <= SCHEME.n(); az++) {
      layout.add(new LocalDisks.Layout("az-" + az, "node-" + az, 1));
    }
    var config = ShardStoreConfig.DEFAULT;
    var meters = new SimpleMeterRegistry();
    locations = LocalDisks.create(folder, CLUSTER, layout, config, UUID::randomUUID);
    disks = LocalDisks.open(folder, CLUSTER, locations, config, memory, meters);
    var placed =
        (Placement.Result.Placed)
            Placement.place(locations, SCHEME, 1, 0, 42, Placement.Demand.NOTHING);
    map = new ClusterMap(CLUSTER, 1, locations, placed.groups());
    stripes =
        new StripeStore(
            StripeConfig.DEFAULT,
            CIPHER,
            () -> map,
            disks::disk,
            () -> now,
            ThreadLocalRandom::current,
            (_, _, _, _) -> {},
            new ClientTraffic(),
            StripeStore.ClientServices.NONE,
            meters);
    partitions.put(new UUID(0, 0), first);
    pass(Duration.ZERO);
    index.submit(new Command.PublishClusterMap(map));
    bucket = RaftIndexTest.bucket(index, "kept");
    second = splitAt("h");
    third = splitAt("p");
    snapshot(third, second, first);
  }

  @AfterEach
  void close() {
    stripes.close();
    disks.close();
    memory.close();
  }

  private MemoryPartition splitAt(String key) throws IOException {
    var group = new UUID(1, ++serial);
    var from = new KeyPosition(bucket.id(), new ObjectKey(key));
    index.submit(new Command.SplitPartition(from, group, List.of()));
    pass(Duration.ZERO);
    for (var partition : partitions.values()) {
      partition.submit(new Command.TrimPartition(1000));
    }
    return partitions.get(group);
  }

  private void pass(Duration time) {
    now = now.plus(time);
    partitions.values().forEach(partition -> partition.now = now);
  }

  /** The rows of a partition as the files of RocksDB. */
  private final class Replica implements IndexSnapshots.Source {
    private final MemoryRows rows;

    private final ChangeCounter changes;

    Replica(MemoryPartition partition) {
      rows = partition.rows;
      changes = partition.changes;
    }

    @Override
    public Optional<IndexSnapshots.Changes> changeCount() {
      return Optional.of(changes.get());
    }

    @Override
    public boolean isLeader() {
      return true;
    }

    @Override
    public PartitionBounds bounds() {
      return PartitionState.boundsOf(rows);
    }

    @Override
    public void copyRows(Path into) throws IOException {
      try (var store = RocksRowStore.open(folder.resolve("rows-" + ++serial), memory)) {
        var all = new Draft(store.live());
        for (var family : Family.values()) {
          rows.all(family, new byte[0]).forEach(row -> all.put(family, row.key(), row.value()));
        }
        store.write(all, new AppliedPosition(1, 1));
        store.flush();
        store.checkpoint(into);
      }
    }

    @Override
    public Inspection inspect() {
      return new Inspection(0, List.of());
    }
  }

  /** Stores snapshots of these partitions, two minutes after the last change. */
  private void snapshot(MemoryPartition... some) throws IOException {
    pass(Duration.ofMinutes(2));
    for (var partition : some) {
      try (var snapshots = snapshotsOf(partition)) {
        var _ = snapshots.take();
      }
    }
    pass(Duration.ofSeconds(1));
  }

  private IndexSnapshots snapshotsOf(MemoryPartition partition) {
    return new IndexSnapshots(
        folder.resolve("copy"),
        new Replica(partition),
        index,
        new IndexSnapshots.Storage(
            stripes, "STANDARD", () -> StripeKind.of(SCHEME), () -> ++serial),
        CLUSTER,
        SnapshotConfig.DEFAULT,
        () -> now,
        new SimpleMeterRegistry());
  }

  /** Gives each worker its turns, and fails unless a whole interval soon passes without a write. */
  private void snapshotUntilCurrent(List<IndexSnapshots> workers) throws IOException {
    long before = 0;
    for (int round = 0; serial != before; round++) {
      assertThat(round).as("intervals with snapshots").isLessThan(4);
      before = serial;
      pass(SnapshotConfig.DEFAULT.interval());
      for (var worker : workers) {
        worker.takeIfChanged();
      }
    }
  }

  private RaftIndex recover() throws IOException {
    result = recovery(disks.all()).recover(folder.resolve("index"));
    return StandaloneIndex.open(folder.resolve("index"), IndexLimits.DEFAULT, memory);
  }

  private IndexRecovery recovery(Collection<? extends ShardDisk> from) {
    return recovery(from, stripes);
  }

  private IndexRecovery recovery(Collection<? extends ShardDisk> from, Stripes through) {
    var access =
        new IndexRecovery.DiskAccess() {
          @Override
          public Collection<? extends ShardDisk> disks() {
            return from;
          }

          @Override
          public List<DiskLocation> locations() {
            return locations;
          }
        };
    return new IndexRecovery(
        folder.resolve("work"),
        new ReplicaMode.Standalone(Optional.empty()),
        CLUSTER,
        access,
        CIPHER,
        _ -> through,
        memory,
        IndexLimits.DEFAULT,
        _ -> {});
  }

  private Content.Striped write(String key, RecoveryRecord recoveryRecord) throws IOException {
    pass(Duration.ofMillis(1));
    var owner = new StripeOwner(bucket.id().value(), key, ++serial, 0);
    try (var writer = stripes.write(owner, SCHEME)) {
      writer.write(ByteBuffer.allocate(LENGTH));
      writer.setRecoveryRecord(recoveryRecord);
      return new Content.Striped(writer.finish());
    }
  }

  private Command.PutObject object(String key, String etag, Content content) {
    var object =
        new NewObject(new ETag(etag), LENGTH, "STANDARD", OWNER, List.of(), List.of(), content);
    return new Command.PutObject(bucket.id(), new ObjectKey(key), object, Precondition.NONE);
  }

  private Command.PutObject small(String key, String etag) {
    return object(key, etag, new Content.Inline(new byte[LENGTH]));
  }

  /** Stores an object with a recovery record. */
  private Content.Striped putLarge(String key, String etag) throws IOException {
    var settings = index.findBucket(bucket.name().value()).orElseThrow();
    var content = write(key, RecoveryRecordFormat.encode(settings, small(key, etag)));
    assertThat(index.submit(object(key, etag, content))).isInstanceOf(Reply.PutObject.Stored.class);
    return content;
  }

  /** Stores an object by a multipart upload with one part. */
  private Content.Striped putInParts(String name, String etag) throws IOException {
    var id = bucket.id();
    var key = new ObjectKey(name);
    var upload = new UploadId("%032x".formatted(++serial));
    var content = write(name, RecoveryRecord.NONE);
    var tag = new ETag(etag);
    var parts = List.of(new Command.CompletedPart(1, tag));
    index.submit(
        new Command.CreateUpload(
            id, key, upload, 1_000_000 + serial, "STANDARD", OWNER, List.of(), Optional.empty()));
    index.submit(new Command.PutPart(id, key, upload, 1, tag, LENGTH, List.of(), content));
    index.submit(
        new Command.CompleteUpload(id, key, upload, parts, tag, List.of(), Precondition.NONE));
    return content;
  }

  private void rename(String from, String to) throws IOException {
    var rename =
        new Command.RenameObject(
            bucket.id(),
            new ObjectKey(to),
            new ObjectKey(from),
            Precondition.NONE,
            Precondition.NONE);
    assertThat(index.submit(rename)).isInstanceOf(Reply.RenameObject.Renamed.class);
  }

  private void delete(String key) throws IOException {
    index.submit(new Command.DeleteObject(bucket.id(), new ObjectKey(key), Precondition.NONE));
  }

  private List<VersionListing.Entry> versions(Index from) throws IOException {
    return from.query(new Query.ListVersions(bucket.id(), "", "", Optional.empty(), 100)).entries();
  }

  private Content content(Index from, String key) throws IOException {
    var found = from.query(new Query.ReadObject(bucket.id(), new ObjectKey(key)));
    var content = found.hit().orElseThrow().content();
    return content instanceof Content.Parts parts
        ? from.query(new Query.ReadParts(parts, 0, 9)).getFirst().content()
        : content;
  }

  /** Empties the garbage queue, and returns the stripes that would be erased. */
  private static List<Extent> collectGarbage(Index from) throws IOException {
    var garbage = from.query(new Query.ListGarbage(Long.MAX_VALUE, 1000));
    from.submit(new Command.RemoveGarbage(garbage.stream().map(Garbage::id).toList()));
    return garbage.stream().flatMap(each -> each.extents().stream()).toList();
  }

  /** Returns the key and the ETag of each current object of the bucket. */
  private List<String> objects(Index from) throws IOException {
    var id = from.findBucket(bucket.name().value()).orElseThrow().id();
    return from.query(new Query.ListObjects(id, "", "", "", 100)).entries().stream()
        .map(entry -> (Listing.Entry.Key) entry)
        .map(entry -> entry.key() + " " + entry.etag().value())
        .toList();
  }

  @Test
  void the_snapshots_of_an_idle_index_end_but_not_before_a_recovery_would_keep_its_last_rename()
      throws Exception {
    var workers = List.of(snapshotsOf(third), snapshotsOf(second), snapshotsOf(first));
    index.submit(small("a", "one"));
    snapshotUntilCurrent(workers);

    rename("a", "z");
    snapshotUntilCurrent(workers);

    try (var recovered = recover()) {
      assertThat(objects(recovered)).containsExactly("z one");
    }
  }

  @Test
  void a_bucket_that_is_newer_than_the_first_snapshot_keeps_a_version_that_changed_its_class()
      throws Exception {
    bucket = RaftIndexTest.bucket(index, "newer");
    index.submit(new Command.SetVersioning(bucket.id(), Versioning.ENABLED));
    var before = putLarge("a", "one");
    var key = new ObjectKey("a");
    var info = index.query(new Query.HeadObject(bucket.id(), key)).hit().orElseThrow();
    var transition =
        new Command.Transition(
            bucket.id(),
            key,
            index.findBucket("newer").orElseThrow().epoch(),
            new LifecycleTarget.Current(
                info.version(), info.lastModified(), info.etag(), List.of()),
            "STANDARD",
            "GLACIER",
            new Command.NewLocation.Stripes(
                before.extents().getFirst().stripe(), write("a", RecoveryRecord.NONE).extents()));
    assertThat(index.submit(transition)).isInstanceOf(Reply.Transition.Done.class);
    snapshot(third);

    try (var recovered = recover()) {
      assertThat(result.recreatedBuckets()).containsExactly("newer");
      assertThat(objects(recovered)).containsExactly("a one");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "i"})
  void objects_that_were_renamed_to_a_partition_with_an_older_snapshot_have_their_old_names(
      String prefix) throws Exception {
    var large = putLarge(prefix + "1", "large");
    var inParts = putInParts(prefix + "2", "parts");
    index.submit(small(prefix + "3", "small"));
    var note = write(prefix + "3", RecoveryRecord.NONE);
    var annotated = new ObjectKey(prefix + "3");
    index.submit(
        new Command.PutAnnotation(
            bucket.id(),
            annotated,
            VersionSelector.CURRENT,
            "note",
            new ETag("n"),
            LENGTH,
            List.of(),
            note,
            Precondition.NONE));
    var use = index.query(new Query.MeasureUse(bucket.id()));
    snapshot(third);
    for (int i = 1; i <= 3; i++) {
      rename(prefix + i, "x" + i);
    }
    snapshot(first, second);

    try (var recovered = recover()) {
      assertThat(objects(recovered))
          .containsExactly(prefix + "1 large", prefix + "2 parts", prefix + "3 small");
      assertThat(recovered.query(new Query.MeasureUse(bucket.id()))).isEqualTo(use);
      assertThat(recovered.query(new Query.MeasureAccount(OWNER)).use()).isEqualTo(use);
      assertThat(collectGarbage(recovered))
          .doesNotContain(
              large.extents().getFirst(), inParts.extents().getFirst(), note.extents().getFirst());
      assertThat(content(recovered, prefix + "1")).isEqualTo(large);
      assertThat(content(recovered, prefix + "2")).isEqualTo(inParts);
      var read = new Query.ReadAnnotation(bucket.id(), annotated, VersionSelector.CURRENT, "note");
      assertThat(recovered.query(read).hit().orElseThrow().orElseThrow().content()).isEqualTo(note);
    }
  }

  @ParameterizedTest
  @EnumSource(Versioning.class)
  void a_renamed_object_is_the_current_version_of_its_old_name(Versioning versioning)
      throws Exception {
    index.submit(new Command.SetVersioning(bucket.id(), versioning));
    index.submit(small("i", "moved"));
    var before = versions(index);
    snapshot(third);
    rename("i", "x");
    snapshot(first, second);

    try (var recovered = recover()) {
      assertThat(versions(recovered)).isEqualTo(before);
    }
  }

  @Test
  void an_old_name_that_was_written_again_keeps_its_newer_object() throws Exception {
    index.submit(small("i", "renamed"));
    snapshot(third);
    rename("i", "x");
    index.submit(small("i", "newer"));
    snapshot(first, second);

    try (var recovered = recover()) {
      assertThat(objects(recovered)).containsExactly("i newer");
    }
  }

  @Test
  void a_later_object_with_the_old_name_stays_deleted() throws Exception {
    index.submit(new Command.SetVersioning(bucket.id(), Versioning.ENABLED));
    index.submit(small("i", "renamed"));
    snapshot(third);
    rename("i", "x");
    index.submit(small("i", "deleted"));
    delete("i");
    snapshot(first, second);

    try (var recovered = recover()) {
      assertThat(objects(recovered)).isEmpty();
    }
  }

  /** Otherwise, deleting small objects would need more space, also on a full disk. */
  @Test
  void a_deletion_leaves_no_row_for_a_recovery() throws Exception {
    index.submit(small("i", "small"));

    delete("i");

    assertThat(second.rows.all(Family.GARBAGE, new byte[0])).isEmpty();
  }

  @Test
  void a_renamed_object_is_recovered_after_its_old_partition_was_merged() throws Exception {
    var content = putInParts("i", "parts");
    snapshot(third);
    rename("i", "x");
    var group = PartitionState.boundsOf(second.rows).own().orElseThrow().group();
    assertThat(index.submit(new Command.EndPartition(group)))
        .isInstanceOf(Reply.EndPartition.Ended.class);
    snapshot(first);

    try (var recovered = recover()) {
      assertThat(objects(recovered)).containsExactly("i parts");
      assertThat(content(recovered, "i")).isEqualTo(content);
    }
  }

  @Test
  void a_split_that_is_not_trimmed_brings_back_nothing_for_the_keys_of_the_other_half()
      throws Exception {
    index.submit(small("b", "kept"));
    index.submit(small("e", "renamed"));
    snapshot(second, third);
    rename("b", "x");
    rename("e", "y");
    var group = new UUID(2, 1);
    var from = new KeyPosition(bucket.id(), new ObjectKey("d"));
    index.submit(new Command.SplitPartition(from, group, List.of()));
    pass(Duration.ZERO);
    index.submit(small("e", "newer"));
    snapshot(partitions.get(group), first);

    try (var recovered = recover()) {
      assertThat(objects(recovered)).containsExactly("b kept", "e newer");
      assertThat(recovered.query(new Query.MeasureUse(bucket.id())))
          .isEqualTo(new Query.Count(2, 2 * LENGTH));
    }
  }

  @Test
  void an_object_that_was_renamed_before_the_oldest_snapshot_has_only_its_new_name()
      throws Exception {
    var _ = putLarge("a", "large");
    index.submit(small("i", "small"));
    rename("a", "x");
    rename("i", "y");
    snapshot(third);
    snapshot(first, second);

    try (var recovered = recover()) {
      assertThat(objects(recovered)).containsExactly("x large", "y small");
    }
  }

  @Test
  void a_late_snapshot_of_a_merged_partition_hides_no_write_after_the_merge() throws Exception {
    var group = PartitionState.boundsOf(second.rows).own().orElseThrow().group();
    index.submit(new Command.EndPartition(group));
    var _ = putLarge("i", "large");
    pass(Duration.ofMinutes(9));
    snapshot(second);

    try (var recovered = recover()) {
      assertThat(objects(recovered)).containsExactly("i large");
    }
  }

  @Test
  void older_bytes_in_a_pack_or_of_an_unacknowledged_upload_do_not_replace_what_is_newer()
      throws Exception {
    var old = new ArrayList<Extent>();
    for (var key : List.of("changed", "deleted")) {
      old.addAll(putLarge(key, "old").extents());
    }
    var _ = write("retried", RecoveryRecordFormat.encode(bucket, small("retried", "old")));
    // The pack is written while clients change its voters, and is never referenced.
    pass(Duration.ofMinutes(3));
    var _ = stripes.packs().write(old, Packs.Target.of(map.groups(), false), Packs.Throttle.NONE);
    var _ = putLarge("changed", "new");
    delete("deleted");
    index.submit(small("retried", "new"));
    for (var partition : index.partitions()) {
      stripes.erase(collectGarbage(partition));
    }
    snapshot(third, second, first);
    var late = putLarge("packed later", "new").extents();
    var _ = stripes.packs().write(late, Packs.Target.of(map.groups(), false), Packs.Throttle.NONE);
    stripes.erase(late);

    try (var recovered = recover()) {
      assertThat(objects(recovered))
          .containsExactly("changed new", "packed later new", "retried new");
      assertThat(result.incomplete())
          .extracting(RecoveryResult.Item::key)
          .containsExactlyInAnyOrder("changed", "deleted", "retried");
    }
  }

  @Test
  void snapshots_and_writes_after_a_clock_was_set_back_win_over_those_with_later_dates()
      throws Exception {
    var correct = now;
    now = Instant.parse("2200-01-01T00:00:00Z");
    snapshot(third, second, first);
    var _ = putLarge("a", "old");
    snapshot(first);
    var _ = putLarge("a", "newer");
    now = correct.plus(Duration.ofHours(1));
    var _ = putLarge("a", "newest");
    try (var recovered = recover()) {
      assertThat(objects(recovered)).containsExactly("a newest");
    }

    Folders.delete(folder.resolve("index"));
    index.submit(small("a", "small"));
    snapshot(third, second, first);
    try (var recovered = recover()) {
      assertThat(objects(recovered)).containsExactly("a small");
    }
  }

  @Test
  void an_uncommitted_copy_of_an_upload_with_a_future_date_does_not_replace_what_is_newer()
      throws Exception {
    var correct = now;
    now = Instant.parse("2200-01-01T00:00:00Z");
    var old = putLarge("a", "old").extents().getFirst();
    now = correct.plus(Duration.ofHours(1));
    try (var copy = stripes.write(new StripeOwner(bucket.id().value(), "a", ++serial, 0), SCHEME)) {
      copy.setRecoveryRecord(RecoveryRecordFormat.encode(bucket, small("a", "old")));
      copy.copy(old);
      var _ = copy.finish();
    }
    index.submit(small("a", "new"));
    snapshot(third, second, first);

    try (var recovered = recover()) {
      assertThat(objects(recovered)).containsExactly("a new");
    }
  }

  /** Sees the requests to the disks; it may block or fail. */
  private interface RequestListener {
    void before(String method) throws Exception;
  }

  /** Returns the disks with so many more packs, all of which are older than the GC watermark. */
  private List<ShardDisk> withOldPacks(int count, RequestListener listener) {
    var old =
        new ComputedStripes(
            1, new ComputedStripes.Size(100_000, 2, 0, count, 0), map.groups(), map.groups(), now);
    var all = new ArrayList<ShardDisk>();
    for (var real : disks.all()) {
      var disk = new ComputedDisk(old, real, 0.5);
      InvocationHandler handler =
          (_, method, arguments) -> {
            listener.before(method.getName());
            return method.invoke(disk, arguments);
          };
      Class<?>[] types = {ShardDisk.class};
      all.add((ShardDisk) Proxy.newProxyInstance(getClass().getClassLoader(), types, handler));
    }
    return all;
  }

  @Test
  void a_recovery_reads_as_many_headers_in_a_large_store_as_in_a_small_store() throws Exception {
    index.submit(new Command.RaiseGcWatermark(now.minus(Duration.ofDays(1)).toEpochMilli()));
    snapshot(third, second, first);
    var _ = putLarge("a", "new");
    var counts = new ArrayList<Integer>();
    for (int packCount : List.of(500, 2_000, 8_000)) {
      var headers = new AtomicInteger();
      var aged =
          withOldPacks(packCount, method -> headers.addAndGet(method.equals("label") ? 1 : 0));
      var found = recovery(aged).dryRun();
      assertThat(found.shardCount()).isGreaterThan(3L * packCount);
      assertThat(found.restored()).hasSize(1);
      counts.add(headers.get());
    }
    assertThat(counts).containsOnly(counts.getFirst()).allMatch(count -> count < 500);
  }

  @Test
  void a_recovery_lists_all_disks_at_once_and_continues_after_an_interruption() throws Exception {
    index.submit(new Command.RaiseGcWatermark(now.minus(Duration.ofDays(1)).toEpochMilli()));
    snapshot(third, second, first);
    var _ = putLarge("a", "new");
    int diskCount = locations.size();
    var allAsked = new CountDownLatch(diskCount);
    var pages = new AtomicInteger();
    // Each disk has 15 pages, and the first commit follows the tenth.
    var aged =
        withOldPacks(
            14_000,
            method -> {
              if (method.equals("list")) {
                allAsked.countDown();
                assertThat(allAsked.await(1, TimeUnit.MINUTES)).isTrue();
                if (pages.incrementAndGet() == 13 * diskCount) {
                  throw new IOException("unplugged");
                }
              }
            });
    assertThatThrownBy(() -> recovery(aged).recover(folder.resolve("index")))
        .hasMessageContaining("unplugged");
    int before = pages.get();

    assertThat(recovery(aged).recover(folder.resolve("index")).restored()).hasSize(1);
    assertThat(pages.get() - before).isLessThanOrEqualTo(5 * diskCount);
    assertThat(folder.resolve("work")).doesNotExist();
  }

  @ParameterizedTest
  @ValueSource(strings = {"manifests/", "partitions/1/manifests/"})
  void a_recovery_names_the_unreadable_snapshot_of_any_partition(String manifests)
      throws Exception {
    index.submit(small("i", "small"));
    snapshot(second);
    var newest = manifests + "9".repeat(15);
    var owner = new StripeOwner(SnapshotNames.OWNER_BUCKET, newest, ++serial, 0);
    try (var writer = stripes.write(owner, SCHEME)) {
      writer.write(ByteBuffer.allocate(LENGTH));
      writer.setRecoveryRecord(RecoveryRecord.of(new byte[1]));
      var _ = writer.finish();
    }

    try (var recovered = recover()) {
      assertThat(objects(recovered)).containsExactly("i small");
      assertThat(result.skippedSnapshots()).singleElement().asString().startsWith(newest);
    }
  }

  /** Lets a listener see each call to an object, and to the packs that the object returns. */
  private static <T> T observed(Class<T> type, T real, RequestListener listener) {
    InvocationHandler handler =
        (_, method, arguments) -> {
          listener.before(method.getName());
          var result = method.invoke(real, arguments);
          return result instanceof Packs packs ? observed(Packs.class, packs, listener) : result;
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  /** Returns the stripes, of which only the first call to a method fails. */
  private Stripes failingOnce(String failing, String message) {
    var hasFailed = new AtomicBoolean();
    return observed(
        Stripes.class,
        stripes,
        method -> {
          if (method.equals(failing) && !hasFailed.getAndSet(true)) {
            throw new IOException(message);
          }
        });
  }

  @Test
  void a_shortage_does_not_make_a_recovery_fall_back_to_an_older_snapshot() throws Exception {
    index.submit(small("a", "only in the newest snapshot"));
    snapshot(first);
    var recovery = recovery(disks.all(), failingOnce("read", "No space left on device"));

    assertThatIOException()
        .isThrownBy(() -> recovery.recover(folder.resolve("index")))
        .withMessageContaining("No space left");

    try (var recovered = recover()) {
      assertThat(objects(recovered)).containsExactly("a only in the newest snapshot");
    }
  }

  @Test
  void a_pack_whose_table_cannot_be_read_is_counted_and_the_next_recovery_reads_it_again()
      throws Exception {
    var blobs = putLarge("packed", "new").extents();
    var _ = stripes.packs().write(blobs, Packs.Target.of(map.groups(), false), Packs.Throttle.NONE);
    stripes.erase(blobs);

    var rehearsal = recovery(disks.all(), failingOnce("blobs", "unplugged")).dryRun();

    assertThat(rehearsal.restored()).isEmpty();
    assertThat(rehearsal.unreadableHeaderCount()).isOne();
    try (var recovered = recover()) {
      assertThat(objects(recovered)).containsExactly("packed new");
    }
  }

  @Test
  void a_recovery_that_could_not_read_the_headers_succeeds_once_they_are_readable()
      throws Exception {
    var _ = putLarge("a", "new");
    var isUnplugged = new AtomicBoolean(true);
    var flaky =
        withOldPacks(
            0,
            method -> {
              if (method.equals("label") && isUnplugged.get()) {
                throw new IOException("unplugged");
              }
            });
    assertThatThrownBy(() -> recovery(flaky).recover(folder.resolve("index")))
        .hasMessageContaining("no readable snapshot");

    isUnplugged.set(false);
    assertThat(recovery(flaky).recover(folder.resolve("index")).restored()).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_merge_keeps_the_place_of_a_packed_version_in_the_reencoding_queue(boolean isRecovery)
      throws Exception {
    ExpectedLedger.build(index);
    var uploaded = putLarge("i", "packed").extents().getFirst();
    var voter = pack(uploaded);
    var row =
        index.query(new Query.FindReferences(List.of(Ledger.Position.of(uploaded)))).getFirst();
    index.submit(new Command.MoveStripes(row.partition(), row.row(), uploaded, voter));
    var queued = queue(index.partitions().get(1));
    assertThat(queued).hasSize(1);

    if (isRecovery) {
      snapshot(third, second, first);
      try (var recovered = recover()) {
        assertThat(queue(recovered.partitions().getFirst())).isEqualTo(queued);
      }
    } else {
      pass(Duration.ofHours(1));
      var group = PartitionState.boundsOf(second.rows).own().orElseThrow().group();
      index.submit(new Command.EndPartition(group));
      assertThat(objects(index)).containsExactly("i packed");
      assertThat(queue(index.partitions().getFirst())).isEqualTo(queued);
    }
  }

  private Extent pack(Extent extent) throws IOException {
    var target = Packs.Target.of(map.groups(), false);
    return stripes.packs().write(List.of(extent), target, Packs.Throttle.NONE).get(extent);
  }

  /** Returns the entries of the bucket in the re-encoding queue of one partition. */
  private List<Ledger.QueuedVersion> queue(Index partition) throws IOException {
    return partition
        .query(new Query.ListDueVersions(Optional.empty(), Long.MAX_VALUE, 1_000))
        .stream()
        .map(Ledger.DueVersion::entry)
        .filter(entry -> entry.bucket().equals(bucket.id()))
        .toList();
  }
}
