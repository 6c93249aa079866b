package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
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
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryIndex;
import org.junit.jupiter.api.Test;

/** Buckets whose missing objects are in another store. */
class OriginTest {
  private static final AccountId OWNER = new AccountId("owner");
  private static final ObjectKey KEY = new ObjectKey("key");

  /** A time of the other store, whose clock is ahead. */
  private static final Instant LATER = Instant.ofEpochMilli(2_000_000);

  private final MemoryIndex index = new MemoryIndex(() -> Instant.ofEpochMilli(1_000_000));
  private final BucketId bucket = createBucket();

  private BucketId createBucket() {
    var create = new Command.CreateBucket(new BucketName("bucket"), OWNER, "r", false, Map.of());
    return ((Reply.CreateBucket.Created) index.submit(create)).bucket().id();
  }

  private Reply.ChangeBucket setOrigin() {
    return index.submit(new Command.PutDocument(bucket, DocumentName.ORIGIN, "address"));
  }

  private Reply.PutObject put(ObjectKey key, Optional<ImportedVersion> imported) {
    var object =
        new NewObject(
            new ETag("e"),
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
    return index.submit(new Command.PutObject(bucket, key, object, Precondition.NONE));
  }

  private void write(ObjectKey key) {
    assertThat(put(key, Optional.empty())).isInstanceOf(Reply.PutObject.Stored.class);
  }

  private Reply.PutObject copy(ObjectKey key) {
    return put(key, Optional.of(new ImportedVersion(VersionId.NULL, LATER)));
  }

  private void delete(VersionSelector version) {
    index.submit(new Command.DeleteObject(bucket, KEY, version, Precondition.NONE, false));
  }

  private List<ObjectKey> missing() {
    return index.query(new Query.FindMissingKeys(bucket, List.of(KEY)));
  }

  private boolean exists() {
    return index.query(new Query.HeadObject(bucket, KEY)).hit().isPresent();
  }

  @Test
  void a_copy_loses_against_every_change_that_was_made_here() {
    var withoutId = new VersionSelector.Exactly(VersionId.NULL);
    var other = new ObjectKey("other");
    var rename = new Command.RenameObject(bucket, other, KEY, Precondition.NONE, Precondition.NONE);
    Stream.<Runnable>of(
            () -> write(KEY),
            () -> delete(VersionSelector.CURRENT),
            () -> delete(withoutId),
            () -> {
              copy(KEY);
              delete(VersionSelector.CURRENT);
            },
            () -> {
              write(KEY);
              delete(withoutId);
              delete(withoutId);
            },
            () -> {
              write(KEY);
              index.submit(rename);
            })
        .forEach(change -> {
          setOrigin();
          assertThat(missing()).containsExactly(KEY);
          change.run();
          boolean exists = exists();

          assertThat(missing()).isEmpty();
          assertThat(copy(KEY)).isEqualTo(new Reply.OutOfOrder());
          assertThat(exists()).isEqualTo(exists);

          clear();
        });
  }

  /** Removes the origin and all objects. */
  private void clear() {
    assertThat(index.submit(new Command.FinishMigration(bucket, 10)))
        .isEqualTo(new Reply.FinishMigration.Finished(false));
    for (var key : List.of(KEY, new ObjectKey("other"))) {
      index.submit(new Command.DeleteObject(bucket, key, Precondition.NONE));
    }
    assertThat(index.query(new Query.MeasureUse(bucket))).isEqualTo(new Query.Count(0, 0));
  }

  @Test
  void without_the_origin_no_marker_is_left_and_late_copies_are_refused() {
    setOrigin();
    for (int i = 0; i < 5; i++) {
      var key = new ObjectKey("deleted-" + i);
      index.submit(new Command.DeleteObject(bucket, key, Precondition.NONE));
    }
    assertThat(index.submit(new Command.FinishMigration(bucket, 4)))
        .isEqualTo(new Reply.FinishMigration.Finished(true));

    // A new object replaces a marker that is still there.
    write(new ObjectKey("deleted-4"));
    assertThat(index.submit(new Command.FinishMigration(bucket, 4)))
        .isEqualTo(new Reply.FinishMigration.Finished(false));

    assertThat(index.query(new Query.MeasureUse(bucket))).isEqualTo(new Query.Count(1, 1));
    assertThat(missing()).isEmpty();
    assertThat(copy(KEY)).isEqualTo(new Reply.OutOfOrder());
  }

  @Test
  void only_an_empty_bucket_without_versioning_gets_an_origin_and_keeps_it() {
    write(KEY);
    assertThat(setOrigin()).isEqualTo(new Reply.ChangeBucket.InvalidBucketState());
    delete(VersionSelector.CURRENT);
    assertThat(setOrigin()).isInstanceOf(Reply.ChangeBucket.Changed.class);

    assertThat(index.submit(new Command.SetVersioning(bucket, Versioning.ENABLED)))
        .isEqualTo(new Reply.ChangeBucket.InvalidBucketState());
    assertThat(index.submit(new Command.DeleteBucket(bucket)))
        .isEqualTo(new Reply.DeleteBucket.NotEmpty());
  }
}
