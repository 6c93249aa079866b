package ninebark.metadata.state;

import static ninebark.metadata.state.OneBucket.ID;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.rows.Family;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A recovery finds that an object has left for another partition, whose snapshot may be too old to
 * have it. So the object gets its old name again.
 */
class RenamedObjectsTest {
  private static final String KEY = "key";

  private static OneBucket partition(Versioning versioning) {
    var bucket = new OneBucket(versioning);
    bucket.splitAt("x");
    bucket.trim();
    return bucket;
  }

  private static void renameAway(OneBucket bucket) {
    var key = new ObjectKey(KEY);
    var upload = new UploadId("7".repeat(32));
    assertThat(
            bucket.submit(
                new Command.BeginTransfer(
                    ID, key, bucket.info(KEY), Precondition.NONE, new ObjectKey("z"), upload)))
        .isEqualTo(new Reply.BeginTransfer.Begun());
    bucket.submit(new Command.EndTransfer(ID, key, upload, true));
    assertThat(bucket.find(KEY)).isEmpty();
  }

  private static void recover(OneBucket bucket, long sinceMillis) throws IOException {
    RenamedObjects.restore(bucket.rows, bucket.rows::write, bucket.rows, sinceMillis);
  }

  @ParameterizedTest
  @EnumSource(Versioning.class)
  void an_object_returns_with_its_bytes_and_annotations_above_its_older_versions(
      Versioning versioning) throws IOException {
    for (var form : List.of("inline", "striped", "parts")) {
      var bucket = partition(versioning == Versioning.OFF ? versioning : Versioning.ENABLED);
      bucket.put(KEY, bucket.stripe(1));
      if (versioning == Versioning.SUSPENDED) {
        bucket.set(versioning);
      }
      switch (form) {
        case "inline" -> bucket.put(KEY, new Content.Inline(new byte[] {1, 2, 3}));
        case "striped" -> bucket.put(KEY, bucket.stripe(3));
        default ->
            bucket.putParts(KEY, List.of(bucket.stripe(OneBucket.PART_BYTES), bucket.stripe(3)));
      }
      var note = bucket.stripe(5);
      bucket.annotate(KEY, "note", note);
      bucket.annotate(KEY, "other", new Content.Inline(new byte[2]));
      var versions = bucket.versions();
      var contents = bucket.contents(KEY);
      var use = bucket.query(new Query.MeasureUse(ID));
      renameAway(bucket);

      // A recovery that is interrupted begins again.
      for (int attempt = 0; attempt < 2; attempt++) {
        recover(bucket, bucket.nowMillis);
        assertThat(bucket.versions()).as(form).isEqualTo(versions);
      }

      var needed =
          Stream.concat(OneBucket.extentsOf(contents).stream(), note.extents().stream()).toList();
      assertThat(bucket.collectGarbage()).noneMatch(needed::contains);
      assertThat(bucket.known(needed)).as(form).isEqualTo(needed);
      assertThat(bucket.contents(KEY)).usingRecursiveComparison().isEqualTo(contents);
      var annotation =
          new Query.ReadAnnotation(ID, new ObjectKey(KEY), VersionSelector.CURRENT, "note");
      assertThat(bucket.query(annotation).hit().orElseThrow().orElseThrow().content())
          .isEqualTo(note);
      assertThat(bucket.query(new Query.MeasureUse(ID))).isEqualTo(use);
      bucket.checkThatDeletionsLeaveNothing();
    }
  }

  @ParameterizedTest
  @EnumSource(Versioning.class)
  void a_key_that_was_written_again_keeps_its_newer_object(Versioning versioning)
      throws IOException {
    var bucket = partition(versioning);
    bucket.put(KEY, bucket.stripe(1));
    renameAway(bucket);
    bucket.put(KEY, bucket.stripe(2));
    var versions = bucket.versions();

    recover(bucket, 0);

    assertThat(bucket.versions()).isEqualTo(versions);
  }

  @ParameterizedTest
  @EnumSource(Versioning.class)
  void of_several_objects_that_have_left_a_key_the_last_one_returns(Versioning versioning)
      throws IOException {
    var bucket = partition(versioning);
    for (int length = 1; length <= 3; length++) {
      bucket.put(KEY, bucket.stripe(length));
      renameAway(bucket);
    }

    recover(bucket, 0);

    assertThat(bucket.info(KEY).length()).isEqualTo(3);
    bucket.checkThatDeletionsLeaveNothing();
  }

  @Test
  void the_marker_of_a_newer_object_stays() throws IOException {
    var bucket = partition(Versioning.ENABLED);
    bucket.put(KEY, bucket.stripe(1));
    renameAway(bucket);
    bucket.put(KEY, bucket.stripe(2));
    bucket.delete(KEY);
    var versions = bucket.versions();

    recover(bucket, 0);

    assertThat(bucket.versions()).isEqualTo(versions);
  }

  @Test
  void a_marker_that_is_older_than_the_object_stays_below_it() throws IOException {
    var bucket = partition(Versioning.ENABLED);
    bucket.delete(KEY);
    bucket.set(Versioning.SUSPENDED);
    bucket.put(KEY, bucket.stripe(1));
    var versions = bucket.versions();
    renameAway(bucket);
    bucket.submit(OneBucket.deleting(KEY, VersionId.NULL));

    recover(bucket, 0);

    assertThat(bucket.versions()).isEqualTo(versions);
  }

  @Test
  void a_rename_that_all_snapshots_have_is_not_undone() throws IOException {
    var bucket = partition(Versioning.OFF);
    bucket.put(KEY, bucket.stripe(1));
    renameAway(bucket);

    recover(bucket, bucket.nowMillis + 1);

    assertThat(bucket.versions()).isEmpty();
  }

  @Test
  void nothing_returns_to_a_deleted_bucket_or_to_a_key_that_another_partition_has_now()
      throws IOException {
    List<Consumer<OneBucket>> changes =
        List.of(
            bucket -> bucket.splitAt("a"),
            bucket ->
                bucket.submit(new Command.CopyBucket(ID, Optional.empty(), Optional.empty())));
    for (var change : changes) {
      var bucket = partition(Versioning.OFF);
      bucket.put(KEY, bucket.stripe(1));
      renameAway(bucket);
      change.accept(bucket);

      recover(bucket, 0);

      assertThat(bucket.rows.size(Family.OBJECTS)).isZero();
    }
  }

  @Test
  void an_object_does_not_return_without_all_its_parts() throws IOException {
    var bucket = partition(Versioning.OFF);
    bucket.putParts(KEY, List.of(bucket.stripe(OneBucket.PART_BYTES), bucket.stripe(3)));
    renameAway(bucket);
    var lastPart = bucket.query(new Query.ListGarbage(Long.MAX_VALUE, 10)).getLast();
    bucket.submit(new Command.RemoveGarbage(List.of(lastPart.id())));

    recover(bucket, 0);

    assertThat(bucket.versions()).isEmpty();
  }
}
