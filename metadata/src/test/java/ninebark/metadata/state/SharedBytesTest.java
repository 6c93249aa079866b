package ninebark.metadata.state;

import static ninebark.metadata.state.TestPartition.BUCKET;
import static ninebark.metadata.state.TestPartition.LENGTH;
import static ninebark.metadata.state.TestPartition.key;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.Garbage;
import ninebark.metadata.PackUse;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.rows.Family;
import ninebark.storagenode.Extent;
import ninebark.storagenode.StripeId;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each partition counts only its own references to a stripe. None may erase a stripe that another
 * still needs, and when they are merged, no row may be left over.
 */
class SharedBytesTest {
  private static final List<String> KEYS = List.of("a", "k", "z");

  private final TestPartition root = TestPartition.withBucket();

  /** The ways in which an object references stripes. */
  enum Form {
    STRIPE,
    BLOB,
    PARTS,
    ANNOTATION;

    /** Stores an object, and returns its stripes. */
    List<StripeId> store(TestPartition partition, String key) {
      var extents =
          switch (this) {
            case STRIPE -> List.of(partition.put(key));
            case BLOB -> {
              var blob = partition.newPack(1);
              partition.put(key, new Content.Striped(blob));
              yield blob;
            }
            case PARTS -> {
              var stripes = List.of(partition.newStripe(), partition.newStripe());
              partition.putInParts(key, stripes);
              yield stripes;
            }
            case ANNOTATION -> {
              partition.put(key, new Content.Inline(new byte[1]));
              yield List.of(partition.annotate(key));
            }
          };
      return extents.stream().map(Extent::stripe).toList();
    }
  }

  private static void assertHasNoObjectRows(TestPartition partition) {
    assertThat(
            List.of(
                Family.CONTENTS, Family.PARTS, Family.ANNOTATIONS, Family.GARBAGE, Family.STRIPES))
        .allMatch(family -> partition.rows.size(family) == 0);
    assertThat(partition.query(new Query.CountGarbage())).isEqualTo(new Query.Count(0, 0));
    assertThat(partition.query(new Query.MeasureUse(BUCKET))).isEqualTo(new Query.Count(0, 0));
    assertThat(partition.query(new Query.ListPacks(Optional.empty(), 1))).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(Form.class)
  void the_last_of_three_copies_keeps_its_bytes_whichever_partitions_are_merged(Form form) {
    var stripes = form.store(root, "a");
    root.copy("a", "k");
    root.copy("a", "z");
    var second = root.splitAndTrim("c");
    var split = List.of(root, second, second.splitAndTrim("m"));

    for (var kept : KEYS) {
      var deleted = KEYS.stream().filter(key -> !key.equals(kept)).toList();
      for (var order : List.of(deleted, deleted.reversed())) {
        for (int merged = 1; merged <= 2; merged++) {
          for (int mergeStep = 0; mergeStep <= 2; mergeStep++) {
            var owners = new ArrayList<>(split.stream().map(TestPartition::snapshot).toList());
            for (int step = 0; step <= 2; step++) {
              if (step == mergeStep) {
                owners.get(merged - 1).absorb(owners.get(merged));
                owners.set(merged, owners.get(merged - 1));
              }
              for (var owner : owners) {
                assertThat(owner.collectGarbage()).as("%s stays", kept).isEmpty();
              }
              if (step < 2) {
                owners.get(KEYS.indexOf(order.get(step))).delete(order.get(step));
              }
            }
            assertThat(owners.get(KEYS.indexOf(kept)).query(new Query.FindKnownStripes(stripes)))
                .isEqualTo(stripes);

            var whole = owners.getFirst();
            whole.absorb(owners.getLast());
            whole.delete(kept);
            whole.collectGarbage();
            assertHasNoObjectRows(whole);
          }
        }
      }
    }
  }

  @ParameterizedTest
  @EnumSource(Form.class)
  void a_merge_and_a_recovery_take_the_garbage_along_and_erase_nothing_else(Form form)
      throws IOException {
    var next = root.splitAndTrim("m");
    var deleted = form.store(next, "n");
    next.delete("n");
    var kept = form.store(next, "x");
    next.copy("x", "y");
    var recovered = root.recoveredWith(next);
    root.absorb(next);

    for (var whole : List.of(root, recovered)) {
      whole.delete("x");
      assertThat(whole.collectGarbage()).map(Extent::stripe).isEqualTo(deleted);
      whole.delete("y");
      assertThat(whole.collectGarbage()).map(Extent::stripe).isEqualTo(kept);
      assertHasNoObjectRows(whole);
    }
  }

  /** Until the collector has come, the old partition still has the rows of the parts. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void parts_survive_a_merge_that_overtakes_their_removal_from_the_old_partition(int removedCount)
      throws IOException {
    var stripes = List.of(root.newStripe(), root.newStripe());
    root.putInParts("z", stripes);
    var next = root.splitAndTrim("m");
    var page = root.query(new Query.ListGarbage(Long.MAX_VALUE, removedCount));
    assertThat(page).hasSize(removedCount).allMatch(garbage -> garbage.extents().isEmpty());
    root.submit(new Command.RemoveGarbage(page.stream().map(Garbage::id).toList()));
    var recovered = root.recoveredWith(next);
    root.absorb(next);

    for (var whole : List.of(root, recovered)) {
      assertThat(whole.collectGarbage()).isEmpty();
      var object = whole.query(new Query.ReadObject(BUCKET, key("z"))).hit().orElseThrow();
      assertThat(whole.query(new Query.ReadParts((Content.Parts) object.content(), 0, 9)))
          .flatMap(part -> GarbageQueue.extentsOf(part.content()))
          .isEqualTo(stripes);
      whole.delete("z");
      assertThat(whole.collectGarbage()).isEqualTo(stripes);
      assertHasNoObjectRows(whole);
    }
  }

  @Test
  void a_merge_leaves_the_parts_alone_that_a_third_partition_has_got() {
    root.putInParts("z", List.of(root.newStripe()));
    var second = root.splitAndTrim("c");
    root.collectGarbage();
    var _ = second.splitAndTrim("m");

    root.absorb(second);

    assertThat(root.collectGarbage()).isEmpty();
    assertHasNoObjectRows(root);
  }

  @ParameterizedTest
  @EnumSource(Form.class)
  void the_source_of_a_rename_to_another_partition_erases_none_of_its_stripes(Form form) {
    form.store(root, "a");
    var _ = root.splitAndTrim("m");
    var upload = root.newUploadId();
    root.submit(
        new Command.BeginTransfer(
            BUCKET, key("a"), root.head("a"), Precondition.NONE, key("z"), upload));

    root.submit(new Command.EndTransfer(BUCKET, key("a"), upload, true));

    assertThat(root.collectGarbage()).isEmpty();
    assertHasNoObjectRows(root);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void the_target_of_a_rename_erases_no_stripe_that_the_source_may_still_have(boolean isCompleted) {
    var stripe = new Content.Striped(List.of(root.put("a")));
    var next = root.splitAndTrim("m");
    var upload = next.upload("z", List.of());
    var etag = new ETag("e");
    var part = new Command.PutPart(BUCKET, key("z"), upload, 1, etag, LENGTH, List.of(), stripe);
    next.submit(new Command.Transferred(Optional.empty(), Optional.empty(), part));
    if (isCompleted) {
      var parts = List.of(new Command.CompletedPart(1, etag));
      var complete =
          new Command.CompleteUpload(
              BUCKET, key("z"), upload, parts, etag, List.of(), Precondition.NONE);
      next.submit(new Command.Transferred(Optional.empty(), Optional.of(root.head("a")), complete));
      assertThat(next.query(new Query.ReadObject(BUCKET, key("z"))).hit())
          .map(Query.StoredObject::content)
          .contains(stripe);
      next.delete("z");
    } else {
      next.submit(new Command.AbortUpload(BUCKET, key("z"), upload));
    }

    assertThat(next.collectGarbage()).isEmpty();
    assertHasNoObjectRows(next);
  }

  @Test
  void a_stripe_counts_as_shared_while_another_row_or_another_partition_may_have_it() {
    var single = root.put("a").stripe();
    var annotation = root.annotate("a").stripe();
    root.copy("a", "z");
    var alone = root.put("b").stripe();
    var unknown = root.newStripe().stripe();
    var find = new Query.FindSharedStripes(List.of(annotation, alone, unknown));
    assertThat(root.query(find)).containsExactly(annotation);

    var _ = root.split(BUCKET, "m");
    assertThat(root.query(find)).containsExactly(annotation, alone);
    root.trim();
    assertThat(root.query(find)).containsExactly(annotation);
    assertThat(root.query(new Query.FindSharedStripes(List.of(single)))).containsExactly(single);
  }

  @Test
  void a_pack_with_a_blob_of_another_partition_is_reported_when_its_last_own_blob_is_deleted() {
    var blobs = root.newPack(3);
    root.put("a", new Content.Striped(blobs.subList(0, 1)));
    root.put("b", new Content.Striped(blobs.subList(1, 2)));
    root.put("z", new Content.Striped(blobs.subList(2, 3)));
    root.put("c");
    root.copy("c", "y");
    var _ = root.splitAndTrim("m");
    var pack = blobs.getFirst().wholeStripe();
    int blobBytes = blobs.getFirst().storedLength();
    assertThat(root.query(new Query.FindPacks(List.of(pack.stripe(), root.newStripe().stripe()))))
        .isEqualTo(root.query(new Query.ListPacks(Optional.empty(), 9)))
        .containsExactly(new PackUse(pack, 3 * blobBytes, 2L * blobBytes));

    List.of("a", "b", "c").forEach(root::delete);

    assertThat(root.query(new Query.ListGarbage(Long.MAX_VALUE, 9)))
        .allMatch(garbage -> garbage.extents().isEmpty())
        .map(Garbage::sharedPacks)
        .containsExactly(List.of(), List.of(pack), List.of());
  }

  @ParameterizedTest
  @EnumSource(Form.class)
  void a_late_repetition_of_a_removal_leaves_the_other_garbage_and_the_copies_alone(Form form) {
    form.store(root, "first");
    root.delete("first");
    var shared = form.store(root, "second");
    root.copy("second", "copy");
    root.delete("second");
    var all = new Query.ListGarbage(Long.MAX_VALUE, 9);
    var waiting = root.query(all);
    var removed = form.store(root, "third");
    root.delete("third");
    var ids = root.query(all).stream().skip(waiting.size()).map(Garbage::id).toList();
    assertThat(ids).hasSameSizeAs(removed);

    for (int attempt = 0; attempt < 2; attempt++) {
      root.submit(new Command.RemoveGarbage(ids));
      assertThat(root.query(all)).isEqualTo(waiting);
    }
    assertThat(root.query(new Query.FindKnownStripes(shared))).isEqualTo(shared);
  }

  @ParameterizedTest
  @EnumSource(Form.class)
  void a_page_of_garbage_is_no_longer_than_was_asked(Form form) {
    for (var key : KEYS) {
      form.store(root, key);
      root.delete(key);
    }

    for (int limit = 1; limit <= 3; limit++) {
      assertThat(root.query(new Query.ListGarbage(Long.MAX_VALUE, limit))).hasSize(limit);
    }
  }
}
