package ninebark.lifecycle.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Comparator.comparing;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import ninebark.lifecycle.archive.AmbiguousRestorePointException;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.ArchiveFormat;
import ninebark.lifecycle.archive.ForgedManifests;
import ninebark.lifecycle.archive.RestorePointId;
import ninebark.lifecycle.archive.RestorePointSearch;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.DocumentName;
import ninebark.metadata.HeldBucket;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.StoreTime;
import ninebark.metadata.Versioning;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.fixture.MemoryProvider;
import ninebark.storagenode.provider.DamagedObjectException;
import ninebark.storagenode.provider.ProviderAccess;
import ninebark.storagenode.provider.ReadRefusedException;
import ninebark.storagenode.record.RecordCodec;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Attacks on what a backup trusts: the provider's listing, an authentic manifest, the clock, and a
 * single copy of metadata.
 */
class BackupTrustTest {
  private static final List<RootKeys.Version> FIRST_KEY = List.of(RootKeys.Version.random());
  private static final RootKeys.Version SECOND_KEY = RootKeys.Version.random();

  private final MemoryProvider provider = new MemoryProvider();

  private SmallStore store() throws IOException {
    var store = SmallStore.empty(provider, FIRST_KEY).withBucket(Versioning.ENABLED);
    store.put("ledger", "first");
    return store;
  }

  private static void assertClean(Transcript.Page report) {
    assertThat(report.problemCount()).as("%s", report).isZero();
  }

  private static void assertProblem(Transcript.Page report, String text) {
    assertThat(report.lines()).anyMatch(line -> line.startsWith("problem") && line.contains(text));
  }

  /** Asserts that a restore without options brings back exactly this store. */
  private static void assertRestored(SmallStore store) throws Exception {
    var restored = store.successor();
    assertClean(restored.restore());
    assertThat(restored.contents()).isEqualTo(store.contents());
  }

  private static Map<String, List<String>> contentsAt(SmallStore store, Instant restorePoint)
      throws Exception {
    return contentsAt(store, store.idOf(restorePoint));
  }

  private static List<Instant> offered(Transcript.Page question) {
    return question.choices().stream().map(RestorePointId::time).toList();
  }

  private static Map<String, List<String>> contentsAt(SmallStore store, RestorePointId restorePoint)
      throws Exception {
    var restored = store.successor();
    assertClean(restored.restoreExactly(restorePoint));
    return restored.contents();
  }

  private static byte[] flipped(byte[] bytes, int at) {
    var changed = bytes.clone();
    changed[at] ^= 1;
    return changed;
  }

  private List<String> namesOf(Instant manifest) {
    var start = ArchiveFormat.name(manifest);
    return List.copyOf(provider.objects.subMap(start, start + "~").keySet());
  }

  @Test
  void planted_versions_in_any_position_hide_nothing_and_the_originals_stay_locked()
      throws Exception {
    var store = store();
    store.plan = new BackupPlan(store.plan.access(), SmallStore.KEEP, true, store.now);
    store.backUp();
    store.put("ledger", "second");
    store.backUp();
    for (var object : provider.objects.entrySet()) {
      var versions = new ArrayList<>(List.of(flipped(object.getValue(), 30), new byte[1]));
      provider.objects.values().stream()
          .filter(other -> !Arrays.equals(other, object.getValue()))
          .forEach(versions::add);
      provider.planted.put(object.getKey(), versions);
    }
    assertRestored(store);

    store.plan = new BackupPlan(store.plan.access(), Duration.ofDays(100), true, store.now);
    var report = store.check();
    assertProblem(report, "overwritten or deleted");
    assertThat(report.toString()).doesNotContain("was changed", "is missing", "damaged");
    assertThat(provider.objects.keySet())
        .allSatisfy(name ->
            assertThat(provider.locks.get(name)).isAfter(store.now.plus(Duration.ofDays(100))));

    store.restart();
    store.put("ledger", "third");
    store.backUp();
    assertRestored(store);
  }

  @Test
  void a_planted_manifest_name_does_not_fail_a_restore_but_a_root_key_that_is_too_old_does()
      throws Exception {
    var store = store();
    store.backUp();
    provider.objects.put(
        ArchiveFormat.name(store.now.plusSeconds(5)) + "-" + "0".repeat(32), new byte[1]);
    assertRestored(store);

    var withOldKey = store.successor();
    store.keys.add(RootKeys.Version.random());
    var later = store.backUp();
    namesOf(later).forEach(provider.objects::remove);
    assertProblem(withOldKey.restore(), "need a newer root key");
  }

  @Test
  void a_copy_that_is_behind_stops_and_both_stores_and_the_restore_say_so() throws Exception {
    var real = store();
    real.backUp();
    var copy = real.copy(provider);
    real.put("ledger", "second");
    var newest = real.backUp();

    copy.now = real.now;
    assertThatThrownBy(copy::backUp).isInstanceOf(SecondWriterException.class);
    var names = Set.copyOf(provider.objects.keySet());
    assertThatThrownBy(copy::backUp).isInstanceOf(SecondWriterException.class);
    assertThat(copy.status()).anyMatch(problem -> problem.startsWith("has stopped"));
    assertProblem(copy.check(), "newer restore points than this store wrote");
    assertThat(provider.objects.keySet()).isEqualTo(names);

    var undecided = real.successor();
    var question = undecided.restore();
    assertProblem(question, "2 chains");
    assertThat(offered(question)).hasSize(2).contains(newest);
    assertThat(undecided.contents()).isEmpty();
    assertThat(contentsAt(real, newest)).isEqualTo(real.contents());

    assertProblem(real.check(), "not written by this store");
    real.now = copy.now;
    assertThat(real.backUp()).isAfter(newest);
    assertThat(real.status()).anyMatch(problem -> problem.contains("did not write"));

    real.takeOver();
    assertClean(real.check());
    assertThat(real.status()).isEmpty();
    assertRestored(real);
  }

  @Test
  void a_copy_that_writes_first_is_excluded_by_a_take_over_of_the_real_store() throws Exception {
    var real = store();
    real.backUp();
    var copy = real.copy(provider);
    copy.put("ledger", "trial");
    copy.backUp();
    assertProblem(real.check(), "not written by this store");

    real.now = copy.now;
    real.put("ledger", "second");
    assertThatThrownBy(real::backUp).isInstanceOf(SecondWriterException.class);
    assertThat(real.successor().restore().choices()).hasSize(2);
    copy.now = real.now;
    copy.backUp();
    assertThat(copy.status()).anyMatch(problem -> problem.contains("did not write"));

    real.now = copy.now;
    real.takeOver();
    copy.now = real.now;
    assertThatThrownBy(copy::backUp).isInstanceOf(SecondWriterException.class);
    assertThat(contentsAt(real, real.backUp())).isEqualTo(real.contents());
    assertRestored(real);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_notice_stops_the_pruning_of_a_copy_for_longer_than_the_retention(boolean hasRetried)
      throws Exception {
    var real = store();
    real.backUp();
    var copy = real.copy(provider);
    var needed = Set.copyOf(provider.objects.keySet());
    if (hasRetried) {
      // A retry abandons the failed upload, and must not look like a take-over.
      copy.put("other", "trial");
      provider.changesLeft.set(3);
      assertThatThrownBy(copy::backUp).hasMessage("killed");
      namesOf(copy.now).forEach(provider.objects::remove);
    }
    copy.delete("ledger", copy.versionIds().getFirst());
    copy.backUp();
    real.now = copy.now;
    assertThatThrownBy(real::backUp).isInstanceOf(SecondWriterException.class);

    for (int hour = 0; hour < 2 * SmallStore.KEEP.toHours(); hour++) {
      copy.now = copy.now.plus(Duration.ofHours(1));
      copy.backUp();
    }
    copy.check();
    assertThat(provider.objects.keySet()).containsAll(needed);

    copy.takeOver();
    assertClean(copy.check());
    assertThat(provider.objects.keySet()).doesNotContainAnyElementsOf(needed);
  }

  @Test
  void a_malformed_manifest_under_a_replaced_root_key_ends_neither_the_check_nor_the_locks()
      throws Exception {
    var store = store();
    store.plan = new BackupPlan(store.plan.access(), SmallStore.KEEP, true, store.now);
    var first = store.backUp();
    var forger = store.copy(provider);
    store.keys.add(RootKeys.Version.random());
    store.backUp();
    var real = Set.copyOf(provider.objects.keySet());
    ForgedManifests.plantWithoutSettings(provider, forger.cipher, first.minusSeconds(10));
    var pack = provider.objects.ceilingKey(ArchiveFormat.PACKS);
    provider.objects.put(pack, flipped(provider.objects.get(pack), 3));

    store.plan = new BackupPlan(store.plan.access(), Duration.ofDays(100), true, store.now);
    assertProblem(store.check(), pack + ": was changed");
    assertThat(real)
        .allSatisfy(name ->
            assertThat(provider.locks.get(name)).isAfter(store.now.plus(Duration.ofDays(100))));
  }

  @Test
  void a_forged_version_of_a_manifest_of_level_1_gets_nothing_pruned() throws Exception {
    var real = store();
    real.backUp();
    var elsewhere = new MemoryProvider();
    var forger = real.copy(elsewhere);
    real.put("ledger", "second");
    var second = real.backUp();
    real.put("ledger", "third");
    real.backUp();
    real.forgetDigests();
    real.backUp();
    real.keys.add(RootKeys.Version.random());
    real.backUp();
    var needed = Set.copyOf(provider.objects.keySet());

    var manifest = new Archive(provider, real.cipher).manifests().read(second, 0).manifest();
    ForgedManifests.plantAsExpired(elsewhere, forger.cipher, manifest);
    elsewhere.objects.forEach((name, bytes) -> provider.planted.put(name, List.of(bytes)));
    assertProblem(real.check(), "no newer manifest vouches");
    assertThat(provider.objects.keySet()).containsAll(needed);
  }

  @Test
  void a_key_file_from_before_a_rotation_restores_no_forgery_without_asking() throws Exception {
    var real = store();
    real.backUp();
    var forger = real.copy(provider);
    var withOldKey = real.successor();
    real.keys.add(RootKeys.Version.random());
    real.backUp();
    forger.now = real.now;
    forger.put("ledger", "fraud");
    forger.takeOver();

    assertProblem(withOldKey.restore(), "newer key file");
    assertThat(withOldKey.contents()).isEmpty();
    assertRestored(real);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_replaced_root_key_cannot_hide_its_end_from_an_old_key_file(boolean usesWrongLink)
      throws Exception {
    var real = store();
    var end = real.backUp().plusMillis(1);
    var elsewhere = new MemoryProvider();
    elsewhere.objects.putAll(provider.objects);
    var forger = real.copy(elsewhere);
    var withOldKey = real.successor();
    real.keys.add(RootKeys.Version.random());
    real.backUp();

    // The forged manifest gets the name of the manifest that announces the end of the key.
    forger.put("ledger", "fraud");
    forger.now = end.minusSeconds(60);
    assertThat(forger.backUp()).isEqualTo(end);
    elsewhere.objects.forEach(provider.objects::putIfAbsent);
    if (usesWrongLink) {
      var forged = new Archive(elsewhere, forger.cipher).manifests().read(end, 0).manifest();
      ForgedManifests.plantBehind(provider, forger.cipher, end, forged);
    } else {
      namesOf(end)
          .forEach(name -> provider.planted.put(name, List.of(elsewhere.objects.get(name))));
    }

    var report = withOldKey.restore();
    assertThat(withOldKey.contents()).as("%s", report).isEmpty();
    assertProblem(report, "newer key file");
    assertRestored(real);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_later_manifest_from_another_folder_makes_a_restore_ask(boolean fillsGap) throws Exception {
    var real = store();
    var otherFolder = new MemoryProvider();
    var ahead = real.copy(otherFolder);
    ahead.now = real.now.plus(Duration.ofDays(400));
    var withheld = ArchiveFormat.name(ahead.backUp());
    ahead.put("other", "text");
    var replayed = ahead.backUp();
    real.put("ledger", "second");
    var newest = real.backUp();

    otherFolder.objects.forEach((name, bytes) -> {
      if (fillsGap || !name.startsWith(withheld)) {
        provider.objects.putIfAbsent(name, name.startsWith(withheld) ? new byte[1] : bytes);
      }
    });
    assertThat(offered(real.successor().restore())).containsExactly(replayed, newest);
    assertThat(contentsAt(real, newest)).isEqualTo(real.contents());
    assertProblem(real.check(), "not written by this store");
  }

  @Test
  void a_lost_manifest_makes_a_restore_ask_until_a_take_over_and_is_no_second_writer()
      throws Exception {
    var store = store();
    var first = store.backUp();
    store.put("ledger", "second");
    var lost = store.backUp();
    store.put("ledger", "third");
    var newest = store.backUp();
    namesOf(lost).forEach(provider.objects::remove);

    assertThat(offered(store.successor().restore())).containsExactly(newest, first);
    var report = store.check();
    assertProblem(report, ArchiveFormat.name(lost) + ": is missing");
    assertThat(report.problemCount()).isOne();
    store.takeOver();
    assertRestored(store);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void pruning_waits_for_the_locks_of_a_longer_retention_but_not_for_those_of_an_intruder(
      boolean isIntruder) throws Exception {
    var store = store();
    var keep = isIntruder ? SmallStore.KEEP : Duration.ofDays(100);
    store.plan = new BackupPlan(store.plan.access(), keep, true, store.now);
    store.state.save(store.plan);
    provider.isUndeletable = namesOf(store.backUp())::contains;
    store.plan = new BackupPlan(store.plan.access(), SmallStore.KEEP, true, store.now);
    store.state.save(store.plan);
    store.put("ledger", "second");
    var second = store.backUp();
    for (int day = 0; day < 20; day += 2) {
      store.now = store.now.plus(Duration.ofDays(2));
      store.backUp();
      assertClean(store.check());
    }
    assertThat(namesOf(second).isEmpty()).isEqualTo(isIntruder);
    assertThat(store.successor().restore().choices().isEmpty()).isNotEqualTo(isIntruder);
  }

  @Test
  void a_forged_end_of_the_key_does_not_deceive_an_old_key_file_that_asks_for_a_moment()
      throws Exception {
    var real = store();
    real.backUp();
    var elsewhere = new MemoryProvider();
    elsewhere.objects.putAll(provider.objects);
    var forger = real.copy(elsewhere);
    real.put("other", "text");
    var head = real.backUp();
    var withOldKey = real.successor();
    real.keys.add(RootKeys.Version.random());
    real.backUp();

    forger.put("ledger", "fraud");
    assertThat(forger.backUp()).isEqualTo(head);
    var forged = new Archive(elsewhere, forger.cipher).manifests().read(head, 0).manifest();
    ForgedManifests.plantEnd(elsewhere, forger.cipher, forged, real.now);
    elsewhere.objects.forEach((name, bytes) -> {
      var original = provider.objects.putIfAbsent(name, bytes);
      if (original != null && !Arrays.equals(original, bytes)) {
        provider.planted.put(name, List.of(bytes));
      }
    });

    assertThat(contentsBeforeRotation(real, head.plusSeconds(30))).isEqualTo(real.contents());
    assertProblem(withOldKey.restoreAt(head.plusSeconds(30)), "newer key file");
    assertThat(withOldKey.contents()).isEmpty();
    assertThat(withOldKey.restoreAt(head.plusSeconds(30)).choices())
        .contains(real.idOf(head), forger.idOf(head));
    assertClean(withOldKey.restoreExactly(real.idOf(head)));
    assertThat(withOldKey.contents()).isEqualTo(real.contents());
  }

  @Test
  void a_folder_from_before_a_rotation_is_not_replaced_by_a_folder_of_the_newer_key()
      throws Exception {
    var old = store();
    var otherFolder = new MemoryProvider();
    var later = old.copy(otherFolder);
    old.backUp();
    later.keys.add(RootKeys.Version.random());
    later.now = old.now;
    later.backUp();
    provider.objects.putAll(otherFolder.objects);
    assertProblem(later.copy(provider).successor().restore(), "use the older key file");
  }

  @Test
  void a_later_folder_that_includes_the_rotation_does_not_replace_an_earlier_folder()
      throws Exception {
    var old = store();
    var otherFolder = new MemoryProvider();
    var later = old.copy(otherFolder);
    old.backUp();
    later.now = old.now;
    later.put("ledger", "later");
    later.backUp();
    later.keys.add(SECOND_KEY);
    later.backUp();
    assertRestored(later);

    provider.objects.putAll(otherFolder.objects);

    var undecided = later.copy(provider).successor();
    assertProblem(undecided.restore(), "was written to " + otherFolder.address());
    assertThat(undecided.contents()).isEmpty();
  }

  @Test
  void a_chain_that_a_copy_has_continued_in_another_folder_makes_a_restore_ask() throws Exception {
    var real = store();
    var newest = real.backUp();
    var mirror = new MemoryProvider();
    mirror.objects.putAll(provider.objects);
    var copy = real.copy(mirror);
    var moved = copy.successor();
    assertThat(moved.restore().toString()).contains("was written to " + provider.address());
    assertThat(moved.contents()).isEqualTo(real.contents());

    copy.put("ledger", "trial");
    copy.backUp();
    provider.objects.putAll(mirror.objects);

    assertProblem(real.successor().restore(), "was written to " + mirror.address());
    assertThat(contentsAt(real, newest)).isEqualTo(real.contents());
  }

  @Test
  void a_take_over_trusts_no_pack_from_another_folder_until_a_check_has_locked_and_read_it()
      throws Exception {
    var store = store();
    store.plan = new BackupPlan(store.plan.access(), SmallStore.KEEP, true, store.now);
    store.backUp();
    assertClean(store.check());
    store.put("large", "x".repeat(10_000));
    var otherFolder = new MemoryProvider();
    var elsewhere = store.copy(otherFolder);
    elsewhere.backUp();
    elsewhere.now = elsewhere.now.plus(Duration.ofHours(1));
    store.now = elsewhere.backUp();
    // The records are copied as they are, and the data is changed.
    otherFolder.objects.forEach((name, bytes) ->
        provider.objects.put(name, bytes.length > 10_000 ? flipped(bytes, 100) : bytes));

    store.takeOver();

    assertThat(store.status()).anyMatch(problem -> problem.contains("not yet read their data"));
    assertThat(BackupCheck.isDue(store.plan, store.state, store.now)).isTrue();
    assertProblem(store.check(), "was changed");
    assertThat(provider.locks.keySet())
        .containsAll(otherFolder.objects.tailMap(ArchiveFormat.PACKS).keySet());
    assertThat(store.status()).isNotEmpty().noneMatch(problem -> problem.contains("not yet read"));
    assertThat(contentsAt(store, store.backUp())).isEqualTo(store.contents());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_check_locks_the_manifests_that_arrived_without_a_lock(boolean isMoved) throws Exception {
    var first = isMoved ? new MemoryProvider() : provider;
    var before = store().copy(first);
    before.backUp();
    before.put("ledger", "second");
    before.backUp();
    provider.objects.putAll(first.objects);

    // Either the folder was moved, or its bucket has got Object Lock since.
    var store = before.copy(provider);
    var access = isMoved ? new ProviderAccess("moved", "", "") : store.plan.access();
    store.plan = new BackupPlan(access, SmallStore.KEEP, true, store.now);
    store.takeOver();
    assertClean(store.check());

    assertThat(provider.locks.keySet()).containsAll(provider.objects.keySet());
    assertOnlyAnotherFolderEndsTheWarning(store);
  }

  private static void assertOnlyAnotherFolderEndsTheWarning(SmallStore store) throws IOException {
    store.backUp();
    assertClean(store.check());
    assertThat(store.status()).singleElement().asString().contains("not always have been locked");

    var moved = store.copy(new MemoryProvider());
    moved.plan =
        new BackupPlan(new ProviderAccess("new", "", ""), SmallStore.KEEP, true, store.now);
    moved.backUp();
    assertClean(moved.check());
    assertThat(moved.status()).isEmpty();
  }

  private SmallStore lockedStore() throws IOException {
    var store = store();
    store.plan = new BackupPlan(store.plan.access(), SmallStore.KEEP, true, store.now);
    store.backUp();
    assertClean(store.check());
    return store;
  }

  /** Returns a locked store of which the check has pruned the first restore points. */
  private SmallStore lockedStoreWithHistory() throws IOException {
    var store = store();
    store.plan = new BackupPlan(store.plan.access(), SmallStore.KEEP, true, store.now);
    store.put("large", "x".repeat(10_000));
    for (int step = 0; step < 6; step++) {
      store.backUp();
      store.now = store.now.plus(Duration.ofHours(2));
    }
    store.backUp();
    assertClean(store.check());
    return store;
  }

  @Test
  void a_check_notices_a_removed_or_shortened_lock_and_sets_it_again() throws Exception {
    var sound = lockedStoreWithHistory();
    var earlier = sound.backUp();
    sound.put("ledger", "second");
    var newest = sound.backUp();
    var locks = Map.copyOf(provider.locks);
    var end = sound.now.plus(SmallStore.KEEP);
    for (var name :
        List.of(
            packOfData(),
            provider.objects.lastKey(),
            namesOf(earlier).getLast(),
            namesOf(newest).getFirst())) {
      for (boolean isRemoved : List.of(true, false)) {
        var store = sound.copy(provider);
        provider.locks.putAll(locks);
        provider.locks.compute(name, (_, _) -> isRemoved ? null : store.now.plusSeconds(3_600));

        assertProblem(store.check(), name);

        assertThat(provider.locks.get(name)).isAfter(end);
        assertClean(store.check());
        assertThat(store.status()).singleElement().asString().contains("always have been locked");
      }
    }
  }

  @Test
  void a_check_notices_the_removed_lock_of_a_pack_that_only_earlier_restore_points_need()
      throws Exception {
    var store = lockedStoreWithHistory();
    store.delete("large", store.versionIds().getFirst());
    store.backUp();
    store.now = store.now.plus(Duration.ofHours(2));
    store.backUp();
    provider.locks.remove(packOfData());

    assertProblem(store.check(), packOfData());
  }

  @Test
  void an_extension_of_locks_does_not_conceal_that_they_were_removed() throws Exception {
    var store = lockedStore();
    store.now = store.now.plus(Duration.ofDays(7));
    provider.locks.clear();

    assertProblem(store.check(), "no lock");

    assertOnlyAnotherFolderEndsTheWarning(store);
  }

  @Test
  void the_next_round_notices_that_the_newest_manifest_has_lost_its_lock() throws Exception {
    var store = lockedStore();
    var names = namesOf(store.backUp());
    provider.requestCount.set(0);
    store.backUp();
    assertThat(provider.requestCount).as("one more than without locks").hasValue(4);
    provider.locks.clear();

    store.backUp();

    assertThat(store.status()).singleElement().asString().contains("always have been locked");
    assertThat(provider.locks.keySet()).containsAll(names);
  }

  @Test
  void planted_versions_without_a_lock_do_not_count_as_removed_locks() throws Exception {
    var store = lockedStore();
    provider.objects.forEach((name, bytes) -> provider.planted.put(name, List.of(bytes)));
    store.backUp();
    assertProblem(store.check(), "overwritten or deleted");

    provider.planted.clear();
    assertClean(store.check());
    assertThat(store.status()).isEmpty();
  }

  @Test
  void downtime_a_corrected_clock_and_other_retentions_do_not_count_as_removed_locks()
      throws Exception {
    var store = lockedStoreWithHistory();
    // Each step is a pause in days, which may be negative, and the next retention in days.
    for (var step : new int[][] {{9, 1}, {9, 100}, {-3, 100}, {4, 2}, {9, 30}, {35, 30}}) {
      store.now = store.now.plus(Duration.ofDays(step[0]));
      // A provider need not remember a lock that has ended.
      provider.locks.values().removeIf(store.now::isAfter);
      if (step[1] != store.plan.keep().toDays()) {
        store.plan = new BackupPlan(store.plan.access(), Duration.ofDays(step[1]), true, store.now);
      }
      store.put("ledger", "at " + store.now);
      store.backUp();
      assertClean(store.check());
      assertClean(store.check());
      assertThat(store.status()).noneMatch(problem -> problem.contains("been locked"));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_check_says_so_if_it_cannot_read_the_locks(boolean lacksRight) throws Exception {
    var store = lockedStore();
    provider.observer =
        request -> {
          if (request.startsWith("retention ")) {
            throw lacksRight ? new ReadRefusedException("AccessDenied") : new IOException("reset");
          }
        };
    store.backUp();

    var report = store.check();

    assertThat(report.lines()).anyMatch(line -> line.contains("be verified"));
    assertThat(report.problemCount()).isOne();
    assertThat(store.status()).isNotEmpty();
    assertThat(
            BackupStatus.of(store.plan, store.state, true, store.now)
                .toString()
                .contains("s3:GetObjectRetention"))
        .isEqualTo(lacksRight);
    assertThat(store.status()).noneMatch(problem -> problem.contains("been locked"));

    provider.observer = _ -> {};
    assertClean(store.check());
    assertThat(store.status()).isEmpty();
  }

  @Test
  void locks_do_not_count_as_verified_while_their_folder_is_hidden() throws Exception {
    var store = lockedStore();
    var listingCount = new AtomicInteger();
    // The first listing of packs finds their lengths, and the second is that of the verification.
    provider.streamed =
        all ->
            all.stream().anyMatch(object -> object.name().startsWith(ArchiveFormat.PACKS))
                    && listingCount.incrementAndGet() == 2
                ? List.of()
                : all;

    assertProblem(store.check(), "could not be verified");
  }

  @Test
  void the_status_warns_if_the_locks_of_a_round_that_ended_during_an_extension_have_run_out()
      throws Exception {
    var store = lockedStore();
    var extension = store.now.plus(Duration.ofDays(7));
    store.now = extension;
    provider.observer =
        request -> {
          if (request.startsWith("lock ")) {
            provider.observer = _ -> {};
            // A round has the time of its beginning.
            store.now = extension.minus(Duration.ofDays(6));
            store.put("ledger", "second");
            store.backUp();
          }
        };
    assertClean(store.check());
    store.now = extension.plus(Duration.ofDays(5));
    replaceUnlockedObjects(store.now);

    assertOnlyAnotherFolderEndsTheWarning(store);
  }

  /**
   * Replaces each object whose lock has ended with the intruder's copy, which has the same bytes
   * and a lock of its own.
   */
  private void replaceUnlockedObjects(Instant now) {
    assertThat(provider.locks.values()).anyMatch(end -> !end.isAfter(now));
    provider.locks.replaceAll((_, end) -> end.isAfter(now) ? end : now.plus(Duration.ofDays(999)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void the_status_warns_if_the_locks_of_a_shortened_retention_have_run_out(boolean isReplaced)
      throws Exception {
    var store = store();
    store.plan = new BackupPlan(store.plan.access(), Duration.ofDays(100), true, store.now);
    store.backUp();
    assertClean(store.check());
    store.plan = new BackupPlan(store.plan.access(), SmallStore.KEEP, true, store.now);
    store.put("ledger", "second");
    store.backUp();
    store.now = store.now.plus(Duration.ofDays(20));
    if (isReplaced) {
      replaceUnlockedObjects(store.now);
    }

    assertThat(store.check().toString().contains("no lock")).isEqualTo(!isReplaced);

    assertOnlyAnotherFolderEndsTheWarning(store);
  }

  @Test
  void the_status_warns_if_the_locks_run_out_during_the_check_that_extends_them() throws Exception {
    var store = lockedStore();
    store.now = store.plan.lockedUntil(store.now).orElseThrow();
    replaceUnlockedObjects(store.now);

    assertClean(store.check());

    assertOnlyAnotherFolderEndsTheWarning(store);
  }

  @Test
  void the_status_warns_if_the_locks_of_a_round_that_missed_an_extension_have_run_out()
      throws Exception {
    var store = lockedStore();
    store.put("ledger", "second");
    provider.observer =
        _ -> {
          provider.observer = _ -> {};
          store.now = store.now.plus(Duration.ofDays(7));
          assertClean(store.check());
        };
    store.backUp();
    store.now = store.now.plus(Duration.ofDays(4));
    replaceUnlockedObjects(store.now);

    assertOnlyAnotherFolderEndsTheWarning(store);
  }

  @Test
  void the_locks_are_extended_during_a_first_upload_that_takes_longer_than_they_last()
      throws Exception {
    var store = store();
    store.plan = new BackupPlan(store.plan.access(), SmallStore.KEEP, true, store.now);
    var head = Optional.of(store.backUp());
    store.state.save(
        new BackupState.Written(
            store.plan.access().url(),
            head,
            Optional.empty(),
            0,
            Optional.empty(),
            Optional.empty()));

    assertThat(BackupCheck.isDue(store.plan, store.state, store.now)).isFalse();
    assertThat(BackupCheck.isDue(store.plan, store.state, store.now.plus(Duration.ofDays(2))))
        .isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"retention ", "read " + ArchiveFormat.MANIFESTS, "read " + ArchiveFormat.PACKS})
  void no_slow_request_of_a_check_lets_the_locks_run_out(String slowRequest) throws Exception {
    var store = lockedStore();
    var end = store.plan.lockedUntil(store.now).orElseThrow();
    store.now = store.now.plus(Duration.ofDays(slowRequest.endsWith(ArchiveFormat.PACKS) ? 1 : 7));
    store.put("ledger", "second");
    store.backUp();
    var time = new AtomicReference<>(store.now);
    var overdue = end.minus(Duration.ofDays(1));
    var lateRequests = ConcurrentHashMap.<String>newKeySet();
    var thread = Thread.currentThread();
    provider.observer =
        request -> {
          // Parallel requests may have begun before the deadline.
          if (time.get().equals(overdue)
              && Thread.currentThread().equals(thread)
              && !request.startsWith("lock ")) {
            lateRequests.add(request);
          }
          if (request.startsWith("lock ")) {
            provider.observer = _ -> {};
          } else if (request.startsWith(slowRequest)) {
            time.set(overdue);
          }
        };
    var transcript = new Transcript();
    var check =
        new BackupCheck(
            provider,
            store.state,
            store.plan,
            () -> true,
            transcript,
            StoreTime.at(store.now.toEpochMilli()),
            BackupCheck.Options.OF_BACKUP.withClock(time::get));

    try {
      check.run(true);
    } catch (IOException paused) {
      assertThat(paused).hasMessageContaining("locks must be extended first");
    }

    assertThat(time).hasValue(overdue);
    assertThat(lateRequests).isEmpty();
    provider.observer = _ -> {};
    store.now = overdue;
    assertClean(store.check());
    var archive = new Archive(provider, store.cipher);
    var head = archive.manifests().find(store.state.head(store.plan).orElseThrow()).orElseThrow();
    try (var needed = archive.packsOf(head.manifest())) {
      assertThat(needed.stream().map(pack -> provider.locks.get(ArchiveFormat.name(pack))))
          .isNotEmpty()
          .allMatch(overdue.plus(Duration.ofDays(5))::isBefore);
    }
    assertThat(store.status()).noneMatch(problem -> problem.contains("been locked"));
  }

  @Test
  void a_large_backup_verifies_some_locks_each_day_and_all_before_their_extension()
      throws Exception {
    var store = store();
    store.plan = new BackupPlan(store.plan.access(), Duration.ofDays(30), true, store.now);
    for (int count = 0; count < 40; count++) {
      store.put("key " + count, "text");
      store.backUp();
    }
    assertClean(store.check());
    int dailyCount = Math.ceilDiv(provider.objects.size(), 5);
    var requests = new ConcurrentLinkedQueue<String>();
    provider.observer =
        request -> {
          if (request.startsWith("retention ")) {
            requests.add(request.replace("retention ", ""));
          }
        };

    for (int day = 1; day <= 7; day++) {
      store.now = store.now.plus(Duration.ofDays(1));
      var transcript = new Transcript();
      var check =
          new BackupCheck(
              provider,
              store.state,
              store.plan,
              () -> true,
              transcript,
              StoreTime.at(store.now.toEpochMilli()),
              BackupCheck.Options.OF_BACKUP.withDailyLockCount(dailyCount));
      check.run(false);
      assertClean(transcript.page(0));
      if (day == 5) {
        // The two copies of the newest manifest are verified daily.
        assertThat(requests)
            .containsAll(provider.objects.keySet())
            .hasSize(provider.objects.size() + 4 * 2);
      }
      if (day == 6) {
        requests.clear();
      }
    }

    assertThat(requests).containsExactlyInAnyOrderElementsOf(provider.objects.keySet());
  }

  @Test
  void the_status_warns_once_the_locks_have_run_out() throws Exception {
    var store = lockedStore();
    store.now = store.now.plus(BackupPlan.LOCK_MARGIN);
    store.backUp();
    assertClean(store.check());
    assertThat(store.status()).isEmpty();

    store.now = store.plan.lockedUntil(store.now).orElseThrow();
    assertOnlyAnotherFolderEndsTheWarning(store);
  }

  @Test
  void the_status_warns_if_the_locks_have_run_out_while_the_store_used_another_folder()
      throws Exception {
    var store = lockedStore();
    var away = store.copy(new MemoryProvider());
    away.plan = new BackupPlan(new ProviderAccess("away", "", ""), SmallStore.KEEP, true, away.now);
    away.backUp();
    assertClean(away.check());

    var back = away.copy(provider);
    back.now = store.plan.lockedUntil(away.now).orElseThrow();
    back.plan = new BackupPlan(store.plan.access(), SmallStore.KEEP, true, back.now);
    assertOnlyAnotherFolderEndsTheWarning(back);
  }

  @Test
  void the_status_warns_if_the_locks_have_run_out_before_the_first_check() throws Exception {
    var store = store();
    store.plan = new BackupPlan(store.plan.access(), SmallStore.KEEP, true, store.now);
    store.backUp();

    store.now = store.plan.lockedUntil(store.now).orElseThrow();
    assertOnlyAnotherFolderEndsTheWarning(store);
  }

  @Test
  void a_pruned_restore_point_that_was_put_back_does_not_decide_which_packs_are_locked()
      throws Exception {
    var store = lockedStore();
    var pruned = new TreeMap<>(provider.objects);
    store.put("ledger", "second");
    for (int step = 0; step < 18; step++) {
      store.now = store.now.plus(Duration.ofDays(2));
      store.backUp();
      assertClean(store.check());
    }
    assertThat(provider.objects).doesNotContainKeys(pruned.keySet().toArray(String[]::new));
    var real = Set.copyOf(provider.objects.keySet());
    provider.objects.putAll(pruned);
    provider.observer =
        request -> {
          if (real.contains(request.replace("read ", ""))) {
            throw new DamagedObjectException(request, "is hidden during this check");
          }
        };

    store.now = store.now.plus(Duration.ofDays(7));
    assertProblem(store.check(), "does not return it");

    assertThat(real)
        .filteredOn(name -> name.startsWith(ArchiveFormat.PACKS))
        .isNotEmpty()
        .allSatisfy(name ->
            assertThat(provider.locks.get(name))
                .isEqualTo(store.plan.lockedUntil(store.now).orElseThrow()));
  }

  /**
   * Hides a manifest from the next search for it. At MinIO, that takes delete markers, and an
   * object that hides the folder for one listing.
   */
  private void hideOnce(Instant manifest) {
    var names = namesOf(manifest);
    provider.observer =
        request -> {
          if (names.stream().anyMatch(name -> request.equals("read " + name))) {
            throw new DamagedObjectException(request, "has a delete marker");
          }
        };
    provider.streamed =
        all -> {
          if (all.isEmpty() || !all.stream().allMatch(object -> names.contains(object.name()))) {
            return all;
          }
          provider.observer = _ -> {};
          provider.streamed = later -> later;
          return List.of();
        };
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_locked_backup_does_not_continue_a_pruned_restore_point_that_was_put_back(boolean takesOver)
      throws Exception {
    var store = lockedStore();
    var pruned = new TreeMap<>(provider.objects);
    store.put("ledger", "second");
    // The store remembers only its last 16 manifests.
    for (int step = 0; step < 18; step++) {
      store.now = store.now.plus(Duration.ofDays(2));
      store.backUp();
      assertClean(store.check());
    }
    assertThat(provider.objects).doesNotContainKeys(pruned.keySet().toArray(String[]::new));
    var head = store.backUp();
    provider.objects.putAll(pruned);

    hideOnce(head);
    if (takesOver) {
      var foreign = ArchiveFormat.name(head.plusSeconds(1)) + "-" + "0".repeat(32);
      provider.objects.put(foreign, new byte[1]);
      assertThatThrownBy(store::backUp).isInstanceOf(SecondWriterException.class);
      provider.objects.remove(foreign);
      store.takeOver();
    } else {
      store.backUp();
    }

    assertRestored(store);
    var restored = store.successor();
    var report = restored.restoreAt(head.plusSeconds(30));
    if (takesOver) {
      assertThat(restored.contents()).as("%s", report).isEqualTo(store.contents());
    } else {
      assertProblem(report, "given up");
      assertThat(contentsAt(store, head)).isEqualTo(store.contents());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void an_intruder_cannot_end_the_warning_about_locks_by_emptying_the_folder_for_a_while(
      boolean isUploaded) throws Exception {
    var store = lockedStore();
    store.now = store.plan.lockedUntil(store.now).orElseThrow();
    var oldHead = store.backUp();
    var old = new TreeMap<>(provider.objects);

    provider.objects.clear();
    if (isUploaded) {
      namesOf(store.backUp()).forEach(provider.objects::remove);
    } else {
      provider.changesLeft.set(0);
      assertThatThrownBy(store::backUp).hasMessage("killed");
    }
    provider.objects.putAll(old);
    var head = new Archive(provider, store.cipher).manifests().read(store.backUp(), 0).manifest();

    // The warning ends only with a chain that needs nothing of the old chain.
    assertThat(head.previous()).isEqualTo(Optional.of(oldHead).filter(_ -> !isUploaded));
    assertThat(store.status().stream().anyMatch(problem -> problem.contains("been locked")))
        .isEqualTo(!isUploaded);
  }

  @Test
  void a_read_does_not_open_what_a_replaced_root_key_has_put_beside_the_newest_manifest()
      throws Exception {
    var store = lockedStore();
    var forger = store.successor();
    store.keys.add(SECOND_KEY);
    var head = store.backUp();
    var real = namesOf(head);
    real.forEach(name -> provider.planted.put(name, List.of(new byte[100])));
    ForgedManifests.plantWithoutSettings(provider, forger.cipher, head);
    provider.streamed =
        all -> all.stream().sorted(comparing(object -> real.contains(object.name()))).toList();
    var forged = ForgedManifests.nameOf(forger.cipher, head);
    provider.observer = request -> assertThat(request).doesNotContain(forged);

    var manifests = new Archive(provider, store.cipher).manifests();

    assertThat(manifests.read(head, 1).keyVersion()).isEqualTo(1);
  }

  @Test
  void a_listing_that_skips_the_newest_manifest_restores_no_older_one_without_asking()
      throws Exception {
    var store = store();
    var older = store.backUp();
    store.put("ledger", "second");
    var newest = store.backUp();
    var skipped = namesOf(newest);
    provider.streamed =
        all -> all.stream().filter(object -> !skipped.contains(object.name())).toList();

    assertRestored(store);

    for (int count = 0; count < MemoryProvider.PAGE_LENGTH; count++) {
      provider.objects.put(
          ArchiveFormat.name(older.plusSeconds(1)) + "-%032d".formatted(count), new byte[1]);
    }
    var undecided = store.successor();
    assertProblem(undecided.restore(), "may hide a newer restore point");
    assertThat(undecided.contents()).isEmpty();
    provider.streamed = all -> all;
    assertThat(contentsAt(store, newest)).isEqualTo(store.contents());
  }

  @Test
  void a_recovered_index_does_not_take_its_own_manifest_for_the_end_of_an_uncertain_listing()
      throws Exception {
    var lost = lockedStore();
    var older = lost.backUp();
    var recovered = lost.copy(provider);
    lost.put("ledger", "second");
    var skipped = namesOf(lost.backUp());
    recovered.now = lost.now;
    new RestoreHold(recovered.index).place(RestoreHold.Scope.DISKS);
    provider.streamed =
        all -> all.stream().filter(object -> !skipped.contains(object.name())).toList();
    provider.planted.put(
        skipped.getFirst(), Collections.nCopies(MemoryProvider.PAGE_LENGTH, new byte[1]));

    var question = recovered.restore();
    assertProblem(question, "may hide a newer restore point");
    assertThat(offered(question)).hasSize(1).allMatch(time -> !time.isAfter(older));

    provider.streamed = all -> all;
    provider.planted.clear();
    assertClean(recovered.restore());
    assertThat(recovered.contents()).isEqualTo(lost.contents());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, MemoryProvider.PAGE_LENGTH})
  void a_listing_that_skips_the_real_chain_does_not_restore_the_notice_of_a_copy(int plantedCount)
      throws Exception {
    var real = lockedStore();
    var copy = real.copy(provider);
    real.put("ledger", "second");
    var skipped = namesOf(real.backUp());
    copy.now = real.now;
    assertThatThrownBy(copy::backUp).isInstanceOf(SecondWriterException.class);
    provider.streamed =
        all -> all.stream().filter(object -> !skipped.contains(object.name())).toList();
    provider.planted.put(skipped.getFirst(), Collections.nCopies(plantedCount, new byte[1]));

    var undecided = real.successor();
    assertProblem(undecided.restore(), "may hide a newer restore point");
    assertThat(undecided.contents()).isEmpty();
  }

  @Test
  void a_forged_record_cannot_fill_the_heap_with_tiny_elements() throws Exception {
    var cipher = store().cipher;
    var format = new ArchiveFormat<List<String>>("test", RecordCodec.of(List.class, String.class));
    var usual = Collections.nCopies(100, "eight by");
    var tiny = format.seal(cipher, Collections.nCopies(900, ""));

    assertThat(format.openUntrusted(cipher, "usual", format.seal(cipher, usual), 1_000))
        .isEqualTo(usual);
    assertThatThrownBy(() -> format.openUntrusted(cipher, "tiny", tiny, 1_000))
        .isInstanceOf(DamagedObjectException.class);
  }

  @Test
  void a_chosen_restore_point_is_not_silently_forged_while_its_successor_is_hidden()
      throws Exception {
    var store = lockedStore();
    var forgery = new MemoryProvider();
    var forger = store.copy(forgery);
    forgery.objects.putAll(provider.objects);
    store.put("ledger", "second");
    var chosen = store.backUp();
    forger.put("ledger", "forged");
    assertThat(forger.backUp()).isEqualTo(chosen);
    store.keys.add(SECOND_KEY);
    store.backUp();
    forgery.objects.forEach((name, bytes) -> {
      var real = provider.objects.putIfAbsent(name, bytes);
      if (real != null && !Arrays.equals(real, bytes)) {
        provider.planted.put(name, List.of(bytes));
      }
    });
    namesOf(chosen.plusMillis(1)).forEach(name -> provider.planted.put(name, List.of(new byte[1])));

    // Only the first listing shows the folder.
    var listingCount = new AtomicInteger();
    provider.streamed = all -> listingCount.getAndIncrement() == 0 ? all : List.of();

    for (int attempt = 0; attempt < 2; attempt++) {
      var restored = store.successor();
      var report = restored.restoreExactly(store.idOf(chosen));
      assertThat(restored.contents())
          .isEqualTo(report.problemCount() == 0 ? store.contents() : Map.of());
    }
  }

  @Test
  void a_late_check_also_locks_the_packs_that_only_earlier_restore_points_need() throws Exception {
    var store = store();
    store.plan = new BackupPlan(store.plan.access(), Duration.ofDays(100), true, store.now);
    store.backUp();
    assertClean(store.check());
    store.now = store.now.plus(Duration.ofDays(20));
    var earlier = store.backUp();
    store.delete("ledger", store.versionIds().getFirst());
    store.now = store.now.plus(Duration.ofDays(8));
    store.backUp();
    store.backUp();

    assertClean(store.check());

    var archive = new Archive(provider, store.cipher);
    try (var needed = archive.packsOf(archive.manifests().read(earlier, 0).manifest())) {
      assertThat(needed.stream().map(pack -> provider.locks.get(ArchiveFormat.name(pack))))
          .isNotEmpty()
          .allMatch(earlier.plus(store.plan.keep())::isBefore);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {ArchiveFormat.MANIFESTS, ArchiveFormat.PACKS})
  void locks_do_not_count_as_extended_while_their_folder_is_hidden(String folder) throws Exception {
    var store = lockedStore();
    store.put("ledger", "second");
    store.backUp();
    store.plan = new BackupPlan(store.plan.access(), Duration.ofDays(100), true, store.now);

    provider.streamed =
        all -> all.stream().filter(object -> !object.name().startsWith(folder)).toList();
    var hidden = store.check();
    provider.streamed = all -> all;
    assertClean(store.check());

    assertThat(provider.locks.values()).allMatch(store.now.plus(store.plan.keep())::isBefore);
    assertProblem(hidden, "locks were not extended");
  }

  @ParameterizedTest
  @ValueSource(strings = {"timeout", "refusal", "damage"})
  void the_locks_are_extended_even_if_nothing_can_be_read(String kind) throws Exception {
    var store = lockedStore();
    provider.observer =
        request -> {
          if (request.startsWith("read ")) {
            throw switch (kind) {
              case "timeout" -> new IOException(kind);
              case "refusal" -> new ReadRefusedException(kind);
              default -> new DamagedObjectException(request, kind);
            };
          }
        };

    store.now = store.now.plus(Duration.ofDays(7));
    if (kind.equals("damage")) {
      assertProblem(store.check(), "does not return it");
    } else {
      assertThatThrownBy(store::check).hasMessageContaining(kind);
    }

    assertThat(provider.objects.keySet())
        .allSatisfy(name ->
            assertThat(provider.locks.get(name)).isAfter(store.now.plus(Duration.ofDays(9))));
  }

  @Test
  void a_longer_retention_also_locks_the_manifests_that_a_check_could_not_reach() throws Exception {
    var store = lockedStore();
    var first = namesOf(store.backUp());
    store.put("ledger", "second");
    store.backUp();
    provider.observer =
        request -> {
          if (first.stream().anyMatch(name -> request.equals("read " + name))) {
            throw new ReadRefusedException("not now");
          }
        };

    store.plan = new BackupPlan(store.plan.access(), Duration.ofDays(100), true, store.now);
    assertProblem(store.check(), "not now");

    assertThat(first)
        .allSatisfy(name ->
            assertThat(provider.locks.get(name)).isAfter(store.now.plus(store.plan.keep())));
  }

  /**
   * Returns a store that has taken over a folder without locks, which was copied here after its
   * first restore points were pruned. Only its pack of data is larger than 10,000 bytes.
   */
  private SmallStore storeAfterMove() throws IOException {
    var first = new MemoryProvider();
    var before = store().copy(first);
    before.put("large", "x".repeat(10_000));
    for (int step = 0; step < 6; step++) {
      before.backUp();
      before.now = before.now.plus(Duration.ofHours(2));
    }
    assertClean(before.check());
    provider.objects.putAll(first.objects);
    var store = before.copy(provider);
    store.plan =
        new BackupPlan(new ProviderAccess("moved", "", ""), SmallStore.KEEP, true, store.now);
    store.takeOver();
    return store;
  }

  private String packOfData() {
    return provider.objects.entrySet().stream()
        .filter(object -> object.getValue().length > 10_000)
        .map(Map.Entry::getKey)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void a_copied_pack_that_is_intact_only_during_a_check_does_not_end_the_warning()
      throws Exception {
    var store = storeAfterMove();
    var pack = packOfData();
    var intact = provider.objects.get(pack);
    provider.objects.put(pack, flipped(intact, 100));
    provider.observer =
        request -> {
          if (request.equals("lock " + pack)) {
            provider.planted.put(pack, List.of(intact));
          }
        };

    store.check();
    provider.observer = _ -> {};
    provider.planted.clear();

    assertThat(store.status()).anyMatch(problem -> problem.contains("always have been locked"));
    assertProblem(store.check(), pack + ": was changed");
  }

  @Test
  void withheld_records_of_copied_restore_points_keep_no_pack_from_being_read() throws Exception {
    var store = storeAfterMove();
    var pack = packOfData();
    // No sample of a check has the trailer, so only reading the whole pack finds this change.
    provider.objects.compute(pack, (_, bytes) -> flipped(bytes, bytes.length - 1));
    provider
        .objects
        .tailMap(ArchiveFormat.PACKS)
        .keySet()
        .removeIf(name -> !name.equals(pack) && !provider.locks.containsKey(name));

    assertProblem(store.check(), pack + ": was changed");
  }

  @ParameterizedTest
  @ValueSource(strings = {ArchiveFormat.MANIFESTS, ArchiveFormat.PACKS})
  void the_locks_are_extended_whatever_read_ends_a_check(String folder) throws Exception {
    var store = store();
    store.plan = new BackupPlan(store.plan.access(), SmallStore.KEEP, true, store.now);
    store.backUp();
    var first = Set.copyOf(provider.objects.keySet());
    store.put("ledger", "second");
    var needed = new ArrayList<>(namesOf(store.backUp()));
    needed.addAll(provider.objects.tailMap(ArchiveFormat.PACKS).keySet());
    provider.observer =
        request -> {
          if (request.startsWith("read " + folder)
              && first.contains(request.substring("read ".length()))) {
            throw new IOException("the response has no end");
          }
        };

    store.now = store.now.plus(Duration.ofDays(10));
    assertThatThrownBy(store::check).hasMessageContaining("no end");

    assertThat(needed)
        .allSatisfy(
            name -> assertThat(provider.locks.get(name)).isAfter(store.now.plus(SmallStore.KEEP)));
  }

  @Test
  void a_chosen_restore_point_is_not_silently_taken_from_the_forger_of_its_twin() throws Exception {
    var real = store();
    var elsewhere = new MemoryProvider();
    var forger = real.copy(elsewhere);
    var time = real.backUp();
    // Neither of the later keys has written to the backup.
    real.keys.add(SECOND_KEY);
    forger.keys.add(SECOND_KEY);
    real.keys.add(RootKeys.Version.random());
    var _ = plantTwin(forger, elsewhere, time);

    assertThat(real.successor().restore().choices())
        .containsExactly(forger.idOf(time), real.idOf(time));
    assertThat(contentsAt(real, time)).isEqualTo(real.contents());
  }

  @Test
  void each_manifest_of_a_name_can_be_chosen_if_the_newest_root_key_has_written_nothing()
      throws Exception {
    var real = store();
    real.backUp();
    var elsewhere = new MemoryProvider();
    elsewhere.objects.putAll(provider.objects);
    var forger = real.copy(elsewhere);
    real.put("other", "text");
    var time = real.backUp();
    real.keys.add(SECOND_KEY);
    plantTwin(forger, elsewhere, time)
        .forEach(name -> provider.planted.put(name, List.of(elsewhere.objects.get(name))));

    for (var question :
        List.of(
            real.successor().restore(),
            real.successor().restoreAt(time.plusSeconds(30)),
            real.restore())) {
      assertThat(question.choices()).containsExactly(forger.idOf(time), real.idOf(time));
    }
    assertThat(real.restore().lines())
        .anyMatch(line ->
            line.contains(real.idOf(time).digest()) && line.contains("this store has written"));
    assertThat(contentsAt(real, time)).isEqualTo(real.contents());
    var recovered = real.successor();
    assertClean(recovered.recover(List.of(real.idOf(time))));
    assertThat(recovered.contents()).isEqualTo(real.contents());
    var bucket =
        new RestoreScope(
            Optional.empty(), Optional.of(SmallStore.BUCKET), "", Optional.of(real.idOf(time)));
    var files = new ArrayList<String>();
    new ArchiveFiles(new Archive(provider, real.cipher), bucket, _ -> Map.of(), _ -> {}, _ -> {})
        .forEach(object -> files.add(object.info().key().value()));
    assertThat(files).containsExactly("ledger", "other");
  }

  @Test
  void the_list_of_restore_points_has_those_that_a_later_replaced_key_keeps_from_the_question()
      throws Exception {
    var real = store();
    var first = real.backUp();
    real.put("ledger", "second");
    var last = real.backUp();
    real.keys.add(SECOND_KEY);
    // The walk refuses all that the first key has written after this manifest of the second key.
    ForgedManifests.plantWithoutSettings(provider, real.cipher, first.minusSeconds(1));
    real.keys.add(RootKeys.Version.random());
    assertThat(offered(real.successor().restore())).doesNotContain(last);

    var archive = new Archive(provider, real.cipher);
    var listed = new ArrayList<RestorePointId>();
    RestorePointSearch.list(
        archive, first, Instant.MAX, found -> listed.add(found.id()), Assertions::fail);

    assertThat(listed).containsExactly(real.idOf(first), real.idOf(last));
    assertThat(contentsAt(real, RestorePointId.parse("" + listed.getLast())))
        .isEqualTo(real.contents());
    assertThatThrownBy(() -> RestorePointId.parse("" + last)).hasMessageContaining("TIME/DIGEST");
  }

  @Test
  void a_check_after_a_rotation_reads_the_old_packs_no_more_often_for_further_restore_points()
      throws Exception {
    var store = store();
    store.backUp();
    var first = Set.copyOf(provider.objects.tailMap(ArchiveFormat.PACKS).keySet());
    store.keys.add(SECOND_KEY);
    store.backUp();
    var reads = new AtomicInteger();
    provider.observer =
        request -> reads.addAndGet(first.contains(request.substring("read ".length())) ? 1 : 0);
    assertClean(store.check());
    int withOneRestorePoint = reads.getAndSet(0);

    for (int count = 0; count < 8; count++) {
      store.now = store.now.plus(Duration.ofMinutes(5));
      store.index.submit(
          new Command.PutDocument(store.bucket(), DocumentName.of("cors"), "" + count));
      store.backUp();
    }
    reads.set(0);
    assertClean(store.check());

    assertThat(reads.get()).isPositive().isLessThanOrEqualTo(withOneRestorePoint);
  }

  @Test
  void names_under_a_replaced_root_key_do_not_keep_the_new_key_from_writing() throws Exception {
    var real = store();
    var head = real.backUp();
    for (int millis = 1; millis <= 40; millis++) {
      provider.objects.put(
          ForgedManifests.nameOf(real.cipher, head.plusMillis(millis)), new byte[1]);
    }
    real.keys.add(RootKeys.Version.random());
    real.put("ledger", "second");
    real.backUp();
    assertRestored(real);
  }

  @ParameterizedTest
  @ValueSource(longs = {(1L << 44) - 1, 99_999_999_999_999L})
  void a_forged_successor_with_the_last_valid_name_hides_no_later_pack_or_manifest(long millis)
      throws Exception {
    var real = store();
    real.backUp();
    var forger = real.copy(provider);
    real.keys.add(RootKeys.Version.random());
    forger.now = Instant.ofEpochMilli(millis).minusSeconds(60);
    forger.backUp();
    assertThatThrownBy(real::backUp).isInstanceOf(SecondWriterException.class);

    real.put("ledger", "second");
    real.takeOver();
    assertRestored(real);
    assertThat(real.check().toString()).doesNotContain("is missing");
  }

  @Test
  void the_newest_restore_point_stays_locked_while_the_store_cannot_write() throws Exception {
    var store = store();
    store.plan = new BackupPlan(store.plan.access(), SmallStore.KEEP, true, store.now);
    store.backUp();
    for (int day = 0; day < 20; day++) {
      store.now = store.now.plus(Duration.ofDays(1));
      assertClean(store.check());
      assertThat(provider.objects.keySet())
          .allSatisfy(name ->
              assertThat(provider.locks.get(name)).isAfter(store.now.plus(SmallStore.KEEP)));
    }
  }

  @Test
  void a_tier_that_was_rolled_back_to_its_previous_owner_is_named_and_returns_nothing()
      throws Exception {
    var first = store();
    var tier = new MemoryProvider();
    first.identities.add(Map.of("user leaver", "secret"));
    first.writeTier(tier);
    first.backUp();
    var second = first.successor();
    assertClean(second.recoverWithTier(tier));
    new RestoreHold(second.index).release();
    // A copy has the id and the index of the store, but none of its users.
    var later = second.copy(new MemoryProvider());
    later.backUp();

    var third = later.successor();
    assertProblem(third.recoverWithTier(tier), "did not write it");
    assertThat(third.identities.export()).isEqualTo(later.identities.export());
    assertThat(third.contents()).isEqualTo(later.contents());
  }

  @Test
  void a_tier_does_not_return_a_bucket_that_lived_between_two_rounds_of_the_backup()
      throws Exception {
    var store = store();
    var tier = new MemoryProvider();
    store.backUp();
    store.index.submit(new Command.CreateBucket(new BucketName("brief"), SmallStore.OWNER, "here"));
    store.writeTier(tier);
    store.index.submit(
        new Command.DeleteBucket(store.index.findBucket("brief").orElseThrow().id()));
    store.backUp();

    var recovered = store.successor();
    assertClean(recovered.recoverWithTier(tier));
    assertThat(recovered.index.findBucket("brief")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void the_ids_of_buckets_and_no_clock_show_whether_a_tier_has_a_deleted_bucket(boolean isDeleted)
      throws Exception {
    var store = store();
    var tier = new MemoryProvider();
    var corrected = store.backUp();
    store.index.submit(new Command.CreateBucket(new BucketName("last"), SmallStore.OWNER, "here"));
    store.now = corrected.plus(Duration.ofDays(400));
    store.writeTier(tier);
    store.now = corrected;
    if (isDeleted) {
      store.index.submit(
          new Command.DeleteBucket(store.index.findBucket("last").orElseThrow().id()));
      store.backUp();
    }

    var recovered = store.successor();
    assertClean(recovered.recoverWithTier(tier));
    assertThat(recovered.index.findBucket("last").isEmpty()).isEqualTo(isDeleted);
  }

  @Test
  void an_old_key_file_does_not_make_a_store_trust_a_key_that_it_has_replaced() throws Exception {
    var secret = new byte[32];
    var store =
        SmallStore.empty(provider, List.of(new RootKeys.Version(secret)))
            .withBucket(Versioning.ENABLED);
    store.backUp();
    var forger = store.copy(provider);
    store.keys.add(SECOND_KEY);
    forger.put("forged", "text");
    forger.backUp();

    var all = new RestoreScope(Optional.empty(), Optional.empty(), "");
    var report = store.restore(all, List.of("00".repeat(secret.length)));
    assertProblem(report, "a person who knew the old key could have forged it");
    assertThat(store.contents()).isEmpty();
  }

  @Test
  void a_tier_that_was_rolled_back_returns_no_deleted_user() throws Exception {
    var store = SmallStore.empty(provider, FIRST_KEY);
    var tier = new MemoryProvider();
    store.identities.add(Map.of("user leaver", "secret"));
    store.writeTier(tier);
    // A copy has the id and the index of the store, but none of its users.
    store.copy(provider).withBucket(Versioning.OFF).backUp();

    var recovered = store.successor();
    assertClean(recovered.recoverWithTier(tier));
    assertThat(recovered.identities.export()).doesNotContainKey("user leaver");
  }

  @Test
  void a_copy_from_before_a_rotation_stops_although_it_cannot_read_the_newer_manifests()
      throws Exception {
    var real = store();
    real.backUp();
    var copy = real.copy(provider);
    real.keys.add(RootKeys.Version.random());
    real.put("ledger", "second");
    real.backUp();
    copy.now = real.now;
    assertThatThrownBy(copy::backUp).isInstanceOf(SecondWriterException.class);
    real.backUp();
    assertThat(real.status()).anyMatch(problem -> problem.contains("did not write"));
    assertRestored(real);
  }

  @Test
  void an_upload_that_arrives_after_its_retry_is_no_second_writer() throws Exception {
    var store = store();
    store.backUp();
    store.put("ledger", "second");
    provider.changesLeft.set(3);
    assertThatThrownBy(store::backUp).hasMessage("killed");
    var late = new TreeMap<String, byte[]>();
    namesOf(store.now).forEach(name -> late.put(name, provider.objects.remove(name)));
    assertThat(late).hasSize(1);
    store.restart();
    store.backUp();
    provider.objects.putAll(late);
    store.backUp();
    assertThat(store.status()).isEmpty();
    assertClean(store.check());
    assertRestored(store);
  }

  /** Restores a moment before a rotation, to whose restore point digests must lead. */
  private static Map<String, List<String>> contentsBeforeRotation(SmallStore store, Instant moment)
      throws Exception {
    var restored = store.successor();
    assertClean(restored.restoreAt(moment));
    return restored.contents();
  }

  /** Returns all that a forger with the first root key has backed up at a provider of its own. */
  private Map<String, byte[]> forged(Instant time) throws IOException {
    var elsewhere = new MemoryProvider();
    var forger = SmallStore.empty(elsewhere, FIRST_KEY).withBucket(Versioning.ENABLED);
    forger.put("ledger", "forged");
    forger.now = time.minusSeconds(60);
    forger.backUp();
    return elsewhere.objects;
  }

  @Test
  void a_replaced_root_key_forges_no_restore_point_and_does_not_stop_the_backup() throws Exception {
    var store = store();
    var beforeRotation = store.backUp();
    var old = store.contents();
    store.keys.add(RootKeys.Version.random());
    store.put("ledger", "second");
    var afterRotation = store.backUp();
    for (var time :
        List.of(beforeRotation.plusSeconds(1), afterRotation, afterRotation.plusSeconds(3_600))) {
      provider.objects.putAll(forged(time));
    }
    forged(beforeRotation)
        .forEach((name, bytes) -> {
          if (provider.objects.putIfAbsent(name, bytes) != null) {
            provider.planted.put(name, List.of(bytes));
          }
        });

    assertRestored(store);
    assertThat(contentsBeforeRotation(store, beforeRotation.plusSeconds(30))).isEqualTo(old);
    assertProblem(store.check(), "replaced root key");
    store.put("ledger", "third");
    store.backUp();
    assertRestored(store);
  }

  @Test
  void a_take_over_after_a_rotation_inherits_nothing_from_the_replaced_root_key() throws Exception {
    var real = store();
    real.backUp();
    var forger = real.copy(provider);
    real.keys.add(RootKeys.Version.random());
    forger.forge("ledger", "fraud");
    var forged = forger.backUp();
    real.now = forger.now;
    assertThatThrownBy(real::backUp).isInstanceOf(SecondWriterException.class);

    real.takeOver();
    assertRestored(real);
    assertThat(contentsBeforeRotation(real, forged.plusSeconds(30))).isEqualTo(real.contents());
    assertThat(real.status()).isEmpty();
  }

  @Test
  void a_notice_inherits_nothing_from_a_forged_successor_of_a_hidden_head() throws Exception {
    var store = lockedStore();
    var oldKey = store.successor().cipher;
    store.keys.add(SECOND_KEY);
    var head = store.backUp();
    ForgedManifests.plantAtEndOfScan(
        provider, oldKey, new Archive(provider, store.cipher).manifests().read(head, 1).manifest());
    hideOnce(head);
    assertThatThrownBy(store::backUp).isInstanceOf(SecondWriterException.class);

    store.takeOver();

    assertRestored(store);
  }

  @Test
  void a_replaced_root_key_cannot_choose_the_retention_of_a_store_that_has_forgotten_it()
      throws Exception {
    var real = store();
    var withOlderIndex = real.copy(provider);
    real.backUp();
    var forger = real.copy(provider);
    forger.plan = new BackupPlan(real.plan.access(), Duration.ofSeconds(1), false, real.now);
    forger.backUp();
    withOlderIndex.keys.add(SECOND_KEY);

    try (var commands = withOlderIndex.commands()) {
      assertThat(commands.defaultKeep(real.plan.access()).seconds())
          .isEqualTo(Duration.ofDays(30).toSeconds());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_check_reads_no_record_of_a_manifest_that_a_replaced_root_key_may_have_forged(
      boolean isHeadHidden) throws Exception {
    var store = lockedStore();
    store.put("ledger", "second");
    var head = store.backUp();
    store.keys.add(SECOND_KEY);
    var forgery = forged(head.minusSeconds(1));
    if (isHeadHidden) {
      namesOf(head).forEach(provider.objects::remove);
    }
    provider.objects.putAll(forgery);
    var read = ConcurrentHashMap.<String>newKeySet();
    provider.observer = request -> read.add(request.replace("read ", ""));

    assertThat(store.check().problemCount()).isPositive();

    assertThat(read)
        .filteredOn(forgery::containsKey)
        .noneMatch(name -> name.startsWith(ArchiveFormat.PACKS));
  }

  @Test
  void the_status_warns_until_the_newest_root_key_has_written_a_restore_point() throws Exception {
    var store = lockedStore();
    store.keys.add(SECOND_KEY);
    assertThat(store.status()).singleElement().asString().contains("newest root key");
    store.backUp();
    assertThat(store.status()).isEmpty();
  }

  /** Plants a forgery with the time of a manifest, and returns the names of that manifest. */
  private List<String> plantTwin(SmallStore forger, MemoryProvider elsewhere, Instant time)
      throws IOException {
    var names = namesOf(time);
    forger.forge("ledger", "fraud");
    forger.now = time.minusSeconds(60);
    assertThat(forger.backUp()).isEqualTo(time);
    elsewhere.objects.forEach(provider.objects::putIfAbsent);
    return names;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_replaced_root_key_cannot_swap_the_head_that_release_0_1_0_has_left(boolean isReversed)
      throws Exception {
    var real = store();
    real.backUp();
    var elsewhere = new MemoryProvider();
    elsewhere.objects.putAll(provider.objects);
    var forger = real.copy(elsewhere);
    // With the same keys, one of the two listings has the forged name first.
    real.keys.add(SECOND_KEY);
    var head = real.backUp();
    plantTwin(forger, elsewhere, head)
        .forEach(name -> provider.planted.put(name, List.of(new byte[1])));
    provider.streamed = all -> isReversed ? all.reversed() : all;

    // Release 0.1.0 records only the time of its newest manifest.
    real.state.save(real.plan, BackupState.Sent.NOTHING);
    real.restart();
    real.put("other", "text");
    real.backUp();
    assertRestored(real);
    assertThat(contentsAt(real, head)).containsEntry("ledger", List.of("first"));
  }

  @Test
  void a_check_prunes_nothing_for_a_forged_version_of_the_head_that_release_0_1_0_has_left()
      throws Exception {
    var real = store();
    var elsewhere = new MemoryProvider();
    var forger = real.copy(elsewhere);
    real.backUp();
    real.put("other", "text");
    var head = real.backUp();
    var needed = Set.copyOf(provider.objects.keySet());
    real.state.save(real.plan, BackupState.Sent.NOTHING);
    real.keys.add(SECOND_KEY);
    var names = plantTwin(forger, elsewhere, head);
    provider.objects.keySet().removeIf(name -> name.startsWith(ArchiveFormat.MANIFESTS));
    names.forEach(name -> provider.objects.put(name, elsewhere.objects.get(name)));

    var report = real.check();

    assertThat(provider.objects.keySet())
        .containsAll(needed.stream().filter(name -> name.startsWith(ArchiveFormat.PACKS)).toList());
    assertProblem(report, "does not return it");
  }

  /** Plants objects whose reads the provider refuses, as it does for an intruder's KMS key. */
  private void plantUnreadable(Set<String> names) {
    names.forEach(name -> provider.objects.put(name, new byte[100_000]));
    provider.observer =
        request -> {
          if (request.startsWith("read ") && names.contains(request.substring("read ".length()))) {
            throw new ReadRefusedException("AccessDenied");
          }
        };
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void an_unreadable_newest_name_makes_a_restore_ask_and_does_not_stop_the_backup(
      boolean hasOlderKey) throws Exception {
    var store = store();
    if (hasOlderKey) {
      store.backUp();
      store.keys.add(SECOND_KEY);
    }
    var newest = store.backUp();
    plantUnreadable(Set.of(ForgedManifests.nameOf(store.cipher, newest.plus(Duration.ofDays(9)))));

    var undecided = store.successor();
    var question = undecided.restore();
    assertProblem(question, "AccessDenied");
    assertThat(offered(question)).containsExactly(newest);
    assertThat(undecided.contents()).isEmpty();
    assertClean(undecided.recover(List.of(store.idOf(newest))));
    assertThat(undecided.contents()).isEqualTo(store.contents());

    store.put("ledger", "second");
    assertThat(contentsAt(store, store.backUp())).isEqualTo(store.contents());
    assertThat(store.status()).anyMatch(problem -> problem.contains("did not write"));
    assertProblem(store.check(), "AccessDenied");
  }

  @Test
  void an_unreadable_archive_fails_a_restore_with_the_error_of_the_provider() throws Exception {
    var store = store();
    store.backUp();
    plantUnreadable(Set.copyOf(provider.objects.keySet()));
    assertProblem(store.successor().restore(), "ReadRefusedException: AccessDenied");
  }

  @Test
  void an_unreadable_pack_of_a_manifest_from_another_folder_does_not_end_the_locks()
      throws Exception {
    var store = store();
    var earlierFolder = new MemoryProvider();
    var before = store.copy(earlierFolder);
    store.now = before.backUp();
    store.plan = new BackupPlan(store.plan.access(), SmallStore.KEEP, true, store.now);
    store.backUp();
    var real = Set.copyOf(provider.objects.keySet());
    provider.objects.putAll(earlierFolder.objects);
    plantUnreadable(earlierFolder.objects.tailMap(ArchiveFormat.PACKS).keySet());

    store.now = store.now.plus(Duration.ofDays(10));
    assertThatThrownBy(store::check).hasMessageContaining("AccessDenied");
    assertThat(real)
        .allSatisfy(
            name -> assertThat(provider.locks.get(name)).isAfter(store.now.plus(SmallStore.KEEP)));
  }

  @Test
  void a_store_vouches_for_no_forged_version_of_the_head_that_release_0_1_0_has_left()
      throws Exception {
    var real = store();
    real.backUp();
    var elsewhere = new MemoryProvider();
    elsewhere.objects.putAll(provider.objects);
    var forger = real.copy(elsewhere);
    real.put("other", "text");
    var head = real.backUp();
    real.forgetDigests();
    real.keys.add(SECOND_KEY);
    plantTwin(forger, elsewhere, head)
        .forEach(name -> provider.planted.put(name, List.of(elsewhere.objects.get(name))));

    real.backUp();
    assertRestored(real);
    assertThat(real.status()).anyMatch(problem -> problem.contains("does not return it"));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 400})
  void a_tier_of_unknown_age_returns_no_deleted_version_without_saying_so(int daysAhead)
      throws Exception {
    var store = store();
    var tier = new MemoryProvider();
    store.now = store.now.plus(Duration.ofDays(daysAhead));
    store.delete("ledger");
    store.writeTier(tier);
    // A hold leaves the tier without numbers to compare, as a later split of the index does.
    var hold = new RestoreHold(store.index);
    hold.place(RestoreHold.Scope.BUCKETS);
    hold.hold(store.bucket(), new HeldBucket(store.now, Optional.empty()));
    store.writeTier(tier);
    hold.release();
    store.now = store.now.minus(Duration.ofDays(daysAhead));
    store.delete("ledger", store.versionIds().getFirst());
    store.backUp();

    assertProblem(store.successor().recoverWithTier(tier), "probably deleted");
  }

  @Test
  void a_retention_that_was_raised_and_then_shortened_leaves_no_gap() throws Exception {
    var store = store();
    store.plan = new BackupPlan(store.plan.access(), SmallStore.KEEP, true, store.now);
    store.state.save(store.plan);
    provider.isUndeletable = name -> provider.locks.get(name).isAfter(store.now);
    store.backUp();
    for (var keep : List.of(Duration.ofDays(100), SmallStore.KEEP)) {
      store.plan = new BackupPlan(store.plan.access(), keep, true, store.now);
      store.state.save(store.plan);
      store.backUp();
      assertClean(store.check());
    }
    var first = provider.objects.firstKey();
    for (int days : List.of(20, 100)) {
      for (int step = 0; step < 10; step++) {
        store.now = store.now.plus(Duration.ofDays(days / 10));
        store.backUp();
      }
      assertClean(store.check());
      assertRestored(store);
    }
    assertThat(provider.objects).doesNotContainKey(first);
  }

  @Test
  void a_restore_asks_if_two_replaced_root_keys_have_written_a_restore_point_of_level_1()
      throws Exception {
    var real = store();
    real.backUp();
    var elsewhere = new MemoryProvider();
    elsewhere.objects.putAll(provider.objects);
    var forger = real.copy(elsewhere);
    real.put("other", "text");
    var time = real.backUp();
    real.put("other", "newer");
    real.backUp();
    real.forgetDigests();
    real.backUp();
    real.keys.add(RootKeys.Version.random());
    forger.keys.add(real.keys.newest());
    real.keys.add(RootKeys.Version.random());
    real.backUp();
    plantTwin(forger, elsewhere, time);

    assertProblem(real.successor().restoreAt(time.plusSeconds(30)), "has been replaced");
    assertRestored(real);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_restore_point_says_that_it_lacks_the_changes_of_a_bucket_on_hold(boolean wasBackedUp)
      throws Exception {
    var store = store();
    if (wasBackedUp) {
      store.backUp();
    }
    var hold = new RestoreHold(store.index);
    hold.place(RestoreHold.Scope.BUCKETS);
    hold.hold(store.bucket(), new HeldBucket(store.now, Optional.empty()));
    store.put("ledger", "during the hold");
    store.backUp();
    store.backUp();
    assertProblem(store.successor().restore(), "on hold");
    assertThat(store.status()).anyMatch(problem -> problem.contains("on hold"));
    assertClean(store.restore());

    hold.release();
    store.backUp();
    assertThat(store.status()).isEmpty();
    assertRestored(store);
  }

  @Test
  void a_recovery_fails_if_it_has_not_used_the_restore_point_that_the_operator_named()
      throws Exception {
    var store = store();
    var earlier = store.backUp();
    store.put("ledger", "ransom");
    var newest = store.backUp();
    assertProblem(
        store.successor().recover(List.of(store.idOf(earlier))), "--restore-point " + earlier);
    assertClean(store.successor().recover(List.of(store.idOf(newest))));
    provider.objects.putAll(forged(newest.plusSeconds(10)));
    assertClean(store.successor().recover(List.of(store.idOf(newest))));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_check_finds_forged_packs_that_only_earlier_restore_points_need(boolean isOriginPruned)
      throws Exception {
    var store = store();
    var forger = store.copy(provider);
    var first = store.backUp();
    for (int step = 0; isOriginPruned && step < 5; step++) {
      store.now = store.now.plus(Duration.ofHours(2));
      store.backUp();
    }
    store.put("brief", "text");
    store.backUp();
    for (var key : List.of("brief", "ledger")) {
      store.delete(key, store.versionIds().getFirst());
    }
    store.keys.add(SECOND_KEY);
    store.now = store.now.plus(Duration.ofHours(2));
    store.backUp();
    assertClean(store.check());
    assertThat(namesOf(first).isEmpty()).isEqualTo(isOriginPruned);

    // Each copy of a pack is forged alone, so that an intact mirror could conceal the forgery.
    var archive = new Archive(provider, store.cipher);
    var packs = new TreeMap<>(provider.objects.tailMap(ArchiveFormat.PACKS));
    packs
        .keySet()
        .removeIf(name -> !archive.hasReplacedKey(ArchiveFormat.packOf(name).orElseThrow()));
    assertThat(packs).hasSizeGreaterThan(5);
    for (var pack : packs.entrySet()) {
      var name = pack.getKey();
      provider.objects.put(
          name, ForgedManifests.forgePack(forger.cipher, name, pack.getValue(), 20));
      assertProblem(store.check(), name + ": was changed");
      provider.objects.put(name, pack.getValue());
    }
    assertClean(store.check());
  }

  @Test
  void the_status_shows_a_bug_of_the_writer_at_once() throws Exception {
    var store = store();
    store.backUp();
    provider.observer =
        _ -> {
          throw new IllegalStateException("a bug");
        };

    assertThatThrownBy(store::backUp).isInstanceOf(IllegalStateException.class);

    assertThat(store.status()).anyMatch(problem -> problem.contains("a bug"));
  }

  /** Hides the newest manifest during one round, so that the store goes on from its predecessor. */
  private void hideForOneRound(SmallStore store, Instant head) throws IOException {
    var before = Map.copyOf(provider.objects);
    namesOf(head).forEach(provider.objects::remove);
    store.backUp();
    provider.objects.putAll(before);
  }

  @Test
  void a_manifest_that_returns_does_not_end_the_warning_about_an_earlier_loss() throws Exception {
    var store = store();
    store.backUp();
    store.put("ledger", "second");
    var lost = store.backUp();
    namesOf(lost).forEach(provider.objects::remove);

    hideForOneRound(store, store.backUp());

    assertProblem(store.check(), ArchiveFormat.name(lost));
    store.now = store.now.plus(SmallStore.KEEP);
    store.backUp();
    assertClean(store.check());
  }

  @Test
  void a_restore_asks_if_the_store_has_given_up_a_restore_point_that_fits_the_time_better()
      throws Exception {
    var store = store();
    var first = store.backUp();
    store.put("ledger", "second");
    var wanted = store.backUp();

    hideForOneRound(store, wanted);

    assertThat(offered(store.successor().restoreAt(wanted.plusSeconds(30))))
        .containsExactlyInAnyOrder(first, wanted);
    assertClean(store.successor().restoreAt(first.plusSeconds(30)));
    assertRestored(store);
  }

  @Test
  void a_second_chain_that_was_given_up_does_not_suppress_that_question() throws Exception {
    var store = store();
    store.backUp();
    store.put("ledger", "second");
    hideForOneRound(store, store.backUp());
    store.put("ledger", "third");
    var wanted = store.backUp();
    hideForOneRound(store, wanted);

    assertThat(offered(store.successor().restoreAt(wanted.plusSeconds(30)))).contains(wanted);
  }

  @Test
  void a_forgery_with_the_time_of_a_lost_manifest_does_not_count_as_its_return() throws Exception {
    var store = store();
    var forger = store.copy(provider);
    store.keys.add(SECOND_KEY);
    var lost = store.backUp();
    provider.objects.clear();
    ForgedManifests.plantWithoutSettings(provider, forger.cipher, lost);
    store.backUp();

    assertProblem(store.check(), "does not return it");
  }

  @Test
  void a_take_over_of_an_emptied_folder_does_not_end_the_warning_about_the_loss() throws Exception {
    var store = store();
    var planted =
        ForgedManifests.nameOf(new DataCipher(SECOND_KEY.key()), store.backUp().plusSeconds(1));
    provider.objects.clear();
    provider.objects.put(planted, new byte[1]);
    assertThatThrownBy(store::backUp).isInstanceOf(SecondWriterException.class);
    provider.objects.clear();

    store.takeOver();

    assertProblem(store.check(), "does not return it");
  }

  @Test
  void a_take_over_does_not_vouch_for_the_users_that_a_notice_has_borrowed() throws Exception {
    var store = store();
    var lost = store.backUp();
    var forger = store.copy(provider);
    var _ = forger.identities.add(Map.of("user intruder", "secret"));
    forger.index.submit(new Command.ChangeIdentities(0, Map.of("user/any", Optional.of(""))));
    var forged = forger.backUp();
    namesOf(lost).forEach(provider.objects::remove);
    assertThatThrownBy(store::backUp).isInstanceOf(SecondWriterException.class);
    var afterNotice = store.now.plusSeconds(30);
    namesOf(forged).forEach(provider.objects::remove);

    store.keys.add(SECOND_KEY);
    store.takeOver();

    var restored = store.successor();
    var _ = restored.restoreAt(afterNotice);
    assertThat(restored.identities.export()).isEmpty();
    assertProblem(store.check(), "does not return it");
    assertRestored(store);
  }

  @Test
  void a_restore_prints_the_clock_if_the_name_of_its_restore_point_is_ahead() throws Exception {
    var store = store();
    store.now = SmallStore.START.plus(Duration.ofMinutes(10));
    store.backUp();
    store.now = SmallStore.START;
    store.put("ledger", "second");
    store.backUp();

    assertThat(store.successor().restore().lines())
        .anyMatch(line -> line.contains("was written at 2027-01-01T00:01"));
  }

  @Test
  void a_backup_has_no_access_key_of_a_second_site_or_an_origin() throws Exception {
    var store = store();
    var policy = DocumentName.of("policy");
    for (var name :
        List.of(policy, DocumentName.ORIGIN, DocumentName.of("ninebark-replication-targets"))) {
      store.index.submit(new Command.PutDocument(store.bucket(), name, "text"));
    }

    var archive = new Archive(provider, store.cipher);
    var settings = archive.settings(archive.manifests().read(store.backUp(), 0).manifest());

    assertThat(settings.buckets().getFirst().documents()).containsOnlyKeys(policy);
  }

  @Test
  void a_restore_says_so_if_a_replaced_root_key_reveals_the_restored_access_keys()
      throws Exception {
    var store = store();
    var _ = store.identities.add(Map.of("user/anna", "secret"));
    var before = store.backUp();
    assertThat(store.successor().restore().lines()).noneMatch(line -> line.contains("stolen"));
    store.keys.add(SECOND_KEY);
    store.backUp();

    assertThat(store.successor().restoreAt(before.plusSeconds(30)).lines())
        .anyMatch(line -> line.contains("If that key was stolen"));
  }

  @Test
  void a_recovery_reaches_a_restore_point_that_forged_chains_have_pushed_off_the_list()
      throws Exception {
    var store = store();
    var real = store.backUp();
    var withOldKey = store.successor();
    store.keys.add(SECOND_KEY);
    store.backUp();
    for (int count = 1; count <= 70; count++) {
      ForgedManifests.plantWithoutSettings(provider, withOldKey.cipher, real.plusSeconds(count));
    }
    var question = withOldKey.restore();
    assertThat(offered(question)).doesNotContain(real);
    var unknown = new RestorePointId(real, "0".repeat(32));
    assertThatThrownBy(() -> withOldKey.recover(List.of(unknown)))
        .isInstanceOf(AmbiguousRestorePointException.class);
    assertClean(withOldKey.recover(List.of(store.idOf(real))));
    assertThat(withOldKey.contents()).isEqualTo(store.contents());
    assertProblem(question, "more candidates than are shown");
  }

  /** Copies every second manifest of a later folder of the store, so that each is a chain. */
  private void plantLaterChains(SmallStore store, int count) throws IOException {
    var laterFolder = new MemoryProvider();
    var moved = store.copy(laterFolder);
    moved.plan =
        new BackupPlan(new ProviderAccess("later", "", ""), SmallStore.KEEP, true, store.now);
    for (int step = 0; step < 2 * count; step++) {
      moved.now = moved.now.plus(Duration.ofHours(1));
      var start = ArchiveFormat.name(moved.backUp());
      if (step % 2 == 0) {
        provider.objects.putAll(laterFolder.objects.subMap(start, start + "~"));
      }
    }
  }

  @Test
  void chains_from_a_later_folder_do_not_let_a_replaced_root_key_hide_a_restore_point()
      throws Exception {
    var store = lockedStore();
    store.put("ledger", "second");
    var real = store.backUp();
    var oldKey = store.successor().cipher;
    store.keys.add(SECOND_KEY);
    store.now = store.now.plus(Duration.ofHours(1));
    store.backUp();
    plantLaterChains(store, 70);
    ForgedManifests.plantWithPredecessor(provider, oldKey, real.plusSeconds(1), Instant.EPOCH);

    assertThat(contentsAt(store, real)).isEqualTo(store.contents());
    assertThat(offered(store.successor().restoreAt(real.plusSeconds(30)))).contains(real);
  }

  @Test
  void chains_without_a_fitting_restore_point_do_not_push_the_real_chain_off_the_list()
      throws Exception {
    var store = lockedStore();
    store.put("ledger", "second");
    var pruned = store.backUp();
    store.put("ledger", "third");
    var real = store.backUp();
    // The first restore point stays as a chain of its own, as if an intruder had put it back.
    namesOf(pruned).forEach(provider.objects::remove);
    plantLaterChains(store, 70);

    assertThat(offered(store.successor().restoreAt(real.plusSeconds(30)))).contains(real);
  }

  @Test
  void a_forged_link_to_a_time_without_a_name_does_not_end_a_restore() throws Exception {
    var store = lockedStore();
    var oldKey = store.successor().cipher;
    store.keys.add(SECOND_KEY);
    var real = store.backUp();
    plantLaterChains(store, 1);
    ForgedManifests.plantWithPredecessor(provider, oldKey, SmallStore.START, Instant.MIN);

    assertThat(offered(store.successor().restoreAt(real.plusSeconds(30)))).contains(real);
  }

  @Test
  void the_choice_for_a_tier_does_not_answer_the_question_of_the_backup() throws Exception {
    var store = store();
    var tier = new MemoryProvider();
    var real = store.backUp();
    var ofTier = store.writeTier(tier);
    provider.objects.putAll(forged(ofTier.time()));
    // A key that has written nothing makes both archives ask.
    store.keys.add(SECOND_KEY);

    assertThatThrownBy(() -> store.successor().recoverWithTier(tier, List.of(ofTier)))
        .isInstanceOf(AmbiguousRestorePointException.class);
    var recovered = store.successor();
    assertClean(recovered.recoverWithTier(tier, List.of(ofTier, store.idOf(real))));
    assertThat(recovered.contents()).isEqualTo(store.contents());
  }

  @Test
  void a_restore_asks_if_the_newest_root_key_has_written_nothing() throws Exception {
    var store = store();
    var real = store.backUp();
    store.keys.add(RootKeys.Version.random());
    assertThat(offered(store.successor().restore())).containsExactly(real);
    assertClean(store.restore());
    provider.objects.clear();
    provider.objects.putAll(forged(real));
    assertProblem(store.successor().restore(), "has been replaced");
    assertProblem(store.restore(), "has been replaced");
  }

  @Test
  void the_backup_of_another_store_with_the_same_root_key_does_not_pass() throws Exception {
    var store = store();
    var real = store.backUp();
    provider.objects.putAll(forged(real.plusSeconds(10)));
    assertThat(offered(store.successor().restore())).hasSize(2).contains(real);
    assertProblem(store.check(), "not written by this store");
  }

  /**
   * Writes versions while the clock is two hours ahead, and newer versions after its correction.
   */
  private SmallStore storeAfterWrongClock() throws IOException {
    var store = store();
    store.now = SmallStore.START.plus(Duration.ofHours(2));
    store.put("ledger", "ahead");
    store.put("removed", "ahead");
    store.now = SmallStore.START.plusSeconds(60);
    store.put("ledger", "corrected");
    store.delete("removed");
    store.index.submit(new Command.SetVersioning(store.bucket(), Versioning.SUSPENDED));
    store.put("ledger", "null version");
    store.index.submit(new Command.SetVersioning(store.bucket(), Versioning.ENABLED));
    store.put("ledger", "last");
    store.backUp();
    return store;
  }

  @Test
  void versions_come_back_in_the_order_of_their_writes_whatever_their_times() throws Exception {
    assertRestored(storeAfterWrongClock());
  }

  @Test
  void a_version_that_is_restored_into_a_live_bucket_returns_to_its_place() throws Exception {
    var store = storeAfterWrongClock();
    store.now = SmallStore.START.minusSeconds(3_600);
    store.put("ledger", "after the backup");
    var expected = store.contents();
    var scope = new RestoreScope(Optional.empty(), Optional.of(SmallStore.BUCKET), "");
    for (var lost : store.versionIds().subList(1, expected.get("ledger").size())) {
      store.delete("ledger", lost);
      assertClean(store.restore(scope));
      assertThat(store.contents()).isEqualTo(expected);
    }
  }

  @Test
  void a_later_restore_point_goes_above_the_versions_of_an_earlier_restore() throws Exception {
    var store = store();
    var earlier = store.backUp();
    store.delete("ledger", store.versionIds().getFirst());
    store.put("ledger", "second");
    store.backUp();
    var restored = store.successor();
    assertClean(restored.restoreExactly(store.idOf(earlier)));
    assertClean(
        restored.restore(new RestoreScope(Optional.empty(), Optional.of(SmallStore.BUCKET), "")));
    assertThat(restored.contents()).containsEntry("ledger", List.of("second", "first"));
  }

  @Test
  void a_moment_that_the_clock_has_passed_twice_makes_a_restore_ask() throws Exception {
    var store = store();
    var first = store.backUp();
    store.now = first.plus(Duration.ofDays(400));
    store.put("ledger", "ahead");
    store.backUp();
    store.now = first.plusSeconds(600);
    store.put("ledger", "corrected");
    var corrected = store.backUp();
    assertRestored(store);
    assertThat(offered(store.successor().restoreAt(store.now.plusSeconds(30))))
        .containsExactly(corrected, first);
  }

  @Test
  void restore_points_expire_in_their_order_while_their_names_are_ahead_of_the_clock()
      throws Exception {
    var store = store();
    store.now = SmallStore.START.plus(Duration.ofDays(400));
    var ahead = store.backUp();
    store.now = SmallStore.START;
    var times = new ArrayList<Instant>();
    for (int hour = 0; hour < 16; hour++) {
      store.now = store.now.plus(Duration.ofHours(1));
      store.put("ledger", "hour " + hour);
      times.add(store.backUp());
    }
    assertClean(store.check());
    assertThat(namesOf(ahead)).isEmpty();
    assertThat(times.subList(9, 16)).allSatisfy(time -> assertThat(namesOf(time)).hasSize(2));
    assertRestored(store);
  }

  @Test
  void the_loss_of_any_one_object_with_metadata_costs_nothing_and_is_found_by_a_check()
      throws Exception {
    var store = store();
    store.identities.add(Map.of("user anna", "secret"));
    store.backUp();
    store.put("ledger", "second");
    store.backUp();
    var metadata = new TreeMap<>(provider.objects);
    metadata.values().removeIf(bytes -> bytes[0] != 'N' || bytes[1] != 'B' || bytes[2] != 'a');
    assertThat(metadata).hasSize(8);
    for (var object : metadata.entrySet()) {
      provider.objects.put(object.getKey(), new byte[object.getValue().length]);
      var restored = store.successor();
      assertClean(restored.restore());
      assertThat(restored.contents()).isEqualTo(store.contents());
      assertThat(restored.identities.export()).containsKey("user anna");
      assertProblem(store.check(), object.getKey());
      provider.objects.put(object.getKey(), object.getValue());
    }
  }

  @Test
  void one_changed_bit_in_the_last_copy_of_metadata_costs_only_the_record_that_it_hits()
      throws Exception {
    var store = store();
    var cors = DocumentName.of("cors");
    store.index.submit(new Command.PutDocument(store.bucket(), cors, "text"));
    store.identities.add(Map.of("user anna", "secret"));
    store.backUp();
    var pack =
        provider.objects.tailMap(ArchiveFormat.PACKS).entrySet().stream()
            .filter(each -> new String(each.getValue(), ISO_8859_1).startsWith("NBar"))
            .map(Map.Entry::copyOf)
            .findFirst()
            .orElseThrow();
    provider
        .objects
        .tailMap(pack.getKey() + "~")
        .values()
        .removeIf(bytes -> new String(bytes, ISO_8859_1).startsWith("NBar"));
    var starts =
        Pattern.compile("NBar")
            .matcher(new String(pack.getValue(), ISO_8859_1))
            .results()
            .map(MatchResult::start)
            .toList();
    var lostPage = "keys from 'ledger' to 'ledger'";
    var lostTable = "records of the catalog are unknown";
    var lostDocument = "its cors is not restored";
    var lostUsers = "users, policies and access keys are not restored";
    var lostBuckets = "it is called recovered-1";
    var reports = new ArrayList<String>();
    for (int start : starts) {
      provider.objects.put(pack.getKey(), flipped(pack.getValue(), start + 20));
      var restored = store.successor();
      var report =
          restored.restore().lines().stream()
              .filter(line -> line.startsWith("problem"))
              .toList()
              .toString();
      reports.add(report);
      boolean hasObjects = !report.contains(lostPage) && !report.contains(lostTable);
      boolean hasBuckets = !report.contains(lostBuckets);
      var name = hasBuckets ? SmallStore.BUCKET : "recovered-1";
      assertThat(restored.contents(name)).isEqualTo(hasObjects ? store.contents() : Map.of());
      assertThat(restored.identities.export().containsKey("user anna"))
          .isEqualTo(hasBuckets && !report.contains(lostUsers));
      var documents = restored.index.findBucket(name).orElseThrow().documents();
      assertThat(documents.contains(cors)).isEqualTo(hasBuckets && !report.contains(lostDocument));
      assertThat(documents.contains(DocumentName.PUBLIC_ACCESS_BLOCK)).isEqualTo(!hasBuckets);

      var extracted = new ArrayList<String>();
      var scope = new RestoreScope(Optional.empty(), Optional.empty(), "");
      new ArchiveFiles(new Archive(provider, store.cipher), scope, _ -> Map.of(), _ -> {}, _ -> {})
          .forEach(object -> extracted.add(object.name()));
      assertThat(extracted).isEqualTo(hasObjects ? List.of(name + "/ledger") : List.of());
    }
    assertThat(List.of(lostPage, lostTable, lostDocument, lostUsers, lostBuckets))
        .allSatisfy(
            text -> assertThat(reports).filteredOn(report -> report.contains(text)).hasSize(1));

    provider.objects.put(pack.getKey(), pack.getValue());
    var first = store.state.written(store.plan).head().orElseThrow();
    store.restart();
    store.backUp();
    provider.objects.put(pack.getKey(), flipped(pack.getValue(), starts.getLast() + 20));
    assertProblem(
        store.restoreExactly(store.idOf(first)), "settings of all buckets are not restored");
    assertThat(store.status()).anyMatch(problem -> problem.startsWith("has lost data"));
    var restored = store.successor();
    assertProblem(
        restored.restoreExactly(store.idOf(first)), "settings of all buckets are not restored");
    assertThat(restored.contents())
        .as("named by another restore point")
        .isEqualTo(store.contents());
  }

  /** Restores the candidate that an operator has chosen into a recovered index, and resumes. */
  private static void recoverWithChoice(SmallStore recovered, RestorePointId choice)
      throws Exception {
    recovered.now = choice.time();
    var hold = new RestoreHold(recovered.index);
    hold.place(RestoreHold.Scope.DISKS);
    assertThat(recovered.restore().choices()).contains(choice);
    assertClean(recovered.restoreExactly(choice));
    hold.release();
  }

  @Test
  void a_recovered_index_does_not_continue_a_restore_point_of_a_replaced_root_key()
      throws Exception {
    var recovered = store();
    recovered.backUp();
    var forger = recovered.copy(provider);
    recovered.keys.add(SECOND_KEY);
    forger.forge("ledger", "fraud");

    recoverWithChoice(recovered, forger.idOf(forger.backUp()));

    assertThatThrownBy(recovered::backUp).isInstanceOf(SecondWriterException.class);
    recovered.takeOver();
    assertThat(recovered.contents()).containsEntry("ledger", List.of("first"));
    assertRestored(recovered);
  }

  @Test
  void a_recovered_index_does_not_take_a_restore_point_from_another_folder_for_locked()
      throws Exception {
    var recovered = lockedStore();
    var mirror = new MemoryProvider();
    mirror.objects.putAll(provider.objects);
    var copy = recovered.copy(mirror);
    copy.put("ledger", "second");
    var copied = copy.backUp();
    provider.objects.putAll(mirror.objects);

    recoverWithChoice(recovered, copy.idOf(copied));

    assertThatThrownBy(recovered::backUp).isInstanceOf(SecondWriterException.class);
    recovered.takeOver();
    assertThat(recovered.status()).anyMatch(problem -> problem.contains("always have been locked"));
  }

  @Test
  void a_take_over_that_has_not_happened_ends_with_the_backup() throws Exception {
    var real = store();
    real.backUp();
    var copy = real.copy(provider);
    real.put("ledger", "second");
    copy.now = real.backUp();

    try (var commands = copy.commands()) {
      commands.enable(copy.plan.access(), SmallStore.KEEP, true);
      commands.disable();
      commands.enable(copy.plan.access(), SmallStore.KEEP, false);
    }

    assertThatThrownBy(copy::backUp).isInstanceOf(SecondWriterException.class);
  }

  @Test
  void a_restore_of_an_earlier_time_reports_unreadable_manifests_whose_names_are_ahead_of_it()
      throws Exception {
    var store = store();
    var first = store.backUp();
    store.now = first.plus(Duration.ofDays(400));
    var ahead = store.backUp();
    store.now = first.plusSeconds(600);
    store.put("ledger", "corrected");
    var corrected = store.backUp();
    for (var time : List.of(ahead, corrected)) {
      namesOf(time)
          .forEach(name -> provider.objects.compute(name, (_, bytes) -> flipped(bytes, 30)));
    }

    assertProblem(
        store.successor().restoreAt(store.now.plusSeconds(30)), ArchiveFormat.name(corrected));
  }

  @Test
  void a_recovered_index_continues_its_backup_once_it_has_restored_it() throws Exception {
    var lost = store();
    lost.backUp();
    var recovered = lost.copy(provider);
    lost.put("ledger", "second");
    lost.backUp();
    recovered.now = lost.now;
    var hold = new RestoreHold(recovered.index);
    hold.place(RestoreHold.Scope.DISKS);
    assertClean(recovered.restore());
    hold.release();
    recovered.put("ledger", "third");
    recovered.backUp();
    assertThat(recovered.status()).isEmpty();
    assertThat(recovered.contents()).containsEntry("ledger", List.of("third", "second", "first"));
    assertRestored(recovered);
  }

  @Test
  void a_restore_that_has_to_use_an_older_restore_point_fails_and_says_so() throws Exception {
    var store = store();
    store.backUp();
    store.put("ledger", "second");
    var newest = store.backUp();
    namesOf(newest)
        .forEach(name -> provider.objects.compute(name, (_, bytes) -> flipped(bytes, 30)));
    assertProblem(store.successor().restore(), ArchiveFormat.name(newest));
    namesOf(newest).forEach(provider.objects::remove);
    assertProblem(store.restore(), "does not return it");
  }

  @Test
  void a_backup_that_release_0_1_0_has_left_goes_on() throws Exception {
    var store = store();
    var old = store.backUp();
    store.forgetDigests();
    assertThat(namesOf(store.backUp())).hasSize(2);
    assertClean(store.check());
    assertClean(store.successor().restoreAt(old.plusSeconds(30)));
    assertRestored(store);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ArchiveFormat.PACKS})
  void the_status_shows_an_emptied_provider_after_one_round_and_the_data_is_uploaded_again(
      String lost) throws Exception {
    var store = store();
    store.backUp();
    assertClean(store.check());
    provider.objects.keySet().removeIf(name -> name.startsWith(lost));
    store.backUp();
    assertThat(store.status()).anyMatch(problem -> problem.startsWith("has lost data"));
    assertThat(BackupCheck.isDue(store.plan, store.state, store.now)).isTrue();
    assertThat(store.check().problemCount()).isPositive();
    assertThat(store.status()).isNotEmpty();
    store.backUp();
    assertRestored(store);
  }
}
