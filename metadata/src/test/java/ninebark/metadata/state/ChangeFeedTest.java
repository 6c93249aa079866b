package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Change;
import ninebark.metadata.Change.Kind;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.Grant;
import ninebark.metadata.LockSettings;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.metadata.ReplicationMark;
import ninebark.metadata.Reply;
import ninebark.metadata.Requester;
import ninebark.metadata.Retention;
import ninebark.metadata.Tag;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.storagenode.fixture.Seeds;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A feed has a change if and only if an object changed while the bucket had consumers. */
class ChangeFeedTest {
  private static final AccountId OWNER = new AccountId("owner");
  private static final Requester REQUESTER =
      new Requester("user", "10.0.0.1", "r1", Kind.POST, false);

  private final AtomicLong now = new AtomicLong(1_000_000);
  private final MemoryIndex index =
      new MemoryIndex(() -> Instant.ofEpochMilli(now.addAndGet(1000)));

  /** Expected parts of a change; the other fields are checked separately. */
  private record Expected(Kind kind, String key) {}

  private BucketId bucket(Versioning versioning) {
    var create = new Command.CreateBucket(new BucketName("bucket"), OWNER, "us-east-1");
    var bucket = ((Reply.CreateBucket.Created) index.submit(create)).bucket().id();
    if (versioning != Versioning.OFF) {
      index.submit(new Command.SetVersioning(bucket, versioning));
    }
    return bucket;
  }

  private void consumers(BucketId bucket, String... names) {
    var reply = index.submit(new Command.SetNotifications(bucket, "configuration", Set.of(names)));
    assertThat(reply).isInstanceOf(Reply.ChangeBucket.Changed.class);
  }

  private static Command.PutObject put(BucketId bucket, String key, int length) {
    var object =
        new NewObject(
            new ETag("e" + length),
            length,
            "STANDARD",
            OWNER,
            List.of(),
            List.of(),
            new Content.Inline(new byte[length]));
    return new Command.PutObject(bucket, new ObjectKey(key), object, Precondition.NONE);
  }

  private List<Change> changes(BucketId bucket, long after) {
    return index.query(new Query.ListChanges(0, bucket, after, Integer.MAX_VALUE));
  }

  private Optional<ChangeFeed> feed() {
    return index.query(new Query.ListFeeds(Optional.empty(), 10)).stream().findFirst();
  }

  @ParameterizedTest
  @EnumSource(Versioning.class)
  void a_feed_has_exactly_the_changes_that_happened_and_consumers_miss_none(Versioning versioning) {
    long seed = Seeds.choose();
    var random = new Random(seed);
    var bucket = bucket(versioning);
    var expected = new ArrayList<Expected>();
    var received = new HashMap<String, List<Change>>();
    boolean isOn = false;
    for (int step = 0; step < 3_000; step++) {
      if (step % 500 == 0) {
        // Consumers start with the next change. Without any, no change is kept.
        boolean restarts = !isOn && !expected.isEmpty();
        isOn = step % 1_500 != 0;
        if (restarts) {
          // One number stands for the changes that were not kept.
          expected.add(null);
        }
        consumers(bucket, isOn ? new String[] {"fast", "slow"} : new String[0]);
        long last = feed().map(ChangeFeed::last).orElse(0L);
        assertThat(last).describedAs("seed %s", seed).isEqualTo(expected.size());
      }
      var happened = change(bucket, random);
      if (isOn) {
        expected.addAll(happened);
        consume(bucket, random, received);
      }
    }
    consumers(bucket, "fast", "slow");
    assertThat(feed().orElseThrow().last())
        .describedAs("seed %s", seed)
        .isEqualTo(expected.size())
        .isPositive();
    for (var changes : received.values()) {
      for (var change : changes) {
        assertThat(new Expected(change.kind(), change.key().value()))
            .describedAs("seed %s, change %s", seed, change.sequence())
            .isEqualTo(expected.get((int) change.sequence() - 1));
      }
    }
  }

  @Test
  void a_new_consumer_begins_after_the_changes_that_precede_it_in_the_same_entry() {
    var bucket = bucket(Versioning.OFF);
    consumers(bucket, "old");

    index.submitAll(
        List.<Command<Reply>>of(
            widen(put(bucket, "key", 1)),
            widen(new Command.SetNotifications(bucket, "configuration", Set.of("old", "new")))));

    assertThat(feed().orElseThrow().positions()).isEqualTo(Map.of("old", 0L, "new", 1L));
  }

  @SuppressWarnings("unchecked") // Commands with different replies share an entry.
  private static Command<Reply> widen(Command<?> command) {
    return (Command<Reply>) command;
  }

  /** Lets consumers read changes; some crash before they save what they have received. */
  private void consume(BucketId bucket, Random random, Map<String, List<Change>> received) {
    for (var position : feed().orElseThrow().positions().entrySet()) {
      if (random.nextInt(position.getKey().equals("fast") ? 3 : 40) == 0) {
        var next = index.query(new Query.ListChanges(0, bucket, position.getValue(), 20));
        long before = position.getValue();
        for (var change : next) {
          assertThat(change.sequence()).describedAs("no gap").isEqualTo(++before);
        }
        received.computeIfAbsent(position.getKey(), _ -> new ArrayList<>()).addAll(next);
        if (random.nextInt(4) > 0) {
          index.submit(new Command.SaveReceived(0, bucket, Map.of(position.getKey(), before)));
        }
      }
    }
  }

  /** Sends a random command, and returns the changes that its reply reports. */
  private List<Expected> change(BucketId bucket, Random random) {
    var key = "k" + random.nextInt(5);
    var name = new ObjectKey(key);
    return switch (random.nextInt(7)) {
      case 0, 1 -> {
        var precondition = random.nextBoolean() ? Precondition.NONE : new Precondition.Absent();
        var put = put(bucket, key, 3);
        var reply = index.submit(new Command.PutObject(bucket, name, put.object(), precondition));
        yield reply instanceof Reply.PutObject.Stored
            ? List.of(new Expected(Kind.PUT, key))
            : List.of();
      }
      case 2 ->
          switch (index.submit(new Command.DeleteObject(bucket, name, Precondition.NONE))) {
            case Reply.DeleteObject.Deleted _ -> List.of(new Expected(Kind.DELETE, key));
            case Reply.DeleteObject.MarkerAdded _ ->
                List.of(new Expected(Kind.ADD_DELETE_MARKER, key));
            default -> List.of();
          };
      case 3 -> {
        var delete =
            new Command.DeleteObject(
                bucket,
                name,
                new VersionSelector.Exactly(VersionId.NULL),
                Precondition.NONE,
                false);
        yield index.submit(delete) instanceof Reply.DeleteObject.Deleted
            ? List.of(new Expected(Kind.DELETE, key))
            : List.of();
      }
      case 4 -> {
        var tags = random.nextBoolean() ? List.of(new Tag("a", "b")) : List.<Tag>of();
        var set = new Command.SetTags(bucket, name, VersionSelector.CURRENT, tags);
        yield index.submit(set) instanceof Reply.ChangeVersion.Changed
            ? List.of(new Expected(tags.isEmpty() ? Kind.DELETE_TAGS : Kind.PUT_TAGS, key))
            : List.of();
      }
      case 5 -> {
        var set =
            new Command.SetGrants(
                bucket, name, VersionSelector.CURRENT, List.<Grant>of(), Precondition.NONE);
        yield index.submit(set) instanceof Reply.ChangeVersion.Changed
            ? List.of(new Expected(Kind.PUT_ACL, key))
            : List.of();
      }
      default -> {
        var target = "k" + random.nextInt(5);
        var rename =
            new Command.RenameObject(
                bucket, new ObjectKey(target), name, Precondition.NONE, Precondition.NONE);
        boolean isVersioned =
            index.query(new Query.FindBucket(new BucketName("bucket"))).orElseThrow().versioning()
                != Versioning.OFF;
        if (!(index.submit(rename) instanceof Reply.RenameObject.Renamed) || target.equals(key)) {
          yield List.of();
        }
        yield isVersioned
            ? List.of(new Expected(Kind.COPY, target), new Expected(Kind.ADD_DELETE_MARKER, key))
            : List.of(new Expected(Kind.DELETE, key), new Expected(Kind.COPY, target));
      }
    };
  }

  @Test
  void a_client_that_watches_again_after_a_day_finds_a_gap() {
    var bucket = bucket(Versioning.OFF);
    index.submit(new Command.WatchChanges(bucket));
    index.submit(put(bucket, "seen", 1));
    long position = feed().orElseThrow().last();
    pass(bucket, Duration.ofDays(2));
    index.submit(put(bucket, "unseen", 1));

    index.submit(new Command.WatchChanges(bucket));

    assertThat(feed().orElseThrow().removed()).isGreaterThan(position);
  }

  @Test
  void a_resync_that_was_requested_is_not_cancelled_by_changes_that_were_being_sent() {
    var bucket = bucket(Versioning.ENABLED);
    var names = Set.of(ChangeFeed.REPLICATION + "other");
    var received = Map.of(names.iterator().next(), 1L);
    index.submit(new Command.SetReplication(bucket, "rules", names, Set.of()));
    index.submit(put(bucket, "key", 1));
    index.submit(new Command.SetReplication(bucket, "rules", names, names));

    index.submit(new Command.SaveReceived(0, bucket, received));
    assertThat(feed().orElseThrow().positions()).containsValue(ChangeFeed.NOTHING);

    index.submit(new Command.SaveReceived(0, bucket, received, true));
    assertThat(feed().orElseThrow().positions()).isEqualTo(received);
  }

  @Test
  void the_changes_of_a_deleted_bucket_wait_for_a_week() {
    var bucket = bucket(Versioning.OFF);
    consumers(bucket, "gone");
    index.submit(put(bucket, "key", 1));
    index.submit(new Command.DeleteObject(bucket, new ObjectKey("key"), Precondition.NONE));
    index.submit(new Command.DeleteBucket(bucket));

    pass(bucket, Duration.ofDays(6));
    assertThat(changes(bucket, 0)).hasSize(2);

    pass(bucket, Duration.ofDays(2));
    assertThat(feed()).isEmpty();
  }

  @Test
  void a_change_names_the_object_and_the_request() {
    var bucket = bucket(Versioning.ENABLED);
    consumers(bucket, "one");
    var put = put(bucket, "key", 7);
    var requested = new Command.Requested(Optional.of(REQUESTER), Optional.empty(), put);
    var reply = (Reply.PutObject.Stored) index.submit(requested);
    assertThat(changes(bucket, 0))
        .containsExactly(
            new Change(
                1,
                Kind.POST,
                new ObjectKey("key"),
                reply.version().orElseThrow(),
                Optional.of(new ETag("e7")),
                7,
                reply.lastModified(),
                Optional.of(REQUESTER),
                Optional.empty()));
  }

  /** Adds an object in the storage class GLACIER. */
  private void archive(BucketId bucket, String key) {
    var stored = (Reply.PutObject.Stored) index.submit(put(bucket, key, 1));
    var epoch = index.query(new Query.FindBucket(new BucketName("bucket"))).orElseThrow().epoch();
    var target =
        new Command.LifecycleTarget.Current(
            VersionId.NULL, stored.lastModified(), new ETag("e1"), List.of());
    var moved =
        new Command.Transition(
            bucket,
            new ObjectKey(key),
            epoch,
            target,
            "STANDARD",
            "GLACIER",
            new Command.NewLocation.Unchanged());
    assertThat(index.submit(moved)).isInstanceOf(Reply.Transition.Done.class);
  }

  private Reply restore(BucketId bucket, String key, int days) {
    return index.submit(
        new Command.RestoreObject(
            bucket,
            new ObjectKey(key),
            VersionSelector.CURRENT,
            "GLACIER",
            Duration.ofHours(3),
            days,
            Duration.ofDays(1)));
  }

  /** Lets time pass, and does what the store does in each round. */
  private void pass(BucketId bucket, Duration time) {
    now.addAndGet(time.toMillis());
    index.submit(new Command.SaveReceived(0, bucket, Map.of()));
  }

  @Test
  void a_transition_and_the_stages_of_a_restore_are_changes() {
    var bucket = bucket(Versioning.OFF);
    consumers(bucket, "one");
    archive(bucket, "key");
    assertThat(restore(bucket, "key", 1)).isInstanceOf(Reply.RestoreObject.Started.class);
    var kinds = new ArrayList<>(List.of(Kind.PUT, Kind.TRANSITION, Kind.RESTORE));
    pass(bucket, Duration.ofHours(2));
    assertThat(changes(bucket, 0)).extracting(Change::kind).containsExactlyElementsOf(kinds);
    assertThat(feed().orElseThrow().due()).isPresent();
    pass(bucket, Duration.ofHours(2));
    kinds.add(Kind.FINISH_RESTORE);
    assertThat(changes(bucket, 0)).extracting(Change::kind).containsExactlyElementsOf(kinds);
    // The end that was planned first does not come.
    assertThat(restore(bucket, "key", 5)).isInstanceOf(Reply.RestoreObject.Extended.class);
    pass(bucket, Duration.ofDays(3));
    assertThat(changes(bucket, 0)).extracting(Change::kind).containsExactlyElementsOf(kinds);
    pass(bucket, Duration.ofDays(4));
    pass(bucket, Duration.ofDays(4));
    kinds.add(Kind.END_RESTORE);
    assertThat(changes(bucket, 0)).extracting(Change::kind).containsExactlyElementsOf(kinds);
    assertThat(feed().orElseThrow().due()).isEmpty();
    assertThat(changes(bucket, 0).getLast().detail())
        .containsInstanceOf(Change.Detail.Restored.class);
  }

  @Test
  void the_restore_of_a_replaced_object_is_not_finished() {
    var bucket = bucket(Versioning.OFF);
    consumers(bucket, "one");
    archive(bucket, "key");
    restore(bucket, "key", 1);
    index.submit(put(bucket, "key", 2));
    pass(bucket, Duration.ofDays(9));
    assertThat(changes(bucket, 0).getLast().kind()).isEqualTo(Kind.PUT);
    assertThat(feed().orElseThrow().due()).isEmpty();
  }

  @Test
  void an_annotation_and_a_failed_replication_are_changes_with_details() {
    var bucket = bucket(Versioning.ENABLED);
    consumers(bucket, "one");
    index.submit(put(bucket, "key", 1));
    var key = new ObjectKey("key");
    var annotation =
        new Command.PutAnnotation(
            bucket,
            key,
            VersionSelector.CURRENT,
            "note",
            new ETag("e3"),
            3,
            List.of(),
            new Content.Inline(new byte[3]),
            Precondition.NONE);
    assertThat(index.submit(annotation)).isInstanceOf(Reply.ChangeVersion.Changed.class);
    var failure = new Change.Detail.NotReplicated("rule", "target", Instant.EPOCH, "archived");
    var failed = new ReplicationMark("target", ReplicationMark.State.FAILED, "archived");
    var completed = new ReplicationMark("target", ReplicationMark.State.COMPLETED, "");
    var current = VersionSelector.CURRENT;
    index.submit(new Command.ReportReplication(bucket, key, current, failed, Optional.of(failure)));
    assertThat(index.query(new Query.HeadObject(bucket, key)).hit().orElseThrow().headers())
        .contains(failed.header());
    index.submit(new Command.ReportReplication(bucket, key, current, completed, Optional.empty()));
    assertThat(index.query(new Query.HeadObject(bucket, key)).hit().orElseThrow().headers())
        .contains(completed.header())
        .doesNotContain(failed.header());
    assertThat(changes(bucket, 1))
        .extracting(Change::kind, change -> change.detail().orElseThrow())
        .containsExactly(
            tuple(
                Kind.PUT_ANNOTATION,
                new Change.Detail.Annotation("note", 3, Optional.of(new ETag("e3")))),
            tuple(Kind.FAIL_REPLICATION, failure));
  }

  @Test
  void a_change_that_a_quota_refuses_is_not_in_the_feed() {
    var bucket = bucket(Versioning.OFF);
    consumers(bucket, "one");
    index.submit(new Command.SetQuota(bucket, new Quota(Optional.of(10L), Optional.empty())));
    assertThat(index.submit(put(bucket, "small", 5))).isInstanceOf(Reply.PutObject.Stored.class);
    assertThat(index.submit(put(bucket, "large", 6))).isInstanceOf(Reply.QuotaExceeded.class);
    assertThat(changes(bucket, 0)).extracting(change -> change.key().value()).containsOnly("small");
  }

  @Test
  void received_changes_are_removed_and_those_of_a_deleted_bucket_stay_until_then() {
    var bucket = bucket(Versioning.OFF);
    consumers(bucket, "one", "two");
    index.submit(put(bucket, "key", 1));
    index.submit(new Command.DeleteObject(bucket, new ObjectKey("key"), Precondition.NONE));
    index.submit(new Command.SaveReceived(0, bucket, Map.of("one", 2L, "two", 1L, "unknown", 0L)));
    assertThat(changes(bucket, 0)).extracting(Change::sequence).containsExactly(2L);
    assertThat(index.submit(new Command.DeleteBucket(bucket)))
        .isInstanceOf(Reply.DeleteBucket.Deleted.class);
    assertThat(feed().orElseThrow().positions()).containsEntry("two", 1L);
    assertThat(changes(bucket, 0)).extracting(Change::kind).containsExactly(Kind.DELETE);
    index.submit(new Command.SaveReceived(0, bucket, Map.of("two", 2L)));
    assertThat(changes(bucket, 0)).isEmpty();
    assertThat(feed()).isEmpty();
  }

  @Test
  void changes_are_kept_for_a_day_while_clients_watch_a_bucket() {
    var bucket = bucket(Versioning.OFF);
    index.submit(put(bucket, "before", 1));
    index.submit(new Command.WatchChanges(bucket));
    index.submit(put(bucket, "first", 1));
    now.addAndGet(Duration.ofHours(20).toMillis());
    index.submit(new Command.WatchChanges(bucket));
    index.submit(put(bucket, "second", 1));
    now.addAndGet(Duration.ofHours(5).toMillis());
    index.submit(new Command.SaveReceived(0, bucket, Map.of()));
    assertThat(changes(bucket, 0))
        .extracting(change -> change.key().value())
        .containsOnly("second");
    now.addAndGet(Duration.ofHours(20).toMillis());
    index.submit(new Command.SaveReceived(0, bucket, Map.of()));
    index.submit(put(bucket, "after", 1));
    assertThat(changes(bucket, 0)).isEmpty();
    assertThat(index.query(new Query.FindBucket(new BucketName("bucket"))).orElseThrow())
        .matches(found -> !found.hasConsumers());
  }

  @Test
  void a_change_with_a_future_date_is_kept_for_a_day_after_the_correction_of_the_clock() {
    var bucket = bucket(Versioning.OFF);
    index.submit(new Command.WatchChanges(bucket));
    long correct = now.getAndAdd(Duration.ofDays(1_000).toMillis());
    index.submit(put(bucket, "misdated", 1));
    now.set(correct);
    index.submit(put(bucket, "later", 1));
    pass(bucket, Duration.ofHours(20));
    index.submit(new Command.WatchChanges(bucket));
    assertThat(changes(bucket, 0)).hasSize(2);

    pass(bucket, Duration.ofHours(5));
    assertThat(changes(bucket, 0)).isEmpty();
  }

  @Test
  void changes_of_one_entry_share_rows_and_are_read_and_removed_from_any_position() {
    var rows = new MemoryRows();
    var small = new MemoryIndex(() -> Instant.ofEpochMilli(now.addAndGet(1000)), rows);
    var create = new Command.CreateBucket(new BucketName("bucket"), OWNER, "us-east-1");
    var bucket = ((Reply.CreateBucket.Created) small.submit(create)).bucket().id();
    small.submit(new Command.SetNotifications(bucket, "configuration", Set.of("one")));
    small.submitAll(
        LongStream.rangeClosed(1, 120).mapToObj(n -> put(bucket, "key" + n, 1)).toList());
    var first = RowKeys.change(bucket, 0);
    var end = RowKeys.change(bucket, Long.MAX_VALUE);
    assertThat(rows.first(999, Family.CHANGES, first, end)).hasSize(3);

    for (long received = 0; received < 120; received += 7) {
      small.submit(new Command.SaveReceived(0, bucket, Map.of("one", received)));
      assertThat(small.query(new Query.ListChanges(0, bucket, 0, 9)))
          .map(change -> change.sequence() + " " + change.key())
          .isEqualTo(
              LongStream.rangeClosed(received + 1, 120)
                  .limit(9)
                  .mapToObj(n -> n + " key" + n)
                  .toList());
    }
    small.submit(new Command.SaveReceived(0, bucket, Map.of("one", 120L)));
    assertThat(rows.first(999, Family.CHANGES, first, end)).isEmpty();
  }

  @Test
  void a_long_feed_that_begins_again_is_empty_at_once_and_loses_its_rows_in_several_entries() {
    var rows = new MemoryRows();
    var small = new MemoryIndex(() -> Instant.ofEpochMilli(now.addAndGet(1000)), rows);
    var create = new Command.CreateBucket(new BucketName("bucket"), OWNER, "us-east-1");
    var bucket = ((Reply.CreateBucket.Created) small.submit(create)).bucket().id();
    var start = new Command.SetNotifications(bucket, "configuration", Set.of("one"));
    small.submit(start);
    small.submit(put(bucket, "old", 1));
    int count = 3 * ChangeRows.MAX_REMOVED;
    var draft = new Draft(rows);
    var old = small.query(new Query.ListChanges(0, bucket, 0, 1)).getFirst();
    ChangeRows.append(draft, bucket, Collections.nCopies(count - 1, old));
    rows.write(draft);
    var first = RowKeys.change(bucket, 0);
    var end = RowKeys.change(bucket, count + 1);
    int rowCount = rows.first(count, Family.CHANGES, first, end).size();
    small.submit(new Command.SetNotifications(bucket, "", Set.of()));

    small.submit(start);
    small.submit(put(bucket, "new", 1));

    assertThat(rows.first(count, Family.CHANGES, first, end)).hasSizeGreaterThan(rowCount / 2);
    for (int round = 0; round < 2; round++) {
      var feed = small.query(new Query.FindFeeds(bucket)).getFirst();
      assertThat(feed.removed()).isEqualTo(count + 1);
      assertThat(feed.due()).contains(Instant.EPOCH);
      small.submit(new Command.SaveReceived(0, bucket, Map.of()));
      assertThat(small.query(new Query.ListChanges(0, bucket, 0, 10)))
          .extracting(Change::sequence)
          .containsExactly(count + 2L);
    }
    assertThat(rows.first(count, Family.CHANGES, first, end)).isEmpty();
    assertThat(small.query(new Query.FindFeeds(bucket)).getFirst().due()).isEmpty();
  }

  @Test
  void a_consumer_that_falls_too_far_behind_sees_a_gap_in_the_numbers() {
    var rows = new MemoryRows();
    var small = new MemoryIndex(() -> Instant.ofEpochMilli(now.addAndGet(1000)), rows);
    var create = new Command.CreateBucket(new BucketName("bucket"), OWNER, "us-east-1");
    var bucket = ((Reply.CreateBucket.Created) small.submit(create)).bucket().id();
    small.submit(new Command.SetNotifications(bucket, "configuration", Set.of("one")));
    small.submit(put(bucket, "first", 1));
    // As if as many changes had followed as a feed keeps.
    var draft = new Draft(rows);
    var key = RowKeys.feed(bucket);
    draft.put(Family.CHANGES, key, NumbersRow.encode(key, ChangeRows.MAX_CHANGES, 0, 0));
    rows.write(draft);
    small.submit(put(bucket, "last", 1));
    var feed = small.query(new Query.ListFeeds(Optional.empty(), 10)).getFirst();
    assertThat(feed.positions()).containsEntry("one", 0L);
    assertThat(feed.removed()).isEqualTo(1);
    assertThat(small.query(new Query.ListChanges(0, bucket, 0, 10)))
        .extracting(Change::sequence)
        .containsExactly(ChangeRows.MAX_CHANGES + 1L);
  }

  @Test
  void each_change_has_the_kind_that_rules_of_notifications_select() {
    var store = TestPartition.withBucket();
    var bucket = TestPartition.BUCKET;
    store.submit(new Command.SetVersioning(bucket, Versioning.ENABLED));
    store.submit(new Command.SetLockSettings(bucket, new LockSettings(Optional.empty())));
    store.submit(new Command.SetNotifications(bucket, "configuration", Set.of("one")));
    var key = new ObjectKey("key");
    var current = VersionSelector.CURRENT;
    var none = Precondition.NONE;
    store.putInParts("key", List.of(store.newStripe()));
    store.annotate("key");
    store.submit(new Command.DeleteAnnotation(bucket, key, current, "note", false, none));
    store.submit(new Command.SetLegalHold(bucket, key, current, false));
    var retention = new Retention(Retention.Mode.GOVERNANCE, store.now.plusSeconds(60));
    store.submit(new Command.SetRetention(bucket, key, current, Optional.of(retention), false));
    var seen = store.head("key");
    var target =
        new Command.LifecycleTarget.Current(
            seen.version(), seen.lastModified(), seen.etag(), List.of());
    long epoch = store.bucket(bucket).epoch();
    var marker =
        (Reply.Expire.MarkerAdded) store.submit(new Command.Expire(bucket, key, epoch, target));
    var version = new VersionSelector.Exactly(seen.version());
    store.submit(new Command.DeleteObject(bucket, key, version, none, true));
    var expired = new Command.LifecycleTarget.ExpiredDeleteMarker(marker.version());
    store.submit(new Command.Expire(bucket, key, epoch, expired));
    var plain = ((Reply.PutObject.Stored) store.submit(store.putting(bucket, "key"))).version();
    store.submit(
        new Command.DeleteObject(
            bucket, key, new VersionSelector.Exactly(plain.orElseThrow()), none, false));

    var changes = store.query(new Query.ListChanges(0, bucket, 0, 99));
    assertThat(changes)
        .map(Change::kind)
        .containsExactly(
            Kind.COMPLETE_UPLOAD,
            Kind.PUT_ANNOTATION,
            Kind.DELETE_ANNOTATION,
            Kind.PUT_LEGAL_HOLD,
            Kind.PUT_RETENTION,
            Kind.EXPIRE_BY_DELETE_MARKER,
            Kind.DELETE,
            Kind.EXPIRE,
            Kind.PUT,
            Kind.DELETE);
    assertThat(changes)
        .filteredOn(change -> change.kind() == Kind.DELETE)
        .as("another site bypasses a retention only if the client has done so")
        .map(Change::detail)
        .containsExactly(
            Optional.of(new Change.Detail.Retained(Optional.empty(), true)), Optional.empty());
  }

  @Test
  void a_watching_client_does_not_let_changes_go_that_a_consumer_has_not_received() {
    var bucket = bucket(Versioning.OFF);
    consumers(bucket, "slow");
    List.of("a", "b", "c").forEach(key -> index.submit(put(bucket, key, 1)));
    now.addAndGet(Duration.ofDays(2).toMillis());
    index.submit(new Command.WatchChanges(bucket));

    index.submit(new Command.SaveReceived(0, bucket, Map.of("slow", 1L)));

    assertThat(changes(bucket, 0)).extracting(Change::sequence).containsExactly(2L, 3L);
    assertThat(feed().orElseThrow().watched()).isPresent();
  }
}
