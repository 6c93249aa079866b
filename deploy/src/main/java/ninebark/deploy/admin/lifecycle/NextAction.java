package ninebark.deploy.admin.lifecycle;

import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.Supplier;
import ninebark.metadata.Bucket;
import ninebark.metadata.Index;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.LifecycleCandidatePage;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Query;
import ninebark.metadata.VersionId;
import ninebark.metadata.Versioning;
import ninebark.metadata.lifecycle.ClassOrder;
import ninebark.metadata.lifecycle.DayLength;
import ninebark.metadata.lifecycle.DueAction;
import ninebark.metadata.lifecycle.DueAction.Action;
import ninebark.metadata.lifecycle.LifecycleDecision;

/** Finds the next lifecycle action on one version of an object. Threads: safe. */
public record NextAction(
    Index index,
    DocumentRules rules,
    Supplier<ClassOrder> classOrder,
    DayLength day,
    InstantSource clock) {
  private static final int PAGE = 1_000;

  /** The version that is explained is usually one of the newest. */
  private static final int FIRST_PAGE = 10;

  public record Planned(String action, Instant at, String rule) {}

  /** Returns the name of an action for people. */
  public static String name(Action action, Versioning versioning) {
    return switch (action) {
      case Action.ExpireCurrent() ->
          versioning == Versioning.OFF ? "delete object" : "add delete marker";
      case Action.RemoveNoncurrent(int _) -> "delete noncurrent version";
      case Action.RemoveDeleteMarker() -> "delete expired delete marker";
      case Action.AbortUpload() -> "abort upload";
      case Action.Transition(var to, int _) -> "move to " + to;
      case Action.ChangeTier(var _, var to, var _) -> "move to tier " + to;
    };
  }

  /** Returns the next action; empty if no rule affects the version in its current state. */
  public Optional<Planned> of(Bucket bucket, ObjectKey key, VersionId version) throws IOException {
    var evaluator = rules.rules(bucket, true);
    if (evaluator.isEmpty()) {
      return Optional.empty();
    }
    return find(bucket, key, version)
        .<DueAction>flatMap(found ->
            switch (evaluator.get().evaluate(found, classOrder.get(), day, clock.instant())) {
              case LifecycleDecision.Act(var due) -> Optional.of(due);
              case LifecycleDecision.Keep(var until) -> until;
            })
        .map(due -> new Planned(name(due.action(), bucket.versioning()), due.at(), due.rule()));
  }

  /** Searches the versions of the key. They are listed before longer keys that begin with it. */
  private Optional<LifecycleCandidate> find(Bucket bucket, ObjectKey key, VersionId version)
      throws IOException {
    Optional<LifecycleCandidatePage.Position> after = Optional.empty();
    do {
      var page =
          index.query(
              new Query.ListLifecycleCandidates(
                  bucket.id(), key.value(), after, after.isEmpty() ? FIRST_PAGE : PAGE));
      for (var each : page.versions()) {
        if (!each.key().equals(key)) {
          return Optional.empty();
        }
        if (each.version().equals(version)) {
          return Optional.of(each);
        }
      }
      after = page.resumeAfter();
    } while (after.isPresent());
    return Optional.empty();
  }
}
