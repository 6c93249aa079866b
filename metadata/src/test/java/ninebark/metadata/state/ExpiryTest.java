package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Command.LifecycleTarget;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ETag;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.LifecycleCandidate.Kind;
import ninebark.metadata.LifecycleCandidate.Status;
import ninebark.metadata.LifecycleCandidatePage;
import ninebark.metadata.LifecycleProgress;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Retention;
import ninebark.metadata.Tag;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionListing;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.fixture.Seeds;
import org.junit.jupiter.api.Test;

/** An expiration is executed only while its target is as the rule observed it. */
class ExpiryTest {
  private static final AccountId OWNER = new AccountId("owner");
  private static final ETag ETAG = new ETag("e");
  private static final ObjectKey KEY = new ObjectKey("key");
  private static final BucketName NAME = new BucketName("bucket");

  private final AtomicLong now = new AtomicLong(1_000_000);
  private final MemoryIndex index =
      new MemoryIndex(() -> Instant.ofEpochMilli(now.addAndGet(1000)));

  private Bucket create(boolean lock) {
    index.submit(new Command.CreateBucket(NAME, OWNER, "us-east-1", lock, Map.of()));
    return bucket();
  }

  private Bucket bucket() {
    return index.query(new Query.FindBucket(NAME)).orElseThrow();
  }

  private Bucket versioning(Versioning versioning) {
    index.submit(new Command.SetVersioning(bucket().id(), versioning));
    return bucket();
  }

  private void put(ObjectKey key, List<Tag> tags, ObjectLock lock) {
    var object =
        new NewObject(
            ETAG,
            3,
            "STANDARD",
            OWNER,
            List.of(),
            List.of(),
            tags,
            List.of(),
            lock,
            new Content.Inline(new byte[3]));
    assertThat(index.submit(new Command.PutObject(bucket().id(), key, object, Precondition.NONE)))
        .isInstanceOf(Reply.PutObject.Stored.class);
  }

  private void put() {
    put(KEY, List.of(), ObjectLock.NONE);
  }

  private void delete(VersionSelector version) {
    index.submit(new Command.DeleteObject(bucket().id(), KEY, version, Precondition.NONE, false));
  }

  private List<LifecycleCandidate> ages() {
    return index
        .query(new Query.ListLifecycleCandidates(bucket().id(), "", Optional.empty(), 1000))
        .versions();
  }

  private static Command.Expire current(Bucket bucket, LifecycleCandidate seen) {
    var stored = (Kind.Stored) seen.kind();
    return new Command.Expire(
        bucket.id(),
        seen.key(),
        bucket.epoch(),
        new LifecycleTarget.Current(seen.version(), seen.created(), stored.etag(), stored.tags()));
  }

  private static Command.Expire noncurrent(Bucket bucket, LifecycleCandidate seen, int keep) {
    return new Command.Expire(
        bucket.id(),
        seen.key(),
        bucket.epoch(),
        new LifecycleTarget.Noncurrent(
            seen.version(),
            ((Status.Noncurrent) seen.status()).noncurrentSince(),
            seen.kind() instanceof Kind.Stored stored ? stored.tags() : List.of(),
            keep));
  }

  private static Command.Expire marker(Bucket bucket, LifecycleCandidate seen) {
    return new Command.Expire(
        bucket.id(),
        seen.key(),
        bucket.epoch(),
        new LifecycleTarget.ExpiredDeleteMarker(seen.version()));
  }

  @Test
  void expiration_in_an_unversioned_bucket_deletes_the_object() {
    var bucket = create(false);
    put();
    assertThat(index.submit(current(bucket, ages().getFirst())))
        .isEqualTo(new Reply.Expire.Removed());
    assertThat(ages()).isEmpty();
    assertThat(index.query(new Query.CountObjects(bucket.id()))).isEqualTo(new Query.Count(0, 0));
  }

  @Test
  void expiration_in_a_versioned_bucket_adds_a_delete_marker() {
    create(false);
    var bucket = versioning(Versioning.ENABLED);
    put();
    var seen = ages().getFirst();
    assertThat(index.submit(current(bucket, seen))).isInstanceOf(Reply.Expire.MarkerAdded.class);
    assertThat(ages()).hasSize(2);
    assertThat(ages().getFirst().kind()).isEqualTo(new Kind.DeleteMarker());
    assertThat(index.submit(current(bucket, seen)))
        .as("the same command again, as after a crash")
        .isEqualTo(new Reply.Expire.TargetChanged());
    assertThat(ages()).hasSize(2);
  }

  @Test
  void expiration_with_suspended_versioning_replaces_the_null_version_by_a_marker() {
    create(false);
    put();
    var bucket = versioning(Versioning.SUSPENDED);
    assertThat(index.submit(current(bucket, ages().getFirst())))
        .isEqualTo(new Reply.Expire.MarkerAdded(VersionId.NULL));
    assertThat(ages())
        .singleElement()
        .extracting(LifecycleCandidate::kind)
        .isEqualTo(new Kind.DeleteMarker());
    assertThat(index.submit(marker(bucket, ages().getFirst())))
        .isEqualTo(new Reply.Expire.Removed());
    assertThat(ages()).isEmpty();
  }

  @Test
  void overwritten_or_tagged_objects_do_not_expire() {
    var bucket = create(false);
    put();
    var seen = ages().getFirst();
    index.submit(
        new Command.SetTags(
            bucket.id(), KEY, VersionSelector.CURRENT, List.of(new Tag("keep", "yes"))));
    assertThat(index.submit(current(bucket, seen))).isEqualTo(new Reply.Expire.TargetChanged());
    var tagged = ages().getFirst();
    put();
    assertThat(index.submit(current(bucket, tagged))).isEqualTo(new Reply.Expire.TargetChanged());
    assertThat(ages()).hasSize(1);
    delete(VersionSelector.CURRENT);
    assertThat(index.submit(current(bucket, seen))).isEqualTo(new Reply.Expire.TargetChanged());
  }

  @Test
  void expirations_after_a_settings_change_are_refused() {
    var bucket = create(false);
    put();
    var demand = current(bucket, ages().getFirst());
    index.submit(new Command.DeleteDocument(bucket.id(), DocumentName.of("lifecycle")));
    assertThat(bucket().epoch()).as("there was nothing to delete").isEqualTo(bucket.epoch());
    index.submit(new Command.PutDocument(bucket.id(), DocumentName.of("lifecycle"), "<L/>"));
    assertThat(index.submit(demand)).isEqualTo(new Reply.Expire.EpochChanged());
    assertThat(ages()).hasSize(1);
    assertThat(
            index.submit(
                new Command.Expire(
                    new BucketId(99),
                    KEY,
                    1,
                    new LifecycleTarget.ExpiredDeleteMarker(VersionId.NULL))))
        .isEqualTo(new Reply.Expire.NoSuchBucket());
  }

  @Test
  void a_noncurrent_version_expires_only_while_it_is_noncurrent() {
    create(false);
    var bucket = versioning(Versioning.ENABLED);
    put();
    put();
    var old = ages().get(1);
    var newest = ages().getFirst();
    delete(new VersionSelector.Exactly(newest.version()));
    assertThat(index.submit(noncurrent(bucket, old, 0)))
        .as("it is current again")
        .isEqualTo(new Reply.Expire.TargetChanged());
    put();
    assertThat(index.submit(noncurrent(bucket, old, 0)))
        .as("still noncurrent, but since a later time")
        .isEqualTo(new Reply.Expire.TargetChanged());
    assertThat(index.submit(noncurrent(bucket, ages().get(1), 0)))
        .isEqualTo(new Reply.Expire.Removed());
    assertThat(ages()).hasSize(1);
  }

  @Test
  void the_configured_number_of_newest_versions_is_kept() {
    create(false);
    var bucket = versioning(Versioning.ENABLED);
    for (int i = 0; i < 4; i++) {
      put();
      delete(VersionSelector.CURRENT);
    }
    // Newest first: marker, object, marker, object, marker, object, marker, object.
    var ages = ages();
    assertThat(ages).hasSize(8);
    assertThat(ages.get(7).status()).isEqualTo(new Status.Noncurrent(ages.get(6).created(), 3));
    assertThat(index.submit(noncurrent(bucket, ages.get(7), 4)))
        .isEqualTo(new Reply.Expire.TargetChanged());
    assertThat(index.submit(noncurrent(bucket, ages.get(7), 3)))
        .isEqualTo(new Reply.Expire.Removed());
    assertThat(index.submit(noncurrent(bucket, ages.get(6), 0)))
        .as("a noncurrent delete marker")
        .isEqualTo(new Reply.Expire.Removed());
    assertThat(ages()).hasSize(6);
  }

  @Test
  void a_lock_prevents_expiration() {
    var bucket = create(true);
    var lock =
        new ObjectLock(
            Optional.of(
                new Retention(
                    Retention.Mode.GOVERNANCE, Instant.ofEpochMilli(now.get() + 1_000_000))),
            false);
    put(KEY, List.of(), lock);
    assertThat(index.submit(current(bucket, ages().getFirst())))
        .as("superseded, but still an object")
        .isInstanceOf(Reply.Expire.MarkerAdded.class);
    var old = ages().get(1);
    assertThat(index.submit(noncurrent(bucket, old, 0))).isEqualTo(new Reply.Expire.Locked());
    now.addAndGet(Duration.ofMinutes(30).toMillis());
    index.submit(
        new Command.SetLegalHold(
            bucket.id(), KEY, new VersionSelector.Exactly(old.version()), true));
    assertThat(index.submit(noncurrent(bucket, old, 0))).isEqualTo(new Reply.Expire.Locked());
    index.submit(
        new Command.SetLegalHold(
            bucket.id(), KEY, new VersionSelector.Exactly(old.version()), false));
    assertThat(index.submit(noncurrent(bucket, old, 0))).isEqualTo(new Reply.Expire.Removed());
    assertThat(ages())
        .singleElement()
        .extracting(LifecycleCandidate::kind)
        .isEqualTo(new Kind.DeleteMarker());
  }

  @Test
  void a_delete_marker_above_other_versions_stays() {
    create(false);
    var bucket = versioning(Versioning.ENABLED);
    put();
    delete(VersionSelector.CURRENT);
    var seen = ages().getFirst();
    assertThat(seen.status()).isEqualTo(new Status.Current(false));
    assertThat(index.submit(marker(bucket, seen))).isEqualTo(new Reply.Expire.TargetChanged());
    delete(new VersionSelector.Exactly(ages().get(1).version()));
    assertThat(ages().getFirst().status()).isEqualTo(new Status.Current(true));
    put();
    assertThat(index.submit(marker(bucket, seen)))
        .as("the marker is superseded itself")
        .isEqualTo(new Reply.Expire.TargetChanged());
    delete(new VersionSelector.Exactly(ages().getFirst().version()));
    assertThat(index.submit(marker(bucket, seen))).isEqualTo(new Reply.Expire.Removed());
    assertThat(ages()).isEmpty();
  }

  @Test
  void an_upload_is_aborted_once() {
    var bucket = create(false);
    var id = new UploadId("0".repeat(32));
    index.submit(
        new Command.CreateUpload(
            bucket.id(), KEY, id, 7, "STANDARD", OWNER, List.of(), Optional.empty()));
    var demand =
        new Command.Expire(bucket.id(), KEY, bucket.epoch(), new LifecycleTarget.OpenUpload(id));
    assertThat(index.submit(demand)).isEqualTo(new Reply.Expire.Removed());
    assertThat(index.submit(demand)).isEqualTo(new Reply.Expire.TargetChanged());
    assertThat(index.query(new Query.FindUpload(bucket.id(), KEY, id))).isEmpty();
  }

  @Test
  void lifecycle_progress_is_deleted_with_its_bucket() {
    var bucket = create(false);
    assertThat(index.query(new Query.FindLifecycleProgress(bucket.id()))).isEmpty();
    var progress =
        new LifecycleProgress(
            bucket.id(),
            bucket.epoch(),
            Instant.ofEpochMilli(5),
            6,
            7,
            new LifecycleProgress.Stage.Versions(Optional.of(KEY)));
    index.submit(new Command.SaveLifecycleProgress(progress));
    assertThat(index.query(new Query.FindLifecycleProgress(bucket.id()))).contains(progress);
    index.submit(new Command.DeleteBucket(bucket.id()));
    assertThat(index.query(new Query.FindLifecycleProgress(bucket.id()))).isEmpty();
    index.submit(new Command.SaveLifecycleProgress(progress));
    assertThat(index.query(new Query.FindLifecycleProgress(bucket.id()))).isEmpty();
  }

  @Test
  void buckets_with_a_document_are_listed() {
    for (int i = 0; i < 7; i++) {
      var made =
          (Reply.CreateBucket.Created)
              index.submit(
                  new Command.CreateBucket(new BucketName("bucket-" + i), OWNER, "us-east-1"));
      if (i % 3 != 0) {
        index.submit(
            new Command.PutDocument(made.bucket().id(), DocumentName.of("lifecycle"), "<L/>"));
      }
    }
    var document = DocumentName.of("lifecycle");
    var first = index.query(new Query.ListBucketsWithDocument(document, Optional.empty(), 3));
    var rest =
        index.query(
            new Query.ListBucketsWithDocument(document, Optional.of(first.getLast().id()), 3));
    assertThat(first)
        .extracting(found -> found.name().value())
        .containsExactly("bucket-1", "bucket-2", "bucket-4");
    assertThat(rest).extracting(found -> found.name().value()).containsExactly("bucket-5");
  }

  @Test
  void pages_of_any_size_return_the_same_versions() {
    create(false);
    long seed = Seeds.choose(20261121L);
    var random = new Random(seed);
    var keys = List.of("a", "a\0", "a/", "ab", "b", "\uffee", "\ud83d\ude00");
    for (int i = 0; i < 300; i++) {
      if (i % 40 == 20) {
        versioning(random.nextBoolean() ? Versioning.ENABLED : Versioning.SUSPENDED);
      }
      var key = new ObjectKey(keys.get(random.nextInt(keys.size())));
      if (random.nextInt(4) == 0) {
        index.submit(new Command.DeleteObject(bucket().id(), key, Precondition.NONE));
      } else {
        put(key, List.of(), ObjectLock.NONE);
      }
    }
    for (var prefix : List.of("", "a", "a/", "\ud83d", "zz")) {
      var all =
          index
              .query(
                  new Query.ListLifecycleCandidates(bucket().id(), prefix, Optional.empty(), 1000))
              .versions();
      assertThat(all)
          .extracting(LifecycleCandidate::version)
          .containsExactlyElementsOf(listed(prefix));
      for (int size : new int[] {1, 2, 3, 7, 50}) {
        assertThat(paged(prefix, size)).as(prefix + " by " + size).isEqualTo(all);
      }
    }
  }

  private List<VersionId> listed(String prefix) {
    return index
        .query(new Query.ListVersions(bucket().id(), prefix, "", Optional.empty(), 1000))
        .entries()
        .stream()
        .map(entry ->
            switch (entry) {
              case VersionListing.Entry.Version version -> version.id();
              case VersionListing.Entry.DeleteMarker marker -> marker.id();
              case VersionListing.Entry.CommonPrefix common -> throw new AssertionError(common);
            })
        .toList();
  }

  private List<LifecycleCandidate> paged(String prefix, int size) {
    var all = new ArrayList<LifecycleCandidate>();
    Optional<LifecycleCandidatePage.Position> after = Optional.empty();
    do {
      var page = index.query(new Query.ListLifecycleCandidates(bucket().id(), prefix, after, size));
      assertThat(page.versions()).hasSizeLessThanOrEqualTo(size);
      all.addAll(page.versions());
      after = page.resumeAfter();
    } while (after.isPresent());
    return all;
  }

  @Test
  void nothing_expires_while_the_bucket_is_copied_from_another_store() {
    var copied = new OneBucket(Versioning.OFF, DocumentName.COPYING);
    var imported = new ImportedVersion(VersionId.NULL, Instant.EPOCH);
    copied.submit(OneBucket.importing("key", copied.stripe(1), imported));

    assertThat(copied.expire("key", copied.target("key")))
        .isEqualTo(new Reply.Expire.TargetChanged());
    assertThat(copied.find("key")).isPresent();
  }

  @Test
  void a_noncurrent_version_that_was_tagged_after_the_listing_does_not_expire() {
    create(false);
    var bucket = versioning(Versioning.ENABLED);
    put();
    put();
    var seen = ages().getLast();
    var version = new VersionSelector.Exactly(seen.version());
    index.submit(new Command.SetTags(bucket.id(), KEY, version, List.of(new Tag("keep", "yes"))));

    assertThat(index.submit(noncurrent(bucket, seen, 0)))
        .isEqualTo(new Reply.Expire.TargetChanged());
    assertThat(index.submit(noncurrent(bucket, ages().getLast(), 0)))
        .isEqualTo(new Reply.Expire.Removed());
  }

  @Test
  void the_newer_objects_are_counted_exactly_whatever_runs_of_markers_lie_between_them() {
    create(false);
    var bucket = versioning(Versioning.ENABLED);
    int run = KeyVersions.LONG_MARKER_RUN;
    var markerCounts = List.of(0, run + 1, 0, run - 1, 1, run, 2 * run, 0, 2);
    for (int count : markerCounts) {
      put();
      index.submitAll(
          Collections.nCopies(
              count, new Command.DeleteObject(bucket.id(), KEY, Precondition.NONE)));
    }
    var objects = paged("", 7).stream().filter(each -> each.kind() instanceof Kind.Stored).toList();

    for (int newerCount = objects.size() - 1; newerCount >= 0; newerCount--) {
      var seen = objects.get(newerCount);
      var status = (Status.Noncurrent) seen.status();
      IntFunction<Reply.Expire> keeping =
          count ->
              index.submit(
                  new Command.Expire(
                      bucket.id(),
                      KEY,
                      bucket.epoch(),
                      new LifecycleTarget.Noncurrent(
                          seen.version(),
                          status.noncurrentSince(),
                          List.of(),
                          count,
                          status.markerRunEnds())));
      assertThat(keeping.apply(newerCount + 1)).isEqualTo(new Reply.Expire.TargetChanged());
      assertThat(keeping.apply(newerCount)).isEqualTo(new Reply.Expire.Removed());
    }
  }
}
