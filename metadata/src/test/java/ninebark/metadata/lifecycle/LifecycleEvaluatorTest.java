package ninebark.metadata.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;
import ninebark.metadata.ETag;
import ninebark.metadata.LifecycleCandidate;
import ninebark.metadata.LifecycleCandidate.Kind;
import ninebark.metadata.LifecycleCandidate.Status;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Retention;
import ninebark.metadata.Tag;
import ninebark.metadata.VersionId;
import ninebark.metadata.lifecycle.DueAction.Action;
import ninebark.metadata.lifecycle.LifecycleRule.Expiration;
import ninebark.metadata.lifecycle.LifecycleRule.Filter;
import ninebark.metadata.lifecycle.LifecycleRule.NoncurrentExpiration;
import ninebark.metadata.lifecycle.LifecycleRule.When;
import ninebark.metadata.lifecycle.LifecycleRules.SmallObjects;
import org.junit.jupiter.api.Test;

class LifecycleEvaluatorTest {
  private static final Instant CREATED = Instant.parse("2014-01-15T10:30:00Z");
  private static final ObjectKey KEY = new ObjectKey("logs/a");
  private static final DayLength DAY = DayLength.ONE_DAY;
  private static final Tag RED = new Tag("colour", "red");

  private static LifecycleRule rule(
      String id,
      Filter filter,
      Optional<Expiration> expiration,
      Optional<NoncurrentExpiration> noncurrent,
      OptionalInt abort) {
    return new LifecycleRule(
        Optional.of(id).filter(text -> !text.isEmpty()),
        true,
        filter,
        expiration,
        List.of(),
        noncurrent,
        List.of(),
        abort);
  }

  private static LifecycleRule expiring(String id, Filter filter, When when) {
    return rule(
        id,
        filter,
        Optional.of(new Expiration.Objects(when)),
        Optional.empty(),
        OptionalInt.empty());
  }

  private static LifecycleRule noncurrent(String id, int days, OptionalInt keep) {
    return rule(
        id,
        Filter.ALL,
        Optional.empty(),
        Optional.of(new NoncurrentExpiration(days, keep)),
        OptionalInt.empty());
  }

  private static Filter filter(String prefix, List<Tag> tags, long larger, long smaller) {
    return new Filter(
        prefix,
        tags,
        larger < 0 ? OptionalLong.empty() : OptionalLong.of(larger),
        smaller < 0 ? OptionalLong.empty() : OptionalLong.of(smaller));
  }

  private static final ClassOrder LADDER =
      new ClassOrder(Set.of("STANDARD", "STANDARD_IA", "GLACIER_IR", "GLACIER", "DEEP_ARCHIVE"));

  private static LifecycleEvaluator book(LifecycleRule... rules) {
    return new LifecycleEvaluator(
        new LifecycleRules(List.of(rules), SmallObjects.ALL_STORAGE_CLASSES_128K));
  }

  private static LifecycleCandidate version(Status status, Kind kind) {
    return new LifecycleCandidate(KEY, VersionId.NULL, CREATED, status, kind);
  }

  private static Kind stored(long length, List<Tag> tags, ObjectLock lock) {
    return new Kind.Stored(new ETag("e"), length, tags, lock, "STANDARD");
  }

  private static LifecycleCandidate current(long length, Tag... tags) {
    return version(new Status.Current(true), stored(length, List.of(tags), ObjectLock.NONE));
  }

  private static LifecycleCandidate old(Instant since, int newer, ObjectLock lock) {
    return version(new Status.Noncurrent(since, newer), stored(9, List.of(), lock));
  }

  /** Returns the next action, whenever it is due. */
  private static Optional<DueAction> next(
      LifecycleEvaluator evaluator, LifecycleCandidate version) {
    return switch (evaluator.evaluate(version, LADDER, DAY, Instant.EPOCH)) {
      case LifecycleDecision.Keep(var until) -> until;
      case LifecycleDecision.Act(var due) -> Optional.of(due);
    };
  }

  @Test
  void days_end_at_the_next_midnight() {
    // The example of the AWS user guide: created 1/15/2014 10:30 UTC, 3 days: 1/19/2014 00:00 UTC.
    var at = Instant.parse("2014-01-19T00:00:00Z");
    var evaluator = book(expiring("three", Filter.ALL, new When.AfterDays(3)));
    assertThat(next(evaluator, current(1)))
        .contains(new DueAction(at, "three", new Action.ExpireCurrent()));
    assertThat(evaluator.evaluate(current(1), LADDER, DAY, at.minusMillis(1)))
        .isEqualTo(
            new LifecycleDecision.Keep(
                Optional.of(new DueAction(at, "three", new Action.ExpireCurrent()))));
    assertThat(evaluator.evaluate(current(1), LADDER, DAY, at))
        .isEqualTo(
            new LifecycleDecision.Act(new DueAction(at, "three", new Action.ExpireCurrent())));
  }

  @Test
  void a_rule_with_a_date_applies_to_existing_and_future_objects() {
    var date = Instant.parse("2014-01-01T00:00:00Z");
    var evaluator = book(expiring("", Filter.ALL, new When.OnDate(date)));
    assertThat(evaluator.evaluate(current(1), LADDER, DAY, CREATED))
        .isEqualTo(
            new LifecycleDecision.Act(new DueAction(date, "rule-1", new Action.ExpireCurrent())));
  }

  @Test
  void an_object_must_match_the_whole_filter() {
    var days = new When.AfterDays(1);
    var narrow = book(expiring("f", filter("logs/", List.of(RED), 10, 20), days));
    assertThat(next(narrow, current(11, RED, new Tag("size", "s")))).isPresent();
    assertThat(next(narrow, current(10, RED))).as("larger than").isEmpty();
    assertThat(next(narrow, current(20, RED))).as("smaller than").isEmpty();
    assertThat(next(narrow, current(11, new Tag("colour", "blue")))).isEmpty();
    assertThat(next(narrow, current(11))).isEmpty();
    assertThat(next(book(expiring("p", filter("log/", List.of(), -1, -1), days)), current(1)))
        .isEmpty();
    assertThat(next(book(expiring("z", filter("", List.of(), 0, -1), days)), current(0)))
        .as("an empty object is not larger than 0")
        .isEmpty();
  }

  @Test
  void of_several_rules_the_earliest_applies_then_the_first_in_the_document() {
    var evaluator =
        book(
            expiring("late", Filter.ALL, new When.AfterDays(9)),
            expiring("soon", filter("logs/", List.of(), -1, -1), new When.AfterDays(2)),
            expiring("also", Filter.ALL, new When.AfterDays(2)));
    assertThat(next(evaluator, current(1)).orElseThrow().rule()).isEqualTo("soon");
  }

  @Test
  void noncurrent_versions_expire_when_both_age_and_number_match() {
    var since = Instant.parse("2014-02-01T00:00:00.001Z");
    var at = Instant.parse("2014-02-07T00:00:00Z");
    var evaluator = book(noncurrent("n", 5, OptionalInt.of(2)));
    assertThat(next(evaluator, old(since, 1, ObjectLock.NONE))).isEmpty();
    assertThat(next(evaluator, old(since, 2, ObjectLock.NONE)))
        .contains(new DueAction(at, "n", new Action.RemoveNoncurrent(2)));
    assertThat(next(evaluator, current(1))).isEmpty();
    assertThat(next(evaluator, version(new Status.Noncurrent(since, 2), new Kind.DeleteMarker())))
        .as("noncurrent delete markers expire too")
        .isPresent();
    var sized =
        book(
            rule(
                "s",
                filter("", List.of(), 1, -1),
                Optional.empty(),
                Optional.of(new NoncurrentExpiration(5, OptionalInt.empty())),
                OptionalInt.empty()));
    assertThat(next(sized, old(since, 0, ObjectLock.NONE))).isPresent();
    assertThat(next(sized, version(new Status.Noncurrent(since, 2), new Kind.DeleteMarker())))
        .as("a delete marker has no size")
        .isEmpty();
  }

  @Test
  void retention_postpones_expiration_and_a_legal_hold_prevents_it() {
    var since = Instant.parse("2014-02-01T00:00:00Z");
    var evaluator = book(noncurrent("n", 1, OptionalInt.empty()));
    var far = Instant.parse("2020-01-01T12:00:00Z");
    for (var mode : Retention.Mode.values()) {
      var locked = new ObjectLock(Optional.of(new Retention(mode, far)), false);
      assertThat(next(evaluator, old(since, 0, locked)).orElseThrow().at()).isEqualTo(far);
      assertThat(evaluator.evaluate(old(since, 0, locked), LADDER, DAY, far.minusMillis(1)))
          .isInstanceOf(LifecycleDecision.Keep.class);
    }
    assertThat(next(evaluator, old(since, 0, new ObjectLock(Optional.empty(), true)))).isEmpty();
  }

  @Test
  void a_delete_marker_expires_when_it_is_the_only_version() {
    var onlyMarker = version(new Status.Current(true), new Kind.DeleteMarker());
    var covering = version(new Status.Current(false), new Kind.DeleteMarker());
    var expired =
        book(
            rule(
                "m",
                Filter.ALL,
                Optional.of(new Expiration.ExpiredDeleteMarkers()),
                Optional.empty(),
                OptionalInt.empty()));
    assertThat(next(expired, onlyMarker))
        .contains(new DueAction(CREATED, "m", new Action.RemoveDeleteMarker()));
    assertThat(next(expired, covering)).isEmpty();
    assertThat(next(expired, current(1))).isEmpty();
    var days = book(expiring("d", Filter.ALL, new When.AfterDays(3)));
    assertThat(next(days, onlyMarker))
        .as("rules with days also delete old delete markers")
        .contains(
            new DueAction(
                Instant.parse("2014-01-19T00:00:00Z"), "d", new Action.RemoveDeleteMarker()));
    assertThat(next(days, covering)).isEmpty();
    assertThat(
            next(
                book(expiring("t", filter("", List.of(RED), -1, -1), new When.AfterDays(3))),
                onlyMarker))
        .isEmpty();
  }

  @Test
  void uploads_are_aborted_by_prefix() {
    var evaluator =
        book(
            rule(
                "u",
                filter("logs/", List.of(), -1, -1),
                Optional.empty(),
                Optional.empty(),
                OptionalInt.of(7)));
    var at = Instant.parse("2014-01-23T00:00:00Z");
    assertThat(evaluator.abort(KEY, CREATED, DAY))
        .contains(new DueAction(at, "u", new Action.AbortUpload()));
    assertThat(evaluator.abort(new ObjectKey("log"), CREATED, DAY)).isEmpty();
    assertThat(evaluator.evaluate(KEY, CREATED, DAY, at)).isInstanceOf(LifecycleDecision.Act.class);
    assertThat(evaluator.versionPrefixes()).isEmpty();
    assertThat(evaluator.uploadPrefixes()).containsExactly("logs/");
  }

  @Test
  void a_disabled_rule_has_no_effect() {
    var off =
        new LifecycleRule(
            Optional.of("off"),
            false,
            Filter.ALL,
            Optional.of(new Expiration.Objects(new When.AfterDays(1))),
            List.of(),
            Optional.empty(),
            List.of(),
            OptionalInt.of(1));
    assertThat(book(off).versionPrefixes()).isEmpty();
    assertThat(book(off).uploadPrefixes()).isEmpty();
    assertThat(book(off).ruleNames()).isEmpty();
    assertThat(next(book(off), current(1))).isEmpty();
  }

  @Test
  void the_prefixes_of_rules_do_not_overlap() {
    var days = new When.AfterDays(1);
    var prefixes = List.of("logs/a", "b", "logs/", "\ud83d\ude00", "\uffee", "logs/", "bc");
    var evaluator =
        book(
            prefixes.stream()
                .map(prefix -> expiring("", filter(prefix, List.of(), -1, -1), days))
                .toArray(LifecycleRule[]::new));
    assertThat(evaluator.versionPrefixes()).containsExactly("b", "logs/", "\uffee", "\ud83d\ude00");
    assertThat(book(expiring("", Filter.ALL, days)).versionPrefixes()).containsExactly("");
  }

  @Test
  void days_can_be_seconds_long() {
    var day = new DayLength(Duration.ofSeconds(1));
    assertThat(day.after(Instant.ofEpochMilli(10_500), 3)).isEqualTo(Instant.ofEpochMilli(14_000));
    assertThat(day.after(Instant.ofEpochMilli(10_000), 3)).isEqualTo(Instant.ofEpochMilli(14_000));
  }

  @Provide
  Arbitrary<LifecycleRule> rules() {
    var filters =
        Combinators.combine(
                Arbitraries.of("", "l", "logs/", "x"),
                Arbitraries.of(List.<Tag>of(), List.of(RED)),
                Arbitraries.of(-1L, 0L, 5L))
            .as((prefix, tags, larger) -> filter(prefix, tags, larger, -1));
    var whens =
        Arbitraries.oneOf(
            Arbitraries.integers().between(1, 40).map(days -> (When) new When.AfterDays(days)),
            Arbitraries.integers()
                .between(-20, 40)
                .map(days -> (When) new When.OnDate(DAY.after(CREATED, days))));
    return Combinators.combine(
            filters,
            whens.map(when -> (Expiration) new Expiration.Objects(when)).optional(),
            Arbitraries.integers().between(1, 40),
            Arbitraries.integers().between(0, 3))
        .as((filter, expiration, days, keep) ->
            rule(
                "",
                filter,
                expiration,
                Optional.of(
                    new NoncurrentExpiration(
                        days, keep == 0 ? OptionalInt.empty() : OptionalInt.of(keep))),
                OptionalInt.of(days)));
  }

  @Provide
  Arbitrary<LifecycleCandidate> versions() {
    var locks =
        Arbitraries.of(
            ObjectLock.NONE,
            new ObjectLock(Optional.empty(), true),
            new ObjectLock(
                Optional.of(new Retention(Retention.Mode.COMPLIANCE, DAY.after(CREATED, 25))),
                false));
    var kinds =
        Arbitraries.oneOf(
            Arbitraries.just(new Kind.DeleteMarker()),
            Combinators.combine(
                    Arbitraries.longs().between(0, 9),
                    Arbitraries.of(List.<Tag>of(), List.of(RED)),
                    locks)
                .as(LifecycleEvaluatorTest::stored));
    var standings =
        Arbitraries.oneOf(
            Arbitraries.of(true, false)
                .map(isOnlyVersion -> (Status) new Status.Current(isOnlyVersion)),
            Combinators.combine(
                    Arbitraries.integers().between(0, 20), Arbitraries.integers().between(0, 4))
                .as((days, newer) ->
                    (Status) new Status.Noncurrent(DAY.after(CREATED, days), newer)));
    return Combinators.combine(standings, kinds).as(LifecycleEvaluatorTest::version);
  }

  @Property(tries = 500)
  void of_many_rules_the_earliest_expiration_applies(
      @ForAll("someRules") List<LifecycleRule> rules,
      @ForAll("versions") LifecycleCandidate version) {
    var isOnlyVersion = new ArrayList<Instant>();
    for (var rule : rules) {
      next(book(rule), version).ifPresent(due -> isOnlyVersion.add(due.at()));
    }
    assertThat(next(book(rules.toArray(LifecycleRule[]::new)), version).map(DueAction::at))
        .isEqualTo(isOnlyVersion.stream().min(Instant::compareTo));
  }

  @Provide
  Arbitrary<List<LifecycleRule>> someRules() {
    return rules().list().ofMaxSize(6);
  }

  @Property(tries = 500)
  void a_due_action_stays_due(
      @ForAll("someRules") List<LifecycleRule> rules,
      @ForAll("versions") LifecycleCandidate version,
      @ForAll @IntRange(max = 70) int days) {
    var evaluator = book(rules.toArray(LifecycleRule[]::new));
    var now = DAY.after(CREATED, days).minusMillis(days % 2);
    switch (evaluator.evaluate(version, LADDER, DAY, now)) {
      case LifecycleDecision.Act(var due) -> {
        assertThat(due.at()).isBeforeOrEqualTo(now);
        assertThat(evaluator.evaluate(version, LADDER, DAY, now.plusSeconds(99_999)))
            .isEqualTo(new LifecycleDecision.Act(due));
        if (version.kind() instanceof Kind.Stored stored
            && due.action() instanceof Action.RemoveNoncurrent) {
          assertThat(stored.lock().legalHold()).isFalse();
          assertThat(stored.lock().retention().stream())
              .allSatisfy(retention -> assertThat(retention.until()).isBeforeOrEqualTo(now));
        }
      }
      case LifecycleDecision.Keep(var until) ->
          assertThat(until.stream()).allSatisfy(due -> assertThat(due.at()).isAfter(now));
    }
  }

  @Property(tries = 500)
  void each_version_status_has_its_own_action(
      @ForAll("someRules") List<LifecycleRule> rules,
      @ForAll("versions") LifecycleCandidate version) {
    next(book(rules.toArray(LifecycleRule[]::new)), version)
        .ifPresent(due -> {
          switch (due.action()) {
            case Action.ExpireCurrent() -> {
              assertThat(version.status()).isInstanceOf(Status.Current.class);
              assertThat(version.kind()).isInstanceOf(Kind.Stored.class);
            }
            case Action.RemoveDeleteMarker() -> {
              assertThat(version.status()).isEqualTo(new Status.Current(true));
              assertThat(version.kind()).isEqualTo(new Kind.DeleteMarker());
            }
            case Action.RemoveNoncurrent(int keep) ->
                assertThat(((Status.Noncurrent) version.status()).newerObjectCount())
                    .isGreaterThanOrEqualTo(keep);
            case Action.AbortUpload() -> throw new AssertionError("not for a version");
            case Action.Transition transition -> throw new AssertionError(transition);
            case Action.ChangeTier shift -> throw new AssertionError(shift);
          }
        });
  }

  private static LifecycleRule moving(String id, Filter filter, int days, String storageClass) {
    return new LifecycleRule(
        Optional.of(id),
        true,
        filter,
        Optional.empty(),
        List.of(new LifecycleRule.Transition(new When.AfterDays(days), storageClass)),
        Optional.empty(),
        List.of(),
        OptionalInt.empty());
  }

  private static DueAction move(int days, String rule, String storageClass) {
    return new DueAction(DAY.after(CREATED, days), rule, new Action.Transition(storageClass, 0));
  }

  private static LifecycleCandidate in(String storageClass, long length) {
    return version(
        new Status.Current(true),
        new Kind.Stored(new ETag("e"), length, List.of(), ObjectLock.NONE, storageClass));
  }

  private static final long LARGE = 128 << 10;

  @Test
  void the_next_transition_is_the_cheapest_due_one_or_the_earliest() {
    var evaluator =
        book(
            moving("ia", Filter.ALL, 30, "STANDARD_IA"),
            moving("ice", Filter.ALL, 90, "GLACIER"),
            moving("cool", Filter.ALL, 30, "GLACIER_IR"));
    assertThat(next(evaluator, in("STANDARD", LARGE))).contains(move(30, "cool", "GLACIER_IR"));
    assertThat(evaluator.evaluate(in("STANDARD", LARGE), LADDER, DAY, DAY.after(CREATED, 100)))
        .isEqualTo(new LifecycleDecision.Act(move(90, "ice", "GLACIER")));
    assertThat(next(evaluator, in("GLACIER_IR", LARGE))).contains(move(90, "ice", "GLACIER"));
  }

  @Test
  void versions_never_move_to_a_more_expensive_or_unavailable_class() {
    var evaluator =
        book(
            moving("ia", Filter.ALL, 1, "STANDARD_IA"),
            moving("smart", Filter.ALL, 1, "INTELLIGENT_TIERING"));
    assertThat(next(evaluator, in("DEEP_ARCHIVE", LARGE))).isEmpty();
    assertThat(next(evaluator, in("STANDARD_IA", LARGE))).isEmpty();
    assertThat(next(evaluator, in("OWN", LARGE))).contains(move(1, "ia", "STANDARD_IA"));
  }

  @Test
  void a_version_due_for_deletion_is_not_moved() {
    var moving = moving("move", Filter.ALL, 5, "GLACIER");
    assertThat(
            next(
                book(moving, expiring("end", Filter.ALL, new When.AfterDays(5))),
                in("STANDARD", LARGE)))
        .contains(new DueAction(DAY.after(CREATED, 5), "end", new Action.ExpireCurrent()));
    var later = book(moving, expiring("end", Filter.ALL, new When.AfterDays(6)));
    assertThat(next(later, in("STANDARD", LARGE))).contains(move(5, "move", "GLACIER"));
    assertThat(later.evaluate(in("STANDARD", LARGE), LADDER, DAY, DAY.after(CREATED, 7)))
        .isEqualTo(
            new LifecycleDecision.Act(
                new DueAction(DAY.after(CREATED, 6), "end", new Action.ExpireCurrent())));
  }

  @Test
  void small_objects_move_only_with_a_size_filter_or_to_archives_if_configured() {
    var ice = moving("ice", Filter.ALL, 1, "GLACIER");
    var cool = moving("cool", Filter.ALL, 1, "GLACIER_IR");
    assertThat(next(book(ice, cool), in("STANDARD", LARGE - 1))).isEmpty();
    var varying =
        new LifecycleEvaluator(
            new LifecycleRules(List.of(ice, cool), SmallObjects.VARIES_BY_STORAGE_CLASS));
    assertThat(next(varying, in("STANDARD", 1))).contains(move(1, "ice", "GLACIER"));
    var sized = moving("sized", filter("", List.of(), 10, -1), 1, "GLACIER_IR");
    assertThat(next(book(sized), in("STANDARD", 11))).contains(move(1, "sized", "GLACIER_IR"));
    assertThat(next(book(sized), in("STANDARD", 10))).isEmpty();
  }

  @Test
  void noncurrent_versions_move_when_enough_newer_ones_exist_even_if_locked() {
    var since = CREATED.plusSeconds(50);
    var rule =
        new LifecycleRule(
            Optional.of("old"),
            true,
            Filter.ALL,
            Optional.empty(),
            List.of(),
            Optional.empty(),
            List.of(new LifecycleRule.NoncurrentTransition(3, OptionalInt.of(2), "GLACIER")),
            OptionalInt.empty());
    var locked = stored(LARGE, List.of(), new ObjectLock(Optional.empty(), true));
    assertThat(next(book(rule), version(new Status.Noncurrent(since, 1), locked))).isEmpty();
    assertThat(next(book(rule), version(new Status.Noncurrent(since, 2), locked)))
        .contains(new DueAction(DAY.after(since, 3), "old", new Action.Transition("GLACIER", 2)));
    assertThat(next(book(rule), in("STANDARD", LARGE))).isEmpty();
  }

  private static final List<String> MIXED =
      List.of("STANDARD", "WARM", "COLD", "STANDARD_IA", "GLACIER");

  /** Returns the classes that a version of one byte passes, with several passes a day. */
  private static List<String> journey(String first, LifecycleRule... rules) {
    var evaluator =
        new LifecycleEvaluator(new LifecycleRules(List.of(rules), SmallObjects.ANY_SIZE));
    var classes = new ClassOrder(Set.copyOf(MIXED));
    var passed = new ArrayList<>(List.of(first));
    for (int pass = 0; pass < 40; pass++) {
      if (evaluator.evaluate(in(passed.getLast(), 1), classes, DAY, DAY.after(CREATED, pass / 4))
          instanceof LifecycleDecision.Act(var due)) {
        passed.add(((Action.Transition) due.action()).storageClass());
      }
    }
    return passed;
  }

  @Test
  void own_classes_follow_each_other_by_their_days() {
    var warm = moving("w", Filter.ALL, 0, "WARM");
    var cold = moving("c", Filter.ALL, 3, "COLD");
    assertThat(journey("STANDARD", cold, warm)).containsExactly("STANDARD", "WARM", "COLD");
    assertThat(journey("COLD", cold, warm)).containsExactly("COLD");
    assertThat(journey("GONE", warm, moving("g", Filter.ALL, 3, "GONE"))).containsExactly("GONE");
    assertThat(journey("GLACIER", cold)).containsExactly("GLACIER", "COLD");
  }

  @Test
  void a_rule_brings_versions_back_to_standard() {
    var back = moving("b", Filter.ALL, 5, "STANDARD");
    assertThat(journey("GLACIER", back)).containsExactly("GLACIER", "STANDARD");
    assertThat(journey("STANDARD", back, moving("c", Filter.ALL, 1, "COLD")))
        .containsExactly("STANDARD", "COLD", "STANDARD");
  }

  @Provide
  Arbitrary<List<LifecycleRule>> moves() {
    return Combinators.combine(Arbitraries.integers().between(0, 6), Arbitraries.of(MIXED))
        .as((days, target) -> moving("r", Filter.ALL, days, target))
        .list()
        .ofMaxSize(8);
  }

  @Property(tries = 500)
  void no_rules_move_a_version_in_circles(@ForAll("moves") List<LifecycleRule> rules) {
    for (var first : MIXED) {
      var passed = journey(first, rules.toArray(LifecycleRule[]::new));
      assertThat(passed).hasSizeLessThanOrEqualTo(rules.size() + 1);
      assertThat(passed).filteredOn(name -> !name.equals("STANDARD")).doesNotHaveDuplicates();
    }
  }
}
