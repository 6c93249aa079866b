package ninebark.lifecycle.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.erasure.Scheme;
import ninebark.lifecycle.rules.LifecyclePreview.Horizon;
import ninebark.lifecycle.rules.LifecyclePreview.Tally;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Change;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ETag;
import ninebark.metadata.Index;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.LifecycleProgress;
import ninebark.metadata.LifecycleProgress.Stage;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.ReplicationMark;
import ninebark.metadata.Reply;
import ninebark.metadata.StoreTime;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.lifecycle.ClassOrder;
import ninebark.metadata.lifecycle.DueAction;
import ninebark.metadata.lifecycle.ExecutedAction;
import ninebark.metadata.lifecycle.LifecycleEvaluator;
import ninebark.metadata.lifecycle.LifecycleRule;
import ninebark.metadata.lifecycle.LifecycleRule.Expiration;
import ninebark.metadata.lifecycle.LifecycleRule.Filter;
import ninebark.metadata.lifecycle.LifecycleRule.When;
import ninebark.metadata.lifecycle.LifecycleRules;
import ninebark.metadata.lifecycle.LifecycleRules.SmallObjects;
import ninebark.metadata.lifecycle.RemoteClasses;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.fixture.MemoryStripes;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Test;

class LifecycleWorkerTest {
  private static final DocumentName DOCUMENT = DocumentName.of("lifecycle");
  private static final Duration DAY = Duration.ofDays(1);
  private static final LifecycleConfig CONFIG =
      new LifecycleConfig(
          DAY, 1_000_000, Long.MAX_VALUE, 10, new LifecycleConfig.Internal(10, 2, 2));

  private Instant now = Instant.parse("2026-01-01T12:00:00Z");
  private final MemoryIndex index = new MemoryIndex(() -> now);
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final Map<String, LifecycleEvaluator> books = new HashMap<>();

  private final RuleSource source =
      new RuleSource() {
        @Override
        public DocumentName document() {
          return DOCUMENT;
        }

        @Override
        public Optional<LifecycleEvaluator> rules(Bucket bucket, boolean tiered)
            throws IOException {
          var text = index.query(new Query.ReadDocument(bucket.id(), DOCUMENT));
          if (text.isPresent() && text.get().equals("unreadable")) {
            throw new IOException("no rules are called " + text.get());
          }
          return text.map(books::get);
        }
      };

  private Bucket bucket(String name) {
    return index.query(new Query.FindBucket(new BucketName(name))).orElseThrow();
  }

  private void create(String name, int objects) {
    index.submit(new Command.CreateBucket(new BucketName(name), new AccountId("a"), "us-east-1"));
    for (int i = 0; i < objects; i++) {
      put(name, "%03d".formatted(i));
    }
  }

  private void put(String bucket, String key) {
    index.submit(
        new Command.PutObject(
            bucket(bucket).id(),
            new ObjectKey(key),
            new NewObject(
                new ETag("e"),
                7,
                "STANDARD",
                new AccountId("a"),
                List.of(),
                List.of(),
                new Content.Inline(new byte[7])),
            Precondition.NONE));
  }

  private void rules(String bucket, String text) {
    index.submit(new Command.PutDocument(bucket(bucket).id(), DOCUMENT, text));
  }

  private static LifecycleRule rule(String id, String prefix, int days) {
    return new LifecycleRule(
        Optional.of(id),
        true,
        new Filter(prefix, Filter.ALL.tags(), Filter.ALL.largerThan(), Filter.ALL.smallerThan()),
        Optional.of(new Expiration.Objects(new When.AfterDays(days))),
        List.of(),
        Optional.empty(),
        List.of(),
        OptionalInt.empty());
  }

  private static LifecycleEvaluator book(LifecycleRule... rules) {
    return new LifecycleEvaluator(
        new LifecycleRules(List.of(rules), SmallObjects.ALL_STORAGE_CLASSES_128K));
  }

  private LifecycleWorker worker(Index through) {
    var stripes = new MemoryStripes(700);
    var nowhere =
        new TransitionWorker(
            through,
            stripes,
            () -> Map.of(),
            RemoteClasses.NONE,
            stripes::map,
            () -> 1,
            () -> false,
            CONFIG);
    return new LifecycleWorker(through, source, nowhere, () -> now, CONFIG, meters);
  }

  private long objects(String bucket) {
    return index.query(new Query.CountObjects(bucket(bucket).id())).objects();
  }

  private Stage stage(String bucket) {
    return index.query(new Query.FindLifecycleProgress(bucket(bucket).id())).orElseThrow().stage();
  }

  private double examined() {
    return meters.get("ninebark.lifecycle.examined").counter().count();
  }

  private double overdue() {
    return meters.get("ninebark.lifecycle.overdue.seconds").gauge().value();
  }

  private static void takeTurns(LifecycleWorker worker) throws IOException {
    while (worker.runOnce()) {
      // Runs turns until every pass is complete.
    }
  }

  @Test
  void the_listener_gets_each_action_that_has_taken_effect() throws IOException {
    create("bucket", 2);
    books.put("r", book(rule("r", "001", 2)));
    rules("bucket", "r");
    var worker = worker(index);
    var executed = new ArrayList<ExecutedAction>();
    worker.onAction(executed::add);
    now = now.plus(Duration.ofDays(4));

    takeTurns(worker);

    assertThat(executed)
        .containsExactly(
            new ExecutedAction(
                bucket("bucket"),
                new ObjectKey("001"),
                new DueAction.Action.ExpireCurrent(),
                Optional.of(VersionId.NULL),
                Optional.empty(),
                7,
                now));
  }

  @Test
  void short_lifecycle_days_are_polled_more_often() {
    assertThat(LifecycleConfig.DEFAULT.interval()).isEqualTo(Duration.ofMinutes(1));
    var plain = LifecycleConfig.DEFAULT;
    var taught =
        new LifecycleConfig(
            Duration.ofSeconds(5),
            plain.actionsPerSecond(),
            plain.transitionBytesPerSecond(),
            plain.busySharePercent(),
            plain.internal());
    assertThat(taught.interval()).isLessThan(Duration.ofSeconds(1));
  }

  @Test
  void a_bucket_is_examined_once_a_day_and_after_each_change_of_its_settings() throws IOException {
    create("bucket", 30);
    books.put("r", book(rule("r", "", 2)));
    rules("bucket", "r");
    var worker = worker(index);
    takeTurns(worker);
    assertThat(examined()).isEqualTo(30);
    takeTurns(worker);
    takeTurns(worker(index));
    assertThat(examined()).as("today's pass is complete").isEqualTo(30);
    now = now.plus(DAY);
    takeTurns(worker);
    assertThat(examined()).isEqualTo(60);
    rules("bucket", "r");
    takeTurns(worker);
    assertThat(examined()).isEqualTo(90);
    assertThat(objects("bucket")).isEqualTo(30);
    now = now.plus(DAY.multipliedBy(2));
    takeTurns(worker);
    assertThat(objects("bucket")).isZero();
    assertThat(
            meters
                .get("ninebark.lifecycle.actions")
                .tag("action", "expire-current")
                .counter()
                .count())
        .isEqualTo(30);
  }

  @Test
  void only_the_prefixes_of_rules_are_examined() throws IOException {
    create("bucket", 300);
    create("without", 300);
    books.put("r", book(rule("tens", "01", 1), rule("late", "29", 9)));
    rules("bucket", "r");
    takeTurns(worker(index));
    assertThat(examined()).isEqualTo(20);
  }

  @Test
  void buckets_take_turns() throws IOException {
    create("large", 200);
    create("small", 5);
    books.put("r", book(rule("r", "", 1)));
    rules("large", "r");
    rules("small", "r");
    now = now.plus(DAY.multipliedBy(3));
    var worker = worker(index);
    assertThat(worker.runOnce()).isTrue();
    assertThat(worker.runOnce()).isTrue();
    assertThat(objects("small")).isZero();
    assertThat(objects("large")).isEqualTo(161);
    assertThat(stage("large")).isEqualTo(new Stage.Versions(Optional.of(new ObjectKey("038"))));
  }

  /** An index that refuses commands for a while. */
  private final class Failing implements Index {
    int failures;

    @Override
    public <R extends Reply> R submit(Command<R> command) {
      return index.submit(command);
    }

    @Override
    public <R extends Reply> List<R> submitAll(List<? extends Command<R>> commands)
        throws IOException {
      if (!commands.isEmpty() && failures > 0) {
        failures--;
        throw new IOException("the index is away");
      }
      return index.submitAll(commands);
    }

    @Override
    public <R> R query(Query<R> query) {
      return index.query(query);
    }
  }

  @Test
  void actions_that_failed_are_executed_in_the_next_turn() throws IOException {
    create("bucket", 40);
    books.put("r", book(rule("r", "", 1)));
    rules("bucket", "r");
    now = now.plus(DAY.multipliedBy(3));
    var failing = new Failing();
    var worker = worker(failing);
    assertThat(worker.runOnce()).isTrue();
    failing.failures = 1;
    assertThat(worker.runOnce()).as("waits before the next attempt").isFalse();
    assertThat(objects("bucket")).isEqualTo(21);
    takeTurns(worker);
    assertThat(objects("bucket")).isZero();
    assertThat(meters.get("ninebark.lifecycle.failures").counter().count()).isEqualTo(1);
  }

  @Test
  void unreadable_rules_of_one_bucket_do_not_stop_other_buckets() throws IOException {
    create("bad", 5);
    create("good", 5);
    books.put("r", book(rule("r", "", 1)));
    rules("bad", "unreadable");
    rules("good", "r");
    now = now.plus(DAY.multipliedBy(3));
    takeTurns(worker(index));
    assertThat(objects("good")).isZero();
    assertThat(objects("bad")).isEqualTo(5);
    assertThat(meters.get("ninebark.lifecycle.failures").counter().count()).isPositive();
  }

  @Test
  void overdue_time_is_the_age_of_the_oldest_possibly_due_action() throws IOException {
    create("bucket", 100);
    books.put("r", book(rule("r", "", 1)));
    rules("bucket", "r");
    var worker = worker(index);
    takeTurns(worker);
    assertThat(overdue()).isZero();
    // The process was down for days: actions may be due since the first midnight after the last
    // pass.
    now = Instant.parse("2026-01-04T00:00:10Z");
    assertThat(worker.runOnce()).isTrue();
    assertThat(overdue()).isEqualTo(2 * 86_400 + 10);
    assertThat(worker.status().overdue()).isEqualTo(Duration.ofDays(2).plusSeconds(10));
    takeTurns(worker);
    assertThat(overdue()).isZero();
    assertThat(worker.status().buckets())
        .singleElement()
        .satisfies(status ->
            assertThat(status.latestProgress().orElseThrow().stage())
                .isInstanceOf(Stage.Finished.class));
  }

  @Test
  void all_versions_of_a_key_are_returned_together_over_many_pages() throws IOException {
    create("bucket", 3);
    index.submit(new Command.SetVersioning(bucket("bucket").id(), Versioning.ENABLED));
    for (int i = 0; i < 25; i++) {
      put("bucket", "001");
    }
    var sweep =
        new BucketWalk.Versions(index, bucket("bucket").id(), List.of(""), Optional.empty(), 10);
    var returned = new ArrayList<Integer>();
    for (var page = sweep.next(); !page.isEmpty(); page = sweep.next()) {
      Set<ObjectKey> keys = new HashSet<>();
      page.forEach(version -> keys.add(version.key()));
      returned.add(page.size());
      assertThat(sweep.lastKey()).contains(page.getLast().key());
    }
    assertThat(returned).containsExactly(1, 27);
  }

  @Test
  void a_preview_forecasts_actions_and_changes_nothing() throws IOException {
    create("bucket", 30);
    index.submit(
        new Command.CreateBucket(new BucketName("other"), new AccountId("a"), "us-east-1"));
    var rules =
        book(
            rule("now", "000", 1),
            rule("days", "01", 6),
            rule("month", "02", 30),
            rule("idle", "9", 1));
    now = now.plus(DAY.multipliedBy(2));
    var forecast =
        LifecyclePreview.of(index, bucket("bucket"), rules, ClassOrder.NONE, CONFIG, now);
    assertThat(forecast.lines())
        .extracting(LifecyclePreview.Line::rule, LifecyclePreview.Line::byHorizon)
        .containsExactly(
            tuple("now", Map.of(Horizon.NOW, new Tally(1, 7))),
            tuple("days", Map.of(Horizon.WITHIN_A_WEEK, new Tally(10, 70))),
            tuple("month", Map.of(Horizon.WITHIN_A_MONTH, new Tally(10, 70))));
    assertThat(forecast.lines().getFirst().first())
        .isEqualTo(Instant.parse("2026-01-03T00:00:00Z"));
    assertThat(forecast.idleRules()).containsExactly("idle");
    assertThat(forecast.versionCount()).isEqualTo(21);
    assertThat(forecast.bytes())
        .containsEntry(0, Map.of("STANDARD", 147L))
        .containsEntry(1, Map.of("STANDARD", 140L))
        .containsEntry(30, Map.of());
    assertThat(objects("bucket")).isEqualTo(30);
    assertThat(index.query(new Query.FindLifecycleProgress(bucket("bucket").id()))).isEmpty();
  }

  @Test
  void a_version_expires_only_after_it_was_replicated() throws IOException {
    create("source", 0);
    var id = bucket("source").id();
    index.submit(new Command.SetVersioning(id, Versioning.ENABLED));
    var target = ChangeFeed.REPLICATION + "other";
    index.submit(new Command.SetReplication(id, "rules", Set.of(target), Set.of()));
    for (var key : List.of("completed", "failed", "pending")) {
      put("source", key);
      now = now.plusSeconds(1);
    }
    index.submit(new Command.SaveReceived(0, id, Map.of(target, 2L)));
    reportFailure(id, target, Optional.of(new Change.Detail.NotReplicated("", target, now, "why")));
    books.put("day", book(rule("all", "", 1)));
    rules("source", "day");

    assertThat(keysTwoDaysLater(id)).containsExactly("failed", "pending");
    index.submit(new Command.SetReplication(id, "rules", Set.of(target), Set.of(target)));
    reportFailure(id, target, Optional.empty());
    var former = ChangeFeed.REPLICATION + "former";
    reportFailure(id, former, Optional.of(new Change.Detail.NotReplicated("", former, now, "why")));
    assertThat(keysTwoDaysLater(id)).as("during a resync").containsExactly("failed", "pending");
    long last = index.query(new Query.FindFeeds(id)).getFirst().last();
    index.submit(new Command.SaveReceived(0, id, Map.of(target, last), true));
    assertThat(keysTwoDaysLater(id)).isEmpty();
  }

  private void reportFailure(
      BucketId id, String target, Optional<Change.Detail.NotReplicated> why) {
    var version = VersionSelector.CURRENT;
    var state = why.isPresent() ? ReplicationMark.State.FAILED : ReplicationMark.State.COMPLETED;
    var mark = new ReplicationMark(target, state, "");
    index.submit(new Command.ReportReplication(id, new ObjectKey("failed"), version, mark, why));
  }

  private List<String> keysTwoDaysLater(BucketId id) throws IOException {
    now = now.plus(DAY.multipliedBy(2));
    takeTurns(worker(index));
    return index
        .query(new Query.ListLifecycleCandidates(id, "", Optional.empty(), 10))
        .versions()
        .stream()
        .filter(version -> version.status() instanceof LifecycleCandidate.Status.Current)
        .filter(version -> version.kind() instanceof LifecycleCandidate.Kind.Stored)
        .map(version -> version.key().value())
        .toList();
  }

  @Test
  void a_bucket_whose_work_hangs_does_not_hold_up_the_next_bucket() throws Exception {
    books.put("r", book(rule("r", "", 1)));
    for (var name : List.of("slow", "other")) {
      create(name, 30);
      rules(name, "r");
    }
    now = now.plus(Duration.ofDays(4));
    var gate = new CompletableFuture<Void>();
    try (var worker = worker(index)) {
      worker.onAction(action -> {
        if (action.bucket().name().value().equals("slow")) {
          gate.join();
        }
      });
      worker.start(() -> true);

      Waiting.await(() -> objects("other") == 0);
      assertThat(objects("slow")).isPositive();

      gate.complete(null);
      Waiting.await(() -> objects("slow") == 0);
    }
  }

  @Test
  void transitions_that_do_not_fit_into_a_turn_are_executed_in_the_next_turns() throws IOException {
    create("bucket", 5);
    var rule =
        new LifecycleRule(
            Optional.empty(),
            true,
            new Filter("", Filter.ALL.tags(), OptionalLong.of(1), Filter.ALL.smallerThan()),
            Optional.empty(),
            List.of(new LifecycleRule.Transition(new When.AfterDays(1), "GLACIER")),
            Optional.empty(),
            List.of(),
            OptionalInt.empty());
    var stripes = new MemoryStripes(700);
    var kind = StripeKind.of(Scheme.rs(6, 2));
    var transitions =
        new TransitionWorker(
            index,
            stripes,
            () -> Map.of("STANDARD", kind, "GLACIER", kind),
            RemoteClasses.NONE,
            stripes::map,
            () -> 1,
            () -> false,
            CONFIG);
    now = now.plus(Duration.ofDays(4));
    var bucket = bucket("bucket");
    var start =
        new LifecycleProgress(
            bucket.id(), bucket.epoch(), now, 0, 0, new Stage.Versions(Optional.empty()));
    var count = new AtomicInteger();
    var pass =
        new LifecyclePass(
            index,
            bucket,
            book(rule),
            CONFIG,
            transitions,
            start,
            now,
            _ -> count.incrementAndGet());
    var time = StoreTime.at(now.toEpochMilli());

    var _ = pass.step(time, Deadline.after(Duration.ZERO));
    assertThat(count).hasValueBetween(1, CONFIG.internal().transitionsAtOnce());
    assertThat(stage("bucket")).as("a successor repeats the page").isEqualTo(start.stage());

    var _ = pass.step(time, Deadline.after(DAY));
    assertThat(count).hasValue(5);
    assertThat(
            index.query(new Query.FindLifecycleProgress(bucket.id())).orElseThrow().actionCount())
        .isEqualTo(5);
  }
}
