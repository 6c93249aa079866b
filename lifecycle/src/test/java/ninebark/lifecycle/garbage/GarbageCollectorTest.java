package ninebark.lifecycle.garbage;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.StoreClock;
import ninebark.metadata.UploadId;
import ninebark.metadata.fixture.HostileCommands;
import ninebark.metadata.fixture.MemoryIndex;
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
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class GarbageCollectorTest {
  private static final GroupId GROUP = new GroupId(0);
  private static final ObjectKey KEY = new ObjectKey("key");
  private static final GarbageCollectionConfig CONFIG =
      new GarbageCollectionConfig(Duration.ofMinutes(15), Duration.ofDays(1));

  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private final StoreClock clock = () -> now;
  private final MemoryIndex index = new MemoryIndex(clock);
  private int listingsFromStartCount;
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
        public <R> R query(Query<R> query) {
          if (query instanceof Query.ListGarbage list && list.after().isEmpty()) {
            listingsFromStartCount++;
          }
          return index.query(query);
        }
      };
  private final StripeSet disk = new StripeSet();
  private Instant unusedBefore = Instant.EPOCH;
  private final List<Long> erasedBytes = new ArrayList<>();
  private final List<Long> gcWatermarks = new ArrayList<>();
  private GarbageCollector.Hold hold = GarbageCollector.Hold.NONE;
  private final GarbageCollector garbageCollector =
      new GarbageCollector(
          counting,
          disk.stripes(),
          () -> this.hold.sinceMillis(),
          new GarbageCollector.EarlyErasure() {
            @Override
            public boolean isNeeded() {
              return disk.stripesHeld().size() > disk.roomFor;
            }

            @Override
            public GarbageCollector.Unused unused(Index partition) {
              return new GarbageCollector.Unused(
                  unusedBefore.toEpochMilli(),
                  garbage ->
                      garbage.extents().stream().anyMatch(one -> one.stripe().serial() == 3));
            }

            @Override
            public void noteErasure(long bytes) {
              erasedBytes.add(bytes);
            }
          },
          clock,
          CONFIG,
          gcWatermarks::add,
          new SimpleMeterRegistry());
  private Bucket bucket;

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
    var created =
        index.submit(
            new Command.CreateBucket(SnapshotNames.BUCKET, new AccountId("b"), "us-east-1"));
    var snapshots = ((Reply.CreateBucket.Created) created).bucket().id();
    var disks = new ArrayList<DiskStatus>();
    hold =
        new SnapshotHold(
            index,
            new GarbageSurvey(
                index,
                new GarbageUsers(Optional.empty(), Optional.empty()),
                GarbageSurvey.Peers.NONE),
            clock,
            Duration.ofMinutes(10),
            Duration.ofMinutes(15),
            () -> disks);
    index.submit(HostileCommands.put(snapshots, "manifests/%015d".formatted(now.toEpochMilli())));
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
      var upload = createUpload(i);
      putPart(upload, 1, new StripeId(now.toEpochMilli(), i));
      var parts = List.of(new Command.CompletedPart(1, new ETag("e")));
      index.submit(
          new Command.CompleteUpload(
              bucket.id(), KEY, upload, parts, new ETag("e"), List.of(), Precondition.NONE));
      uploads.add(upload);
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
    var content = new Content.Striped(List.of(new Extent(stripe, GROUP, 100, 100)));
    var object =
        new NewObject(
            new ETag("e"), 100, "STANDARD", new AccountId("a"), List.of(), List.of(), content);
    return index.submit(
        new Command.PutObject(bucket.id(), new ObjectKey(key), object, Precondition.NONE));
  }

  /** Stripes in memory; only their ids matter. */
  private static final class StripeSet {
    private final Set<StripeId> held = new HashSet<>();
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
        public void erase(Collection<Extent> extents) {
          extents.forEach(extent -> held.remove(extent.stripe()));
        }
      };
    }
  }
}
