package ninebark.lifecycle.rules;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import ninebark.metadata.Bucket;
import ninebark.metadata.Index;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.LifecycleCandidate.Kind;
import ninebark.metadata.lifecycle.ClassOrder;
import ninebark.metadata.lifecycle.DayLength;
import ninebark.metadata.lifecycle.DueAction;
import ninebark.metadata.lifecycle.DueAction.Action;
import ninebark.metadata.lifecycle.LifecycleDecision;
import ninebark.metadata.lifecycle.LifecycleEvaluator;

/**
 * Forecast of the actions that lifecycle rules would take in a bucket, and when. Nothing is
 * changed. For each version only its next action is counted: a later one, such as the removal of a
 * version after it becomes noncurrent, is not.
 */
public final class LifecyclePreview {
  private LifecyclePreview() {}

  /** Time until an action, in lifecycle days. */
  public enum Horizon {
    NOW(0),
    WITHIN_A_DAY(1),
    WITHIN_A_WEEK(7),
    WITHIN_A_MONTH(30),
    LATER(Integer.MAX_VALUE);

    private final int days;

    Horizon(int days) {
      this.days = days;
    }

    static Horizon of(Instant due, Instant now, DayLength day) {
      var wait = Duration.between(now, due).toMillis();
      for (var horizon : values()) {
        if (wait <= horizon.days * day.length().toMillis()) {
          return horizon;
        }
      }
      return LATER;
    }
  }

  /**
   * @param bytes total length of the versions, even if the action frees none of it
   */
  public record Tally(long count, long bytes) {
    static final Tally NOTHING = new Tally(0, 0);

    Tally plus(long moreBytes) {
      return new Tally(count + 1, bytes + moreBytes);
    }
  }

  /**
   * All actions of one kind by one rule.
   *
   * @param from the storage class or access tier that versions leave, if any
   * @param first time of the earliest action, possibly in the past
   * @param byHorizon count and length of the versions by time until the action; empty horizons are
   *     left out
   */
  public record Line(
      String rule,
      Action action,
      Optional<String> from,
      Instant first,
      Map<Horizon, Tally> byHorizon) {}

  /**
   * @param idleRules enabled rules that affect no existing version or upload
   * @param unaffected versions under the prefixes of rules that no rule will ever act on
   * @param onLegalHold the unaffected versions that have a legal hold
   * @param versionCount versions examined: those under the prefixes of rules
   * @param bytes the data after all actions, by days from now and by class; day 0 is the present
   *     state
   */
  public record Forecast(
      Instant at,
      List<Line> lines,
      List<String> idleRules,
      Tally unaffected,
      Tally onLegalHold,
      long versionCount,
      long uploadCount,
      SortedMap<Integer, Map<String, Long>> bytes) {}

  /**
   * Groups the actions of one line.
   *
   * @param from the storage class or access tier that versions leave, if any
   */
  private record LineKey(
      String rule, Class<? extends Action> action, Optional<String> from, Optional<String> to) {}

  /** Evaluates the rules for all versions and uploads under their prefixes. */
  public static Forecast of(
      Index index,
      Bucket bucket,
      LifecycleEvaluator rules,
      ClassOrder classOrder,
      LifecycleConfig config,
      Instant now)
      throws IOException {
    var count = new Counter(config.day(), now);
    var space = new SpaceForecast(rules, classOrder, config.day(), now, bucket.versioning());
    var versions =
        new BucketWalk.Versions(
            index, bucket.id(), rules.versionPrefixes(), Optional.empty(), config.pageCount());
    for (var page = versions.next(); !page.isEmpty(); page = versions.next()) {
      for (var version : page) {
        count.add(rules.evaluate(version, classOrder, config.day(), now), version);
        space.add(version);
      }
    }
    var uploads =
        new BucketWalk.Uploads(
            index, bucket.id(), rules.uploadPrefixes(), Optional.empty(), config.pageCount());
    for (var page = uploads.next(); !page.isEmpty(); page = uploads.next()) {
      for (var upload : page) {
        count.addUpload(rules.evaluate(upload.key(), upload.initiated(), config.day(), now));
      }
    }
    return count.forecast(rules, space);
  }

  private static final class LineBuilder {
    private final DueAction sample;
    private final Optional<String> from;
    private final Map<Horizon, Tally> byHorizon = new EnumMap<>(Horizon.class);
    private Instant first;

    LineBuilder(DueAction sample, Optional<String> from) {
      this.sample = sample;
      this.from = from;
      first = sample.at();
    }

    void add(DueAction due, Horizon horizon, long bytes) {
      first = due.at().isBefore(first) ? due.at() : first;
      byHorizon.put(horizon, byHorizon.getOrDefault(horizon, Tally.NOTHING).plus(bytes));
    }

    Line line() {
      return new Line(sample.rule(), sample.action(), from, first, byHorizon);
    }
  }

  private static final class Counter {
    private final DayLength day;
    private final Instant now;
    private final Map<LineKey, LineBuilder> lines = new LinkedHashMap<>();
    private Tally unaffected = Tally.NOTHING;
    private Tally onLegalHold = Tally.NOTHING;
    private long versions;
    private long uploads;

    Counter(DayLength day, Instant now) {
      this.day = day;
      this.now = now;
    }

    void add(LifecycleDecision decision, LifecycleCandidate version) {
      versions++;
      long bytes =
          switch (version.kind()) {
            case Kind.Stored stored -> stored.length();
            case Kind.DeleteMarker() -> 0;
          };
      var due = due(decision);
      if (due.isPresent()) {
        add(due.get(), from(due.get(), version), bytes);
        return;
      }
      unaffected = unaffected.plus(bytes);
      if (version.kind() instanceof Kind.Stored stored && stored.lock().legalHold()) {
        onLegalHold = onLegalHold.plus(bytes);
      }
    }

    void addUpload(LifecycleDecision decision) {
      uploads++;
      due(decision).ifPresent(due -> add(due, Optional.empty(), 0));
    }

    private static Optional<DueAction> due(LifecycleDecision decision) {
      return switch (decision) {
        case LifecycleDecision.Act(var due) -> Optional.of(due);
        case LifecycleDecision.Keep(var until) -> until;
      };
    }

    /** Returns the storage class or access tier that the version leaves. */
    private static Optional<String> from(DueAction due, LifecycleCandidate version) {
      if (due.action() instanceof Action.ChangeTier(var from, var _, var _)) {
        return Optional.of(from.name());
      }
      return due.action() instanceof Action.Transition
              && version.kind() instanceof Kind.Stored stored
          ? Optional.of(stored.storageClass())
          : Optional.empty();
    }

    private static Optional<String> to(DueAction due) {
      return switch (due.action()) {
        case Action.Transition(var target, int _) -> Optional.of(target);
        case Action.ChangeTier(var _, var target, var _) -> Optional.of(target.name());
        case Action.ExpireCurrent(),
            Action.RemoveNoncurrent(int _),
            Action.RemoveDeleteMarker(),
            Action.AbortUpload() ->
            Optional.empty();
      };
    }

    private void add(DueAction due, Optional<String> from, long bytes) {
      var line =
          lines.computeIfAbsent(
              new LineKey(due.rule(), due.action().getClass(), from, to(due)),
              key -> new LineBuilder(due, from));
      line.add(due, Horizon.of(due.at(), now, day), bytes);
    }

    Forecast forecast(LifecycleEvaluator rules, SpaceForecast space) {
      var idleRules = new ArrayList<>(rules.ruleNames());
      lines.keySet().forEach(key -> idleRules.remove(key.rule()));
      return new Forecast(
          now,
          lines.values().stream().map(LineBuilder::line).toList(),
          idleRules,
          unaffected,
          onLegalHold,
          versions,
          uploads,
          space.bytes());
    }
  }
}
