package ninebark.lifecycle.garbage;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ETag;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.StoreClock;
import ninebark.metadata.Tombstone;
import ninebark.metadata.Upgrade;
import ninebark.metadata.UploadId;
import ninebark.metadata.fixture.HostileCommands;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.storagenode.Compression;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.Packs;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.StripeReader;
import ninebark.storagenode.StripeWriter;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GarbageCollectorTest {
  private static final GroupId GROUP = new GroupId(0);
  private static final ObjectKey KEY = new ObjectKey("key");
  private static final GarbageCollectionConfig CONFIG =
      new GarbageCollectionConfig(Duration.ofMinutes(15), Duration.ofDays(1));

  /** Shorter than the time after which an idle process checks everything anyway. */
  private static final Duration WAKE_TIMEOUT = Activity.SETTLING_TIME.minusSeconds(10);

  private volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private final StoreClock clock = () -> now;
  private MemoryIndex index = new MemoryIndex(clock);

  /** Another partition, whose garbage this test does not collect. */
  private final MemoryIndex neighbour = new MemoryIndex(clock);

  private Activity activity = Activity.constant();
  private int listingsFromStartCount;
  private final List<Command<?>> commands = new ArrayList<>();
  private final List<Instant> renamesFinishedBefore = new CopyOnWriteArrayList<>();
  private final AtomicInteger renameFailureCount = new AtomicInteger();
  private final ForwardingIndex counting =
      new ForwardingIndex() {
        @Override
        public Index index() {
          return index;
        }

        @Override
        public List<Index> partitions() {
          return List.of(this);
        }

        @Override
        public Activity activity() {
          return activity;
        }

        @Override
        public void finishTransfers(long beforeMillis) throws IOException {
          if (renameFailureCount.getAndDecrement() > 0) {
            throw new IOException("a partition has no leader");
          }
          renamesFinishedBefore.add(Instant.ofEpochMilli(beforeMillis));
        }

        @Override
        public <R extends Reply> R submit(Command<R> command) {
          commands.add(command);
          return index.submit(command);
        }

        @Override
        public <R> R query(Query<R> query) {
          if (query instanceof Query.ListGarbage list && list.after().isEmpty()) {
            listingsFromStartCount++;
          }
          return query instanceof Query.FindKnownStripes find && index.query(find).isEmpty()
              ? neighbour.query(query)
              : index.query(query);
        }
      };
  private final StripeSet disk = new StripeSet();
  private Instant unusedBefore = Instant.EPOCH;

  /** The steps of the survey that remain until it releases any garbage. */
  private int surveyStepCount;

  private final List<Long> erasedBytes = new ArrayList<>();
  private final List<Long> gcWatermarks = new ArrayList<>();
  private final GarbageCollector.EarlyErasure early =
      new GarbageCollector.EarlyErasure() {
        @Override
        public boolean isNeeded() {
          return disk.stripesHeld().size() > disk.roomFor;
        }

        @Override
        public boolean prepare() {
          return --surveyStepCount > 0;
        }

        @Override
        public GarbageCollector.Unused unused(Index partition) {
          return new GarbageCollector.Unused(
              surveyStepCount > 0 ? 0 : unusedBefore.toEpochMilli(),
              garbage -> garbage.extents().stream().anyMatch(one -> one.stripe().serial() == 3));
        }

        @Override
        public void noteErasure(long bytes) {
          erasedBytes.add(bytes);
        }
      };
  private GarbageCollector garbageCollector = collector(CONFIG, GarbageCollector.Hold.NONE);
  private Bucket bucket;

  private GarbageCollector collector(GarbageCollectionConfig config, GarbageCollector.Hold hold) {
    return new GarbageCollector(
        counting,
        disk.stripes(),
        hold,
        early,
        clock,
        config,
        gcWatermarks::add,
        new SimpleMeterRegistry());
  }

  @AfterEach
  void stopCollector() {
    garbageCollector.close();
  }

  @BeforeEach
  void makeBucket() throws IOException {
    bucket =
        switch (index.submit(
            new Command.CreateBucket(new BucketName("bucket"), new AccountId("a"), "us-east-1"))) {
          case Reply.CreateBucket.Created(var created) -> created;
          case Reply.CreateBucket.AlreadyExists _, Reply.CreateBucket.TooManyBuckets _ ->
              throw new AssertionError("the index is empty");
        };
  }

  @Test
  void garbage_is_erased_after_its_grace_time() throws IOException {
    var stripe = store("key", 1);
    index.submit(new Command.DeleteObject(bucket.id(), new ObjectKey("key"), Precondition.NONE));
    now = now.plus(Duration.ofMinutes(14));
    assertThat(garbageCollector.eraseGarbage()).isZero();
    assertThat(disk.stripesHeld()).containsExactly(stripe);
    now = now.plus(Duration.ofMinutes(2));
    assertThat(garbageCollector.eraseGarbage()).isEqualTo(1);
    assertThat(disk.stripesHeld()).isEmpty();
    assertThat(garbageCollector.eraseGarbage()).isZero();
    assertThat(erasedBytes).containsExactly(100L);
  }

  @Test
  void garbage_is_kept_while_the_newest_snapshot_references_it_unless_disks_are_full()
      throws IOException {
    var disks = new ArrayList<DiskStatus>();
    var snapshots = holdForSnapshots(Duration.ofMinutes(10), GarbageSurvey.Peers.NONE, disks);
    store("key", 1);
    store("key", 2);
    now = now.plus(Duration.ofHours(1));
    assertThat(garbageCollector.eraseGarbage()).as("the next snapshot is slow").isZero();

    index.submit(HostileCommands.put(snapshots, "manifests/%015d".formatted(now.toEpochMilli())));
    store("key", 3);
    now = now.plus(Duration.ofHours(1));
    assertThat(garbageCollector.eraseGarbage()).as("what was replaced before it").isOne();

    now = now.plus(Duration.ofHours(1));
    assertThat(garbageCollector.eraseGarbage()).isZero();
    now = now.plus(Duration.ofHours(7));
    assertThat(garbageCollector.workers()).anyMatch(worker -> worker.status().backlog().isLate());
    disks.add(
        new DiskStatus(DiskState.FULL, Optional.empty(), 1 << 20, 1 << 20, 0, 1 << 20, 0, 1, 0));
    assertThat(garbageCollector.eraseGarbage()).isOne();
    assertThat(garbageCollector.workers()).noneMatch(worker -> worker.status().backlog().isLate());
  }

  /** An index that has not changed stores no further snapshot, so only its replica can tell. */
  @Test
  void held_garbage_is_erased_once_a_replica_says_that_its_snapshot_is_current()
      throws IOException {
    GarbageSurvey.Peers replica =
        question ->
            new GarbageSurvey.Answers(
                List.of(new GarbageUsers.Answer(question.round(), Set.of(0L), false, Set.of())),
                true);
    var _ = holdForSnapshots(CONFIG.grace(), replica, List.of());
    store("key", 1);
    store("key", 2);
    now = now.plus(Duration.ofHours(1));

    assertThat(garbageCollector.eraseGarbage()).isZero();
    assertThat(garbageCollector.eraseGarbage()).isOne();
  }

  /** Stores a first snapshot, which holds all later garbage, and returns its bucket. */
  private BucketId holdForSnapshots(
      Duration interval, GarbageSurvey.Peers peers, List<DiskStatus> disks) {
    var created =
        index.submit(
            new Command.CreateBucket(SnapshotNames.BUCKET, new AccountId("b"), "us-east-1"));
    var snapshots = ((Reply.CreateBucket.Created) created).bucket().id();
    var survey =
        new GarbageSurvey(index, new GarbageUsers(Optional.empty(), Optional.empty()), peers);
    garbageCollector =
        collector(
            CONFIG, new SnapshotHold(index, survey, clock, interval, CONFIG.grace(), () -> disks));
    index.submit(HostileCommands.put(snapshots, "manifests/%015d".formatted(now.toEpochMilli())));
    return snapshots;
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_pack_that_two_partitions_have_shared_is_erased_only_if_the_other_no_longer_needs_it(
      boolean isNeeded) throws IOException {
    var pack = disk.put(new StripeId(now.toEpochMilli(), 1));
    var blob =
        new Extent(new StripeId(now.toEpochMilli(), 2), GROUP, 100, 100)
            .packedInto(new Extent(pack, GROUP, 1_000, 1_000), 0, 1_000);
    index.submit(new Command.Transferred(Optional.empty(), Optional.empty(), put("key", blob)));
    if (isNeeded) {
      neighbour.submit(new Command.CreateBucket(bucket.name(), new AccountId("a"), "us-east-1"));
      neighbour.submit(put("other", blob));
    }
    index.submit(new Command.DeleteObject(bucket.id(), KEY, Precondition.NONE));
    now = now.plus(Duration.ofMinutes(16));

    assertThat(garbageCollector.eraseGarbage()).isEqualTo(isNeeded ? 0 : 1);

    assertThat(disk.stripesHeld().contains(pack)).isEqualTo(isNeeded);
    assertThat(index.query(new Query.CountGarbage()).objects()).isZero();
  }

  @Test
  void only_the_garbage_that_has_left_the_queue_counts_as_freed() throws IOException {
    store("key", 1);
    store("key", 2);
    now = now.plus(Duration.ofMinutes(16));
    store("key", 4);

    assertThat(garbageCollector.eraseGarbage()).isOne();

    assertThat(erasedBytes).containsExactly(100L);
  }

  @Test
  void only_the_leader_collects_and_between_its_searches_it_only_relieves_full_disks()
      throws Exception {
    var upload = completeUpload(1);
    store("other", 4);
    store("other", 5);
    now = now.plus(Duration.ofHours(25));

    garbageCollector.runPasses(false);
    assertThat(commands).isEmpty();

    garbageCollector.runPasses(true);
    assertThat(disk.stripesHeld()).extracting(StripeId::serial).containsExactly(5L);
    assertThat(isRemembered(upload)).isFalse();
    assertThat(commands).anyMatch(Command.ForgetTombstones.class::isInstance);
    assertThat(renamesFinishedBefore).containsExactly(now.minusSeconds(60));
    assertThat(gcWatermarks).hasSize(1);

    store("other", 6);
    now = now.plus(Duration.ofHours(1));
    garbageCollector.runPasses(true);
    assertThat(disk.stripesHeld()).hasSize(2);

    disk.roomFor = 1;
    unusedBefore = now;
    garbageCollector.runPasses(true);
    assertThat(disk.stripesHeld()).extracting(StripeId::serial).containsExactly(6L);
  }

  @Test
  void an_idle_process_erases_garbage_but_sends_no_command_for_housekeeping() throws Exception {
    activity = new Activity(Duration.ZERO);
    store("key", 1);
    store("key", 2);
    garbageCollector.runPasses(true);
    commands.clear();

    now = now.plus(Duration.ofDays(2));
    garbageCollector.runPasses(true);

    assertThat(commands).singleElement().isInstanceOf(Command.RemoveGarbage.class);
  }

  /** A failed upload leaves orphans without any command. */
  @Test
  void the_gc_watermark_rises_after_each_change_and_otherwise_once_in_the_orphan_age()
      throws IOException {
    garbageCollector.raiseGcWatermarkUnlessQuiet();
    now = now.plus(CONFIG.orphanAge()).minusMillis(1);
    garbageCollector.raiseGcWatermarkUnlessQuiet();
    assertThat(gcWatermarks).hasSize(1);

    now = now.plusMillis(1);
    garbageCollector.raiseGcWatermarkUnlessQuiet();
    assertThat(gcWatermarks).hasSize(2);

    now = now.plusSeconds(1);
    store("key", 1);
    garbageCollector.raiseGcWatermarkUnlessQuiet();
    assertThat(gcWatermarks).hasSize(3).isSorted().doesNotHaveDuplicates();
  }

  @Test
  void garbage_that_cannot_be_erased_stays_queued_and_is_reported_until_another_process_leads()
      throws Exception {
    store("key", 1);
    store("key", 2);
    now = now.plus(Duration.ofHours(1));
    unusedBefore = now;
    disk.roomFor = 1;
    disk.failureCount.set(2);

    garbageCollector.runPasses(true);
    now = now.plus(Duration.ofHours(7));

    assertThat(index.query(new Query.CountGarbage()).objects()).isOne();
    assertThat(gcWatermarks).as("the other passes run").hasSize(1);
    assertThat(garbageCollector.workers())
        .map(Worker::status)
        .anyMatch(status -> status.backlog().isLate())
        .filteredOn(status -> status.failure().isPresent())
        .as("the regular and the early erasure")
        .hasSize(2);

    garbageCollector.runPasses(false);

    assertThat(garbageCollector.workers())
        .map(Worker::status)
        .noneMatch(status -> status.failure().isPresent() || status.backlog().isLate());
  }

  @Test
  void an_idle_process_wakes_when_garbage_is_due_and_again_after_a_failure() throws IOException {
    activity = new Activity(Duration.ZERO);
    garbageCollector =
        collector(
            new GarbageCollectionConfig(Duration.ofMillis(100), CONFIG.orphanAge()),
            GarbageCollector.Hold.NONE);
    store("key", 1);
    store("key", 2);
    disk.failureCount.set(1);
    garbageCollector.start(() -> true);
    Waiting.await(() -> garbageCollector.workers().getLast().status().roundCount() > 0);

    now = now.plusSeconds(1);

    Waiting.await(WAKE_TIMEOUT, () -> disk.stripesHeld().size() == 1);
  }

  @Test
  void an_idle_process_without_garbage_retries_a_failed_pass() {
    activity = new Activity(Duration.ZERO);
    renameFailureCount.set(1);
    garbageCollector =
        collector(
            new GarbageCollectionConfig(Duration.ZERO, CONFIG.orphanAge()),
            GarbageCollector.Hold.NONE);

    garbageCollector.start(() -> true);

    Waiting.await(WAKE_TIMEOUT, () -> !renamesFinishedBefore.isEmpty());
  }

  @Test
  void an_idle_process_with_full_disks_stays_awake_until_the_survey_has_ended() throws IOException {
    activity = new Activity(Duration.ZERO);
    store("key", 1);
    store("key", 2);
    unusedBefore = now.plusMillis(1);
    surveyStepCount = 2;
    disk.roomFor = 1;

    garbageCollector.start(() -> true);

    Waiting.await(WAKE_TIMEOUT, () -> disk.stripesHeld().size() == 1);
  }

  @Test
  void no_early_erasure_is_reported_while_all_garbage_is_being_read() throws IOException {
    store("key", 3);
    store("key", 4);
    unusedBefore = now.plusMillis(1);
    disk.roomFor = 0;

    assertThat(garbageCollector.eraseEarly()).isZero();

    assertThat(garbageCollector.isErasingEarly()).isFalse();
  }

  /** Without its tombstone, a deleted version would return from the other site. */
  @Test
  void tombstones_are_kept_for_ninety_days_and_searched_once_a_day() throws IOException {
    index.submit(new Command.PutDocument(bucket.id(), DocumentName.REPLICATION, "rules"));
    // One command reads only 2,000 of them.
    leaveTombstones("old-", 2_001);
    now = now.plus(Duration.ofDays(2));
    leaveTombstones("new-", 1);
    var list = new Query.ListTombstones(bucket.id(), Optional.empty(), 3);

    now = now.plus(Tombstone.KEPT_FOR).minus(Duration.ofHours(1));
    garbageCollector.deleteTombstones();
    assertThat(index.query(list).tombstones())
        .extracting(Tombstone::key)
        .containsExactly(new ObjectKey("new-0"));

    now = now.plus(Duration.ofHours(23));
    garbageCollector.deleteTombstones();
    assertThat(index.query(list).tombstones()).hasSize(1);

    now = now.plus(Duration.ofHours(2));
    garbageCollector.deleteTombstones();
    assertThat(index.query(list).tombstones()).isEmpty();
  }

  private void leaveTombstones(String prefix, int count) {
    var puts =
        IntStream.range(0, count)
            .mapToObj(i -> HostileCommands.put(bucket.id(), prefix + i))
            .toList();
    index.submitAll(puts);
    index.submitAll(
        puts.stream()
            .map(put -> new Command.DeleteObject(bucket.id(), put.key(), Precondition.NONE))
            .toList());
  }

  @Test
  void the_leftovers_of_an_earlier_release_are_counted_once_after_the_upgrade() throws IOException {
    index = new MemoryIndex(clock, new MemoryRows(Upgrade.OLDEST_LEVEL));
    makeBucket();
    store("key", 1);
    store("key", 2);
    garbageCollector.countLeftovers();
    assertThat(commands).isEmpty();

    index.submit(new Command.RaiseFeatureLevel(Ledger.Leftovers.LEVEL));
    garbageCollector.countLeftovers();
    assertThat(index.query(new Query.ReadLeftovers())).isPresent();

    commands.clear();
    garbageCollector.countLeftovers();
    assertThat(commands).isEmpty();
  }

  /** A listing from the start steps over all rows that were just deleted. */
  @Test
  void each_page_of_garbage_is_listed_behind_the_last_one() throws IOException {
    for (int i = 0; i <= 400; i++) {
      store("key", i);
    }
    // Its parts are on three pages.
    var upload = createUpload(1);
    for (int number = 1; number <= 700; number++) {
      putPart(upload, number, disk.put(new StripeId(now.toEpochMilli(), 1_000 + number)));
    }
    index.submit(new Command.AbortUpload(bucket.id(), KEY, upload));
    for (int i = 2_000; i < 2_600; i++) {
      store("key", i);
    }
    now = now.plus(Duration.ofMinutes(16));

    assertThat(garbageCollector.eraseGarbage()).isEqualTo(1_700);

    assertThat(disk.stripesHeld()).extracting(StripeId::serial).containsExactly(2_599L);
    assertThat(listingsFromStartCount).isEqualTo(2);
  }

  @Test
  @Tag("gate")
  void one_pass_forgets_all_uploads_that_were_completed_long_ago() throws IOException {
    var uploads = new ArrayList<UploadId>();
    for (int i = 1; i <= 1_001; i++) {
      uploads.add(completeUpload(i));
    }
    assertThat(uploads).allMatch(this::isRemembered);
    now = now.plus(Duration.ofHours(25));

    garbageCollector.deleteCompletedUploads();

    assertThat(uploads).noneMatch(this::isRemembered);
  }

  @Test
  void while_disks_are_nearly_full_the_oldest_unused_garbage_is_erased_until_there_is_space()
      throws IOException {
    for (int i = 0; i < 100; i++) {
      now = now.plus(Duration.ofSeconds(1));
      store("key", i);
    }
    assertThat(garbageCollector.eraseEarly()).isZero();
    disk.roomFor = 70;
    assertThat(garbageCollector.eraseEarly()).describedAs("all garbage is in use").isZero();
    assertThat(garbageCollector.isErasingEarly()).isFalse();
    unusedBefore = now.minus(Duration.ofSeconds(10));
    assertThat(garbageCollector.eraseEarly()).isBetween(30L, 50L);
    assertThat(garbageCollector.isErasingEarly()).isTrue();
    assertThat(disk.stripesHeld())
        .describedAs("the newest stripes are kept, and stripe 3, which is read")
        .extracting(StripeId::serial)
        .contains(50L, 99L)
        .contains(3L)
        .doesNotContain(0L, 29L);
    disk.roomFor = 5;
    assertThat(garbageCollector.eraseEarly()).isPositive();
    assertThat(disk.stripesHeld())
        .describedAs("what is in use is kept, although there is no space")
        .hasSizeGreaterThanOrEqualTo(10);
  }

  @Test
  void stripes_older_than_the_gc_watermark_cannot_be_committed() throws IOException {
    var late = disk.put(new StripeId(now.toEpochMilli(), 1));
    now = now.plus(Duration.ofHours(25));
    garbageCollector.raiseGcWatermark();
    assertThat(gcWatermarks).containsExactly(now.minus(Duration.ofHours(24)).toEpochMilli());
    assertThat(commit("late", late)).isInstanceOf(Reply.PutObject.BelowGcWatermark.class);
    var young = disk.put(new StripeId(now.toEpochMilli(), 3));
    assertThat(commit("young", young)).isInstanceOf(Reply.PutObject.Stored.class);
  }

  private UploadId completeUpload(int number) {
    var upload = createUpload(number);
    putPart(upload, 1, new StripeId(now.toEpochMilli(), number));
    var parts = List.of(new Command.CompletedPart(1, new ETag("e")));
    index.submit(
        new Command.CompleteUpload(
            bucket.id(), KEY, upload, parts, new ETag("e"), List.of(), Precondition.NONE));
    return upload;
  }

  private UploadId createUpload(int number) {
    var upload = new UploadId("%032x".formatted(number));
    index.submit(
        new Command.CreateUpload(
            bucket.id(),
            KEY,
            upload,
            number,
            "STANDARD",
            new AccountId("a"),
            List.of(),
            Optional.empty()));
    return upload;
  }

  private void putPart(UploadId upload, int number, StripeId stripe) {
    var content = new Content.Striped(List.of(new Extent(stripe, GROUP, 100, 100)));
    index.submit(
        new Command.PutPart(
            bucket.id(), KEY, upload, number, new ETag("e"), 100, List.of(), content));
  }

  private boolean isRemembered(UploadId upload) {
    return index.query(new Query.FindCompletedUpload(bucket.id(), KEY, upload)).isPresent();
  }

  private StripeId store(String key, long serial) throws IOException {
    var stripe = disk.put(new StripeId(now.toEpochMilli(), serial));
    assertThat(commit(key, stripe)).isInstanceOf(Reply.PutObject.Stored.class);
    return stripe;
  }

  private Reply.PutObject commit(String key, StripeId stripe) throws IOException {
    return index.submit(put(key, new Extent(stripe, GROUP, 100, 100)));
  }

  private Command.PutObject put(String key, Extent extent) {
    var content = new Content.Striped(List.of(extent));
    var object =
        new NewObject(
            new ETag("e"), 100, "STANDARD", new AccountId("a"), List.of(), List.of(), content);
    return new Command.PutObject(bucket.id(), new ObjectKey(key), object, Precondition.NONE);
  }

  /** Stripes in memory; only their ids matter. */
  private static final class StripeSet {
    private final Set<StripeId> held = ConcurrentHashMap.newKeySet();
    private final AtomicInteger failureCount = new AtomicInteger();
    private int roomFor = Integer.MAX_VALUE;

    StripeId put(StripeId stripe) {
      held.add(stripe);
      return stripe;
    }

    Set<StripeId> stripesHeld() {
      return held;
    }

    Stripes stripes() {
      return new Stripes() {
        @Override
        public StripeWriter write(StripeOwner owner, StripeKind kind) {
          throw new UnsupportedOperationException();
        }

        @Override
        public StripeReader read(List<Extent> extents, long offset, long length) {
          throw new UnsupportedOperationException();
        }

        @Override
        public boolean matchCompression(List<Extent> extents, Optional<Compression> compression) {
          throw new UnsupportedOperationException();
        }

        @Override
        public boolean canCopy(List<Extent> extents, StripeKind kind) {
          throw new UnsupportedOperationException();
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
          throw new UnsupportedOperationException();
        }

        @Override
        public void erase(Collection<Extent> extents) throws IOException {
          if (failureCount.getAndDecrement() > 0) {
            throw new IOException("a disk is offline");
          }
          extents.forEach(extent -> held.remove(extent.stripe()));
        }
      };
    }
  }
}
