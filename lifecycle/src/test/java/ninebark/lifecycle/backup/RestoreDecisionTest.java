package ninebark.lifecycle.backup;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import ninebark.lifecycle.archive.BucketProgress;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.StoreSettings;
import ninebark.lifecycle.backup.RestoreDecision.BucketFate;
import ninebark.lifecycle.backup.RestoreDecision.Identities;
import ninebark.lifecycle.backup.RestoreDecision.Records;
import ninebark.lifecycle.backup.RestoreDecision.Search;
import ninebark.lifecycle.backup.RestoreDecision.Settings;
import ninebark.lifecycle.backup.RestoreDecision.Store;
import ninebark.lifecycle.backup.RestoreDecision.Uploads;
import ninebark.metadata.BucketId;
import ninebark.metadata.RestoreHold;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** States the rules of a restore, and checks each of them for all combinations of the facts. */
class RestoreDecisionTest {
  private static final BucketId OLD = new BucketId(3);
  private static final BucketId NEW = new BucketId(4);
  private static final List<RestoreDecision> ALL = all();

  enum Asked {
    STORE,
    STORE_OVERWRITING,
    MOMENT,
    BUCKET,
    TAKE_OVER,
    TAKE_OVER_OVERWRITING;

    RestoreRequest request() {
      var scope =
          new RestoreScope(
              Optional.of(Instant.EPOCH).filter(_ -> this == MOMENT),
              Optional.of("photos").filter(_ -> this == BUCKET),
              "");
      var tier = Optional.of("COLD").filter(_ -> name().startsWith("TAKE_OVER"));
      // The decision does not look at the provider.
      return new RestoreRequest(
          null, scope, List.of(), name().endsWith("OVERWRITING"), tier, tier.isPresent());
    }
  }

  private static RestoreHold.State hold(RestoreHold.Scope scope, long epoch) {
    return new RestoreHold.State(Optional.of(scope), false, epoch, OLD.value(), Set.of(), Set.of());
  }

  /** The primary archive is absent, a backup or a tier, older or newer, and has only one bucket. */
  private static List<Optional<PrimaryArchive>> primaries() {
    var all = new ArrayList<Optional<PrimaryArchive>>(List.of(Optional.empty()));
    for (boolean isBackup : List.of(false, true)) {
      for (int step : List.of(-1, 1)) {
        var time = Instant.EPOCH.plusSeconds(step);
        var progress =
            new BucketProgress(Map.of(0L, 0L), Optional.empty(), 0, time, List.of(), List.of());
        var manifest =
            new Manifest(
                new UUID(0, 0),
                time,
                time,
                Optional.empty(),
                true,
                List.of(),
                List.of(),
                time,
                Map.of(),
                Map.of(OLD.value(), progress),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
        var settings =
            new StoreSettings(List.of(), 5L + step, List.of(), OLD.value(), Optional.empty());
        all.add(Optional.of(new PrimaryArchive(manifest, settings, isBackup)));
      }
    }
    return all;
  }

  private static boolean followsNewerBackup(RestoreDecision it) {
    return it.backup().filter(backup -> backup.time().isAfter(it.finished())).isPresent();
  }

  private static List<RestoreDecision> all() {
    var all = new ArrayList<RestoreDecision>();
    for (var asked : Asked.values()) {
      for (var store : Store.values()) {
        // The earlier sources' epoch is unknown, older, equal or newer.
        for (long epoch : List.of(0, 4, 5, 6)) {
          for (var recreated : List.of(Set.<BucketId>of(), Set.of(OLD), Set.of(NEW))) {
            for (var primary : primaries()) {
              for (var search : Search.values()) {
                for (var records : Records.values()) {
                  var earlier = hold(RestoreHold.Scope.STORE, epoch);
                  all.add(
                      new RestoreDecision(
                          asked.request(),
                          store,
                          earlier,
                          recreated,
                          primary,
                          search,
                          records,
                          Instant.EPOCH,
                          5));
                }
              }
            }
          }
        }
      }
    }
    return all;
  }

  private static boolean isFirstSource(RestoreDecision it) {
    return it.store() != Store.RECOVERED && it.backup().isEmpty() && it.recreated().isEmpty();
  }

  private static boolean addsUsers(RestoreDecision it) {
    return it.identities() == Identities.ADD_MISSING || it.identities() == Identities.REPLACE;
  }

  private static void assertRule(
      Predicate<RestoreDecision> given, Predicate<RestoreDecision> then) {
    assertThat(ALL).filteredOn(given).isNotEmpty().allMatch(then);
  }

  @Test
  void users_return_unless_one_of_these_reasons_forbids_it() {
    Map<String, Predicate<RestoreDecision>> reasons =
        Map.of(
            "only a bucket is wanted",
            it -> it.request().scope().bucket().isPresent(),
            "the store is live",
            it -> it.store() == Store.LIVE,
            "their record is damaged",
            it -> it.records() != Records.INTACT,
            "an earlier source is as new",
            it -> !isFirstSource(it) && it.earlier().identityEpoch() >= it.identityEpoch(),
            "another archive is the primary one",
            it -> it.primary().isPresent(),
            "they may be those of another store",
            it ->
                it.store() == Store.RECOVERED
                    && it.search() == Search.FELL_BACK
                    && it.recreated().isEmpty());
    for (var decision : ALL) {
      var found =
          reasons.keySet().stream().filter(name -> reasons.get(name).test(decision)).toList();
      assertThat(addsUsers(decision)).as("%s: %s", decision, found).isEqualTo(found.isEmpty());
    }
  }

  @Test
  void existing_users_are_replaced_only_on_request_or_by_a_newer_source() {
    assertRule(
        RestoreDecisionTest::addsUsers,
        it ->
            (it.identities() == Identities.REPLACE)
                == (it.request().overwrites() || !isFirstSource(it)));
  }

  @Test
  void a_live_store_is_told_of_missing_users_and_gets_no_missing_bucket() {
    assertRule(
        it -> it.store() == Store.LIVE && it.request().takesOver(),
        it ->
            it.identities() == Identities.REPORT_MISSING
                && it.bucket(NEW, false) != BucketFate.RESTORE);
  }

  @Test
  void a_bucket_is_left_out_only_if_a_newer_source_lacks_it() {
    assertRule(
        it -> !isFirstSource(it) && !it.recreated().contains(OLD),
        it -> it.bucket(OLD, true) == BucketFate.DELETED_LATER);
    assertRule(
        it -> followsNewerBackup(it) && !it.recreated().contains(NEW),
        it -> it.bucket(NEW, true) == BucketFate.NOT_IN_NEWER_BACKUP);
    assertRule(
        it -> isFirstSource(it) || it.recreated().contains(OLD),
        it -> it.bucket(OLD, true) == BucketFate.RESTORE);
    assertRule(
        it -> !followsNewerBackup(it) && it.store() != Store.LIVE,
        it -> it.bucket(NEW, false) == BucketFate.RESTORE);
  }

  @Test
  void a_further_tier_supplies_settings_only_for_a_bucket_that_the_primary_archive_lacks() {
    assertRule(it -> it.records() == Records.ALL_LOST, it -> it.settings(OLD) == Settings.LOST);
    assertRule(
        it -> it.records() != Records.ALL_LOST,
        it ->
            it.settings(NEW) == Settings.RESTORE
                && it.settings(OLD)
                    == (it.recreated().contains(OLD) && it.primary().isPresent()
                        ? Settings.OF_PRIMARY
                        : Settings.RESTORE));
  }

  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # uploads,   hold,  resumed, in a take-over, in another merge
          NONE,        STORE, false,   OTHER,          OTHER
          NONE,        STORE, true,    LIVE,           OTHER
          NONE,        DISKS, false,   OTHER,          OTHER
          NONE,        DISKS, true,    LIVE,           OTHER
          UNCONFIRMED, STORE, false,   LIVE,           OTHER
          UNCONFIRMED, STORE, true,    LIVE,           OTHER
          UNCONFIRMED, DISKS, false,   OTHER,          OTHER
          UNCONFIRMED, DISKS, true,    OTHER,          OTHER
          CONFIRMED,   STORE, false,   LIVE,           OTHER
          CONFIRMED,   STORE, true,    LIVE,           OTHER
          CONFIRMED,   DISKS, false,   RECOVERED,      RECOVERED
          CONFIRMED,   DISKS, true,    RECOVERED,      RECOVERED
          """)
  void the_kind_of_store_follows_from_its_uploads_and_its_hold(
      Uploads uploads,
      RestoreHold.Scope scope,
      boolean wasResumed,
      Store inTakeOver,
      Store inMerge) {
    for (var asked : Asked.values()) {
      var expected =
          switch (asked) {
            case TAKE_OVER -> inTakeOver;
            case STORE, TAKE_OVER_OVERWRITING -> inMerge;
            case STORE_OVERWRITING, MOMENT, BUCKET -> Store.OTHER;
          };
      assertThat(Store.of(asked.request(), uploads, hold(scope, 0), wasResumed))
          .as("%s", asked)
          .isEqualTo(expected);
    }
  }
}
