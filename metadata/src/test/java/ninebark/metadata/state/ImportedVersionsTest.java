package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ETag;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionListing;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryIndex;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Versions that keep the ids and times of another store. */
class ImportedVersionsTest {
  private static final AccountId OWNER = new AccountId("owner");
  private static final ObjectKey KEY = new ObjectKey("key");
  private static final VersionId FIRST = id("a4f0c9b3-1f0e-4f7e-9d5c-000000000001");
  private static final VersionId SECOND = id("a4f0c9b3-1f0e-4f7e-9d5c-000000000002");

  /** An id of another Ninebark, whose number is one of this store. */
  private static final VersionId NUMBERED = new VersionId.Numbered(500, 1);

  private final AtomicLong now = new AtomicLong(1_000_000);
  private final MemoryIndex index = new MemoryIndex(() -> Instant.ofEpochMilli(now.get()));
  private BucketId bucket;

  private static VersionId id(String text) {
    return VersionId.parse(text).orElseThrow();
  }

  @BeforeEach
  void createVersionedBucket() {
    bucket = createBucket("bucket", Map.of());
    index.submit(new Command.SetVersioning(bucket, Versioning.ENABLED));
  }

  private BucketId createBucket(String name, Map<DocumentName, String> documents) {
    var create = new Command.CreateBucket(new BucketName(name), OWNER, "r", false, documents);
    return ((Reply.CreateBucket.Created) index.submit(create)).bucket().id();
  }

  private Reply.PutObject put(String etag, Optional<ImportedVersion> imported) {
    var object =
        new NewObject(
            new ETag(etag),
            1,
            "STANDARD",
            OWNER,
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            ObjectLock.NONE,
            new Content.Inline(new byte[1]),
            imported);
    return index.submit(new Command.PutObject(bucket, KEY, object, Precondition.NONE));
  }

  private Reply.PutObject put(VersionId id, long millis) {
    return put(id.text(), Optional.of(version(id, millis)));
  }

  private static ImportedVersion version(VersionId id, long millis) {
    return new ImportedVersion(id, Instant.ofEpochMilli(millis));
  }

  private Reply.ImportDeleteMarker mark(VersionId id, long millis) {
    return index.submit(new Command.ImportDeleteMarker(bucket, KEY, version(id, millis)));
  }

  private String etag(VersionSelector version) {
    return index
        .query(new Query.HeadObject(bucket, KEY, version))
        .hit()
        .map(info -> info.etag().value())
        .orElse("none");
  }

  private void delete(VersionId id) {
    var version = new VersionSelector.Exactly(id);
    assertThat(
            index.submit(new Command.DeleteObject(bucket, KEY, version, Precondition.NONE, false)))
        .isInstanceOf(Reply.DeleteObject.Deleted.class);
  }

  private VersionListing list(Optional<VersionListing.Position> after, int limit) {
    return index.query(new Query.ListVersions(bucket, "", "", after, limit));
  }

  private List<String> ids() {
    return list(Optional.empty(), 100).entries().stream().map(ImportedVersionsTest::idOf).toList();
  }

  private static String idOf(VersionListing.Entry entry) {
    return switch (entry) {
      case VersionListing.Entry.Version version -> version.id().text();
      case VersionListing.Entry.DeleteMarker marker -> marker.id().text();
      case VersionListing.Entry.CommonPrefix prefix -> throw new AssertionError(prefix);
    };
  }

  @Test
  void versions_are_found_listed_and_deleted_by_the_ids_of_their_former_store() {
    put(FIRST, 100);
    put(VersionId.NULL, 200);
    put(NUMBERED, 300);
    assertThat(mark(SECOND, 400)).isEqualTo(new Reply.ImportDeleteMarker.Added());

    assertThat(ids()).containsExactly(SECOND.text(), NUMBERED.text(), "null", FIRST.text());
    for (var id : List.of(FIRST, VersionId.NULL, NUMBERED)) {
      assertThat(etag(new VersionSelector.Exactly(id))).isEqualTo(id.text());
    }
    assertThat(etag(VersionSelector.CURRENT)).isEqualTo("none");

    delete(SECOND);
    assertThat(etag(VersionSelector.CURRENT)).isEqualTo(NUMBERED.text());
    delete(NUMBERED);
    delete(VersionId.NULL);
    delete(FIRST);
    assertThat(ids()).isEmpty();
  }

  @Test
  void a_version_is_refused_if_the_key_has_it_or_a_newer_one() {
    put(FIRST, 300);
    assertThat(put(FIRST, 300)).isEqualTo(new Reply.OutOfOrder());
    assertThat(put(SECOND, 200)).isEqualTo(new Reply.OutOfOrder());
    assertThat(mark(SECOND, 200)).isEqualTo(new Reply.OutOfOrder());

    assertThat(put("new", Optional.empty())).isInstanceOf(Reply.PutObject.Stored.class);
    assertThat(put(SECOND, 400)).isEqualTo(new Reply.OutOfOrder());
    assertThat(etag(VersionSelector.CURRENT)).isEqualTo("new");
  }

  @Test
  void a_copied_object_is_replaced_although_the_clock_of_the_old_store_went_back() {
    bucket = createBucket("copied", Map.of(DocumentName.COPYING, ""));
    put("first", Optional.of(version(VersionId.NULL, 300)));
    put("second", Optional.of(version(VersionId.NULL, 200)));
    assertThat(etag(VersionSelector.CURRENT)).isEqualTo("second");
  }

  @Test
  void after_the_migration_late_copies_are_refused_whatever_their_time() {
    bucket = createBucket("copied", Map.of(DocumentName.COPYING, ""));
    put("copied", Optional.of(version(VersionId.NULL, 300)));
    for (int repeated = 0; repeated < 2; repeated++) {
      assertThat(index.submit(new Command.FinishMigration(bucket, 10)))
          .isEqualTo(new Reply.FinishMigration.Finished(false));
    }
    put("written here", Optional.empty());
    assertThat(put("late", Optional.of(version(VersionId.NULL, Long.MAX_VALUE / 2))))
        .isEqualTo(new Reply.OutOfOrder());
    index.submit(new Command.DeleteObject(bucket, KEY, Precondition.NONE));
    assertThat(put("late", Optional.of(version(VersionId.NULL, 300))))
        .isEqualTo(new Reply.OutOfOrder());
    assertThat(etag(VersionSelector.CURRENT)).isEqualTo("none");
  }

  @Test
  void a_client_that_deletes_each_page_of_a_listing_deletes_all_versions() {
    put(FIRST, 100);
    put(SECOND, 200);
    put(NUMBERED, 300);
    Optional<VersionListing.Position> after = Optional.empty();
    do {
      var page = list(after, 1);
      page.entries().forEach(entry -> delete(id(idOf(entry))));
      after = page.resumeAfter();
    } while (after.isPresent());
    assertThat(ids()).isEmpty();
  }

  @Test
  void a_listing_repeats_no_local_version_after_its_last_one_was_deleted() {
    for (int count = 0; count < 4; count++) {
      put("local", Optional.empty());
    }
    var all = ids();
    var page = list(Optional.empty(), 2);
    delete(id(all.get(1)));

    assertThat(list(page.resumeAfter(), 10).entries())
        .map(ImportedVersionsTest::idOf)
        .isEqualTo(all.subList(2, 4));
  }

  @Test
  void a_listing_skips_no_version_after_one_of_another_ninebark_was_deleted() {
    put(FIRST, 100);
    put(SECOND, 200);
    put(NUMBERED, 300);
    for (var deleted : List.of(NUMBERED, SECOND)) {
      delete(deleted);
      var after = new VersionListing.Position(KEY.value(), Optional.of(NUMBERED));
      assertThat(list(Optional.of(after), 10)).isEqualTo(list(Optional.empty(), 10));
    }
  }
}
