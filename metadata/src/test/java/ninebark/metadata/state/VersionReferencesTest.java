package ninebark.metadata.state;

import static ninebark.metadata.state.OneBucket.ID;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ExtentReference.ReferencedExtents;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.ReferencePosition;
import ninebark.metadata.Reply;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionId;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.HugeObject;
import ninebark.storagenode.Extent;
import ninebark.storagenode.ShortBody;
import org.junit.jupiter.api.Test;

/** What the workers that move bytes learn about versions, and what they may replace. */
class VersionReferencesTest {
  private static final Reply.MoveStripes MOVED = new Reply.MoveStripes.Moved(List.of());
  private static final Reply.MoveStripes CHANGED = new Reply.MoveStripes.ReferenceChanged();

  private final OneBucket bucket = new OneBucket(Versioning.OFF);

  private static List<Query.VersionName> names(List<String> keys) {
    return keys.stream()
        .map(key -> new Query.VersionName(new ObjectKey(key), VersionId.NULL))
        .toList();
  }

  private Query.VersionReferences references(int firstPart, String... keys) {
    return bucket.query(new Query.ReadReferences(ID, names(List.of(keys)), firstPart));
  }

  private static List<Extent> extents(List<ReferencedExtents> rows) {
    return rows.stream().flatMap(row -> row.extents().stream()).toList();
  }

  private List<ReferencedExtents> rowsOf(String key) {
    return references(0, key).references().getFirst();
  }

  private Command.ExtentMove moving(ReferencedExtents row) {
    var to = bucket.extent((int) Extent.length(row.extents()));
    return new Command.ExtentMove(row.reference(), row.extents(), List.of(to));
  }

  private Reply.MoveStripes move(Command.ExtentMove... moves) {
    return bucket.submit(new Command.MoveStripes(0, List.of(moves)));
  }

  private Query.Bodies bodies(List<String> keys) {
    return bucket.query(new Query.ReadBodies(ID, names(keys)));
  }

  private Command.MoveBodies movingBodies(String... keys) {
    return new Command.MoveBodies(
        0,
        ID,
        bodies(List.of(keys)).found().stream()
            .map(body -> new Command.BodyMove(body.version(), body.content(), bucket.extent(5_000)))
            .toList());
  }

  private void putBody(String key) {
    bucket.put(key, new Content.Inline(new byte[5_000]));
  }

  private Command.EndTransfer beginRename(String key) {
    var upload = new UploadId("7".repeat(32));
    assertThat(
            bucket.submit(
                new Command.BeginTransfer(
                    ID,
                    new ObjectKey(key),
                    bucket.info(key),
                    Precondition.NONE,
                    new ObjectKey("z"),
                    upload)))
        .isEqualTo(new Reply.BeginTransfer.Begun());
    return new Command.EndTransfer(ID, new ObjectKey(key), upload, true);
  }

  @Test
  void each_version_has_the_extents_of_its_annotations_and_its_bytes() {
    var note = bucket.stripe(1);
    var whole = bucket.stripe(2);
    var part = bucket.stripe(OneBucket.PART_BYTES);
    putBody("inline");
    bucket.putParts("parts", List.of(part, new Content.Inline(new byte[1])));
    bucket.put("whole", whole);
    bucket.annotate("whole", "note", note);

    var page = references(0, "inline", "missing", "parts", "whole");

    assertThat(page.references())
        .map(VersionReferencesTest::extents)
        .containsExactly(
            List.of(), List.of(), part.extents(), OneBucket.extentsOf(List.of(note, whole)));
    assertThat(page.references().get(2)).hasSize(1);
    assertThat(page.shared()).isEmpty();
    assertThat(page.nextPart()).isEmpty();
  }

  @Test
  void rows_are_shared_while_a_copy_references_them() {
    bucket.putParts("parts", List.of(bucket.stripe(1)));
    bucket.put("whole", bucket.stripe(2));
    for (var key : List.of("parts", "whole")) {
      bucket.copy(key, "copy");
      assertThat(references(0, key).shared()).containsExactly(rowsOf(key).getFirst().reference());
      bucket.delete("copy");
      assertThat(references(0, key).shared()).isEmpty();
    }
  }

  @Test
  void pages_of_a_large_object_have_each_row_once_and_the_next_version_begins_at_its_start() {
    var parts =
        Stream.generate(() -> bucket.extent(1 << 20))
            .map(extent ->
                new Content.Striped(Collections.nCopies(HugeObject.LARGEST_PART_EXTENTS, extent)))
            .limit(8)
            .toList();
    bucket.putParts("large", parts);
    bucket.annotate("large", "note", bucket.stripe(1));
    bucket.putParts("next", List.of(bucket.stripe(2)));

    var page = references(0, "large", "next");
    assertThat(page.nextPart()).isPresent();
    var found = new ArrayList<>(page.references().getFirst());
    while (page.nextPart().isPresent()) {
      assertThat(page.references()).hasSize(1);
      page = references(page.nextPart().get(), "large", "next");
      found.addAll(page.references().getFirst());
    }

    assertThat(found)
        .map(ReferencedExtents::reference)
        .doesNotHaveDuplicates()
        .hasSize(parts.size() + 1);
    assertThat(references(parts.size(), "large", "next").references().getLast())
        .isEqualTo(rowsOf("next"));
  }

  @Test
  void a_page_ends_before_the_old_rows_of_another_partition() {
    var keys = List.of("a", "b", "y");
    keys.forEach(this::putBody);
    bucket.splitAt("x");

    assertThat(references(0, "a", "b", "y").references()).hasSize(2);
    assertThat(bodies(keys).examinedCount()).isEqualTo(2);
    assertThat(bodies(keys).found()).map(Query.Body::version).isEqualTo(names(keys.subList(0, 2)));
  }

  @Test
  void a_page_of_bodies_stays_below_a_mebibyte() {
    var keys = IntStream.range(100, 200).mapToObj(number -> "k" + number).toList();
    keys.forEach(key -> bucket.put(key, new Content.Inline(new byte[ShortBody.MAX_BYTES])));

    var page = bodies(keys);

    assertThat(page.found()).hasSize(page.examinedCount());
    assertThat(page.examinedCount() * ShortBody.MAX_BYTES).isBetween(1 << 19, 1 << 20);
  }

  @Test
  void one_command_moves_rows_of_all_kinds_and_names_those_that_have_changed() {
    bucket.put("gone", bucket.stripe(1));
    bucket.put("whole", bucket.stripe(2));
    bucket.annotate("whole", "note", bucket.stripe(3));
    bucket.putParts("parts", List.of(bucket.stripe(4)));
    var kept = Stream.of("whole", "parts").flatMap(key -> rowsOf(key).stream()).toList();
    var moves = new ArrayList<>(kept.stream().map(this::moving).toList());
    var from = moves.stream().flatMap(move -> move.from().stream()).toList();
    var to = moves.stream().flatMap(move -> move.to().stream()).toList();
    var late = moving(rowsOf("gone").getFirst());
    moves.add(1, late);
    bucket.delete("gone");
    bucket.collectGarbage();

    assertThat(bucket.submit(new Command.MoveStripes(0, moves)))
        .isEqualTo(new Reply.MoveStripes.Moved(List.of(1)));

    assertThat(Stream.of("whole", "parts").flatMap(key -> extents(rowsOf(key)).stream()))
        .isEqualTo(to);
    assertThat(bucket.collectGarbage()).containsExactlyInAnyOrderElementsOf(from);
    assertThat(bucket.known(to)).isEqualTo(to);
    assertThat(bucket.known(late.to())).isEmpty();
    bucket.checkThatDeletionsLeaveNothing();
  }

  @Test
  void nothing_is_moved_until_a_split_is_trimmed() {
    bucket.put("a", bucket.stripe(1));
    putBody("b");
    var stripes = moving(rowsOf("a").getFirst());
    var body = movingBodies("b");
    bucket.splitAt("x");

    assertThat(List.of(move(stripes), bucket.submit(body))).containsOnly(CHANGED);
    bucket.trim();
    assertThat(List.of(move(stripes), bucket.submit(body))).containsOnly(MOVED);
  }

  @Test
  void the_old_stripes_of_a_moved_part_stay_for_a_copy_in_another_partition() {
    bucket.putParts("a", List.of(bucket.stripe(1)));
    bucket.copy("a", "y");
    bucket.splitAt("x");
    bucket.trim();

    assertThat(move(moving(rowsOf("a").getFirst()))).isEqualTo(MOVED);

    assertThat(bucket.collectGarbage()).isEmpty();
  }

  @Test
  void a_part_that_only_another_partition_has_is_neither_listed_nor_moved() {
    bucket.putParts("y", List.of(bucket.stripe(1)));
    var move = moving(rowsOf("y").getFirst());
    bucket.splitAt("x");
    bucket.trim();

    assertThat(bucket.query(new Query.ListReferences(ReferencePosition.START, 10)).references())
        .isEmpty();
    assertThat(move(move)).isEqualTo(CHANGED);
  }

  @Test
  void a_rename_to_another_partition_keeps_both_the_old_and_the_new_stripes_of_a_move() {
    bucket.splitAt("x");
    bucket.trim();
    bucket.put("a", bucket.stripe(1));
    var end = beginRename("a");

    assertThat(move(moving(rowsOf("a").getFirst()))).isEqualTo(MOVED);
    bucket.submit(end);

    assertThat(bucket.collectGarbage()).isEmpty();
  }

  @Test
  void a_body_stays_in_the_index_while_it_is_renamed_to_another_partition() {
    bucket.splitAt("x");
    bucket.trim();
    List.of("a", "b").forEach(this::putBody);
    beginRename("b");

    assertThat(bucket.submit(movingBodies("a", "b")))
        .isEqualTo(new Reply.MoveStripes.Moved(List.of(1)));

    assertThat(bucket.contents("b")).singleElement().isInstanceOf(Content.Inline.class);
  }

  @Test
  void a_body_is_not_replaced_by_a_stripe_that_may_have_been_erased() {
    putBody("a");
    var move = movingBodies("a");
    bucket.submit(new Command.RaiseGcWatermark(bucket.nowMillis + 1));

    assertThat(bucket.submit(move)).isEqualTo(new Reply.MoveStripes.BelowGcWatermark());
  }

  @Test
  void pages_of_all_references_keep_their_limit_and_leave_out_no_row() {
    for (var key : List.of("a", "b")) {
      bucket.put(key, bucket.stripe(1));
      bucket.annotate(key, "note", bucket.stripe(2));
      bucket.putParts(
          key + "/parts", List.of(bucket.stripe(OneBucket.PART_BYTES), bucket.stripe(3)));
    }
    var all =
        Stream.of("a", "a/parts", "b", "b/parts").flatMap(key -> rowsOf(key).stream()).toList();

    for (int limit = 1; limit <= all.size(); limit++) {
      var found = new ArrayList<ReferencedExtents>();
      for (var from = Optional.of(ReferencePosition.START); from.isPresent(); ) {
        var page = bucket.query(new Query.ListReferences(from.get(), limit));
        assertThat(page.references()).hasSize(Math.min(limit, all.size() - found.size()));
        found.addAll(page.references());
        from = page.resumeFrom();
      }
      assertThat(found).containsExactlyInAnyOrderElementsOf(all);
    }
  }
}
