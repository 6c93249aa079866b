package ninebark.metadata.state;

import static ninebark.metadata.state.TestPartition.BUCKET;
import static ninebark.metadata.state.TestPartition.LENGTH;
import static ninebark.metadata.state.TestPartition.OWNER;
import static ninebark.metadata.state.TestPartition.REPLICAS;
import static ninebark.metadata.state.TestPartition.key;
import static ninebark.metadata.state.TestPartition.replica;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.metadata.AccessTier;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ETag;
import ninebark.metadata.FailedCommands;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.Ledger;
import ninebark.metadata.LockSettings;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.Retention;
import ninebark.metadata.Transfer;
import ninebark.metadata.UploadId;
import ninebark.metadata.Versioning;
import ninebark.metadata.rows.CommandFormat;
import ninebark.metadata.rows.EntryFormat;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.RowKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands that split and merge partitions, also when they come late, twice or too early. */
class PartitionCommandsTest {
  private static final Reply TAKEN = new Reply.TakePartition(true);

  private final TestPartition root = TestPartition.withBucket();

  @Test
  void each_key_has_one_owner_from_the_entry_of_the_split_on() {
    root.put("z");
    var next = root.split(BUCKET, "m");

    assertThat(root.delete("z")).isEqualTo(new Reply.Moved(next.bounds().own()));
    assertThat(root.submit(root.splitting(BUCKET, "z")))
        .isEqualTo(new Reply.Moved(next.bounds().own()));
    assertThat(next.delete("a")).isInstanceOf(Reply.Moved.class);
    assertThat(next.delete("z")).isInstanceOf(Reply.DeleteObject.Deleted.class);
    assertThat(PartitionState.wasSplit(root.rows)).isTrue();
  }

  @Test
  void a_late_split_does_not_bring_back_a_partition_that_was_merged_away() {
    var split = root.splitting(BUCKET, "m");
    root.submit(split);
    var next = root.newPartition();
    assertThat(next.submit(split)).isEqualTo(root.submit(split));
    next.trim();
    var last = next.splitting(BUCKET, "x");
    next.submit(last);
    var third = next.newPartition();
    List.of(root, next, third).forEach(TestPartition::trim);
    next.absorb(third);
    root.absorb(next);

    assertThat(List.of(root.submit(split), root.submit(last)))
        .hasOnlyElementsOfType(Reply.SplitPartition.Refused.class);
    assertThat(root.bounds()).isEqualTo(PartitionBounds.ALL);
  }

  @Test
  void a_split_is_refused_if_it_would_leave_no_keys_or_repeat_numbers_or_miss_a_replica() {
    var next = root.splitAndTrim("m");
    var from = new KeyPosition(BUCKET, key("x"));
    var group = new UUID(2, 2);
    long own = next.bounds().number();

    for (var split :
        List.of(
            next.splitting(BUCKET, "m"),
            new Command.SplitPartition(from, group, REPLICAS, own),
            new Command.SplitPartition(from, group, List.of(replica("other")), own + 1))) {
      assertThat(next.submit(split)).isInstanceOf(Reply.SplitPartition.Refused.class);
    }
    assertThat(next.submit(new Command.SplitPartition(from, group, REPLICAS, own + 1)))
        .isInstanceOf(Reply.SplitPartition.Split.class);
  }

  @Test
  void a_partition_gets_other_replicas_only_from_a_sender_that_knows_its_present_ones() {
    var next = root.splitAndTrim("m");
    var read = next.bounds().own().orElseThrow();
    var moved = List.of(replica("two"));
    assertThat(root.submit(new Command.PlacePartition(read, moved)))
        .isEqualTo(new Reply.Moved(Optional.of(read)));
    next.submit(new Command.PlacePartition(read, List.of()));

    assertThat(next.submit(new Command.PlacePartition(read, moved))).isEqualTo(new Reply.Done());
    next.submit(new Command.PlacePartition(read, List.of(replica("three"))));

    assertThat(next.bounds().own()).contains(read.withReplicas(moved));
  }

  @Test
  void a_new_partition_inherits_neither_the_replies_nor_the_failures_of_the_old_one() {
    root.put("z");
    var failing = new Command.InPartition(1, CommandFormat.encode(new Command.TrimPartition(1)));
    var envelope = new EntryFormat.Envelope(new UUID(9, 9), 1, 0, root.now.toEpochMilli());
    var encoded = EntryFormat.encode(envelope, List.of(CommandFormat.encode(failing)));
    apply(encoded, root);
    assertThat(root.query(new Query.ReadFailedCommands()).count()).isOne();

    var next = root.split(BUCKET, "m");

    assertThat(next.query(new Query.ReadFailedCommands())).isEqualTo(FailedCommands.NONE);
    assertThat(next.rows.all(Family.SYSTEM, RowKeys.submitters())).isEmpty();
    var delete = new Command.DeleteObject(BUCKET, key("z"), Precondition.NONE);
    apply(EntryFormat.encode(envelope, List.of(CommandFormat.encode(delete))), next);
    assertThat(next.rows.size(Family.OBJECTS)).isZero();
    assertThat(next.newPartition().bounds())
        .as("the beginning is repeated after a crash")
        .isEqualTo(next.bounds());
    assertThat(StateHash.of(next.rows.newPartition())).isEqualTo(StateHash.of(next.rows));
  }

  private static void apply(byte[] entry, TestPartition partition) {
    try {
      partition.rows.write(IndexStateMachine.changesOf(entry, partition.rows));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void the_size_of_a_partition_is_that_of_its_own_buckets_and_after_trimming_of_its_own_keys() {
    var other = root.createBucket("other");
    root.submit(root.putting(other, "key"));
    root.submit(new Command.SetVersioning(BUCKET, Versioning.ENABLED));
    List.of("a", "a", "a", "z").forEach(root::put);

    var next = root.split(BUCKET, "m");
    assertThat(PartitionState.versionCount(root.rows)).isEqualTo(4);
    assertThat(PartitionState.isTrimmed(root.rows)).isFalse();

    List.of(root, next).forEach(TestPartition::trim);
    assertThat(PartitionState.versionCount(root.rows)).isEqualTo(3);
    assertThat(PartitionState.versionCount(next.rows)).isEqualTo(2);
    assertThat(PartitionState.isTrimmed(root.rows)).isTrue();
  }

  @Test
  void trimming_removes_the_feeds_of_other_partitions_buckets_except_in_the_root_partition() {
    var buckets =
        List.of(
            BUCKET,
            root.createBucket("two"),
            root.createBucket("three"),
            root.createBucket("four"));
    buckets.forEach(id -> root.submit(new Command.SetNotifications(id, "rules", Set.of("queue"))));
    var second = root.split(buckets.get(1), "m");
    var third = second.split(buckets.get(2), "m");

    List.of(root, second, third).forEach(TestPartition::trim);

    assertThat(Stream.of(root, second, third))
        .map(partition ->
            partition.query(new Query.ListFeeds(Optional.empty(), 9)).stream()
                .map(feed -> feed.bucket().id())
                .toList())
        .containsExactly(buckets, buckets.subList(1, 3), buckets.subList(2, 4));
  }

  @ParameterizedTest
  @CsvSource({
    "untrimmed, split is not finished",
    "renaming, being renamed",
    "aborting, uploads of a deleted bucket",
    "notifying, bucket bucket have receivers",
    "undelivered, not delivered yet",
    "large, more than 1 MiB",
    "configured, more than 1 MiB"
  })
  void a_partition_does_not_end_while_a_merge_would_lose_something(String state, String reason) {
    var next = root.splitAndTrim("m");
    switch (state) {
      case "untrimmed" -> next.split(BUCKET, "x");
      case "renaming" -> {
        next.put("z");
        beginRename(next, "z", next.newUploadId());
      }
      case "aborting" -> {
        IntStream.range(0, 250).forEach(_ -> next.upload("z", List.of()));
        next.submit(new Command.CopyBucket(BUCKET, Optional.empty(), Optional.empty()));
      }
      case "large" -> {
        next.put("y", new Content.Inline(new byte[600_000]));
        assertThat(PartitionState.mergeObstacle(next.rows)).isEmpty();
        next.put("z", new Content.Inline(new byte[600_000]));
      }
      case "configured" -> {
        var name = new DocumentName("large", "x".repeat(1 << 20));
        root.submit(new Command.PutDocument(BUCKET, name, ""));
        root.sendSettings(BUCKET, next);
      }
      default -> {
        root.submit(new Command.SetNotifications(BUCKET, "rules", Set.of("queue")));
        root.sendSettings(BUCKET, next);
        next.put("z");
        next.delete("z");
        if (state.equals("undelivered")) {
          next.submit(new Command.CopyBucket(BUCKET, Optional.empty(), Optional.empty()));
        }
      }
    }

    var obstacle = PartitionState.mergeObstacle(next.rows).orElseThrow();
    assertThat(obstacle).contains(reason);
    assertThat(next.submit(new Command.EndPartition(next.group())))
        .isEqualTo(new Reply.EndPartition.Refused(obstacle));
    assertThat(next.query(new Query.ReadEndedPartition())).isEmpty();
  }

  @Test
  void only_the_named_partition_ends_and_it_then_takes_no_more_commands() {
    var next = root.splitAndTrim("m");
    assertThat(PartitionState.mergeObstacle(root.rows)).isPresent();
    assertThat(
            List.of(
                root.submit(new Command.EndPartition(next.group())),
                next.submit(new Command.EndPartition(new UUID(2, 2)))))
        .hasOnlyElementsOfType(Reply.EndPartition.Refused.class);

    next.end();

    for (var late : List.of(next.putting(BUCKET, "z"), new Command.RaiseGcWatermark(9))) {
      assertThat(next.submit(late)).isEqualTo(new Reply.Moved(Optional.empty()));
    }
    assertThat(root.submit(next.end())).isEqualTo(TAKEN);
  }

  @Test
  void a_partition_is_absorbed_once_and_only_by_a_predecessor_without_its_old_rows() {
    root.put("z");
    var second = root.split(BUCKET, "c");
    var third = second.split(BUCKET, "m");
    third.trim();
    third.delete("z");
    third.put("y");
    var take = third.end();

    assertThat(root.submit(take)).isEqualTo(new Reply.Moved(root.bounds().next()));
    assertThat(second.submit(take)).isEqualTo(new Reply.TakePartition(false));
    second.trim();
    assertThat(second.submit(take)).isEqualTo(TAKEN);
    second.delete("y");
    assertThat(second.submit(take)).isEqualTo(TAKEN);

    assertThat(second.rows.size(Family.OBJECTS)).isZero();
  }

  @Test
  void a_predecessor_that_was_just_split_itself_can_finish_a_merge() {
    root.put("a");
    var take = root.splitAndTrim("m").end();

    assertThat(root.split(BUCKET, "c").submit(take)).isEqualTo(TAKEN);
  }

  @Test
  void a_merge_keeps_the_newer_copy_of_each_bucket_but_brings_no_deleted_bucket_back() {
    var newerBehind = root.createBucket("newer-behind");
    var deleted = root.createBucket("deleted");
    var second = root.splitAndTrim("c");
    var third = second.splitAndTrim("m");
    root.submit(new Command.SetVersioning(BUCKET, Versioning.ENABLED));
    root.sendSettings(BUCKET, second);
    root.submit(new Command.SetVersioning(newerBehind, Versioning.ENABLED));
    root.sendSettings(newerBehind, third);

    second.absorb(third);
    assertThat(List.of(BUCKET, newerBehind))
        .allMatch(id -> second.bucket(id).equals(root.bucket(id)));

    root.submit(new Command.PutDocument(deleted, DocumentName.CLOSING, ""));
    root.submit(new Command.DeleteClosedBucket(deleted, root.bucket(deleted).epoch()));
    root.absorb(second);
    assertThat(root.query(new Query.ListAllBuckets(new BucketId(0), 9)))
        .map(Bucket::id)
        .containsExactly(BUCKET, newerBehind);
  }

  @Test
  void a_partition_refuses_a_write_until_it_has_the_settings_that_authorized_it() {
    var next = root.splitAndTrim("m");
    var old = root.bucket(BUCKET);
    root.submit(new Command.SetVersioning(BUCKET, Versioning.ENABLED));
    var put =
        new Command.InPartition(old.epoch() + 1, CommandFormat.encode(next.putting(BUCKET, "z")));
    assertThat(next.submit(put)).isEqualTo(new Reply.OutdatedBucket(BUCKET));

    root.sendSettings(BUCKET, next);
    next.submit(new Command.CopyBucket(BUCKET, Optional.of(old), Optional.empty()));

    assertThat(next.submit(put)).isInstanceOf(Reply.PutObject.Stored.class);
    var unknown = root.createBucket("unknown");
    var copy = TestPartition.copying(unknown, next.head("z"), "y");
    assertThat(next.submit(new Command.InPartition(1, CommandFormat.encode(copy))))
        .isEqualTo(new Reply.OutdatedBucket(unknown));
  }

  @Test
  void a_merge_and_a_recovery_keep_what_workers_and_writers_rely_on() throws IOException {
    var next = root.splitAndTrim("m");
    var late = next.putting(BUCKET, "late");
    var body = new Content.Inline(new byte[1]);
    next.submit(TestPartition.putting(BUCKET, "tiered", AccessTier.STORAGE_CLASS, body));
    next.put("z");
    var upload = next.putInParts("parts", List.of(next.newStripe()));
    next.submit(new Command.RaiseGcWatermark(6));
    var queue = new Query.ListDueVersions(Optional.empty(), Long.MAX_VALUE, 9);
    var due = next.query(queue);
    var recovered = root.recoveredWith(next);
    root.absorb(next);

    for (var whole : List.of(root, recovered)) {
      assertThat(whole.submit(late)).isEqualTo(new Reply.PutObject.BelowGcWatermark());
      assertThat(whole.query(new Query.ListTieredBuckets(Optional.empty(), 9))).hasSize(1);
      assertThat(whole.query(queue)).isNotEmpty().isEqualTo(due);
    }
    assertThat(root.query(new Query.FindCompletedUpload(BUCKET, key("parts"), upload))).isPresent();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_packed_version_is_not_queued_for_reencoding_again_by_a_merge(boolean isRecovery)
      throws IOException {
    var next = root.splitAndTrim("m");
    next.put("packed", new Content.Striped(next.newPack(1)));
    next.put("unpacked");
    var queue = new Query.ListDueVersions(Optional.empty(), Long.MAX_VALUE, 9);
    next.submit(
        new Command.RemoveQueuedVersions(
            next.query(queue).stream().map(Ledger.DueVersion::entry).toList()));

    var whole = isRecovery ? root.recoveredWith(next) : root;
    if (!isRecovery) {
      root.absorb(next);
    }

    assertThat(whole.query(queue))
        .map(due -> due.entry().name().key())
        .containsOnly(key("unpacked"));
  }

  @Test
  void a_recovery_keeps_a_newer_lock_and_never_suspends_versioning() throws IOException {
    var suspended = root.createBucket("suspended");
    root.submit(new Command.SetVersioning(suspended, Versioning.ENABLED));
    var next = root.splitAndTrim("m");
    var snapshot = root.snapshot();
    root.submit(new Command.SetVersioning(suspended, Versioning.SUSPENDED));
    root.submit(new Command.SetVersioning(BUCKET, Versioning.ENABLED));
    root.submit(new Command.SetLockSettings(BUCKET, lockFor(1)));
    List.of(BUCKET, suspended).forEach(id -> root.sendSettings(id, next));

    var recovered = snapshot.recoveredWith(next);

    assertThat(recovered.bucket(BUCKET).lock()).contains(lockFor(1));
    assertThat(recovered.bucket(suspended).versioning()).isEqualTo(Versioning.ENABLED);
    root.submit(new Command.SetLockSettings(BUCKET, lockFor(2)));
    assertThat(root.recoveredWith(next).bucket(BUCKET)).isEqualTo(root.bucket(BUCKET));
    assertThat(root.recoveredWith(next).bucket(suspended)).isEqualTo(root.bucket(suspended));
  }

  private static LockSettings lockFor(int days) {
    var period = new LockSettings.Period.Days(days);
    return new LockSettings(
        Optional.of(new LockSettings.DefaultRetention(Retention.Mode.COMPLIANCE, period)));
  }

  @Test
  void a_recovery_of_a_large_untrimmed_split_writes_in_pages_and_counts_each_object_once()
      throws IOException {
    int count = 2_500;
    root.index()
        .submitAll(IntStream.range(0, count).mapToObj(n -> root.putting(BUCKET, "z" + n)).toList());
    var next = root.split(BUCKET, "m");
    next.delete("z999");
    var pageSizes = new ArrayList<Integer>();

    PartitionMerge.merge(
        root.rows,
        changes -> {
          pageSizes.add(changes.changes(Family.OBJECTS).size());
          root.rows.write(changes);
        },
        next.rows);

    assertThat(pageSizes).allMatch(size -> size <= 1_000).hasSizeLessThan(30);
    assertThat(root.query(new Query.MeasureUse(BUCKET)))
        .isEqualTo(root.query(new Query.MeasureAccount(OWNER)).use())
        .isEqualTo(new Query.Count(count - 1, (count - 1L) * LENGTH));
  }

  private static Reply beginRename(TestPartition source, String key, UploadId upload) {
    return source.submit(
        new Command.BeginTransfer(
            BUCKET, key(key), source.head(key), Precondition.NONE, key("target"), upload));
  }

  @Test
  void a_rename_to_another_partition_begins_only_with_the_object_that_was_read() {
    var _ = root.splitAndTrim("m");
    root.put("a");
    var read = root.head("a");
    var upload = root.newUploadId();
    Function<Precondition, Reply> begin =
        condition ->
            root.submit(
                new Command.BeginTransfer(BUCKET, key("a"), read, condition, key("z"), upload));

    assertThat(begin.apply(new Precondition.Matches(new ETag("other"))))
        .isInstanceOf(Reply.BeginTransfer.PreconditionFailed.class);
    root.put("a", new Content.Inline(new byte[1]));
    assertThat(begin.apply(Precondition.NONE)).isEqualTo(new Reply.BeginTransfer.SourceChanged());
    root.delete("a");
    assertThat(begin.apply(Precondition.NONE)).isEqualTo(new Reply.BeginTransfer.NoSuchKey());
    assertThat(root.query(new Query.ListTransfers(Long.MAX_VALUE))).isEmpty();
  }

  @Test
  void nothing_but_the_end_of_its_own_rename_changes_the_source_of_a_rename() {
    var _ = root.splitAndTrim("m");
    List.of("a", "b").forEach(root::put);
    var upload = root.newUploadId();
    assertThat(beginRename(root, "a", upload)).isEqualTo(new Reply.BeginTransfer.Begun());
    long begun = root.now.toEpochMilli();
    var transfer = new Transfer(BUCKET, key("a"), key("target"), upload, begun);

    root.submit(new Command.EndTransfer(BUCKET, key("a"), root.newUploadId(), true));
    var none = Precondition.NONE;
    for (var write :
        List.of(
            root.putting(BUCKET, "a"),
            new Command.RenameObject(BUCKET, key("a"), key("b"), none, none),
            new Command.RenameObject(BUCKET, key("b"), key("a"), none, none))) {
      assertThat(root.submit(write)).isEqualTo(new Reply.TransferPending(transfer));
    }
    assertThat(root.query(new Query.ListTransfers(begun))).isEmpty();
    assertThat(root.query(new Query.ListTransfers(begun + 1))).containsExactly(transfer);
    var listing = new Query.ListChangedObjects(BUCKET, "", Instant.EPOCH, Optional.empty(), 9);
    assertThat(Transfers.shownBy(listing, root.rows, root.bounds())).containsExactly(transfer);

    var owner = root.split(BUCKET, "0");
    assertThat(Transfers.shownBy(listing, root.rows, root.bounds())).isEmpty();
    root.trim();
    assertThat(root.query(new Query.ListTransfers(Long.MAX_VALUE))).isEmpty();
    assertThat(owner.submit(new Command.EndTransfer(BUCKET, key("a"), upload, false)))
        .isEqualTo(new Reply.Done());
    assertThat(owner.delete("a")).isInstanceOf(Reply.DeleteObject.Deleted.class);
  }

  @Test
  void each_kind_of_row_is_counted_once_through_repeated_splits_at_the_same_key()
      throws IOException {
    root.submit(new Command.SetVersioning(BUCKET, Versioning.ENABLED));
    var use = new Query.MeasureUse(BUCKET);
    for (int round = 0; round < 2; round++) {
      List.of("z", "z").forEach(root::put);
      root.annotate("z");
      root.delete("y");
      root.upload("z", List.of(root.newStripe()));
      var before = root.query(use);

      var next = root.splitAndTrim("m");
      assertThat(root.query(use)).isEqualTo(new Query.Count(0, 0));
      assertThat(next.query(use)).isEqualTo(before);
      next.put("z");
      var recovered = root.recoveredWith(next);
      root.absorb(next);

      for (var whole : List.of(root, recovered)) {
        assertThat(whole.query(use))
            .isEqualTo(whole.query(new Query.MeasureAccount(OWNER)).use())
            .isEqualTo(BucketUse.contribution(whole.rows, BUCKET).total())
            .isEqualTo(before.plus(new Query.Count(1, LENGTH)));
      }
      assertThat(recovered.newPartition().bounds())
          .as("no split is left to begin")
          .isEqualTo(PartitionBounds.ALL);
    }
  }

  @Test
  void a_recovery_finds_a_renamed_object_after_its_old_partition_was_merged() throws IOException {
    var next = root.splitAndTrim("m");
    var stripe = next.put("z");
    var upload = next.newUploadId();
    beginRename(next, "z", upload);
    next.submit(new Command.EndTransfer(BUCKET, key("z"), upload, true));
    root.absorb(next);

    RenamedObjects.restore(root.rows, root.rows::write, root.rows.copy(), 0);

    assertThat(root.collectGarbage()).isEmpty();
    assertThat(root.query(new Query.ReadObject(BUCKET, key("z"))).hit())
        .map(Query.StoredObject::content)
        .contains(new Content.Striped(List.of(stripe)));
  }
}
