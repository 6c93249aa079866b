package ninebark.metadata.lifecycle;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.LifecycleCandidate.Kind;
import ninebark.metadata.LifecycleCandidate.Status;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Tag;
import ninebark.metadata.lifecycle.DueAction.Action;
import ninebark.metadata.lifecycle.LifecycleRule.Expiration;
import ninebark.metadata.lifecycle.LifecycleRule.Filter;
import ninebark.metadata.lifecycle.LifecycleRule.NoncurrentExpiration;
import ninebark.metadata.lifecycle.LifecycleRule.NoncurrentTransition;
import ninebark.metadata.lifecycle.LifecycleRule.Transition;
import ninebark.metadata.lifecycle.LifecycleRule.When;
import ninebark.metadata.lifecycle.LifecycleRules.SmallObjects;

/**
 * Evaluates the lifecycle rules of one bucket for versions and uploads. If several rules delete a
 * version, the earliest applies, and of those at the same time the first in the document. A version
 * that is due for deletion is not moved. A version that is due for several classes moves directly
 * to the last of them. Pure.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/AmazonS3/latest/userguide/lifecycle-configuration-examples.html">
 *     Examples of S3 Lifecycle configurations</a>
 */
public final class LifecycleEvaluator {
  private static final Comparator<DueAction> BY_TIME = Comparator.comparing(DueAction::at);

  /** AWS's minimum size for transitions: see {@link SmallObjects}. */
  private static final long SMALL_BYTES = 128 << 10;

  private static final Set<String> CLASSES_WITH_SMALL_OBJECTS = Set.of("GLACIER", "DEEP_ARCHIVE");

  private record RuleAction<T>(String rule, Filter filter, T action) {}

  private final List<String> ruleNames = new ArrayList<>();

  /**
   * Expirations by days and by date, each sorted by time. The first one that matches an object
   * applies, so that a response with an expiration header need not evaluate a thousand rules.
   */
  private final List<RuleAction<When>> expirationsByDays = new ArrayList<>();

  private final List<RuleAction<When>> expirationsByDate = new ArrayList<>();
  private final List<RuleAction<Expiration>> expiredMarkers = new ArrayList<>();
  private final List<RuleAction<NoncurrentExpiration>> noncurrentExpirations = new ArrayList<>();
  private final List<RuleAction<Integer>> aborts = new ArrayList<>();
  private final List<RuleAction<Transition>> transitions = new ArrayList<>();
  private final List<RuleAction<NoncurrentTransition>> noncurrentTransitions = new ArrayList<>();
  private final SmallObjects smallObjects;
  private final Optional<TieringEvaluator> tiering;

  public LifecycleEvaluator(LifecycleRules rules) {
    this(rules, Optional.empty());
  }

  /**
   * @param tiers evaluates the tiers of a bucket with versions of INTELLIGENT_TIERING
   */
  public LifecycleEvaluator(LifecycleRules rules, Optional<TieringEvaluator> tiers) {
    this.tiering = tiers;
    smallObjects = rules.smallObjects();
    int place = 0;
    for (var rule : rules.rules()) {
      place++;
      if (rule.enabled()) {
        add(rule.id().orElse("rule-" + place), rule);
      }
    }
    // The sort is stable, so equal entries keep the order of the document.
    expirationsByDays.sort(
        Comparator.comparingInt(entry -> ((When.AfterDays) entry.action()).days()));
    expirationsByDate.sort(Comparator.comparing(entry -> ((When.OnDate) entry.action()).date()));
  }

  private void add(String id, LifecycleRule rule) {
    ruleNames.add(id);
    var filter = rule.filter();
    rule.expiration()
        .ifPresent(expiration -> {
          // A delete marker has neither size nor tags, so rules with such filters do not match
          // it.
          if (matchesMarkers(filter)) {
            expiredMarkers.add(new RuleAction<>(id, filter, expiration));
          }
          if (expiration instanceof Expiration.Objects(var when)) {
            var entry = new RuleAction<>(id, filter, when);
            switch (when) {
              case When.AfterDays _ -> expirationsByDays.add(entry);
              case When.OnDate _ -> expirationsByDate.add(entry);
            }
          }
        });
    rule.noncurrentExpiration()
        .ifPresent(each -> noncurrentExpirations.add(new RuleAction<>(id, filter, each)));
    rule.abortUploadsAfterDays().ifPresent(days -> aborts.add(new RuleAction<>(id, filter, days)));
    rule.transitions().forEach(each -> transitions.add(new RuleAction<>(id, filter, each)));
    rule.noncurrentTransitions()
        .forEach(each -> noncurrentTransitions.add(new RuleAction<>(id, filter, each)));
  }

  /**
   * Returns how long at least versions stay that are no longer current; empty without a limit.
   *
   * @param prefix of their keys
   */
  public Optional<Duration> keepsVersions(String prefix) {
    return noncurrentExpirations.stream()
        .filter(entry ->
            entry.filter().prefix().startsWith(prefix)
                || prefix.startsWith(entry.filter().prefix()))
        .map(entry -> Duration.ofDays(entry.action().days()))
        .min(Duration::compareTo);
  }

  /** Returns the names of the enabled rules in the order of the document. */
  public List<String> ruleNames() {
    return List.copyOf(ruleNames);
  }

  /**
   * Returns the key prefixes that all rules about versions cover, in the order of keys. No returned
   * prefix begins with another returned prefix.
   */
  public List<String> versionPrefixes() {
    return tiering.isPresent()
        ? List.of("")
        : prefixes(
            Stream.of(
                    expirationsByDays,
                    expirationsByDate,
                    expiredMarkers,
                    noncurrentExpirations,
                    transitions,
                    noncurrentTransitions)
                .flatMap(List::stream));
  }

  /** Returns the key prefixes that all rules about uploads cover. */
  public List<String> uploadPrefixes() {
    return prefixes(aborts.stream());
  }

  private static List<String> prefixes(Stream<? extends RuleAction<?>> entries) {
    var shortest = new ArrayList<String>();
    entries
        .map(entry -> entry.filter().prefix())
        .distinct()
        .sorted(Comparator.comparing(LifecycleEvaluator::utf8, Arrays::compareUnsigned))
        .forEach(prefix -> {
          if (shortest.isEmpty() || !prefix.startsWith(shortest.getLast())) {
            shortest.add(prefix);
          }
        });
    return shortest;
  }

  private static byte[] utf8(String prefix) {
    return prefix.getBytes(StandardCharsets.UTF_8);
  }

  /**
   * @param classes the storage classes that versions can move to
   */
  public LifecycleDecision evaluate(
      LifecycleCandidate version, ClassOrder classes, DayLength day, Instant now) {
    var removal = removal(version, day);
    if (removal.isPresent() && !removal.get().at().isAfter(now)) {
      return new LifecycleDecision.Act(removal.get());
    }
    var move = move(version, classes, day, now);
    // If both are due at the same time, the deletion applies.
    boolean removalFirst =
        removal.isPresent() && (move.isEmpty() || !move.get().at().isBefore(removal.get().at()));
    return decision(removalFirst ? removal : move, now);
  }

  /** Returns the next transition to another class, or an earlier change of the tier. */
  private Optional<DueAction> move(
      LifecycleCandidate version, ClassOrder classes, DayLength day, Instant now) {
    var transition = transition(version, classes, day, now);
    if (tiering.isEmpty()
        || !(version.kind() instanceof Kind.Stored stored)
        || transition.filter(due -> !due.at().isAfter(now)).isPresent()) {
      return transition;
    }
    return tiering
        .get()
        .evaluate(version, stored, classes, day, now)
        .filter(shift -> transition.isEmpty() || shift.at().isBefore(transition.get().at()))
        .or(() -> transition);
  }

  public LifecycleDecision evaluate(ObjectKey key, Instant initiated, DayLength day, Instant now) {
    return decision(abort(key, initiated, day), now);
  }

  private static LifecycleDecision decision(Optional<DueAction> due, Instant now) {
    return due.isPresent() && !due.get().at().isAfter(now)
        ? new LifecycleDecision.Act(due.get())
        : new LifecycleDecision.Keep(due);
  }

  private Optional<DueAction> removal(LifecycleCandidate version, DayLength day) {
    return switch (version.status()) {
      case Status.Current(boolean isOnlyVersion) ->
          switch (version.kind()) {
            case Kind.Stored stored ->
                expiration(version.key(), version.created(), stored.length(), stored.tags(), day);
            case Kind.DeleteMarker() ->
                isOnlyVersion ? markerRemoval(version, day) : Optional.empty();
          };
      case Status.Noncurrent status -> noncurrentRemoval(version, status, day);
    };
  }

  /**
   * Returns when a current object expires. Its lock does not matter: a bucket with locks has
   * versioning, so expiration adds a delete marker and keeps the version.
   */
  public Optional<DueAction> expiration(
      ObjectKey key, Instant created, long length, List<Tag> tags, DayLength day) {
    var counted = first(expirationsByDays, key, created, length, tags, day);
    var dated = first(expirationsByDate, key, created, length, tags, day);
    if (counted.isEmpty() || dated.isEmpty()) {
      return counted.or(() -> dated);
    }
    int order = BY_TIME.compare(counted.get(), dated.get());
    boolean datedFirst =
        order > 0
            || (order == 0
                && ruleNames.indexOf(dated.get().rule()) < ruleNames.indexOf(counted.get().rule()));
    return datedFirst ? dated : counted;
  }

  private static Optional<DueAction> first(
      List<RuleAction<When>> entries,
      ObjectKey key,
      Instant created,
      long length,
      List<Tag> tags,
      DayLength day) {
    for (var entry : entries) {
      if (matches(entry.filter(), key) && matches(entry.filter(), length, tags)) {
        var due =
            new DueAction(
                at(entry.action(), created, day), entry.rule(), new Action.ExpireCurrent());
        return Optional.of(due);
      }
    }
    return Optional.empty();
  }

  private Optional<DueAction> transition(
      LifecycleCandidate version, ClassOrder classes, DayLength day, Instant now) {
    if (!(version.kind() instanceof Kind.Stored stored)) {
      return Optional.empty();
    }
    var candidates =
        switch (version.status()) {
          case Status.Current _ ->
              candidateTransitions(version.key(), version.created(), stored, day);
          case Status.Noncurrent status -> candidateTransitions(version.key(), status, stored, day);
        };
    return TransitionSchedule.next(candidates, stored.storageClass(), classes, now);
  }

  private List<TransitionSchedule.Step> candidateTransitions(
      ObjectKey key, Instant created, Kind.Stored stored, DayLength day) {
    var candidates = new ArrayList<TransitionSchedule.Step>();
    for (var entry : transitions) {
      var target = entry.action().storageClass();
      if (matches(entry.filter(), key) && canTransition(entry.filter(), stored, target)) {
        candidates.add(
            new TransitionSchedule.Step(
                at(entry.action().when(), created, day),
                entry.rule(),
                new Action.Transition(target, 0)));
      }
    }
    return candidates;
  }

  private List<TransitionSchedule.Step> candidateTransitions(
      ObjectKey key, Status.Noncurrent status, Kind.Stored stored, DayLength day) {
    var candidates = new ArrayList<TransitionSchedule.Step>();
    for (var entry : noncurrentTransitions) {
      var target = entry.action().storageClass();
      int keep = entry.action().keepNewest().orElse(0);
      if (status.newerObjectCount() >= keep
          && matches(entry.filter(), key)
          && canTransition(entry.filter(), stored, target)) {
        candidates.add(
            new TransitionSchedule.Step(
                day.after(status.noncurrentSince(), entry.action().days()),
                entry.rule(),
                new Action.Transition(target, keep)));
      }
    }
    return candidates;
  }

  private boolean canTransition(Filter filter, Kind.Stored stored, String target) {
    boolean namesSize = filter.largerThan().isPresent() || filter.smallerThan().isPresent();
    boolean isLarge =
        namesSize
            || stored.length() >= SMALL_BYTES
            || switch (smallObjects) {
              case ANY_SIZE -> true;
              case ALL_STORAGE_CLASSES_128K -> false;
              case VARIES_BY_STORAGE_CLASS -> CLASSES_WITH_SMALL_OBJECTS.contains(target);
            };
    return isLarge && matches(filter, stored.length(), stored.tags());
  }

  public Optional<DueAction> abort(ObjectKey key, Instant initiated, DayLength day) {
    return soonest(
        aborts,
        filter -> matches(filter, key),
        entry ->
            Optional.of(
                new DueAction(
                    day.after(initiated, entry.action()), entry.rule(), new Action.AbortUpload())));
  }

  private Optional<DueAction> markerRemoval(LifecycleCandidate marker, DayLength day) {
    return soonest(
        expiredMarkers,
        filter -> matches(filter, marker.key()),
        entry -> {
          var at =
              switch (entry.action()) {
                case Expiration.ExpiredDeleteMarkers() -> marker.created();
                case Expiration.Objects(var when) -> at(when, marker.created(), day);
              };
          return Optional.of(new DueAction(at, entry.rule(), new Action.RemoveDeleteMarker()));
        });
  }

  private Optional<DueAction> noncurrentRemoval(
      LifecycleCandidate version, Status.Noncurrent status, DayLength day) {
    var due =
        soonest(
            noncurrentExpirations,
            filter ->
                matches(filter, version.key())
                    && switch (version.kind()) {
                      case Kind.Stored stored -> matches(filter, stored.length(), stored.tags());
                      case Kind.DeleteMarker() -> matchesMarkers(filter);
                    },
            entry -> {
              int keep = entry.action().keepNewest().orElse(0);
              return status.newerObjectCount() < keep
                  ? Optional.empty()
                  : Optional.of(
                      new DueAction(
                          day.after(status.noncurrentSince(), entry.action().days()),
                          entry.rule(),
                          new Action.RemoveNoncurrent(keep)));
            });
    return switch (version.kind()) {
      case Kind.Stored stored -> due.flatMap(each -> afterLock(each, stored.lock()));
      case Kind.DeleteMarker() -> due;
    };
  }

  /** Postpones a deletion until the retention ends; a legal hold prevents it. */
  private static Optional<DueAction> afterLock(DueAction due, ObjectLock lock) {
    if (lock.legalHold()) {
      return Optional.empty();
    }
    return Optional.of(
        lock.retention()
            .filter(retention -> retention.until().isAfter(due.at()))
            .map(retention -> new DueAction(retention.until(), due.rule(), due.action()))
            .orElse(due));
  }

  private interface DueFunction<T> {
    Optional<DueAction> due(RuleAction<T> entry);
  }

  private static <T> Optional<DueAction> soonest(
      List<RuleAction<T>> entries, Predicate<Filter> matches, DueFunction<T> dueFunction) {
    Optional<DueAction> soonest = Optional.empty();
    for (var entry : entries) {
      if (matches.test(entry.filter())) {
        var due = dueFunction.due(entry);
        if (due.isPresent()
            && (soonest.isEmpty() || BY_TIME.compare(due.get(), soonest.get()) < 0)) {
          soonest = due;
        }
      }
    }
    return soonest;
  }

  private static Instant at(When when, Instant created, DayLength day) {
    return switch (when) {
      case When.OnDate(var date) -> date;
      case When.AfterDays(int days) -> day.after(created, days);
    };
  }

  private static boolean matches(Filter filter, ObjectKey key) {
    return key.value().startsWith(filter.prefix());
  }

  static boolean matches(Filter filter, ObjectKey key, Kind.Stored stored) {
    return matches(filter, key) && matches(filter, stored.length(), stored.tags());
  }

  private static boolean matches(Filter filter, long length, List<Tag> tags) {
    return length > filter.largerThan().orElse(-1)
        && length < filter.smallerThan().orElse(Long.MAX_VALUE)
        && tags.containsAll(filter.tags());
  }

  private static boolean matchesMarkers(Filter filter) {
    return filter.tags().isEmpty()
        && filter.largerThan().isEmpty()
        && filter.smallerThan().isEmpty();
  }
}
