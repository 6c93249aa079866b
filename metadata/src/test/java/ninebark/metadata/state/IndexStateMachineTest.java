package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.ChangedBuckets;
import ninebark.metadata.ClosedGroups;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ETag;
import ninebark.metadata.FailedCommands;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.metadata.Reply;
import ninebark.metadata.SettingsEpochs;
import ninebark.metadata.UploadId;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.rows.EntryFormat.Entry;
import ninebark.metadata.rows.EntryFormat.Envelope;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.state.IndexStateMachine.Outcome;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.ClusterMapDelta;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class IndexStateMachineTest {
  private static final AccountId OWNER = new AccountId("owner");
  private static final UUID SUBMITTER = new UUID(1, 2);
  private static final ObjectKey KEY = new ObjectKey("key");
  private static final long PART = KeyspaceState.MIN_PART_BYTES;

  private final MemoryRows rows = new MemoryRows();
  private long sequence;
  private long now = 1_000_000;
  private long serial;

  private Outcome evaluate(Envelope envelope, Command<?>... commands) {
    var outcome = MemoryIndex.evaluateStrictly(new Entry(envelope, List.of(commands)), rows);
    if (outcome instanceof Outcome.Evaluated(var _, var changes, var _)) {
      rows.write(changes);
    }
    return outcome;
  }

  @SuppressWarnings("unchecked")
  private <R extends Reply> R submit(Command<R> command) {
    var envelope = new Envelope(SUBMITTER, ++sequence, sequence - 1, now);
    return (R) ((Outcome.Evaluated) evaluate(envelope, command)).replies().getFirst();
  }

  private <R> R query(Query<R> query) {
    return new QueryEvaluator(rows).evaluate(query);
  }

  private BucketId bucket(String name) {
    return switch (submit(new Command.CreateBucket(new BucketName(name), OWNER, "us-east-1"))) {
      case Reply.CreateBucket.Created(var bucket) -> bucket.id();
      case Reply.CreateBucket other -> throw new AssertionError(other);
    };
  }

  private Content stripes(int count) {
    return new Content.Striped(
        IntStream.range(0, count)
            .mapToObj(i -> new Extent(new StripeId(now, ++serial), new GroupId(0), 100, 64))
            .toList());
  }

  private Command.PutObject put(BucketId bucket, Content content) {
    return new Command.PutObject(
        bucket,
        KEY,
        new NewObject(new ETag("e"), 100, "STANDARD", OWNER, List.of(), List.of(), content),
        Precondition.NONE);
  }

  private UploadId upload(BucketId bucket, long contentId) {
    var id = new UploadId(String.format("%032x", ++serial));
    submit(
        new Command.CreateUpload(
            bucket, KEY, id, contentId, "STANDARD", OWNER, List.of(), Optional.empty()));
    return id;
  }

  private Reply.PutPart part(BucketId bucket, UploadId upload, int number, long length) {
    return submit(
        new Command.PutPart(
            bucket, KEY, upload, number, new ETag("p" + number), length, List.of(), stripes(1)));
  }

  private Reply.CompleteUpload complete(BucketId bucket, UploadId upload, int... parts) {
    return submit(
        new Command.CompleteUpload(
            bucket,
            KEY,
            upload,
            IntStream.of(parts)
                .mapToObj(n -> new Command.CompletedPart(n, new ETag("p" + n)))
                .toList(),
            new ETag("whole"),
            List.of(),
            Precondition.NONE));
  }

  @Test
  void a_command_has_no_effect_if_settings_have_changed_since_it_was_authorized() {
    var bucket = bucket("bucket");
    var put = put(bucket, new Content.Inline(new byte[1]));
    long epoch = epoch("bucket");
    assertThat(submit(remembering(0, epoch, put))).isInstanceOf(Reply.PutObject.Stored.class);
    assertThat(submit(remembering(1, epoch, put)))
        .as("other users")
        .isEqualTo(new Reply.SettingsChanged());
    submit(new Command.PutDocument(bucket, new DocumentName("policy", "json"), "{}"));
    assertThat(submit(remembering(0, epoch, put)))
        .as("another policy")
        .isEqualTo(new Reply.SettingsChanged());
    assertThat(submit(remembering(0, epoch("bucket"), put)))
        .isInstanceOf(Reply.PutObject.Stored.class);
    submit(new Command.ChangeIdentities(0, Map.of("user", Optional.of("{}"))));
    assertThat(submit(remembering(0, epoch("bucket"), put)))
        .as("a new user")
        .isEqualTo(new Reply.SettingsChanged());
  }

  private static Command<Reply> remembering(long identities, long bucket, Command.PutObject put) {
    return new Command.Requested(
        Optional.empty(), Optional.of(new SettingsEpochs(identities, bucket)), put);
  }

  private long epoch(String bucket) {
    return query(new Query.FindBucket(new BucketName(bucket))).orElseThrow().epoch();
  }

  @Test
  void a_retried_batch_changes_nothing_and_gets_the_first_replies() {
    var bucket = bucket("bucket");
    var batch = new Envelope(SUBMITTER, 10, 0, now);
    var first = (Outcome.Evaluated) evaluate(batch, put(bucket, stripes(1)));
    var hash = StateHash.of(rows);
    now += 5;
    var second = (Outcome.Evaluated) evaluate(batch, put(bucket, stripes(1)));
    assertThat(second.replies()).isEqualTo(first.replies());
    assertThat(StateHash.of(rows)).isEqualTo(hash);
  }

  @Test
  void acknowledged_replies_are_deleted_and_their_batch_is_never_applied_again() {
    var bucket = bucket("bucket");
    submit(put(bucket, stripes(1)));
    submit(put(bucket, stripes(1)));
    assertThat(evaluate(new Envelope(SUBMITTER, 2, 0, now), put(bucket, stripes(1))))
        .isEqualTo(new Outcome.RepliesExpired());
    assertThat(rows.size(Family.SYSTEM))
        .as(
            "the level, the ledger, the state, the submitter, the replies of the last batch, and two rows of the journal of buckets")
        .isEqualTo(7);
  }

  @Test
  void inactive_submitters_are_removed_when_a_new_one_appears() {
    bucket("bucket");
    var other = new UUID(3, 4);
    for (int sequence = 1; sequence <= 3; sequence++) {
      now += 1_800_000;
      evaluate(new Envelope(other, sequence, sequence - 1, now), new Command.RaiseGcWatermark(0));
    }
    int before = rows.size(Family.SYSTEM);

    evaluate(new Envelope(new UUID(5, 6), 1, 0, now), new Command.RaiseGcWatermark(0));

    assertThat(rows.size(Family.SYSTEM)).as("one is added, one is removed").isEqualTo(before);
  }

  @Test
  void a_clock_that_is_ahead_does_not_let_a_batch_be_applied_twice() {
    var create = new Command.CreateBucket(new BucketName("bucket"), new AccountId("a"), "x");
    var envelope = new Envelope(SUBMITTER, 1, 0, now);
    var first = (Outcome.Evaluated) evaluate(envelope, create);
    evaluate(new Envelope(new UUID(3, 4), 1, 0, now + 7_200_000), new Command.RaiseGcWatermark(0));

    assertThat(((Outcome.Evaluated) evaluate(envelope, create)).replies())
        .isEqualTo(first.replies());
  }

  @Test
  void the_cluster_clock_never_goes_back() {
    var bucket = bucket("bucket");
    var first = (Reply.PutObject.Stored) submit(put(bucket, stripes(1)));
    now -= 500_000;
    var second = (Reply.PutObject.Stored) submit(put(bucket, stripes(1)));
    assertThat(second.lastModified()).isEqualTo(first.lastModified());
  }

  @Test
  void a_bucket_id_is_never_reused() {
    var first = bucket("bucket");
    assertThat(submit(new Command.DeleteBucket(first))).isEqualTo(new Reply.DeleteBucket.Deleted());
    assertThat(bucket("bucket")).isNotEqualTo(first);
    assertThat(submit(put(first, stripes(1)))).isEqualTo(new Reply.PutObject.NoSuchBucket());
  }

  @Test
  void a_setting_from_another_site_replaces_only_earlier_ones() {
    var bucket = bucket("bucket");
    var name = DocumentName.of("cors");
    var changed = Instant.ofEpochMilli(now);
    submit(new Command.PutDocument(bucket, name, "here"));
    copy(bucket, changed.minusMillis(1), "earlier");
    assertThat(query(new Query.ReadDocument(bucket, name))).contains("here");
    copy(bucket, changed.plusSeconds(60), "later");
    assertThat(query(new Query.ReadDocument(bucket, name))).contains("later");

    // The clock here is behind, but this change has seen the one before.
    submit(new Command.DeleteDocument(bucket, name));
    copy(bucket, changed.plusSeconds(60), "later");
    assertThat(query(new Query.ReadDocument(bucket, name))).isEmpty();
  }

  private void copy(BucketId bucket, Instant changed, String text) {
    var change = new Command.PutDocument(bucket, DocumentName.of("cors"), text);
    assertThat(submit(new Command.CopySetting(changed, change)))
        .isInstanceOf(Reply.ChangeBucket.Changed.class);
  }

  @Test
  void the_uploads_of_a_deleted_bucket_become_garbage_a_few_with_each_entry() {
    var bucket = bucket("bucket");
    for (int i = 0; i < 250; i++) {
      part(bucket, upload(bucket, i), 1, PART);
    }
    submit(new Command.DeleteBucket(bucket));
    assertThat(query(new Query.CountGarbage()).objects()).isEqualTo(100);
    submit(new Command.RaiseGcWatermark(0));
    submit(new Command.RaiseGcWatermark(0));
    submit(new Command.RaiseGcWatermark(0));
    assertThat(query(new Query.CountGarbage())).isEqualTo(new Query.Count(250, 250 * PART));
    assertThat(rows.size(Family.UPLOADS)).isZero();
    var garbage = query(new Query.ListGarbage(Long.MAX_VALUE, 1000));
    assertThat(garbage).hasSize(250);
    submit(new Command.RemoveGarbage(garbage.stream().map(g -> g.id()).toList()));
    assertThat(rows.size(Family.PARTS)).isZero();
    assertThat(rows.size(Family.STRIPES)).isZero();
  }

  @Test
  void the_lease_has_one_holder_until_it_expires_or_is_released() {
    var one = new UUID(8, -1);
    var other = new UUID(-9, 2);
    assertThat(submit(new Command.AcquireLease(one, 100)))
        .isEqualTo(new Reply.AcquireLease.Acquired());
    now += 99;
    assertThat(submit(new Command.AcquireLease(other, 100)))
        .isEqualTo(new Reply.AcquireLease.HeldByAnother(one));
    assertThat(submit(new Command.AcquireLease(one, 100)))
        .isEqualTo(new Reply.AcquireLease.Acquired());
    now += 99;
    assertThat(submit(new Command.AcquireLease(other, 100)))
        .isEqualTo(new Reply.AcquireLease.HeldByAnother(one));
    now += 1;
    assertThat(submit(new Command.AcquireLease(other, 100)))
        .isEqualTo(new Reply.AcquireLease.Acquired());
    assertThat(submit(new Command.AcquireLease(one, 100)))
        .isEqualTo(new Reply.AcquireLease.HeldByAnother(other));
    assertThat(submit(new Command.AcquireLease(other, 0)))
        .isEqualTo(new Reply.AcquireLease.Acquired());
    assertThat(submit(new Command.AcquireLease(one, 100)))
        .isEqualTo(new Reply.AcquireLease.Acquired());
  }

  @Test
  void a_process_gets_only_a_cluster_map_that_it_does_not_know() {
    var map = new ClusterMap(new UUID(1, 1), 1, List.of(), List.of());
    submit(new Command.PublishClusterMap(map));
    assertThat(query(new Query.ReadNewerClusterMap(0))).contains(map);
    assertThat(query(new Query.ReadNewerClusterMap(1))).isEmpty();
  }

  @Test
  void a_commit_of_a_stripe_older_than_the_gc_watermark_is_refused() {
    var bucket = bucket("bucket");
    var upload = upload(bucket, 1);
    var old = stripes(2);
    submit(new Command.RaiseGcWatermark(now + 1));
    submit(new Command.RaiseGcWatermark(now - 100));
    assertThat(query(new Query.ReadGcWatermark())).isEqualTo(now + 1);
    assertThat(submit(put(bucket, old))).isEqualTo(new Reply.PutObject.BelowGcWatermark());
    assertThat(part(bucket, upload, 1, PART)).isEqualTo(new Reply.PutPart.BelowGcWatermark());
    now += 1;
    assertThat(submit(put(bucket, stripes(1)))).isInstanceOf(Reply.PutObject.Stored.class);
  }

  @Test
  void no_object_or_part_is_committed_with_a_stripe_in_a_closed_group() {
    var bucket = bucket("bucket");
    var upload = upload(bucket, 1);
    var late = (Content.Striped) stripes(1);
    var group = late.extents().getFirst().group();
    submit(new Command.CloseGroups(new ClosedGroups(5, List.of(group))));
    assertThat(submit(put(bucket, late))).isEqualTo(new Reply.PutObject.BelowGcWatermark());
    assertThat(part(bucket, upload, 1, PART)).isEqualTo(new Reply.PutPart.BelowGcWatermark());

    for (long epoch : List.of(4L, 5L)) {
      submit(new Command.CloseGroups(new ClosedGroups(epoch, List.of())));
      assertThat(submit(put(bucket, late)))
          .as("only a newer map opens a group")
          .isEqualTo(new Reply.PutObject.BelowGcWatermark());
    }
    submit(new Command.CloseGroups(new ClosedGroups(6, List.of())));
    assertThat(submit(put(bucket, late))).isInstanceOf(Reply.PutObject.Stored.class);
  }

  @Test
  void a_retried_complete_gets_the_first_reply_while_that_is_kept() {
    var bucket = bucket("bucket");
    var upload = upload(bucket, 1);
    part(bucket, upload, 1, PART);
    part(bucket, upload, 2, 10);
    var first = complete(bucket, upload, 1, 2);
    assertThat(first).isInstanceOf(Reply.CompleteUpload.Completed.class);
    now += 1000;
    assertThat(complete(bucket, upload, 1, 2)).isEqualTo(first);
    assertThat(query(new Query.FindCompletedUpload(bucket, KEY, upload)))
        .contains((Reply.CompleteUpload.Completed) first);
    submit(new Command.ForgetCompletedUploads(now - 1001, 10));
    assertThat(complete(bucket, upload, 1, 2)).isEqualTo(first);
    submit(new Command.ForgetCompletedUploads(now, 10));
    assertThat(complete(bucket, upload, 1, 2)).isEqualTo(new Reply.CompleteUpload.NoSuchUpload());
    assertThat(rows.size(Family.COMPLETED)).isZero();
  }

  @Test
  void a_refused_complete_keeps_the_parts() {
    var bucket = bucket("bucket");
    var upload = upload(bucket, 1);
    part(bucket, upload, 1, PART - 1);
    part(bucket, upload, 2, 10);
    assertThat(complete(bucket, upload, 1, 2))
        .isEqualTo(new Reply.CompleteUpload.PartTooSmall(1, PART - 1, new ETag("p1")));
    assertThat(complete(bucket, upload, 1, 3)).isEqualTo(new Reply.CompleteUpload.InvalidPart(3));
    assertThat(complete(bucket, upload, 2, 1)).isEqualTo(new Reply.CompleteUpload.InvalidPart(1));
    assertThat(complete(bucket, upload)).isInstanceOf(Reply.CompleteUpload.InvalidPart.class);
    assertThat(query(new Query.ListParts(bucket, KEY, upload, 0, 10))).hasSize(2);
    assertThat(complete(bucket, upload, 2))
        .isEqualTo(
            new Reply.CompleteUpload.Completed(
                new ETag("whole"), java.time.Instant.ofEpochMilli(now), 10, Optional.empty()));
    assertThat(query(new Query.CountGarbage()).objects()).isEqualTo(1);
  }

  @Test
  void parts_of_uploads_with_the_same_random_content_id_never_mix() {
    var bucket = bucket("bucket");
    var one = upload(bucket, 5);
    var two = upload(bucket, 5);
    part(bucket, one, 1, PART);
    part(bucket, two, 2, PART);
    assertThat(query(new Query.ListParts(bucket, KEY, one, 0, 10))).hasSize(1);
    complete(bucket, one, 1);
    complete(bucket, two, 2);
    var found = query(new Query.ReadObject(bucket, KEY)).hit().orElseThrow();
    var content = (Content.Parts) found.content();
    assertThat(query(new Query.ReadParts(content, 0, 10)).getFirst().info().number()).isEqualTo(2);
  }

  @Test
  @Tag("gate")
  void a_range_of_an_object_of_ten_thousand_parts_is_found_by_seeking() {
    var bucket = bucket("bucket");
    var upload = upload(bucket, 9);
    for (int number = 1; number <= 10_000; number++) {
      part(bucket, upload, number, PART);
    }
    complete(bucket, upload, IntStream.rangeClosed(1, 10_000).toArray());
    var found = query(new Query.ReadObject(bucket, KEY)).hit().orElseThrow();
    var info = found.info();
    assertThat(info.partCount()).isEqualTo(10_000);
    assertThat(info.length()).isEqualTo(10_000 * PART);
    for (long offset :
        LongStream.of(0, PART - 1, PART, 5000 * PART + 7, 10_000 * PART - 1).toArray()) {
      var part = query(new Query.ReadParts((Content.Parts) found.content(), offset, 2)).getFirst();
      assertThat(part.info().number()).isEqualTo((int) (offset / PART) + 1);
      assertThat(part.offset()).isEqualTo(offset / PART * PART);
    }
    submit(new Command.DeleteObject(bucket, KEY, Precondition.NONE));
    assertThat(rows.size(Family.GARBAGE)).isEqualTo(1);
    assertThat(query(new Query.CountGarbage()).objects()).isEqualTo(10_000);
    while (true) {
      var garbage = query(new Query.ListGarbage(Long.MAX_VALUE, 1000));
      if (garbage.isEmpty()) {
        break;
      }
      submit(new Command.RemoveGarbage(garbage.stream().map(g -> g.id()).toList()));
    }
    assertThat(rows.size(Family.GARBAGE)).isZero();
    assertThat(rows.size(Family.PARTS)).isZero();
    assertThat(rows.size(Family.STRIPES)).isZero();
  }

  @Test
  void garbage_is_listed_oldest_first_and_only_once_old_enough() {
    var bucket = bucket("bucket");
    submit(put(bucket, stripes(1)));
    now += 10;
    submit(put(bucket, stripes(1)));
    long first = now;
    now += 10;
    submit(put(bucket, stripes(1)));
    assertThat(query(new Query.ListGarbage(first, 10))).isEmpty();
    assertThat(query(new Query.ListGarbage(first + 1, 10))).hasSize(1);
    var both = query(new Query.ListGarbage(first + 11, 10));
    assertThat(both.stream().map(g -> g.id().sinceMillis()).toList())
        .isEqualTo(List.of(first, first + 10));
    assertThat(query(new Query.FindKnownStripes(List.of(new StripeId(0, 1))))).isEmpty();
    var known = new ArrayList<StripeId>();
    both.forEach(g -> g.extents().forEach(e -> known.add(e.stripe())));
    assertThat(query(new Query.FindKnownStripes(known))).isEqualTo(known);
  }

  @Test
  void buckets_are_listed_by_owner_in_order() {
    for (var name : List.of("bbb", "aaa", "ccc", "abc")) {
      bucket(name);
    }
    submit(new Command.CreateBucket(new BucketName("other"), new AccountId("owner2"), "r"));
    assertThat(names(new Query.ListBuckets(OWNER, "", "", 10)))
        .containsExactly("aaa", "abc", "bbb", "ccc");
    assertThat(names(new Query.ListBuckets(OWNER, "a", "aaa", 10))).containsExactly("abc");
    assertThat(names(new Query.ListBuckets(OWNER, "", "abc", 1))).containsExactly("bbb");
    assertThat(submit(new Command.CreateBucket(new BucketName("other"), OWNER, "r")))
        .isInstanceOf(Reply.CreateBucket.AlreadyExists.class);
  }

  private List<String> names(Query.ListBuckets list) {
    return query(list).stream().map(bucket -> bucket.name().value()).toList();
  }

  @Test
  void a_submitter_keeps_its_replies_for_an_hour_and_until_it_acknowledges_them() {
    var create = new Command.CreateBucket(new BucketName("bucket"), OWNER, "x");
    var idle = new Command.RaiseGcWatermark(0);
    var first = new Envelope(SUBMITTER, 1, 0, now);
    var replies = ((Outcome.Evaluated) evaluate(first, create)).replies();
    evaluate(new Envelope(SUBMITTER, 2, 0, now), idle);
    evaluate(new Envelope(new UUID(3, 4), 1, 0, now + 3_600_000), idle);
    assertThat(((Outcome.Evaluated) evaluate(first, create)).replies()).isEqualTo(replies);

    // A batch cannot acknowledge its own replies.
    var third = new Envelope(SUBMITTER, 3, 9, now);
    evaluate(third, idle);
    assertThat(evaluate(third, idle)).isInstanceOf(Outcome.Evaluated.class);
    assertThat(evaluate(new Envelope(SUBMITTER, 2, 0, now), idle))
        .isEqualTo(new Outcome.RepliesExpired());
  }

  @Test
  void a_failure_is_named_by_its_inner_command_and_replicas_can_compare_which_commands_failed() {
    var bucket = bucket("bucket");
    var object = put(bucket, new Content.Parts(new KeyPosition(bucket, KEY), 1, 1));
    var failing = new Command.Requested(Optional.empty(), Optional.empty(), object);
    var idle = new Command.RaiseGcWatermark(0);
    var states = new HashSet<FailedCommands>();
    for (var submitter : List.of(new UUID(3, 1), new UUID(3, 2))) {
      for (long batch = 1; batch <= 2; batch++) {
        for (var commands :
            List.<List<Command<?>>>of(List.of(failing, idle), List.of(idle, failing))) {
          var entry = new Entry(new Envelope(submitter, batch, 0, now), commands);
          var outcome = (Outcome.Evaluated) IndexStateMachine.evaluate(entry, rows);
          assertThat(outcome.failures())
              .map(IndexStateMachine.Failure::step)
              .containsExactly("PutObject");
          states.add(
              new QueryEvaluator(outcome.changes()).evaluate(new Query.ReadFailedCommands()));
        }
      }
    }
    assertThat(states).hasSize(8);
  }

  @Test
  void the_hash_of_the_state_notices_each_difference_but_that_of_the_position_in_the_log() {
    var hashes = new HashSet<>(Set.of(StateHash.of(rows)));
    for (var family : List.of(Family.OBJECTS, Family.VERSIONS)) {
      for (var row : List.of("a:bc", "ab:c", "a:bd", "b:bc")) {
        var draft = new Draft(rows);
        var parts = row.split(":", -1);
        draft.put(
            family,
            parts[0].getBytes(StandardCharsets.UTF_8),
            parts[1].getBytes(StandardCharsets.UTF_8));
        assertThat(hashes.add(StateHash.of(draft))).isTrue();
      }
    }
    for (var family : List.of(Family.SYSTEM, Family.OBJECTS)) {
      for (var key : List.of(RowKeys.APPLIED, RowKeys.HISTORY, RowKeys.DIGEST)) {
        var draft = new Draft(rows);
        draft.put(family, key, new byte[1]);
        assertThat(hashes.add(StateHash.of(draft))).isEqualTo(family != Family.SYSTEM);
      }
    }
  }

  @Test
  void garbage_with_a_future_date_is_due_a_grace_time_after_the_clock_was_corrected() {
    var bucket = bucket("bucket");
    submit(put(bucket, stripes(1)));
    long correct = now;
    now += Duration.ofDays(1_000).toMillis();
    submit(put(bucket, stripes(1)));
    assertThat(query(new Query.ListGarbage(correct + 1, 9))).isEmpty();
    now = correct + 10;
    submit(put(bucket, stripes(1)));

    assertThat(query(new Query.ListGarbage(now, 9))).isEmpty();
    var due = query(new Query.ListGarbage(now + 1, 9));
    assertThat(due).map(garbage -> garbage.id().sinceMillis()).containsExactly(now);
    var after = Optional.of(due.getFirst().id());
    assertThat(query(new Query.ListGarbage(after, Long.MAX_VALUE, 9))).hasSize(1);
    submit(new Command.RemoveGarbage(List.of(due.getFirst().id())));
    assertThat(query(new Query.ListGarbage(now, 9))).isEmpty();
    assertThat(query(new Query.ListGarbage(now + 1, 9))).hasSize(1);
  }

  @Test
  void a_lease_that_was_taken_while_the_clock_was_ahead_does_not_stop_the_workers_for_years() {
    var one = new UUID(8, 1);
    var other = new Command.AcquireLease(new UUID(9, 2), 100);
    submit(new Command.AcquireLease(one, 3_600_000));
    assertThat(submit(other)).isEqualTo(new Reply.AcquireLease.HeldByAnother(one));
    long correct = now;
    now += Duration.ofDays(1_000).toMillis();
    submit(new Command.AcquireLease(one, 100));

    now = correct;

    assertThat(submit(other)).isEqualTo(new Reply.AcquireLease.Acquired());
  }

  @Test
  void completed_uploads_are_forgotten_in_steps_up_to_and_including_a_moment() {
    var bucket = bucket("bucket");
    for (int number = 0; number < 3; number++) {
      var upload = upload(bucket, number);
      part(bucket, upload, 1, PART);
      complete(bucket, upload, 1);
    }

    assertThat(submit(new Command.ForgetCompletedUploads(now, 2)).isFinished()).isFalse();
    assertThat(submit(new Command.ForgetCompletedUploads(Long.MAX_VALUE, 2)).isFinished()).isTrue();
    assertThat(rows.size(Family.COMPLETED)).isZero();
  }

  @Test
  void a_whole_map_replaces_only_its_predecessor_and_ends_the_changes_that_were_begun() {
    var first = new ClusterMap(new UUID(1, 1), 1, List.of(), List.of());
    var second = first.withGroups(List.of());
    submit(new Command.PublishClusterMap(first));
    var delta = ClusterMapDelta.between(Optional.of(first), second);
    submit(new Command.ChangeClusterMap(new UUID(1, 1), 0, false, delta));

    assertThat(submit(new Command.PublishClusterMap(first)))
        .isEqualTo(new Reply.PublishClusterMap.StaleEpoch(1));
    assertThat(submit(new Command.PublishClusterMap(second)))
        .isEqualTo(new Reply.PublishClusterMap.Published());
    assertThat(submit(new Command.ChangeClusterMap(new UUID(1, 2), 0, true, delta)))
        .isEqualTo(new Reply.PublishClusterMap.StaleEpoch(2));
    assertThat(rows.all(Family.SYSTEM, RowKeys.MAP_PARTS)).isEmpty();
  }

  @Test
  void the_last_changes_of_the_map_stay_readable_while_older_ones_are_merged_into_it() {
    var map = new ClusterMap(new UUID(1, 1), 1, List.of(), List.of());
    submit(new Command.PublishClusterMap(map));
    for (int count = 1; count <= 600; count++) {
      var next = map.withGroups(List.of());
      var delta = ClusterMapDelta.between(Optional.of(map), next);
      assertThat(submit(new Command.ChangeClusterMap(new UUID(1, count), 0, true, delta)))
          .isEqualTo(new Reply.PublishClusterMap.Published());
      map = next;
      if (count % 64 == 0) {
        assertThat(query(new Query.ReadClusterMap())).contains(map);
        assertThat(query(new Query.ListClusterMapChanges(map.epoch() - 64)).orElseThrow())
            .hasSize(64);
        assertThat(query(new Query.ListClusterMapChanges(map.epoch() - 65))).isEmpty();
      }
    }
    assertThat(rows.all(Family.SYSTEM, RowKeys.MAP_CHANGES)).hasSizeLessThan(200);
  }

  @Test
  void a_worker_learns_which_buckets_have_changed_unless_it_has_missed_too_many() {
    var subject = ChangedBuckets.Subject.SETTINGS;
    var one = bucket("one");
    var two = bucket("two");
    var position = query(new Query.ListChangedBuckets(subject, Optional.empty())).position();
    var changed = new Query.ListChangedBuckets(subject, position);
    submit(put(one, stripes(1)));
    assertThat(query(changed).buckets()).contains(List.of());

    submit(new Command.SetQuota(two, Quota.NONE));
    for (int count = 2; count < 2_000; count++) {
      submit(new Command.SetQuota(one, Quota.NONE));
    }
    assertThat(query(changed).buckets()).contains(List.of(two, one));
    submit(new Command.SetQuota(one, Quota.NONE));
    assertThat(query(changed).buckets()).isEmpty();
  }
}
