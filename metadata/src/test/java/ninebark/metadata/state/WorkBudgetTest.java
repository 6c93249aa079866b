package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ETag;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.LifecycleCandidatePage;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.CountedRows;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.rows.CommandFormat;
import ninebark.metadata.rows.EntryFormat;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.RepliesRow;
import ninebark.metadata.rows.WorkBudget;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The work of one log entry, for the shapes of data that made it large in release 0.3.0. */
class WorkBudgetTest {
  private static final AccountId OWNER = new AccountId("owner");
  private static final BucketId BUCKET = new BucketId(1);
  private static final ObjectKey KEY = new ObjectKey("key");
  private static final UploadId UPLOAD = new UploadId("0".repeat(32));
  private static final ETag ETAG = new ETag("e");
  private static final int EXTENTS_PER_PART = 1_280;

  /** Begins as a store of release 0.3.0, whose entries have no budget. */
  private final MemoryRows rows = new MemoryRows(WorkBudget.LEVEL - 1);

  /** For each entry of the last submission, its finished commands and the rows that it read. */
  private final List<Long> finishedCounts = new ArrayList<>();

  private final List<Long> rowCounts = new ArrayList<>();
  private long sequence;
  private long serial;

  @BeforeEach
  void createBucket() {
    submit(new Command.CreateBucket(new BucketName("bucket"), OWNER, "us-east-1"));
    submit(new Command.SetVersioning(BUCKET, Versioning.ENABLED));
  }

  private void finishUpgrade() {
    submit(new Command.RaiseFeatureLevel(WorkBudget.LEVEL));
  }

  private Reply submit(Command<?> command) {
    return submitAll(List.of(command)).getFirst();
  }

  private List<Reply> submitAll(List<? extends Command<?>> commands) {
    finishedCounts.clear();
    rowCounts.clear();
    return MemoryIndex.untilFinished(List.<Command<?>>copyOf(commands), this::applyEntry);
  }

  private List<Reply> applyEntry(List<Command<?>> commands) {
    var envelope = new EntryFormat.Envelope(new UUID(3, 3), ++sequence, sequence - 1, 1_000);
    var counted = new CountedRows(rows);
    var outcome =
        (IndexStateMachine.Outcome.Evaluated)
            IndexStateMachine.evaluate(new EntryFormat.Entry(envelope, commands), counted);
    rows.write(outcome.changes());
    finishedCounts.add(
        outcome.replies().stream().filter(reply -> !(reply instanceof Reply.Deferred)).count());
    rowCounts.add(counted.touched());
    return outcome.replies();
  }

  private <R> R query(Query<R> query) {
    return new QueryEvaluator(rows).evaluate(query);
  }

  private Content stripes(int count) {
    return new Content.Striped(
        Stream.generate(() -> new Extent(new StripeId(500, ++serial), new GroupId(1), 4 << 20, 64))
            .limit(count)
            .toList());
  }

  private List<Command.PutObject> puts(int count, int extentCount) {
    return Stream.generate(() ->
            new NewObject(ETAG, 9, "STANDARD", OWNER, List.of(), List.of(), stripes(extentCount)))
        .map(object -> new Command.PutObject(BUCKET, KEY, object, Precondition.NONE))
        .limit(count)
        .toList();
  }

  private void addMarkers(int count) {
    submitAll(Collections.nCopies(count, new Command.DeleteObject(BUCKET, KEY, Precondition.NONE)));
  }

  /** Returns all versions, the newest first. */
  private List<LifecycleCandidate> versions() {
    var all = new ArrayList<LifecycleCandidate>();
    var after = Optional.<LifecycleCandidatePage.Position>empty();
    do {
      var page = query(new Query.ListLifecycleCandidates(BUCKET, "", after, 7));
      all.addAll(page.versions());
      after = page.resumeAfter();
    } while (after.isPresent());
    return all;
  }

  private static Command.DeleteObject delete(LifecycleCandidate version) {
    return new Command.DeleteObject(
        BUCKET, KEY, new VersionSelector.Exactly(version.version()), Precondition.NONE, false);
  }

  private static Command.Expire expire(LifecycleCandidate version, int keepNewest) {
    var status = (LifecycleCandidate.Status.Noncurrent) version.status();
    return new Command.Expire(
        BUCKET,
        KEY,
        2,
        new Command.LifecycleTarget.Noncurrent(
            version.version(),
            status.noncurrentSince(),
            List.of(),
            keepNewest,
            status.markerRunEnds()));
  }

  private void uploadParts(int count) {
    submit(
        new Command.CreateUpload(
            BUCKET, KEY, UPLOAD, 77, "STANDARD", OWNER, List.of(), Optional.empty()));
    // The parts share their stripes, which keeps the test small.
    var content = stripes(1);
    var extents = Collections.nCopies(EXTENTS_PER_PART, GarbageQueue.extentsOf(content).getFirst());
    submitAll(
        IntStream.rangeClosed(1, count)
            .mapToObj(number ->
                new Command.PutPart(
                    BUCKET,
                    KEY,
                    UPLOAD,
                    number,
                    ETAG,
                    5L << 30,
                    List.of(),
                    new Content.Striped(extents)))
            .toList());
  }

  private Reply complete(IntStream numbers) {
    var parts = numbers.mapToObj(number -> new Command.CompletedPart(number, ETAG)).toList();
    return submit(
        new Command.CompleteUpload(BUCKET, KEY, UPLOAD, parts, ETAG, List.of(), Precondition.NONE));
  }

  /** Replicas of different builds must agree on these numbers; see {@link WorkBudget}. */
  @Test
  void entries_end_at_the_same_commands_in_every_build_of_a_feature_level() {
    submitAll(puts(100, 100));
    assertThat(finishedCounts).containsExactly(100L);

    finishUpgrade();
    assertThat(submitAll(puts(100, 100))).hasOnlyElementsOfType(Reply.PutObject.Stored.class);
    assertThat(finishedCounts).containsExactly(50L, 50L);
    submitAll(puts(1_000, 1));
    assertThat(finishedCounts).containsExactly(1_000L);
    addMarkers(6_000);
    assertThat(finishedCounts).containsExactly(4_998L, 1_002L);
    submitAll(versions().stream().map(WorkBudgetTest::delete).toList());
    assertThat(finishedCounts).containsExactly(2_500L, 2_500L, 1_499L, 701L);
    assertThat(versions()).isEmpty();
  }

  @Test
  void expiry_counts_the_newer_objects_without_stepping_over_the_markers_between_them() {
    finishUpgrade();
    submitAll(puts(3, 1));
    for (int run = 0; run < 2; run++) {
      addMarkers(6_000);
      submitAll(puts(1, 1));
    }
    addMarkers(6_000);
    var oldest = versions().reversed().subList(0, 3);

    assertThat(submitAll(oldest.stream().map(version -> expire(version, 3)).toList()))
        .containsExactly(
            new Reply.Expire.Removed(),
            new Reply.Expire.Removed(),
            new Reply.Expire.TargetChanged());
    assertThat(rowCounts).singleElement().matches(count -> count < 300);
  }

  @Test
  void a_version_is_kept_if_an_object_between_the_markers_was_deleted_after_the_listing() {
    finishUpgrade();
    for (int run = 0; run < 2; run++) {
      submitAll(puts(1, 1));
      addMarkers(100);
    }
    var listed = versions();
    submit(delete(listed.get(100)));

    assertThat(submit(expire(listed.getLast(), 1))).isEqualTo(new Reply.Expire.TargetChanged());
  }

  @Test
  void gateways_of_the_previous_release_can_read_the_versions_below_many_markers() {
    submitAll(puts(2, 1));
    addMarkers(100);

    var expiry = expire(versions().getLast(), 1);

    assertThat(CommandFormat.level(expiry)).isLessThan(WorkBudget.LEVEL);
    assertThat(submit(expiry)).isEqualTo(new Reply.Expire.Removed());
  }

  @Test
  void the_markers_of_one_key_are_deleted_with_a_few_rows_each() {
    finishUpgrade();
    submitAll(puts(1, 1));
    addMarkers(1_000);

    submitAll(versions().stream().limit(1_000).map(WorkBudgetTest::delete).toList());

    assertThat(rowCounts).singleElement().matches(count -> count < 10_000);
    assertThat(query(new Query.HeadObject(BUCKET, KEY)).hit()).isPresent();
  }

  private static Command.ImportDeleteMarker replica(long millis) {
    var id = new VersionId.Imported("replicated-version-" + millis);
    return new Command.ImportDeleteMarker(
        BUCKET, KEY, new ImportedVersion(id, Instant.ofEpochMilli(millis), true));
  }

  private List<VersionId> versionIds() {
    return versions().stream().map(LifecycleCandidate::version).toList();
  }

  @Test
  void a_late_replica_takes_its_place_below_any_number_of_versions_in_steps() {
    finishUpgrade();
    submitAll(List.of(replica(10), replica(20), replica(30)));
    addMarkers(2 * WorkBudget.STEP_ROWS);
    submitAll(puts(1, 1));
    var expected = new ArrayList<>(versionIds());

    assertThat(submit(replica(21))).isEqualTo(new Reply.ImportDeleteMarker.Added());
    assertThat(rowCounts).allMatch(count -> count < 3 * WorkBudget.STEP_ROWS);
    submit(replica(22));
    assertThat(rowCounts).as("the next replica finds room").hasSize(1);

    expected.addAll(
        expected.size() - 2, List.of(replica(22).version().id(), replica(21).version().id()));
    assertThat(versionIds()).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 10, 2_500})
  void versions_keep_their_order_if_the_key_changes_between_the_steps_of_a_restore(int deleted) {
    finishUpgrade();
    submitAll(List.of(replica(10), replica(20)));
    submitAll(puts(4_000, 1));
    var listed = versions();
    var place = new ImportedVersion.Place(Optional.empty());
    var oldest = new ImportedVersion(VersionId.NULL, Instant.EPOCH, true, Optional.of(place));
    var restore = new Command.ImportDeleteMarker(BUCKET, KEY, oldest);
    long systemRowCount = rows.size(Family.SYSTEM);

    assertThat(applyEntry(List.of(restore))).containsExactly(new Reply.Deferred());
    assertThat(applyEntry(List.of(replica(15)))).containsExactly(new Reply.Deferred());
    submitAll(listed.stream().limit(deleted).map(WorkBudgetTest::delete).toList());
    submitAll(List.of(restore, replica(15)));
    addMarkers(1);

    var expected =
        new ArrayList<>(listed.stream().skip(deleted).map(LifecycleCandidate::version).toList());
    expected.add(expected.size() - 1, replica(15).version().id());
    expected.add(VersionId.NULL);
    assertThat(versionIds().stream().skip(1).toList()).isEqualTo(expected);
    assertThat(submitAll(versions().stream().map(WorkBudgetTest::delete).toList()))
        .hasOnlyElementsOfType(Reply.DeleteObject.Deleted.class);
    assertThat(rows.size(Family.VERSION_IDS)).isZero();
    assertThat((long) rows.size(Family.SYSTEM)).isEqualTo(systemRowCount);
  }

  @Test
  void the_replies_of_an_entry_count_although_its_commands_change_nothing() {
    finishUpgrade();
    // Each reply names all documents of the bucket.
    var documents =
        IntStream.range(0, 1_000)
            .mapToObj(number -> new DocumentName("metrics", "%064d".formatted(number)))
            .collect(Collectors.toMap(name -> name, _ -> ""));
    submit(new Command.CreateBucket(new BucketName("large"), OWNER, "us-east-1", false, documents));
    var delete = new Command.DeleteDocument(new BucketId(2), DocumentName.of("cors"));

    var replies = applyEntry(Collections.nCopies(200, delete));

    assertThat(replies.getFirst()).isInstanceOf(Reply.ChangeBucket.Changed.class);
    assertThat(RepliesRow.encode(new byte[0], replies).length)
        .isLessThan(2 * WorkBudget.STEP_BYTES);
  }

  @Test
  void a_completion_does_not_read_the_extents_of_its_parts() {
    finishUpgrade();
    uploadParts(60);

    assertThat(complete(IntStream.rangeClosed(1, 60)))
        .isInstanceOf(Reply.CompleteUpload.Completed.class);
    assertThat(finishedCounts).containsExactly(1L);
    assertThat(rows.size(Family.PARTS))
        .as("a head, the parts, and their offsets")
        .isEqualTo(1 + 3 * 60);
  }

  @Test
  void parts_of_the_previous_release_and_parts_that_are_left_out_are_handled_in_steps() {
    uploadParts(120);
    finishUpgrade();

    assertThat(complete(IntStream.rangeClosed(61, 121)))
        .isEqualTo(new Reply.CompleteUpload.InvalidPart(121));
    assertThat(finishedCounts).hasSizeGreaterThan(1);
    assertThat(query(new Query.CountGarbage()).objects()).isZero();

    assertThat(complete(IntStream.rangeClosed(61, 120)))
        .isInstanceOf(Reply.CompleteUpload.Completed.class);
    assertThat(finishedCounts).hasSizeGreaterThan(2);
    assertThat(query(new Query.CountGarbage()).objects()).isEqualTo(60);
    assertThat(query(new Query.MeasureUse(BUCKET))).isEqualTo(new Query.Count(1, 300L << 30));
  }

  @Test
  void the_garbage_of_large_parts_is_listed_one_part_at_a_time() {
    uploadParts(3);
    submit(new Command.AbortUpload(BUCKET, KEY, UPLOAD));

    assertThat(query(new Query.ListGarbage(Long.MAX_VALUE, 500))).hasSize(1);
  }

  @Test
  void work_without_an_end_fails_at_the_hard_limit_and_the_next_command_is_applied() {
    finishUpgrade();
    var endless = Collections.nCopies(WorkBudget.MAX_ROWS + 1, new StripeId(1, 1));

    assertThatThrownBy(() -> query(new Query.FindKnownStripes(endless)))
        .isInstanceOf(WorkBudget.ExceededException.class);
    assertThat(
            submitAll(
                List.of(new Command.RedateStripes(endless, 2), new Command.RaiseGcWatermark(1))))
        .containsExactly(new Reply.Failed(), new Reply.Done());
  }
}
