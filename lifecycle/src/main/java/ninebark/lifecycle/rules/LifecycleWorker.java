package ninebark.lifecycle.rules;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import ninebark.lifecycle.rules.LifecyclePass.Outcome;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketView;
import ninebark.metadata.Command.LifecycleTarget;
import ninebark.metadata.Index;
import ninebark.metadata.LifecycleProgress;
import ninebark.metadata.LifecycleProgress.Stage;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.StoreClock;
import ninebark.metadata.StoreTime;
import ninebark.metadata.VersionId;
import ninebark.metadata.lifecycle.DayLength;
import ninebark.metadata.lifecycle.ExecutedAction;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.background.BackgroundLoop;
import ninebark.storagenode.background.Backlog;
import ninebark.storagenode.background.Cost;
import ninebark.storagenode.background.TimedTurns;
import ninebark.storagenode.background.Worker;
import ninebark.storagenode.failure.Failures;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the lifecycle rules of all buckets. Each bucket with rules is examined once a day, and
 * whenever its settings change. Buckets take {@linkplain TimedTurns turns} of a second; buckets
 * without rules cost nothing.
 *
 * <p>If two processes do this at the same time, no action is executed twice: the index refuses an
 * action if the version has changed since its evaluation.
 *
 * <p>Threads: one of its own, started by {@link #start}, and one for each turn. {@link #runOnce}
 * may also be called directly, by one thread at a time; {@link #status} by any thread.
 */
public final class LifecycleWorker implements Worker.Owner, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LifecycleWorker.class);

  /** Logs one line per action. */
  private static final Logger ACTIONS = LoggerFactory.getLogger("ninebark.lifecycle.actions");

  private static final int BUCKETS_PER_QUERY = 1_000;

  private final Index index;
  private final RuleSource source;
  private final TransitionWorker transitions;
  private final StoreClock clock;
  private final LifecycleConfig config;
  private final DayLength day;
  private final MeterRegistry meters;
  private final Counter examined;
  private final Counter failures;
  private final Map<BucketId, LifecyclePass> passes = new ConcurrentHashMap<>();

  /** The last complete pass of each bucket, so that a bucket needs no turn until the next day. */
  private final Map<BucketId, LifecycleProgress> finished = new ConcurrentHashMap<>();

  private final BucketView<Bucket> withRules;
  private final TimedTurns<BucketId> turns = new TimedTurns<>();
  private final AtomicBoolean needsTurn = new AtomicBoolean();

  /** The time until which the pages so far have used the configured rates. */
  private final AtomicLong throttledUntil = new AtomicLong(System.nanoTime());

  private final BackgroundLoop loop;

  /** Set before the worker thread starts. */
  private BooleanSupplier isBackgroundLeader = () -> false;

  private volatile Consumer<ExecutedAction> listener = _ -> {};

  /** Time since when the oldest possibly due action waits. */
  private volatile Optional<Instant> waitingSince = Optional.empty();

  public LifecycleWorker(
      Index index,
      RuleSource source,
      TransitionWorker transitions,
      StoreClock clock,
      LifecycleConfig config,
      MeterRegistry meters) {
    this.index = index;
    this.source = source;
    this.transitions = transitions;
    this.clock = clock;
    this.config = config;
    this.meters = meters;
    day = config.day();
    withRules =
        BucketView.ofSettings(index, bucket -> bucket.documents().contains(source.document()));
    examined =
        Counter.builder("ninebark.lifecycle.examined")
            .description("Versions and uploads examined for lifecycle rules")
            .register(meters);
    failures =
        Counter.builder("ninebark.lifecycle.failures")
            .description("Turns of a bucket that failed; the next one continues")
            .register(meters);
    Gauge.builder("ninebark.lifecycle.overdue.seconds", this, LifecycleWorker::overdueSeconds)
        .description("Age of the oldest lifecycle action that may be due")
        .register(meters);
    loop = new BackgroundLoop("lifecycle", Cost.PER_PASS, config.interval(), this::runIfLeader);
    loop.reportBacklog(this::backlog);
    transitions.follow(this::backlog);
  }

  /**
   * @param isBackgroundLeader returns true while this process applies the rules; called before each
   *     pass
   */
  public void start(BooleanSupplier isBackgroundLeader) {
    this.isBackgroundLeader = isBackgroundLeader;
    loop.start(index.activity());
  }

  /** Sets the listener for all executed actions. Several threads call it. */
  public void onAction(Consumer<ExecutedAction> listener) {
    this.listener = listener;
  }

  private Duration runIfLeader() throws IOException {
    if (isBackgroundLeader.getAsBoolean()) {
      return giveTurns(TimedTurns.LENGTH) ? Duration.ZERO : config.interval();
    }
    // Another process continues these passes from the progress saved in the index.
    passes.clear();
    waitingSince = Optional.empty();
    return config.interval();
  }

  /**
   * Returns the age of the oldest action that may be due. Rules are applied once a day, so an
   * action is late after two.
   */
  public Backlog backlog() {
    return new Backlog(overdue().toMillis(), config.dayLength().multipliedBy(2).toMillis());
  }

  private double overdueSeconds() {
    return waitingSince
        .map(since -> Math.max(0, Duration.between(since, clock.earliest()).toMillis() / 1000.0))
        .orElse(0.0);
  }

  /**
   * Gives each bucket with rules one turn, which only its number of pages limits.
   *
   * @return true if a bucket needs another turn at once
   */
  public boolean runOnce() throws IOException {
    return giveTurns(Duration.ofDays(1));
  }

  private boolean giveTurns(Duration length) throws IOException {
    var tomorrow = day.startOf(day.dayOf(clock.earliest()) + 1);
    var tiered = ids(tieredBuckets());
    var buckets = buckets();
    for (var bucket : buckets) {
      if (Thread.currentThread().isInterrupted()) {
        return false;
      }
      var last = finished.get(bucket.id());
      if (last == null || !isCompleteToday(bucket, last, clock.earliest())) {
        turns.give(bucket.id(), length, end -> takeTurn(bucket, tiered.contains(bucket.id()), end));
      }
    }
    if (!buckets.isEmpty()) {
      loop.dueIn(Duration.between(clock.earliest(), tomorrow));
    }
    boolean isRunning = turns.awaitOverdue(needsTurn.get() ? Duration.ZERO : length);
    passes.keySet().retainAll(ids(buckets));
    finished.keySet().retainAll(ids(buckets));
    waitingSince =
        passes.values().stream().map(LifecyclePass::waitingSince).min(Comparator.naturalOrder());
    return needsTurn.getAndSet(false) || isRunning;
  }

  private void takeTurn(Bucket bucket, boolean tiered, Deadline end) {
    try {
      if (examine(bucket, tiered, end)) {
        needsTurn.set(true);
      }
    } catch (IOException failure) {
      loop.wake();
      // The failed page was not executed completely, so the next turn continues from the saved
      // progress.
      passes.remove(bucket.id());
      if (!Thread.currentThread().isInterrupted()) {
        failures.increment();
        LOG.warn(
            "lifecycle of {}: turn failed, the next one continues: {}",
            bucket.name(),
            failure.toString());
      }
    } catch (RuntimeException bug) {
      passes.remove(bucket.id());
      throw bug;
    }
  }

  private boolean isCompleteToday(Bucket bucket, LifecycleProgress last, Instant now) {
    return last.epoch() == bucket.epoch()
        && last.stage() instanceof Stage.Finished
        && !StoreTime.isInFuture(last.started(), now)
        && day.dayOf(last.started()) >= day.dayOf(now);
  }

  private static Set<BucketId> ids(List<Bucket> buckets) {
    return buckets.stream().map(Bucket::id).collect(Collectors.toSet());
  }

  /** Returns the buckets that have rules, or versions whose access tier may change. */
  private List<Bucket> buckets() throws IOException {
    var buckets = new ArrayList<>(withRules.list());
    var lastProgress = ids(buckets);
    tieredBuckets().stream()
        .filter(bucket -> !lastProgress.contains(bucket.id()))
        .forEach(buckets::add);
    return buckets;
  }

  private List<Bucket> tieredBuckets() throws IOException {

    var buckets = new ArrayList<Bucket>();
    Optional<BucketId> after = Optional.empty();
    List<Bucket> page;
    do {
      page = index.query(new Query.ListTieredBuckets(after, BUCKETS_PER_QUERY));
      buckets.addAll(page);
      after = page.isEmpty() ? after : Optional.of(page.getLast().id());
    } while (page.size() == BUCKETS_PER_QUERY);
    return buckets;
  }

  /** Returns true if the bucket needs another turn at once. */
  private boolean examine(Bucket bucket, boolean tiered, Deadline end) throws IOException {
    if (bucket.isHeld()) {
      passes.remove(bucket.id());
      return false;
    }
    var pass = pass(bucket, tiered);
    if (pass.isEmpty()) {
      return false;
    }
    for (int page = 0; page < config.internal().pagesPerTurn(); page++) {
      long startedNanos = System.nanoTime();
      switch (pass.get().step(clock.time(), end)) {
        case LifecyclePass.Step.Finished() -> {
          passes.remove(bucket.id());
          return false;
        }
        case LifecyclePass.Step.Examined(int count, var outcomes) -> {
          examined.increment(count);
          if (outcomes.stream().anyMatch(each -> each.effect() == Outcome.Effect.STALE)) {
            // The next turn starts with the bucket's new settings.
            passes.remove(bucket.id());
            return true;
          }
          throttle(startedNanos, count, outcomes.size());
        }
      }
      if (Thread.currentThread().isInterrupted()) {
        return false;
      }
      if (end.left().isZero()) {
        break;
      }
    }
    return true;
  }

  /** Returns the current pass, or starts one. Empty if today's pass is complete. */
  private Optional<LifecyclePass> pass(Bucket bucket, boolean tiered) throws IOException {
    var running = Optional.ofNullable(passes.get(bucket.id()));
    if (running.isPresent() && running.get().bucket().epoch() == bucket.epoch()) {
      return running;
    }
    var now = clock.earliest();
    var lastProgress =
        index
            .query(new Query.FindLifecycleProgress(bucket.id()))
            .filter(progress -> progress.epoch() == bucket.epoch())
            .filter(progress -> !StoreTime.isInFuture(progress.started(), now));
    if (lastProgress.isPresent() && isCompleteToday(bucket, lastProgress.get(), now)) {
      finished.put(bucket.id(), lastProgress.get());
      return Optional.empty();
    }
    var rules = source.rules(bucket, tiered);
    if (rules.isEmpty()) {
      passes.remove(bucket.id());
      return Optional.empty();
    }
    boolean resumed =
        lastProgress.isPresent() && !(lastProgress.get().stage() instanceof Stage.Finished);
    var from =
        resumed
            ? lastProgress.get()
            : new LifecycleProgress(
                bucket.id(), bucket.epoch(), now, 0, 0, new Stage.Versions(Optional.empty()));
    // Actions that the previous pass left were not due when it started.
    var since =
        resumed || lastProgress.isEmpty()
            ? from.started()
            : day.startOf(day.dayOf(lastProgress.get().started()) + 1);
    var pass =
        new LifecyclePass(
            index,
            bucket,
            rules.get(),
            config,
            transitions,
            from,
            since,
            outcome -> report(bucket, outcome));
    passes.put(bucket.id(), pass);
    return Optional.of(pass);
  }

  private void report(Bucket bucket, Outcome outcome) {
    var action = actionTag(outcome);
    switch (outcome.effect()) {
      case DONE -> {
        listener.accept(executed(bucket, outcome));
        count("ninebark.lifecycle.actions", "Actions executed by lifecycle rules", action, 1);
        count(
            "ninebark.lifecycle.bytes",
            "Length of the versions that lifecycle rules removed or moved",
            action,
            outcome.bytes());
        ACTIONS.info(
            "s3://{}/{} {} by rule {}, due {}",
            bucket.name(),
            key(outcome),
            describe(outcome),
            outcome.due().rule(),
            outcome.due().at());
      }
      case FAILED -> {
        failures.increment();
        LOG.warn(
            "s3://{}/{}: not {} by rule {}: {}",
            bucket.name(),
            key(outcome),
            describe(outcome),
            outcome.due().rule(),
            reason(outcome));
      }
      case REFUSED, STALE ->
          count(
              "ninebark.lifecycle.refused",
              "Actions refused because the version had changed or was locked",
              action,
              1);
    }
  }

  private ExecutedAction executed(Bucket bucket, Outcome outcome) {
    LifecycleTarget target =
        switch (outcome) {
          case Outcome.Expired expired -> expired.command().target();
          case Outcome.Transitioned transition -> transition.request().target();
        };
    Optional<VersionId> version =
        switch (target) {
          case LifecycleTarget.VersionTarget stored -> Optional.of(stored.version());
          case LifecycleTarget.ExpiredDeleteMarker(var marker) -> Optional.of(marker);
          case LifecycleTarget.OpenUpload _ -> Optional.empty();
        };
    Optional<VersionId> marker =
        outcome instanceof Outcome.Expired(_, _, _, Reply.Expire.MarkerAdded(var added))
            ? Optional.of(added)
            : Optional.empty();
    return new ExecutedAction(
        bucket,
        key(outcome),
        outcome.due().action(),
        version,
        marker,
        outcome.bytes(),
        clock.instant());
  }

  private static String reason(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Expired(var _, var _, long _, var reply) -> reply.toString();
      case Outcome.Transitioned(var _, var _, long _, var result) ->
          switch (result) {
            case TransitionWorker.Result.Responded(var reply) -> reply.toString();
            case TransitionWorker.Result.Unchanged() -> "nothing to change";

            case TransitionWorker.Result.Failed(var failure) -> Failures.describe(failure);
          };
    };
  }

  private void count(String name, String description, String action, long by) {
    Counter.builder(name)
        .description(description)
        .tag("action", action)
        .register(meters)
        .increment((double) by);
  }

  private static ObjectKey key(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Expired expired -> expired.command().key();
      case Outcome.Transitioned transition -> transition.request().key();
    };
  }

  private static String actionTag(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Expired expired ->
          switch (expired.command().target()) {
            case LifecycleTarget.Current _ -> "expire-current";
            case LifecycleTarget.Noncurrent _ -> "remove-noncurrent";
            case LifecycleTarget.ExpiredDeleteMarker _ -> "remove-marker";
            case LifecycleTarget.OpenUpload _ -> "abort-upload";
          };
      case Outcome.Transitioned transition when transition.request().tierChange().isPresent() ->
          "change-tier";
      case Outcome.Transitioned transition ->
          switch (transition.request().target()) {
            case LifecycleTarget.Current _ -> "transition-current";
            case LifecycleTarget.Noncurrent _ -> "transition-noncurrent";
          };
    };
  }

  private static String describe(Outcome outcome) {
    return switch (outcome) {
      case Outcome.Expired expired ->
          switch (expired.command().target()) {
            case LifecycleTarget.Current current ->
                "expired, was version " + current.version().text();
            case LifecycleTarget.Noncurrent noncurrent ->
                "removed version " + noncurrent.version().text();
            case LifecycleTarget.ExpiredDeleteMarker(var version) ->
                "removed marker " + version.text();
            case LifecycleTarget.OpenUpload(var upload) -> "aborted upload " + upload;
          };
      case Outcome.Transitioned(var request, var _, long bytes, var _) ->
          "moved version %s of %s bytes from %s to %s"
              .formatted(
                  request.target().version().text(),
                  bytes,
                  request.from(),
                  request
                      .tierChange()
                      .map(tierChange -> tierChange.to().name())
                      .orElse(request.to()));
    };
  }

  /** Waits until the page has taken as long as the configured rates require. */
  private void throttle(long startedNanos, int examinedCount, int actionCount) {
    double seconds =
        Math.max(
            examinedCount / (double) LifecycleConfig.VERSIONS_PER_SECOND,
            actionCount / (double) config.actionsPerSecond());
    long until =
        throttledUntil.updateAndGet(last -> Math.max(last, startedNanos) + (long) (seconds * 1e9));
    long remaining = until - System.nanoTime();
    while (remaining > 0 && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(remaining);
      remaining = until - System.nanoTime();
    }
  }

  public record BucketStatus(Bucket bucket, Optional<LifecycleProgress> latestProgress) {}

  /**
   * @param overdue age of the oldest action that may be due
   */
  public record Status(Duration overdue, List<BucketStatus> buckets) {}

  public Status status() throws IOException {
    var statuses = new ArrayList<BucketStatus>();
    for (var bucket : buckets()) {
      statuses.add(
          new BucketStatus(bucket, index.query(new Query.FindLifecycleProgress(bucket.id()))));
    }
    return new Status(overdue(), statuses);
  }

  /** Returns the age of the oldest action that may be due. */
  public Duration overdue() {
    return Duration.ofMillis((long) (overdueSeconds() * 1000));
  }

  @Override
  public List<Worker> workers() {
    return List.of(loop);
  }

  /** Stops after the current page. */
  @Override
  public void close() {
    loop.close();
    turns.close();
  }
}
