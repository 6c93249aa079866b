package ninebark.lifecycle.rules;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import ninebark.metadata.AccessHistory;
import ninebark.metadata.AccessTier;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.LifecycleCandidate.Kind;
import ninebark.metadata.VersionId;
import ninebark.metadata.Versioning;
import ninebark.metadata.lifecycle.ClassOrder;
import ninebark.metadata.lifecycle.DayLength;
import ninebark.metadata.lifecycle.DueAction;
import ninebark.metadata.lifecycle.DueAction.Action;
import ninebark.metadata.lifecycle.LifecycleDecision;
import ninebark.metadata.lifecycle.LifecycleEvaluator;

/**
 * Sums the bytes that versions will have in each storage class if clients neither change nor read
 * them. Threads: one.
 */
final class SpaceForecast {
  private static final List<Integer> DAYS = List.of(1, 30, 90, 365, 3650);

  private final LifecycleEvaluator rules;
  private final ClassOrder classes;
  private final DayLength day;
  private final Instant now;
  private final Versioning versioning;
  private final SortedMap<Integer, Map<String, Long>> bytes = new TreeMap<>();

  SpaceForecast(
      LifecycleEvaluator rules,
      ClassOrder classes,
      DayLength day,
      Instant now,
      Versioning versioning) {
    this.rules = rules;
    this.classes = classes;
    this.day = day;
    this.now = now;
    this.versioning = versioning;
    bytes.put(0, new TreeMap<>());
    DAYS.forEach(days -> bytes.put(days, new TreeMap<>()));
  }

  /** Returns the bytes by days from now and by class. Day 0 is the present state. */
  SortedMap<Integer, Map<String, Long>> bytes() {
    return bytes;
  }

  /** Applies the actions on a version in the order of their times. */
  void add(LifecycleCandidate present) {
    count(0, present);
    var version = Optional.of(present);
    var time = now;
    for (int days : DAYS) {
      var end = day.after(now, days);
      while (version.isPresent()
          && version.get().kind() instanceof Kind.Stored stored
          && !time.isAfter(end)) {
        switch (rules.evaluate(version.get(), classes, day, time)) {
          case LifecycleDecision.Act(var due) ->
              version = after(due.action(), time, version.get(), stored);
          case LifecycleDecision.Keep(var until) ->
              time = until.map(DueAction::at).orElse(Instant.MAX);
        }
      }
      version.ifPresent(left -> count(days, left));
    }
  }

  private void count(int days, LifecycleCandidate version) {
    if (version.kind() instanceof Kind.Stored stored) {
      bytes.get(days).merge(stored.encodingClass(), stored.length(), Long::sum);
    }
  }

  private Optional<LifecycleCandidate> after(
      Action action, Instant time, LifecycleCandidate version, Kind.Stored stored) {
    return switch (action) {
      case Action.ExpireCurrent() ->
          staysBehindMarker(version)
              ? Optional.of(
                  new LifecycleCandidate(
                      version.key(),
                      version.version(),
                      version.created(),
                      new LifecycleCandidate.Status.Noncurrent(time, 0),
                      stored))
              : Optional.empty();
      case Action.Transition(var to, int _) ->
          Optional.of(
              moved(
                  version,
                  stored,
                  to,
                  to.equals(AccessTier.STORAGE_CLASS)
                      ? Optional.of(AccessHistory.startingAt(time))
                      : Optional.empty()));
      case Action.ChangeTier(var _, var to, var lastAccess) ->
          Optional.of(
              moved(
                  version,
                  stored,
                  stored.storageClass(),
                  Optional.of(new AccessHistory(to, lastAccess, 0))));
      case Action.RemoveNoncurrent(int _), Action.RemoveDeleteMarker(), Action.AbortUpload() ->
          Optional.empty();
    };
  }

  private boolean staysBehindMarker(LifecycleCandidate version) {
    return switch (versioning) {
      case OFF -> false;
      case SUSPENDED -> !version.version().equals(VersionId.NULL);
      case ENABLED -> true;
    };
  }

  private static LifecycleCandidate moved(
      LifecycleCandidate version, Kind.Stored stored, String to, Optional<AccessHistory> history) {
    return new LifecycleCandidate(
        version.key(),
        version.version(),
        version.created(),
        version.status(),
        new Kind.Stored(stored.etag(), stored.length(), stored.tags(), stored.lock(), to, history));
  }
}
