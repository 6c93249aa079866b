package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.PartInfo;
import ninebark.metadata.Partition;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionListing.Position;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.CountedRows;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.rows.CommandFormat;
import ninebark.metadata.rows.EntryFormat;
import ninebark.metadata.rows.EntryFormat.Envelope;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.RowKeys;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Costs that must not grow with the number of versions, parts or extents, counted in rows instead
 * of time.
 */
class VersionCostTest {
  private static final AccountId OWNER = new AccountId("owner");
  private static final BucketId BUCKET = new BucketId(1);
  private static final UUID SUBMITTER = new UUID(3, 3);

  /** Maximum cost of a command on one key: some lookups and a few written rows. */
  private static final long FEW = 24;

  private final MemoryRows rows = new MemoryRows();
  private long sequence;
  private long serial;

  /** Cost of one log entry. */
  private record Cost(
      Object reply,
      long touched,
      long written,
      List<byte[]> versionWalks,
      List<byte[]> objectWalks) {}

  private Cost submit(Command<?> command) {
    return submitAll(List.of(command));
  }

  private Cost submitAll(List<? extends Command<?>> commands) {
    var encoded = new ArrayList<byte[]>();
    commands.forEach(command -> encoded.add(CommandFormat.encode(command)));
    var entry =
        EntryFormat.decode(
            EntryFormat.encode(
                new Envelope(SUBMITTER, ++sequence, sequence - 1, 1_000 + sequence), encoded));
    var counted = new CountedRows(rows);
    var evaluated =
        (IndexStateMachine.Outcome.Evaluated) MemoryIndex.evaluateStrictly(entry, counted);
    var written = new AtomicLong();
    evaluated.changes().forEach((family, key, value) -> written.incrementAndGet());
    rows.write(evaluated.changes());
    return new Cost(
        evaluated.replies().getLast(),
        counted.touched(),
        written.get(),
        counted.versionWalks(),
        counted.objectWalks());
  }

  private <R> long touchedBy(Query<R> query, R expected) {
    var counted = new CountedRows(rows);
    assertThat(new QueryEvaluator(counted).evaluate(query)).isEqualTo(expected);
    return counted.touched();
  }

  private void createBucket(Versioning versioning) {
    submit(new Command.CreateBucket(new BucketName("bucket"), OWNER, "us-east-1", false, Map.of()));
    submit(new Command.SetVersioning(BUCKET, versioning));
  }

  private static ObjectKey key(String name) {
    return new ObjectKey(name);
  }

  private Content.Striped stripes(int count) {
    return new Content.Striped(
        IntStream.range(0, count)
            .mapToObj(i -> new Extent(new StripeId(500, ++serial), new GroupId(1), 4 << 20, 64))
            .toList());
  }

  private Command.PutObject put(String name, Content content) {
    return new Command.PutObject(
        BUCKET,
        key(name),
        new NewObject(new ETag("e"), 9, "STANDARD", OWNER, List.of(), List.of(), content),
        Precondition.NONE);
  }

  private void putVersions(String name, int count) {
    for (int done = 0; done < count; done += 1_000) {
      submitAll(
          IntStream.range(0, Math.min(1_000, count - done))
              .mapToObj(i -> put(name, new Content.Inline(new byte[0])))
              .toList());
    }
  }

  private static Command.CopyObject copy(String from, VersionId version, ETag etag, String to) {
    return new Command.CopyObject(
        BUCKET,
        key(to),
        new Command.CopySource(BUCKET, key(from), version, etag),
        new Command.CopyAttributes(
            "STANDARD", OWNER, List.of(), List.of(), List.of(), List.of(), ObjectLock.NONE),
        true,
        Precondition.NONE);
  }

  private static Command.DeleteObject delete(String name, VersionSelector version) {
    return new Command.DeleteObject(BUCKET, key(name), version, Precondition.NONE, false);
  }

  @Test
  @Tag("gate")
  void a_hundred_thousand_versions_do_not_slow_operations_on_one_version() {
    createBucket(Versioning.ENABLED);
    var oldest = ((Reply.PutObject.Stored) submit(put("a", stripes(1))).reply()).version();
    submit(put("z", new Content.Inline(new byte[0])));
    putVersions("a", Integer.getInteger("ninebark.steps", 100_000));

    var listing = new CountedRows(rows);
    var page =
        new QueryEvaluator(listing).evaluate(new Query.ListObjects(BUCKET, "", "", "", 1_000));
    assertThat(page.entries()).hasSize(2);
    assertThat(page.rowsRead()).isEqualTo(2);
    assertThat(listing.touched()).isLessThanOrEqualTo(4);

    // The versions under a common prefix are skipped with one seek.
    var counted = new CountedRows(rows);
    var versions =
        new QueryEvaluator(counted)
            .evaluate(new Query.ListVersions(BUCKET, "", "a", Optional.empty(), 1_000));
    assertThat(versions.entries()).hasSize(2);
    assertThat(counted.touched()).isLessThanOrEqualTo(8);

    // A page that begins within or after the versions also begins with a seek.
    var inside = new CountedRows(rows);
    assertThat(
            new QueryEvaluator(inside)
                .evaluate(
                    new Query.ListVersions(
                        BUCKET, "", "", Optional.of(new Position("a", oldest)), 10))
                .entries())
        .hasSize(1);
    assertThat(inside.touched()).isLessThanOrEqualTo(10);
    var behind = new CountedRows(rows);
    assertThat(
            new QueryEvaluator(behind)
                .evaluate(
                    new Query.ListVersions(
                        BUCKET, "", "", Optional.of(new Position("a", Optional.empty())), 10))
                .entries())
        .hasSize(1);
    assertThat(behind.touched()).isLessThanOrEqualTo(10);

    var first = new VersionSelector.Exactly(oldest.orElseThrow());
    var info =
        new QueryEvaluator(rows)
            .evaluate(new Query.HeadObject(BUCKET, key("a"), first))
            .hit()
            .get();
    assertThat(
            touchedBy(new Query.HeadObject(BUCKET, key("a"), first), new Query.Lookup.Hit<>(info)))
        .isLessThanOrEqualTo(2);
    assertThat(submit(put("a", stripes(1))).touched()).isLessThanOrEqualTo(FEW);
    assertThat(submit(delete("a", VersionSelector.CURRENT)).touched()).isLessThanOrEqualTo(FEW);
    var marker =
        (Query.Lookup.DeleteMarker<?>)
            new QueryEvaluator(rows)
                .evaluate(new Query.HeadObject(BUCKET, key("a"), VersionSelector.CURRENT));
    var uncovered = submit(delete("a", new VersionSelector.Exactly(marker.version())));
    assertThat(uncovered.reply())
        .isEqualTo(new Reply.DeleteObject.Deleted(Optional.of(marker.version()), true));
    assertThat(uncovered.touched()).isLessThanOrEqualTo(FEW);
    assertThat(submit(delete("a", first)).touched()).isLessThanOrEqualTo(FEW);
  }

  @Test
  void deleting_the_newest_version_does_not_scan_deleted_rows() {
    createBucket(Versioning.ENABLED);
    submit(put("a", stripes(1)));
    var newest = ((Reply.PutObject.Stored) submit(put("a", stripes(1))).reply()).version();

    var removed = submit(delete("a", new VersionSelector.Exactly(newest.orElseThrow())));

    // On a disk, deleted rows remain until compaction, and a scan must not pass them.
    var row =
        RowKeys.version(
            RowKeys.object(BUCKET, key("a")), ((VersionId.Numbered) newest.orElseThrow()).number());
    assertThat(removed.versionWalks())
        .isNotEmpty()
        .allMatch(from -> Arrays.compareUnsigned(from, row) > 0);
  }

  @Test
  void a_page_of_deleted_objects_does_not_scan_those_of_later_pages() {
    createBucket(Versioning.ENABLED);
    for (int i = 100; i < 200; i++) {
      submit(put("k" + i, new Content.Inline(new byte[0])));
      submit(delete("k" + i, VersionSelector.CURRENT));
    }
    var behind = RowKeys.object(BUCKET, key("k116"));

    var listed = new CountedRows(rows);
    var first =
        new QueryEvaluator(listed)
            .evaluate(new Query.ListVersions(BUCKET, "", "", Optional.empty(), 10));
    var second =
        new QueryEvaluator(listed)
            .evaluate(new Query.ListVersions(BUCKET, "", "", first.resumeAfter(), 20));
    var examined = new CountedRows(rows);
    var candidates =
        new QueryEvaluator(examined)
            .evaluate(new Query.ListLifecycleCandidates(BUCKET, "", Optional.empty(), 30));

    assertThat(second.entries()).hasSize(20);
    assertThat(candidates.versions()).hasSize(30);
    assertThat(listed.objectWalkEnds())
        .hasSize(2)
        .allMatch(end -> Arrays.compareUnsigned(end, behind) < 0);
    assertThat(examined.objectWalkEnds())
        .hasSize(1)
        .allMatch(end -> Arrays.compareUnsigned(end, behind) < 0);
  }

  @Test
  void the_null_version_is_replaced_below_any_number_of_versions() {
    submit(new Command.CreateBucket(new BucketName("bucket"), OWNER, "us-east-1", false, Map.of()));
    submit(put("a", stripes(1)));
    submit(new Command.SetVersioning(BUCKET, Versioning.ENABLED));
    putVersions("a", 5_000);
    submit(new Command.SetVersioning(BUCKET, Versioning.SUSPENDED));

    var replaced = submit(put("a", stripes(1)));

    // The ledger follows both the new version and the replaced one, and reads its leftovers.
    assertThat(replaced.touched()).isLessThanOrEqualTo(FEW + 3);
    assertThat(replaced.written()).isLessThanOrEqualTo(FEW);
    assertThat(new QueryEvaluator(rows).evaluate(new Query.CountGarbage()))
        .isEqualTo(new Query.Count(1, 4 << 20));
  }

  @Test
  void a_copy_of_ten_thousand_parts_is_as_cheap_as_any_and_only_the_last_of_them_leaves_garbage() {
    createBucket(Versioning.OFF);
    var upload = new UploadId("0".repeat(32));
    submit(
        new Command.CreateUpload(
            BUCKET,
            key("large"),
            upload,
            77,
            "STANDARD",
            OWNER,
            List.of(),
            Optional.empty(),
            List.of(),
            List.of(),
            ObjectLock.NONE));
    var chosen = new ArrayList<Command.CompletedPart>();
    for (int first = 1; first <= PartInfo.MAX_NUMBER; first += 1_000) {
      submitAll(
          IntStream.range(first, first + 1_000)
              .mapToObj(number ->
                  new Command.PutPart(
                      BUCKET,
                      key("large"),
                      upload,
                      number,
                      new ETag("p"),
                      5 << 20,
                      List.of(),
                      stripes(2)))
              .toList());
    }
    IntStream.rangeClosed(1, PartInfo.MAX_NUMBER)
        .forEach(number -> chosen.add(new Command.CompletedPart(number, new ETag("p"))));
    var completed =
        submit(
            new Command.CompleteUpload(
                BUCKET,
                key("large"),
                upload,
                chosen,
                new ETag("whole-10000"),
                List.of(),
                Precondition.NONE));
    assertThat(completed.reply()).isInstanceOf(Reply.CompleteUpload.Completed.class);

    var copied = submit(copy("large", VersionId.NULL, new ETag("whole-10000"), "copy"));

    assertThat(copied.reply()).isInstanceOf(Reply.CopyObject.Copied.class);
    assertThat(copied.touched()).isLessThanOrEqualTo(FEW);
    assertThat(copied.written()).isLessThanOrEqualTo(FEW);
    var original = submit(delete("large", VersionSelector.CURRENT));
    assertThat(original.touched()).isLessThanOrEqualTo(FEW);
    assertThat(new QueryEvaluator(rows).evaluate(new Query.CountGarbage()))
        .isEqualTo(new Query.Count(0, 0));
    var found =
        new QueryEvaluator(rows).evaluate(new Query.ReadObject(BUCKET, new ObjectKey("copy")));
    var parts = (Content.Parts) found.hit().orElseThrow().content();
    assertThat(
            new QueryEvaluator(rows)
                .evaluate(new Query.ListStoredParts(parts, 0, PartInfo.MAX_NUMBER)))
        .hasSize(PartInfo.MAX_NUMBER);
    var last = submit(delete("copy", VersionSelector.CURRENT));
    assertThat(last.touched()).isLessThanOrEqualTo(FEW);
    assertThat(last.written()).isLessThanOrEqualTo(FEW);
    assertThat(new QueryEvaluator(rows).evaluate(new Query.CountGarbage()).objects())
        .isEqualTo(PartInfo.MAX_NUMBER);
  }

  @Test
  void a_copy_of_five_gibibytes_in_one_put_is_as_cheap_as_any() {
    createBucket(Versioning.ENABLED);
    var stored = (Reply.PutObject.Stored) submit(put("large", stripes(1_280))).reply();

    var copied = submit(copy("large", stored.version().orElseThrow(), new ETag("e"), "copy"));

    assertThat(copied.reply()).isInstanceOf(Reply.CopyObject.Copied.class);
    assertThat(copied.touched()).isLessThanOrEqualTo(FEW);
    assertThat(copied.written()).isLessThanOrEqualTo(FEW);
    var removed =
        submit(delete("large", new VersionSelector.Exactly(stored.version().orElseThrow())));
    assertThat(removed.touched()).isLessThanOrEqualTo(FEW);
  }

  @Test
  void a_rename_in_an_unversioned_bucket_only_moves_a_row() {
    createBucket(Versioning.OFF);
    submit(put("from", stripes(1_280)));
    submitAll(
        IntStream.range(0, 1_000)
            .mapToObj(i ->
                new Command.PutAnnotation(
                    BUCKET,
                    key("from"),
                    VersionSelector.CURRENT,
                    "name-" + i,
                    new ETag("a"),
                    10,
                    List.of(),
                    new Content.Inline(new byte[10]),
                    Precondition.NONE))
            .toList());

    var renamed =
        submit(
            new Command.RenameObject(
                BUCKET, key("to"), key("from"), Precondition.NONE, Precondition.NONE));

    assertThat(renamed.reply()).isEqualTo(new Reply.RenameObject.Renamed());
    assertThat(renamed.touched()).isLessThanOrEqualTo(FEW);
    assertThat(renamed.written()).isLessThanOrEqualTo(FEW);
    assertThat(
            new QueryEvaluator(rows)
                .evaluate(
                    new Query.ListAnnotations(
                        BUCKET, key("to"), VersionSelector.CURRENT, "", "", 2_000))
                .hit()
                .orElseThrow()
                .annotations())
        .hasSize(1_000);
  }

  @Test
  void a_new_key_in_an_unversioned_bucket_costs_only_its_own_rows() {
    submit(new Command.CreateBucket(new BucketName("bucket"), OWNER, "us-east-1", false, Map.of()));
    submit(put("first", new Content.Inline(new byte[9])));

    var inline = submit(put("second", new Content.Inline(new byte[9])));

    // The submitter, its replies, the state, the bucket, two counters, the object itself; and for
    // the ledger its progress, the previous row of the object, and the total of the class.
    assertThat(inline.touched()).isEqualTo(10);
    // The object, its bytes, two counters, the total of the class, the state, the submitter, and
    // its old and new replies.
    assertThat(inline.written()).isEqualTo(9);
    assertThat(((Reply.PutObject.Stored) inline.reply()).lastModified())
        .isEqualTo(Instant.ofEpochMilli(1_000 + sequence));
  }

  /** RocksDB steps over deleted rows one by one, until a compaction has dropped them. */
  @Test
  void trimming_does_not_scan_the_rows_that_it_has_removed() {
    putHundredKeys();
    splitAt("k150");
    assertThat(trim().reply()).isEqualTo(new Reply.TrimPartition(false));

    var second = trim();

    assertThat(second.objectWalks()).containsExactly(RowKeys.object(BUCKET, key("k159")));
  }

  @Test
  void trimming_after_another_split_begins_at_the_new_end_of_the_partition() {
    putHundredKeys();
    splitAt("k150");
    trim();

    splitAt("k120");
    while (!trim().reply().equals(new Reply.TrimPartition(true))) {
      assertThat(sequence).isLessThan(100);
    }

    assertThat(rows.all(Family.OBJECTS, new byte[0])).hasSize(20);
  }

  @Test
  void trimming_does_not_scan_a_range_again_that_it_has_finished() {
    createBucket(Versioning.ENABLED);
    putVersions("k2", 100);
    splitAt("k1");
    trim();

    assertThat(trim().objectWalks()).isEmpty();
  }

  /** Trimming removes a version before the row that leads from its id to it. */
  @Test
  void due_versions_of_the_other_partition_are_not_looked_up_while_they_are_trimmed() {
    createBucket(Versioning.SUSPENDED);
    submitAll(List.of(put("kept", stripes(1)), put("moved", stripes(1))));
    submit(new Command.SetVersioning(BUCKET, Versioning.ENABLED));
    submit(put("moved", stripes(1)));
    splitAt("m");
    var due = new Query.ListDueVersions(Optional.empty(), Long.MAX_VALUE, 100);

    boolean isTrimmed = false;
    while (!isTrimmed) {
      isTrimmed =
          submit(new Command.TrimPartition(1)).reply().equals(new Reply.TrimPartition(true));

      assertThat(new QueryEvaluator(rows).evaluate(due))
          .filteredOn(each -> each.version().isPresent())
          .extracting(each -> each.entry().name().key())
          .containsExactly(key("kept"));
      assertThat(sequence).isLessThan(100);
    }
  }

  /** Creates an unversioned bucket with the keys k100 to k199. */
  private void putHundredKeys() {
    createBucket(Versioning.OFF);
    submitAll(
        IntStream.range(100, 200)
            .mapToObj(i -> put("k" + i, new Content.Inline(new byte[0])))
            .toList());
  }

  private void splitAt(String name) {
    var replicas = List.of(new Partition.Replica("r1", "host", 1, "az"));
    submit(
        new Command.SplitPartition(
            new KeyPosition(BUCKET, key(name)), new UUID(0, sequence), replicas));
  }

  private Cost trim() {
    return submit(new Command.TrimPartition(10));
  }
}
