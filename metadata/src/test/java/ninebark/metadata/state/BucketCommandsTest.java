package ninebark.metadata.state;

import static ninebark.metadata.state.TestPartition.BUCKET;
import static ninebark.metadata.state.TestPartition.LENGTH;
import static ninebark.metadata.state.TestPartition.OWNER;
import static ninebark.metadata.state.TestPartition.key;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import ninebark.metadata.AccessTier;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketName;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.LifecycleProgress;
import ninebark.metadata.LockSettings;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.metadata.Reply;
import ninebark.metadata.SettingTimes;
import ninebark.metadata.Versioning;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RowKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The commands that create, configure and delete buckets. */
class BucketCommandsTest {
  private static final DocumentName POLICY = DocumentName.of("policy");
  private static final LockSettings LOCK = new LockSettings(Optional.empty());
  private static final Set<String> TARGET = Set.of(ChangeFeed.REPLICATION + "site");
  private static final Reply INVALID = new Reply.ChangeBucket.InvalidBucketState();
  private static final Command<?> GET_ORIGIN =
      new Command.PutDocument(BUCKET, DocumentName.ORIGIN, "there");

  private final TestPartition root = TestPartition.withBucket();

  private Optional<String> document(DocumentName name) {
    return root.query(new Query.ReadDocument(BUCKET, name));
  }

  private long epoch() {
    return root.bucket(BUCKET).epoch();
  }

  /** Brings the bucket into a state, by the steps that these words name. */
  private void prepare(String steps) {
    for (var step : steps.split(" ")) {
      switch (step) {
        case "locked" -> root.submit(new Command.SetLockSettings(BUCKET, LOCK));
        case "replicated" -> root.submit(replicate("rules"));
        case "origin" -> root.submit(GET_ORIGIN);
        case "filled" -> root.put("key");
        case "split" -> root.splitAndTrim("m");
        default -> root.submit(new Command.SetVersioning(BUCKET, Versioning.valueOf(step)));
      }
    }
  }

  private static Command<?> replicate(String rules) {
    return new Command.SetReplication(BUCKET, rules, TARGET, Set.of());
  }

  @ParameterizedTest
  @CsvSource({
    "OFF, OFF ENABLED SUSPENDED origin",
    "ENABLED, ENABLED SUSPENDED lock replication",
    "SUSPENDED, ENABLED SUSPENDED",
    "ENABLED locked, ENABLED lock replication",
    "ENABLED replicated, ENABLED lock replication",
    "filled, OFF ENABLED SUSPENDED",
    "split, OFF ENABLED SUSPENDED",
    "origin filled, origin"
  })
  void versioning_locks_replication_and_origins_never_contradict_each_other(
      String state, String allowed) {
    prepare(state);
    var changes = new HashMap<String, Command<?>>();
    for (var versioning : Versioning.values()) {
      changes.put(versioning.name(), new Command.SetVersioning(BUCKET, versioning));
    }
    changes.put("lock", new Command.SetLockSettings(BUCKET, LOCK));
    changes.put("replication", replicate("others"));
    changes.put("origin", GET_ORIGIN);

    changes.forEach((name, change) -> {
      var store = root.snapshot();
      var reply = store.submit(change);
      boolean isAllowed = List.of(allowed.split(" ")).contains(name);
      var after = store.bucket(BUCKET);
      assertThat(reply)
          .as(name)
          .isEqualTo(isAllowed ? new Reply.ChangeBucket.Changed(after) : INVALID);
      assertThat(after.epoch()).as(name).isEqualTo(epoch() + (isAllowed ? 1 : 0));
    });
  }

  @Test
  void a_command_for_a_deleted_bucket_says_so_and_leaves_nothing_behind() {
    root.submit(new Command.PutDocument(BUCKET, POLICY, "text"));
    var progress =
        new LifecycleProgress(
            BUCKET, 1, root.now, 0, 0, new LifecycleProgress.Stage.Finished(root.now));
    root.submit(new Command.SaveLifecycleProgress(progress));
    assertThat(root.query(new Query.FindLifecycleProgress(BUCKET))).contains(progress);
    root.submit(new Command.DeleteBucket(BUCKET));

    for (var change :
        List.<Command<?>>of(
            new Command.SetVersioning(BUCKET, Versioning.ENABLED),
            new Command.SetLockSettings(BUCKET, LOCK),
            new Command.SetQuota(BUCKET, Quota.NONE),
            new Command.PutDocument(BUCKET, POLICY, "text"),
            new Command.DeleteDocument(BUCKET, POLICY),
            new Command.SetNotifications(BUCKET, "rules", Set.of("queue")),
            new Command.WatchChanges(BUCKET),
            replicate("rules"))) {
      assertThat(root.submit(change)).isEqualTo(new Reply.ChangeBucket.NoSuchBucket());
    }
    assertThat(root.submit(new Command.ReplaceDocument(BUCKET, 2, POLICY, Optional.of("text"))))
        .isEqualTo(new Reply.ReplaceDocument.BucketChanged());
    assertThat(root.submit(new Command.FinishMigration(BUCKET, 1)))
        .isEqualTo(new Reply.FinishMigration.NoSuchBucket());
    assertThat(root.submit(new Command.DeleteBucket(BUCKET)))
        .isEqualTo(new Reply.DeleteBucket.NoSuchBucket());
    root.submit(new Command.SaveLifecycleProgress(progress));

    assertThat(root.query(new Query.FindLifecycleProgress(BUCKET))).isEmpty();
    assertThat(root.rows.size(Family.BUCKETS)).isZero();
    assertThat(root.rows.size(Family.CHANGES)).isZero();
  }

  @Test
  void a_bucket_has_its_lock_and_its_documents_from_the_moment_of_its_creation() {
    var documents = Map.of(DocumentName.PUBLIC_ACCESS_BLOCK, "private");
    var name = new BucketName("locked");
    var reply = root.submit(new Command.CreateBucket(name, OWNER, "here", true, documents));

    var bucket = ((Reply.CreateBucket.Created) reply).bucket();
    assertThat(bucket.versioning()).isEqualTo(Versioning.ENABLED);
    assertThat(bucket.lock()).contains(LOCK);
    assertThat(root.query(new Query.ReadDocument(bucket.id(), DocumentName.PUBLIC_ACCESS_BLOCK)))
        .contains("private");
    assertThat(root.query(new Query.ReadLastBucket())).isEqualTo(bucket.id().value());
    assertThat(PartitionState.lastBucket(root.rows)).isEqualTo(bucket.id().value());
  }

  @Test
  void an_account_with_the_most_buckets_gets_another_when_it_deletes_one() {
    // As if the account had all buckets but one.
    var counter = RowKeys.ownerCounter(OWNER);
    var draft = new Draft(root.rows);
    draft.put(
        Family.COUNTERS,
        counter,
        NumbersRow.encode(counter, RootState.MAX_BUCKETS_PER_ACCOUNT - 1));
    root.rows.write(draft);
    var last = root.createBucket("last");
    var create = new Command.CreateBucket(new BucketName("more"), OWNER, "here");

    assertThat(root.submit(create))
        .isEqualTo(new Reply.CreateBucket.TooManyBuckets(RootState.MAX_BUCKETS_PER_ACCOUNT));
    root.submit(new Command.DeleteBucket(last));
    assertThat(root.submit(create)).isInstanceOf(Reply.CreateBucket.Created.class);
  }

  @Test
  void a_bucket_with_the_most_documents_can_still_replace_them() {
    int limit = RootState.MAX_DOCUMENTS_PER_BUCKET;
    var documents = new HashMap<DocumentName, String>();
    IntStream.range(0, limit).forEach(n -> documents.put(new DocumentName("many", "n" + n), ""));
    var create = new Command.CreateBucket(new BucketName("full"), OWNER, "here", false, documents);
    var full = ((Reply.CreateBucket.Created) root.submit(create)).bucket();

    var replace = new Command.ReplaceDocument(full.id(), full.epoch(), POLICY, Optional.of(""));
    assertThat(root.submit(replace)).isEqualTo(new Reply.ReplaceDocument.TooManyDocuments(limit));
    assertThat(root.submit(new Command.PutDocument(full.id(), new DocumentName("many", "n1"), "")))
        .isInstanceOf(Reply.ChangeBucket.Changed.class);
  }

  @Test
  void a_document_is_replaced_only_if_the_bucket_is_as_it_was_read() {
    long read = epoch();
    assertThat(root.submit(new Command.ReplaceDocument(BUCKET, read, POLICY, Optional.of("new"))))
        .isEqualTo(new Reply.ReplaceDocument.Replaced());
    for (var text : List.of(Optional.of("stale"), Optional.<String>empty())) {
      assertThat(root.submit(new Command.ReplaceDocument(BUCKET, read, POLICY, text)))
          .isEqualTo(new Reply.ReplaceDocument.BucketChanged());
    }
    assertThat(document(POLICY)).contains("new");

    assertThat(root.submit(new Command.ReplaceDocument(BUCKET, epoch(), POLICY, Optional.empty())))
        .isEqualTo(new Reply.ReplaceDocument.Replaced());
    assertThat(document(POLICY)).isEmpty();
    assertThat(root.bucket(BUCKET).documents()).isEmpty();
  }

  @Test
  void a_repeated_deletion_or_watch_is_no_change_of_the_settings() {
    root.submit(new Command.WatchChanges(BUCKET));
    var unchanged = new Reply.ChangeBucket.Changed(root.bucket(BUCKET));

    assertThat(root.submit(new Command.WatchChanges(BUCKET))).isEqualTo(unchanged);
    assertThat(root.submit(new Command.DeleteDocument(BUCKET, POLICY))).isEqualTo(unchanged);
  }

  @Test
  void a_closed_bucket_is_deleted_only_if_no_request_has_reopened_it_meanwhile() {
    var close = new Command.PutDocument(BUCKET, DocumentName.CLOSING, "");
    var refused = new Reply.DeleteBucket.NotEmpty();
    assertThat(root.submit(new Command.DeleteClosedBucket(BUCKET, epoch()))).isEqualTo(refused);
    root.submit(close);
    long closed = epoch();
    root.submit(new Command.DeleteDocument(BUCKET, DocumentName.CLOSING));
    root.submit(close);

    assertThat(root.submit(new Command.DeleteClosedBucket(BUCKET, closed))).isEqualTo(refused);
    assertThat(root.submit(new Command.DeleteClosedBucket(BUCKET, epoch())))
        .isEqualTo(new Reply.DeleteBucket.Deleted());
  }

  @Test
  void a_key_that_was_deleted_does_not_come_back_from_the_origin_until_the_migration_ends() {
    root.submit(new Command.PutDocument(BUCKET, DocumentName.MIGRATED, ""));
    root.submit(GET_ORIGIN);
    assertThat(document(DocumentName.MIGRATED)).isEmpty();
    assertThat(root.submit(new Command.DeleteBucket(BUCKET)))
        .isEqualTo(new Reply.DeleteBucket.NotEmpty());
    root.put("here");
    List.of("a", "b", "c").forEach(root::delete);
    var missing = new Query.FindMissingKeys(BUCKET, List.of(key("a"), key("here"), key("there")));
    assertThat(root.query(missing)).containsExactly(key("there"));

    for (boolean hasMore : List.of(true, false)) {
      assertThat(root.submit(new Command.FinishMigration(BUCKET, 2)))
          .isEqualTo(new Reply.FinishMigration.Finished(hasMore));
    }

    assertThat(root.bucket(BUCKET).documents()).containsExactly(DocumentName.MIGRATED);
    assertThat(root.query(missing)).isEmpty();
    assertThat(root.query(new Query.MeasureUse(BUCKET))).isEqualTo(new Query.Count(1, LENGTH));
  }

  @ParameterizedTest
  @CsvSource({"ENABLED, true", "ENABLED, false", "ENABLED filled SUSPENDED, true"})
  void the_end_of_a_migration_removes_no_version_of_a_versioned_bucket(
      String state, boolean isCopying) {
    prepare(state + " filled filled");
    root.delete("key");
    if (isCopying) {
      root.submit(new Command.PutDocument(BUCKET, DocumentName.COPYING, ""));
    }
    var use = root.query(new Query.MeasureUse(BUCKET));

    assertThat(root.submit(new Command.FinishMigration(BUCKET, 1)))
        .isEqualTo(new Reply.FinishMigration.Finished(false));

    assertThat(root.query(new Query.MeasureUse(BUCKET))).isEqualTo(use);
    assertThat(root.bucket(BUCKET).isMigrated()).isEqualTo(isCopying);
  }

  @Test
  void replication_remembers_when_it_began_and_when_its_rules_last_changed() {
    prepare("ENABLED");
    var began = root.now;
    for (var rules : List.of("first", "second", "second")) {
      root.submit(replicate(rules));
      root.now = root.now.plusSeconds(1);
    }

    var times = SettingTimes.parse(document(SettingTimes.DOCUMENT));
    assertThat(times.of(DocumentName.REPLICATION.kind())).isEqualTo(began);
    assertThat(times.of(SettingTimes.REPLICATION_RULES)).isEqualTo(began.plusSeconds(1));
    assertThat(document(DocumentName.REPLICATION)).contains("second");

    root.submit(new Command.SetReplication(BUCKET, "", Set.of(), Set.of()));
    assertThat(root.bucket(BUCKET).isReplicated()).isFalse();
  }

  @Test
  void workers_find_their_buckets_in_pages() {
    var marked = new ArrayList<Bucket>();
    for (int number = 0; number < 6; number++) {
      var id = root.createBucket("bucket-" + number);
      if (number % 2 == 0) {
        var body = new Content.Inline(new byte[1]);
        root.submit(TestPartition.putting(id, "key", AccessTier.STORAGE_CLASS, body));
        root.submit(new Command.PutDocument(id, POLICY, ""));
        marked.add(root.bucket(id));
      }
    }
    var second = Optional.of(marked.get(1).id());

    assertThat(root.query(new Query.ListTieredBuckets(Optional.empty(), 2)))
        .isEqualTo(root.query(new Query.ListBucketsWithDocument(POLICY, Optional.empty(), 2)))
        .isEqualTo(marked.subList(0, 2));
    assertThat(root.query(new Query.ListTieredBuckets(second, 2)))
        .isEqualTo(root.query(new Query.ListBucketsWithDocument(POLICY, second, 2)))
        .containsExactly(marked.getLast());
  }
}
