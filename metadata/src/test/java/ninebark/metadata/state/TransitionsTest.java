package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import ninebark.metadata.AccessHistory;
import ninebark.metadata.AccessTier;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.Checksum;
import ninebark.metadata.ClosedGroups;
import ninebark.metadata.Command;
import ninebark.metadata.Command.LifecycleTarget;
import ninebark.metadata.Command.NewLocation;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.Header;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Tag;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A transition changes only the storage class of a version, or nothing at all. */
class TransitionsTest {
  private static final AccountId OWNER = new AccountId("owner");
  private static final ETag ETAG = new ETag("e");
  private static final ObjectKey KEY = new ObjectKey("key");
  private static final ObjectKey COPY = new ObjectKey("copy");
  private static final BucketName NAME = new BucketName("bucket");
  private static final List<Tag> TAGS = List.of(new Tag("a", "b"));
  private static final String COLD = "GLACIER_IR";

  private final AtomicLong now = new AtomicLong(1_000_000);
  private final MemoryIndex index =
      new MemoryIndex(() -> Instant.ofEpochMilli(now.addAndGet(1000)));
  private long serial;

  @BeforeEach
  void create() {
    index.submit(new Command.CreateBucket(NAME, OWNER, "us-east-1", false, Map.of()));
  }

  private Bucket bucket() {
    return index.query(new Query.FindBucket(NAME)).orElseThrow();
  }

  private void versioning(Versioning versioning) {
    index.submit(new Command.SetVersioning(bucket().id(), versioning));
  }

  private List<Extent> extents(int... lengths) {
    var extents = new ArrayList<Extent>();
    for (int length : lengths) {
      extents.add(new Extent(new StripeId(5_000_000, ++serial), new GroupId(1), length, length));
    }
    return extents;
  }

  private void put(Content content) {
    var reply =
        index.submit(
            new Command.PutObject(
                bucket().id(),
                KEY,
                new NewObject(
                    ETAG,
                    30,
                    "STANDARD",
                    OWNER,
                    List.of(new Header("content-type", "a/b")),
                    List.of(),
                    TAGS,
                    List.of(),
                    ObjectLock.NONE,
                    content),
                Precondition.NONE));
    assertThat(reply).isInstanceOf(Reply.PutObject.Stored.class);
  }

  private Query.StoredObject find(ObjectKey key) {
    return index.query(new Query.ReadObject(bucket().id(), key)).hit().orElseThrow();
  }

  private LifecycleTarget.VersionTarget seen() {
    var info = find(KEY).info();
    return new LifecycleTarget.Current(
        info.version(), info.lastModified(), info.etag(), info.tags());
  }

  private Reply.Transition move(
      LifecycleTarget.VersionTarget target, String from, String to, NewLocation moved) {
    return index.submit(
        new Command.Transition(bucket().id(), KEY, bucket().epoch(), target, from, to, moved));
  }

  private List<StripeId> garbage() {
    return index.query(new Query.ListGarbage(Long.MAX_VALUE / 2, 1_000)).stream()
        .flatMap(row -> row.extents().stream())
        .map(Extent::stripe)
        .toList();
  }

  private static List<StripeId> stripes(List<Extent> extents) {
    return extents.stream().map(Extent::stripe).toList();
  }

  private Reply.Transition shift(AccessTier to, Instant last) {
    return index.submit(
        new Command.Transition(
            bucket().id(),
            KEY,
            bucket().epoch(),
            seen(),
            AccessTier.STORAGE_CLASS,
            AccessTier.STORAGE_CLASS,
            new NewLocation.Unchanged(),
            Optional.of(new Command.TierChange(to, last))));
  }

  private AccessHistory usage() {
    return find(KEY).info().accessHistory().orElseThrow();
  }

  @Test
  void a_version_accessed_since_the_decision_keeps_its_tier() {
    var bytes = new Content.Striped(extents(30));
    put(bytes);
    assertThat(index.query(new Query.ListTieredBuckets(Optional.empty(), 9))).isEmpty();
    assertThat(move(seen(), "STANDARD", AccessTier.STORAGE_CLASS, new NewLocation.Unchanged()))
        .isEqualTo(new Reply.Transition.Done());
    assertThat(index.query(new Query.ListTieredBuckets(Optional.empty(), 9)))
        .containsExactly(bucket());
    var begun = usage();
    assertThat(begun.tier()).isEqualTo(AccessTier.FREQUENT_ACCESS);
    assertThat(begun.lastAccess()).isAfter(find(KEY).info().lastModified());

    index.submit(new Command.RecordAccess(bucket().id(), KEY, VersionId.NULL, Duration.ofDays(7)));
    var used = usage();
    assertThat(used.lastAccess()).isAfter(begun.lastAccess());
    assertThat(used.accessCount()).isEqualTo(1);
    assertThat(shift(AccessTier.INFREQUENT_ACCESS, begun.lastAccess()))
        .isEqualTo(new Reply.Transition.TargetChanged());
    assertThat(shift(AccessTier.INFREQUENT_ACCESS, used.lastAccess()))
        .isEqualTo(new Reply.Transition.Done());
    assertThat(usage())
        .isEqualTo(new AccessHistory(AccessTier.INFREQUENT_ACCESS, used.lastAccess(), 0));
    assertThat(find(KEY).info().storageClass()).isEqualTo(AccessTier.STORAGE_CLASS);
    assertThat(find(KEY).content()).isEqualTo(bytes);
    assertThat(garbage()).isEmpty();
  }

  @Test
  void a_restore_from_an_archive_tier_is_permanent() {
    put(new Content.Striped(extents(30)));
    move(seen(), "STANDARD", AccessTier.STORAGE_CLASS, new NewLocation.Unchanged());
    var restore =
        new Command.RestoreObject(
            bucket().id(),
            KEY,
            VersionSelector.CURRENT,
            AccessTier.STORAGE_CLASS,
            Duration.ofHours(3),
            0,
            Duration.ofDays(1));
    assertThat(index.submit(restore)).isEqualTo(new Reply.RestoreObject.StorageClassChanged());
    shift(AccessTier.ARCHIVE_ACCESS, usage().lastAccess());
    assertThat(index.submit(restore)).isEqualTo(new Reply.RestoreObject.Started());
    assertThat(index.submit(restore)).isEqualTo(new Reply.RestoreObject.InProgress());
    var wait = find(KEY).info().restore().orElseThrow();
    assertThat(usage().lastAccess()).isEqualTo(wait.ready());
    now.addAndGet(Duration.ofHours(4).toMillis());
    assertThat(index.submit(restore)).isEqualTo(new Reply.RestoreObject.Extended());
    assertThat(wait.isReadable(Instant.ofEpochMilli(now.get()).plus(Duration.ofDays(99_999))))
        .isTrue();
    shift(AccessTier.FREQUENT_ACCESS, usage().lastAccess());
    assertThat(find(KEY).info().restore()).isEmpty();
  }

  private void copy(Optional<String> seenClass, Class<?> expected) {
    var reply =
        index.submit(
            new Command.CopyObject(
                bucket().id(),
                COPY,
                new Command.CopySource(bucket().id(), KEY, VersionId.NULL, ETAG, seenClass),
                new Command.CopyAttributes(
                    "STANDARD", OWNER, List.of(), List.of(), List.of(), List.of(), ObjectLock.NONE),
                false,
                Precondition.NONE));
    assertThat(reply).isInstanceOf(expected);
  }

  @Test
  void stripes_are_replaced_and_the_old_ones_become_garbage() {
    var old = extents(20, 10);
    put(new Content.Striped(old));
    var before = find(KEY).info();
    var next = extents(30);
    assertThat(
            move(seen(), "STANDARD", COLD, new NewLocation.Stripes(old.getFirst().stripe(), next)))
        .isEqualTo(new Reply.Transition.Done());
    var after = find(KEY);
    assertThat(after.content()).isEqualTo(new Content.Striped(next));
    assertThat(after.info().storageClass()).isEqualTo(COLD);
    assertThat(after.info().lastModified()).isEqualTo(before.lastModified());
    assertThat(after.info().headers()).isEqualTo(before.headers());
    assertThat(after.info().tags()).isEqualTo(TAGS);
    assertThat(garbage()).containsExactlyElementsOf(stripes(old));
    assertThat(index.query(new Query.CountObjects(bucket().id())))
        .isEqualTo(new Query.Count(1, 30));
    assertThat(index.query(new Query.FindKnownStripes(stripes(next))))
        .as("no orphans")
        .isEqualTo(stripes(next));
  }

  @Test
  void a_transition_of_an_inline_object_only_changes_its_class() {
    put(new Content.Inline(new byte[30]));
    assertThat(move(seen(), "STANDARD", COLD, new NewLocation.Inline()))
        .isEqualTo(new Reply.Transition.Done());
    assertThat(find(KEY).info().storageClass()).isEqualTo(COLD);
    assertThat(((Content.Inline) find(KEY).content()).bytes()).hasSize(30);
  }

  @Test
  void a_copy_that_shares_the_stripes_keeps_them() {
    var old = extents(30);
    put(new Content.Striped(old));
    copy(Optional.of("STANDARD"), Reply.CopyObject.Copied.class);
    var next = extents(30);
    assertThat(
            move(seen(), "STANDARD", COLD, new NewLocation.Stripes(old.getFirst().stripe(), next)))
        .isEqualTo(new Reply.Transition.Done());
    assertThat(garbage()).isEmpty();
    assertThat(find(COPY).content()).isEqualTo(new Content.Striped(old));
    assertThat(find(COPY).info().storageClass()).isEqualTo("STANDARD");
    index.submit(new Command.DeleteObject(bucket().id(), COPY, Precondition.NONE));
    assertThat(garbage()).containsExactlyElementsOf(stripes(old));
  }

  @Test
  void a_copy_that_shares_the_stripes_gets_the_re_encoded_ones() {
    var old = extents(30);
    put(new Content.Striped(old));
    copy(Optional.of("STANDARD"), Reply.CopyObject.Copied.class);
    var next = extents(30);
    var location = new NewLocation.Stripes(old.getFirst().stripe(), next);
    assertThat(move(seen(), "STANDARD", "STANDARD", location))
        .isEqualTo(new Reply.Transition.Done());
    assertThat(find(KEY).content()).isEqualTo(new Content.Striped(next));
    assertThat(find(COPY).content()).isEqualTo(new Content.Striped(next));
    assertThat(garbage()).containsExactlyElementsOf(stripes(old));
    index.submit(new Command.DeleteObject(bucket().id(), COPY, Precondition.NONE));
    assertThat(garbage()).containsExactlyElementsOf(stripes(old));
  }

  @Test
  void a_copy_is_refused_if_the_source_changed_its_storage_class() {
    var old = extents(30);
    put(new Content.Striped(old));
    move(seen(), "STANDARD", COLD, new NewLocation.Stripes(old.getFirst().stripe(), extents(30)));
    copy(Optional.of("STANDARD"), Reply.CopyObject.SourceChanged.class);
    copy(Optional.of(COLD), Reply.CopyObject.Copied.class);
  }

  @Test
  void a_transition_of_a_changed_version_is_refused() {
    var old = extents(30);
    put(new Content.Striped(old));
    var target = seen();
    var moved = new NewLocation.Stripes(old.getFirst().stripe(), extents(30));
    var changed = new Reply.Transition.TargetChanged();

    assertThat(move(target, "STANDARD_IA", COLD, moved)).as("another class").isEqualTo(changed);
    assertThat(move(target, "STANDARD", COLD, new NewLocation.Inline())).isEqualTo(changed);
    var other = new NewLocation.Stripes(new StripeId(9, 9), extents(30));
    assertThat(move(target, "STANDARD", COLD, other)).as("other bytes").isEqualTo(changed);
    var shorter = new NewLocation.Stripes(old.getFirst().stripe(), extents(29));
    assertThat(move(target, "STANDARD", COLD, shorter)).as("fewer bytes").isEqualTo(changed);

    index.submit(new Command.SetTags(bucket().id(), KEY, VersionSelector.CURRENT, List.of()));
    assertThat(move(target, "STANDARD", COLD, moved)).as("other tags").isEqualTo(changed);
    index.submit(new Command.SetTags(bucket().id(), KEY, VersionSelector.CURRENT, TAGS));
    put(new Content.Striped(extents(30)));
    assertThat(move(target, "STANDARD", COLD, moved)).as("overwritten").isEqualTo(changed);
    index.submit(new Command.DeleteObject(bucket().id(), KEY, Precondition.NONE));
    assertThat(move(target, "STANDARD", COLD, moved)).as("deleted").isEqualTo(changed);
    assertThat(index.query(new Query.HeadObject(bucket().id(), KEY)).hit()).isEmpty();
    assertThat(
            index.query(
                new Query.FindKnownStripes(moved.extents().stream().map(Extent::stripe).toList())))
        .as("refused stripes are not referenced")
        .isEmpty();
  }

  @Test
  void transitions_after_a_settings_change_or_with_old_stripes_are_refused() {
    var old = extents(30);
    put(new Content.Striped(old));
    var target = seen();
    var moved = new NewLocation.Stripes(old.getFirst().stripe(), extents(30));
    assertThat(
            index.submit(
                new Command.Transition(
                    bucket().id(), KEY, bucket().epoch() + 1, target, "STANDARD", COLD, moved)))
        .isEqualTo(new Reply.Transition.EpochChanged());
    index.submit(new Command.RaiseGcWatermark(5_000_001));
    assertThat(move(target, "STANDARD", COLD, moved))
        .isEqualTo(new Reply.Transition.BelowGcWatermark());
  }

  @Test
  void no_transition_is_committed_into_a_closed_group() {
    var old = extents(30);
    put(new Content.Striped(old));
    var late = extents(30);
    index.submit(new Command.CloseGroups(new ClosedGroups(1, List.of(late.getFirst().group()))));

    var moved = new NewLocation.Stripes(old.getFirst().stripe(), late);
    assertThat(move(seen(), "STANDARD", COLD, moved))
        .isEqualTo(new Reply.Transition.BelowGcWatermark());
  }

  @Test
  void a_noncurrent_version_keeps_its_position_in_a_transition() {
    versioning(Versioning.ENABLED);
    var old = extents(30);
    put(new Content.Striped(old));
    var version = find(KEY).info().version();
    put(new Content.Inline(new byte[30]));
    var since = find(KEY).info().lastModified();
    var target = new LifecycleTarget.Noncurrent(version, since, TAGS, 0);
    assertThat(
            move(
                target,
                "STANDARD",
                COLD,
                new NewLocation.Stripes(old.getFirst().stripe(), extents(30))))
        .isEqualTo(new Reply.Transition.Done());
    assertThat(find(KEY).info().storageClass()).isEqualTo("STANDARD");
    var moved =
        index
            .query(new Query.HeadObject(bucket().id(), KEY, new VersionSelector.Exactly(version)))
            .hit()
            .orElseThrow();
    assertThat(moved.storageClass()).isEqualTo(COLD);
    var kept = new LifecycleTarget.Noncurrent(version, since, TAGS, 1);
    assertThat(move(kept, COLD, "GLACIER", new NewLocation.Inline()))
        .as("too few newer ones")
        .isEqualTo(new Reply.Transition.TargetChanged());
  }

  private void complete(List<Content> parts, long partLength) {
    var upload = new UploadId("0".repeat(32));
    index.submit(
        new Command.CreateUpload(
            bucket().id(), KEY, upload, 77, "STANDARD", OWNER, List.of(), Optional.empty()));
    var chosen = new ArrayList<Command.CompletedPart>();
    for (int i = 0; i < parts.size(); i++) {
      var etag = new ETag("p" + i);
      long length = i == parts.size() - 1 ? 9 : partLength;
      index.submit(
          new Command.PutPart(
              bucket().id(),
              KEY,
              upload,
              2 * i + 1,
              etag,
              length,
              List.of(
                  new Checksum(Checksum.Algorithm.CRC32, Checksum.Kind.FULL_OBJECT, "AAAAAA==")),
              parts.get(i)));
      chosen.add(new Command.CompletedPart(2 * i + 1, etag));
    }
    assertThat(
            index.submit(
                new Command.CompleteUpload(
                    bucket().id(),
                    KEY,
                    upload,
                    chosen,
                    new ETag("e-3"),
                    List.of(),
                    Precondition.NONE)))
        .isInstanceOf(Reply.CompleteUpload.Completed.class);
  }

  @Test
  void parts_keep_their_numbers_lengths_and_checksums() {
    int large = 5 << 20;
    var first = extents(large - 5, 5);
    var second = extents(large);
    complete(
        List.of(
            new Content.Striped(first),
            new Content.Striped(second),
            new Content.Inline(new byte[9])),
        large);
    var before = index.query(new Query.ListStoredParts((Content.Parts) find(KEY).content(), 0, 10));
    var next = List.of(extents(large), extents(1, large - 1));
    var missing = new NewLocation.Parts(77, 88, List.of(new Command.RewrittenPart(1, next.get(0))));
    assertThat(move(seen(), "STANDARD", COLD, missing))
        .as("a part is missing")
        .isEqualTo(new Reply.Transition.TargetChanged());
    var moved =
        new NewLocation.Parts(
            77,
            88,
            List.of(
                new Command.RewrittenPart(1, next.get(0)),
                new Command.RewrittenPart(3, next.get(1))));
    assertThat(move(seen(), "STANDARD", COLD, moved)).isEqualTo(new Reply.Transition.Done());
    var after = (Content.Parts) find(KEY).content();
    assertThat(after.contentId()).isEqualTo(88);
    assertThat(after.count()).isEqualTo(3);
    assertThat(find(KEY).info().partCount()).isEqualTo(3);
    assertThat(index.query(new Query.ListStoredParts(after, 0, 10))).isEqualTo(before);
    var parts = index.query(new Query.ReadParts(after, large + 3, 10));
    assertThat(parts.getFirst().content()).isEqualTo(new Content.Striped(next.get(1)));
    assertThat(parts.getFirst().offset()).isEqualTo(large);
    assertThat(((Content.Inline) parts.get(1).content()).bytes()).hasSize(9);
    assertThat(garbage())
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(first, second).flatMap(List::stream).map(Extent::stripe).toList());
    assertThat(index.query(new Query.ReadPart(after, 5)).orElseThrow().offset())
        .isEqualTo(2L * large);
    var written = stripes(next.stream().flatMap(List::stream).toList());
    assertThat(index.query(new Query.FindKnownStripes(written)))
        .as("no orphans")
        .isEqualTo(written);
    index.submit(new Command.DeleteObject(bucket().id(), KEY, Precondition.NONE));
    assertThat(garbage()).containsAll(written);
  }

  @Test
  void parts_are_not_replaced_if_one_of_the_new_stripes_may_have_been_erased() {
    int large = 5 << 20;
    complete(List.of(new Content.Striped(extents(large)), new Content.Striped(extents(9))), large);
    var late = new Extent(new StripeId(4_000_000, 1), new GroupId(1), 9, 9);
    index.submit(new Command.RaiseGcWatermark(4_000_001));
    var parts =
        List.of(
            new Command.RewrittenPart(1, extents(large)),
            new Command.RewrittenPart(3, List.of(late)));

    assertThat(move(seen(), "STANDARD", COLD, new NewLocation.Parts(77, 88, parts)))
        .isEqualTo(new Reply.Transition.BelowGcWatermark());
  }

  @Test
  void re_encoding_keeps_the_old_stripes_for_a_copy_that_a_split_has_given_to_another_partition() {
    for (boolean isTrimmed : List.of(false, true)) {
      var bucket = new OneBucket(Versioning.OFF);
      var old = Map.of("alone", bucket.extent(30), "shared", bucket.extent(30));
      List.of("alone", "shared")
          .forEach(key -> bucket.put(key, new Content.Striped(List.of(old.get(key)))));
      bucket.copy("shared", "y");
      bucket.splitAt("x");
      if (isTrimmed) {
        bucket.trim();
      }

      for (var key : List.of("alone", "shared")) {
        var location = new NewLocation.Stripes(old.get(key).stripe(), List.of(bucket.extent(30)));
        assertThat(
                bucket.submit(
                    new Command.Transition(
                        OneBucket.ID,
                        new ObjectKey(key),
                        bucket.settings().epoch(),
                        bucket.target(key),
                        "STANDARD",
                        "STANDARD",
                        location)))
            .isEqualTo(new Reply.Transition.Done());
      }

      bucket.trim();
      assertThat(bucket.collectGarbage()).containsExactly(old.get("alone"));
    }
  }

  @Test
  void every_way_to_write_a_tiered_object_makes_lifecycle_passes_visit_its_bucket() {
    var tiered = AccessTier.STORAGE_CLASS;
    List<Consumer<OneBucket>> writes =
        List.of(
            bucket ->
                bucket.submit(
                    OneBucket.putting(
                        "new", bucket.stripe(1), tiered, List.of(), Optional.empty())),
            bucket -> bucket.submit(bucket.copying("key", "new", tiered)),
            bucket -> bucket.createUpload("new", tiered));
    for (var write : writes) {
      var bucket = new OneBucket(Versioning.OFF);
      bucket.put("key", bucket.stripe(1));
      write.accept(bucket);
      assertThat(bucket.query(new Query.ListTieredBuckets(Optional.empty(), 9)))
          .containsExactly(bucket.settings());
    }
  }

  @Test
  void accesses_are_recorded_only_for_tiered_objects() {
    var bucket = new OneBucket(Versioning.OFF);
    bucket.put("standard", bucket.stripe(1));
    bucket.submit(
        OneBucket.putting(
            "tiered", bucket.stripe(1), AccessTier.STORAGE_CLASS, List.of(), Optional.empty()));
    bucket.nowMillis += 1_000;

    for (var key : List.of("standard", "tiered")) {
      bucket.submit(
          new Command.RecordAccess(
              OneBucket.ID, new ObjectKey(key), VersionId.NULL, Duration.ofDays(7)));
    }

    assertThat(bucket.info("standard").accessHistory()).isEmpty();
    assertThat(bucket.info("tiered").accessHistory())
        .contains(new AccessHistory(AccessTier.FREQUENT_ACCESS, bucket.now(), 1));
  }
}
