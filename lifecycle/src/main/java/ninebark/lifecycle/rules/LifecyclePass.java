package ninebark.lifecycle.rules;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import ninebark.metadata.AccessTier;
import ninebark.metadata.Bucket;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.Command;
import ninebark.metadata.Command.LifecycleTarget;
import ninebark.metadata.Index;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.LifecycleCandidate.Kind;
import ninebark.metadata.LifecycleCandidate.Status;
import ninebark.metadata.LifecycleProgress;
import ninebark.metadata.LifecycleProgress.Stage;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.ReplicationBacklog;
import ninebark.metadata.Reply;
import ninebark.metadata.StoreTime;
import ninebark.metadata.Tag;
import ninebark.metadata.Upload;
import ninebark.metadata.lifecycle.DueAction;
import ninebark.metadata.lifecycle.DueAction.Action;
import ninebark.metadata.lifecycle.LifecycleDecision;
import ninebark.metadata.lifecycle.LifecycleEvaluator;
import ninebark.storagenode.Deadline;

/**
 * One pass over a bucket that executes all due lifecycle actions. Progress is saved in the index
 * after each page, so that another process can continue after a crash. An action that is then
 * retried is refused by the index. Threads: one.
 */
final class LifecyclePass {
  private final Index index;
  private final Bucket bucket;
  private final LifecycleEvaluator rules;
  private final LifecycleConfig config;
  private final TransitionWorker transitions;
  private final Instant waitingSince;
  private final Consumer<Outcome> listener;
  private LifecycleProgress progress;
  private Optional<BucketWalk.Versions> versions = Optional.empty();
  private Optional<BucketWalk.Uploads> uploads = Optional.empty();

  /** The transitions of the current page that had not begun when the last turn ended. */
  private List<Task> postponed = List.of();

  /**
   * @param from saved progress, or the start of a new pass
   * @param waitingSince the earliest time at which an action of this pass may have become due
   * @param listener receives each outcome at once, from several threads, because a page of large
   *     versions takes long
   */
  LifecyclePass(
      Index index,
      Bucket bucket,
      LifecycleEvaluator rules,
      LifecycleConfig config,
      TransitionWorker transitions,
      LifecycleProgress from,
      Instant waitingSince,
      Consumer<Outcome> listener) {
    this.listener = listener;
    this.index = index;
    this.bucket = bucket;
    this.rules = rules;
    this.config = config;
    this.transitions = transitions;
    this.progress = from;
    this.waitingSince = waitingSince;
  }

  Bucket bucket() {
    return bucket;
  }

  Instant waitingSince() {
    return waitingSince;
  }

  /** A due action and its result. */
  sealed interface Outcome {
    enum Effect {
      DONE,
      /** The version has changed since its evaluation, or is locked. */
      REFUSED,
      /** The bucket's settings have changed since the start of the pass. */
      STALE,
      FAILED
    }

    DueAction due();

    long bytes();

    default Effect effect() {
      return switch (this) {
        case Expired expired ->
            switch (expired.reply()) {
              case Reply.Expire.Removed(), Reply.Expire.MarkerAdded(var _) -> Effect.DONE;
              case Reply.Expire.TargetChanged(), Reply.Expire.Locked() -> Effect.REFUSED;
              case Reply.Expire.EpochChanged(), Reply.Expire.NoSuchBucket() -> Effect.STALE;
            };
        case Transitioned transitioned ->
            switch (transitioned.result()) {
              case TransitionWorker.Result.Responded(Reply.Transition.Done()) -> Effect.DONE;
              case TransitionWorker.Result.Responded(Reply.Transition.EpochChanged()),
                  TransitionWorker.Result.Responded(Reply.Transition.NoSuchBucket()) ->
                  Effect.STALE;
              case TransitionWorker.Result.Responded _ -> Effect.REFUSED;
              case TransitionWorker.Result.Unchanged _, TransitionWorker.Result.Failed _ ->
                  Effect.FAILED;
            };
      };
    }

    record Expired(Command.Expire command, DueAction due, long bytes, Reply.Expire reply)
        implements Outcome {}

    record Transitioned(
        TransitionWorker.Request request, DueAction due, long bytes, TransitionWorker.Result result)
        implements Outcome {}
  }

  sealed interface Step {
    record Examined(int count, List<Outcome> outcomes) implements Step {}

    record Finished() implements Step {}
  }

  /** Examines the next page and executes its due actions, as far as the turn lasts. */
  Step step(StoreTime time, Deadline end) throws IOException {
    return switch (progress.stage()) {
      case Stage.Versions(var behind) -> {
        if (versions.isEmpty()) {
          versions =
              Optional.of(
                  new BucketWalk.Versions(
                      index, bucket.id(), rules.versionPrefixes(), behind, config.pageCount()));
        }
        var page = postponed.isEmpty() ? versions.get().next() : List.<LifecycleCandidate>of();
        if (page.isEmpty() && postponed.isEmpty()) {
          saveProgress(0, List.of(), new Stage.Uploads(Optional.empty()));
          yield new Step.Examined(0, List.of());
        }
        var outcomes = execute(page.isEmpty() ? postponed : dueVersions(page, time), end);
        saveProgress(
            page.size(),
            outcomes,
            new Stage.Versions(postponed.isEmpty() ? versions.get().lastKey() : behind));
        yield new Step.Examined(page.size(), outcomes);
      }
      case Stage.Uploads(var behind) -> {
        if (uploads.isEmpty()) {
          uploads =
              Optional.of(
                  new BucketWalk.Uploads(
                      index, bucket.id(), rules.uploadPrefixes(), behind, config.pageCount()));
        }
        var page = uploads.get().next();
        if (page.isEmpty()) {
          saveProgress(0, List.of(), new Stage.Finished(time.earliest()));
          yield new Step.Finished();
        }
        var outcomes = execute(dueUploads(page, time), end);
        saveProgress(page.size(), outcomes, new Stage.Uploads(uploads.get().lastKey()));
        yield new Step.Examined(page.size(), outcomes);
      }
      case Stage.Finished finished -> new Step.Finished();
    };
  }

  private void saveProgress(int examined, List<Outcome> outcomes, Stage stage) throws IOException {
    long done = outcomes.stream().filter(each -> each.effect() == Outcome.Effect.DONE).count();
    progress =
        new LifecycleProgress(
            bucket.id(),
            bucket.epoch(),
            progress.started(),
            progress.versionCount() + examined,
            progress.actionCount() + done,
            stage);
    index.submit(new Command.SaveLifecycleProgress(progress));
  }

  private sealed interface Task {
    record Expiration(Command.Expire command, DueAction due, long bytes) implements Task {}

    record Transition(TransitionWorker.Request request, DueAction due, long bytes)
        implements Task {}
  }

  private List<Task> dueVersions(List<LifecycleCandidate> page, StoreTime time) throws IOException {
    var backlog = ReplicationBacklog.read(index, bucket, ChangeFeed::isReplication);
    var tasks = new ArrayList<Task>();
    var classes = transitions.classOrder();
    for (var version : page) {
      switch (rules.evaluate(version, classes, config.day(), timeFor(version, time))) {
        case LifecycleDecision.Keep(var _) -> {}
        case LifecycleDecision.Act(var due) -> {
          var name = new Query.VersionName(version.key(), version.version());
          if (!backlog.isLacking(index, bucket.id(), name)) {
            tasks.add(task(version, due));
          }
        }
      }
    }
    return tasks;
  }

  /** Rules count the age of a noncurrent version from the date of its successor. */
  private static Instant timeFor(LifecycleCandidate version, StoreTime time) {
    return time.earliestFor(
        version.status() instanceof LifecycleCandidate.Status.Noncurrent(var since, _, _)
            ? since
            : version.created());
  }

  private List<Task> dueUploads(List<Upload> page, StoreTime time) {
    var tasks = new ArrayList<Task>();
    for (var upload : page) {
      var now = time.earliestFor(upload.initiated());
      switch (rules.evaluate(upload.key(), upload.initiated(), config.day(), now)) {
        case LifecycleDecision.Keep(var _) -> {}
        case LifecycleDecision.Act(var due) ->
            tasks.add(
                expiration(upload.key(), due, 0, new LifecycleTarget.OpenUpload(upload.id())));
      }
    }
    return tasks;
  }

  private Task task(LifecycleCandidate version, DueAction due) {
    return switch (due.action()) {
      case Action.Transition(var to, int keepNewest) ->
          transition(version, due, keepNewest, to, Optional.empty());
      case Action.ChangeTier(var _, var to, var last) ->
          transition(
              version,
              due,
              0,
              AccessTier.STORAGE_CLASS,
              Optional.of(new Command.TierChange(to, last)));
      case Action.ExpireCurrent(),
          Action.RemoveNoncurrent(int _),
          Action.RemoveDeleteMarker(),
          Action.AbortUpload() ->
          expiration(version.key(), due, bytes(version), expirationTarget(version, due));
    };
  }

  private static Task transition(
      LifecycleCandidate version,
      DueAction due,
      int keepNewest,
      String to,
      Optional<Command.TierChange> tierChange) {
    if (version.kind() instanceof Kind.Stored stored) {
      return new Task.Transition(
          new TransitionWorker.Request(
              version.key(),
              target(version, stored, keepNewest),
              stored.storageClass(),
              to,
              tierChange),
          due,
          stored.length());
    }
    throw new IllegalStateException("a delete marker has no storage class: " + version);
  }

  private Task expiration(ObjectKey key, DueAction due, long bytes, LifecycleTarget target) {
    return new Task.Expiration(
        new Command.Expire(bucket.id(), key, bucket.epoch(), target), due, bytes);
  }

  private static long bytes(LifecycleCandidate version) {
    return switch (version.kind()) {
      case Kind.Stored stored -> stored.length();
      case Kind.DeleteMarker() -> 0;
    };
  }

  private static List<Tag> tags(LifecycleCandidate version) {
    return switch (version.kind()) {
      case Kind.Stored stored -> stored.tags();
      case Kind.DeleteMarker() -> List.of();
    };
  }

  /** Describes the version as it was when the rule was evaluated. */
  private static LifecycleTarget expirationTarget(LifecycleCandidate version, DueAction due) {
    int keepNewest = due.action() instanceof Action.RemoveNoncurrent(int newest) ? newest : 0;
    return switch (version.kind()) {
      case Kind.Stored stored -> target(version, stored, keepNewest);
      case Kind.DeleteMarker() ->
          switch (version.status()) {
            case Status.Current(boolean _) ->
                new LifecycleTarget.ExpiredDeleteMarker(version.version());
            case Status.Noncurrent(var since, _, var ends) ->
                new LifecycleTarget.Noncurrent(
                    version.version(), since, tags(version), keepNewest, ends);
          };
    };
  }

  static LifecycleTarget.VersionTarget target(
      LifecycleCandidate version, Kind.Stored stored, int keepNewest) {
    return switch (version.status()) {
      case Status.Current(boolean _) ->
          new LifecycleTarget.Current(
              version.version(), version.created(), stored.etag(), stored.tags());
      case Status.Noncurrent(var since, _, var ends) ->
          new LifecycleTarget.Noncurrent(version.version(), since, stored.tags(), keepNewest, ends);
    };
  }

  /**
   * Executes the actions, oldest version of each key first, because the index checks an action
   * against the newer versions that exist at that time.
   */
  private List<Outcome> execute(List<Task> tasks, Deadline end) throws IOException {
    var expirations = new ArrayList<Task.Expiration>();
    var transitionsDue = new ArrayList<Task.Transition>();
    for (var task : tasks.reversed()) {
      switch (task) {
        case Task.Expiration expiration -> expirations.add(expiration);
        case Task.Transition transition -> transitionsDue.add(transition);
      }
    }
    var outcomes = new ArrayList<Outcome>();
    var replies = index.submitAll(expirations.stream().map(Task.Expiration::command).toList());
    for (int i = 0; i < replies.size(); i++) {
      var expiration = expirations.get(i);
      outcomes.add(
          report(
              new Outcome.Expired(
                  expiration.command(), expiration.due(), expiration.bytes(), replies.get(i))));
    }
    outcomes.addAll(executeUntil(end, transitionsDue));
    return outcomes;
  }

  /** Executes at least one transition, and postpones those that cannot begin within the turn. */
  private List<Outcome> executeUntil(Deadline end, List<Task.Transition> due) throws IOException {
    var next = new AtomicInteger();
    Callable<Optional<Outcome>> task =
        () ->
            next.get() > 0 && end.left().isZero()
                ? Optional.empty()
                : Optional.of(report(execute(due.get(next.getAndIncrement()))));
    var outcomes = transitions.runConcurrently(Collections.nCopies(due.size(), task));
    postponed = List.copyOf(due.subList(next.get(), due.size()).reversed());
    return outcomes.stream().flatMap(Optional::stream).toList();
  }

  private Outcome execute(Task.Transition transition) {
    return new Outcome.Transitioned(
        transition.request(),
        transition.due(),
        transition.bytes(),
        transitions.transition(bucket, transition.request()));
  }

  private Outcome report(Outcome outcome) {
    listener.accept(outcome);
    return outcome;
  }
}
