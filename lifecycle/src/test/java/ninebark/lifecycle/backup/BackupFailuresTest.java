package ninebark.lifecycle.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.ArchiveFormat;
import ninebark.lifecycle.archive.DigestCheck;
import ninebark.lifecycle.archive.ForgedManifests;
import ninebark.lifecycle.archive.Manifest;
import ninebark.lifecycle.archive.PackRange;
import ninebark.lifecycle.archive.RestorePointId;
import ninebark.lifecycle.archive.RestorePointSearch;
import ninebark.metadata.Command;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Index;
import ninebark.metadata.Reply;
import ninebark.metadata.Versioning;
import ninebark.metadata.recovery.RecoveredHold;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.fixture.FailingCalls;
import ninebark.storagenode.fixture.MemoryProvider;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.provider.ProviderAccess;
import ninebark.storagenode.provider.ReadRefusedException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Lets requests fail, and records or data be lost, while a backup is written, checked or restored.
 */
@Tag("gate")
class BackupFailuresTest {
  private static final List<RootKeys.Version> KEY = List.of(RootKeys.Version.random());
  private static final int DATA_BYTES = 20_000;

  private MemoryProvider provider;
  private SmallStore store;

  @BeforeEach
  void createStore() throws IOException {
    provider = new MemoryProvider();
    store = SmallStore.empty(provider, KEY).withBucket(Versioning.ENABLED);
    store.put("ledger", "first");
  }

  private void createLockedStore() throws IOException {
    createStore();
    store.plan = new BackupPlan(store.plan.access(), SmallStore.KEEP, true, store.now);
    store.backUp();
  }

  private static void assertProblem(Transcript.Page report, String text) {
    assertThat(report.lines()).anyMatch(line -> line.startsWith("problem") && line.contains(text));
  }

  private void assertRestorable() throws Exception {
    var restored = store.successor();
    var report = restored.restore();
    assertThat(report.problemCount()).as("%s", report).isZero();
    assertThat(restored.contents()).isEqualTo(store.contents());
  }

  private Archive archive() {
    return new Archive(provider, store.cipher);
  }

  private Manifest backUp() throws IOException {
    return archive().manifests().read(store.backUp(), store.cipher.newestVersion()).manifest();
  }

  @Test
  void a_backup_that_arrives_in_its_own_store_fails_instead_of_uploading_itself() throws Exception {
    var access = new ProviderAccess("https://second/" + SmallStore.BUCKET + "/2027", "", "");
    store.plan = new BackupPlan(access, SmallStore.KEEP, false, store.now);
    var key = "2027/" + archive().manifests().nameOf(store.backUp(), store.cipher.newestVersion());
    store.put("ledger", "second");
    store.backUp();

    store.put(key, "a replica");

    assertThatThrownBy(store::backUp).isInstanceOf(IOException.class);
    assertThat(store.status()).anyMatch(problem -> problem.contains("contains this very backup"));

    store.delete(key);
    store.backUp();

    assertThat(store.status()).isEmpty();
  }

  /** Changes a bit in each copy of a record. */
  private static void damage(MemoryProvider at, List<PackRange> ranges) {
    for (var range : ranges) {
      range.packs().forEach(pack -> at.objects.get(ArchiveFormat.name(pack))[range.offset()] ^= 1);
    }
  }

  private static void refuseReads(MemoryProvider at, String prefix) {
    at.observer =
        request -> {
          if (request.startsWith("read " + prefix)) {
            throw new ReadRefusedException("AccessDenied");
          }
        };
  }

  @Test
  void no_failed_request_of_a_round_loses_a_change_or_conceals_a_removed_lock() {
    FailingCalls.sweep(calls -> {
      createLockedStore();
      provider.locks.clear();
      store.put("ledger", "second");
      store.restart(store.index, calls.of(Provider.class, provider));

      try {
        store.backUp();
      } catch (IOException reported) {
        assertThat(reported).hasMessageContaining("a test has failed");
      }
      calls.heal();
      store.backUp();
      store.check();

      assertThat(store.status()).anyMatch(problem -> problem.contains("been locked"));
      assertRestorable();
    });
  }

  @Test
  void all_packs_stay_locked_if_the_newest_restore_point_does_not_say_which_it_needs()
      throws IOException {
    createLockedStore();
    store.check();
    store.now = store.now.plus(Duration.ofDays(7));
    store.put("ledger", "second");
    var newPacks = backUp().newPacks().keySet().stream().map(ArchiveFormat::name).toList();
    provider.observer =
        request -> {
          if (newPacks.stream().anyMatch(pack -> request.equals("read " + pack))) {
            throw new IOException("timed out");
          }
        };

    assertThatThrownBy(store::check).hasMessageContaining("timed out");

    assertThat(provider.objects.tailMap(ArchiveFormat.PACKS).keySet())
        .map(provider.locks::get)
        .allMatch(store.now.plus(Duration.ofDays(9))::isBefore);
  }

  @Test
  void a_manifest_that_the_provider_accepts_and_loses_is_no_restore_point() throws Exception {
    provider.observer =
        _ -> provider.objects.keySet().removeIf(name -> name.startsWith(ArchiveFormat.MANIFESTS));

    assertThatThrownBy(store::backUp).hasMessageContaining("that it has just accepted");
    assertThat(store.state.written(store.plan).head()).isEmpty();

    provider.observer = _ -> {};
    store.backUp();
    assertRestorable();
  }

  @Test
  void a_round_and_a_check_do_not_count_as_failed_if_the_backup_moves_meanwhile()
      throws IOException {
    store.state.save(store.plan);
    store.backUp();
    store.put("ledger", "second");
    store.now = store.now.plus(Duration.ofDays(2));
    var moved =
        new BackupPlan(new ProviderAccess("moved", "", ""), SmallStore.KEEP, false, store.now);
    var running = ConcurrentHashMap.<Thread>newKeySet();
    var leads = new AtomicBoolean(true);
    provider.observer =
        _ -> {
          running.add(Thread.currentThread());
          Waiting.await(() -> running.size() > 1);
          leads.set(false);
          store.state.save(moved);
        };

    try (var backup = store.commands(leads::get)) {
      assertThat(backup.status()).isPresent();
      backup.start();
      Waiting.await(
          () -> backup.workers().stream().allMatch(each -> each.status().roundCount() > 0));

      assertThat(backup.workers()).allMatch(each -> each.status().failedCount() == 0);
    }
    assertThat(store.state.written(moved).head()).isEmpty();
    assertThat(store.state.checked(moved)).isEmpty();
  }

  @Test
  void the_list_of_restore_points_skips_planted_versions_and_names_refused_ones()
      throws IOException {
    var first = store.backUp();
    store.put("ledger", "second");
    var second = store.backUp();
    provider.objects.keySet().forEach(name -> provider.planted.put(name, List.of(new byte[1])));
    refuseReads(provider, ArchiveFormat.name(first));
    var listed = new ArrayList<RestorePointId>();
    var refusals = new ArrayList<String>();

    RestorePointSearch.list(
        archive(), first, Instant.MAX, found -> listed.add(found.id()), refusals::add);

    assertThat(listed).containsExactly(store.idOf(second));
    assertThat(refusals)
        .isNotEmpty()
        .allMatch(
            text -> text.startsWith(ArchiveFormat.name(first)) && text.contains("AccessDenied"));
  }

  @Test
  void a_bucket_gets_its_name_from_the_newest_restore_point_with_intact_settings()
      throws Exception {
    damage(provider, archive().settings(backUp()).identities());
    for (var cors : List.of("second", "third")) {
      store.index.submit(new Command.PutDocument(store.bucket(), DocumentName.of("cors"), cors));
      damage(provider, backUp().settings());
    }

    var restored = store.successor();

    assertProblem(restored.restore(), "settings of all buckets are not restored");
    assertThat(restored.contents()).isEqualTo(store.contents());
  }

  @Test
  void a_check_reports_damaged_users_and_settings() throws IOException {
    damage(provider, archive().settings(backUp()).identities());
    assertProblem(store.check(), "users or settings");

    createStore();
    var manifest = backUp();
    damage(provider, manifest.settings());
    var damaged = new HashSet<StripeId>();
    new DigestCheck(archive(), _ -> false, (pack, _) -> damaged.add(pack)).checkAll(manifest);
    assertThat(damaged).containsExactly(manifest.settings().getFirst().pack());
  }

  @Test
  void a_restore_takes_no_older_data_if_the_index_cannot_record_that() throws Exception {
    store.backUp();
    store.index.submit(new Command.PutDocument(store.bucket(), DocumentName.of("cors"), "text"));
    damage(provider, backUp().settings());
    var restored = store.successor();
    var refusing =
        new ForwardingIndex() {
          @Override
          public Index index() {
            return restored.index;
          }

          @Override
          public <R extends Reply> R submit(Command<R> command) throws IOException {
            if (command.toString().contains("older-data")) {
              throw new IOException("the index is offline");
            }
            return restored.index.submit(command);
          }
        };
    var scope = new RestoreScope(Optional.empty(), Optional.empty(), "");
    var request = new RestoreRequest(store.plan.access(), scope, List.of(), false);

    assertThatThrownBy(() ->
            new StoreRestore(restored.target(refusing), request, provider, new Transcript()).run())
        .hasMessageContaining("the index is offline");
    assertThat(restored.contents()).isEmpty();
  }

  @Test
  void a_tier_with_damaged_settings_is_taken_over_and_its_options_are_asked_for() throws Exception {
    store.backUp();
    store.put("cold", "text", "COLD");
    var tier = new MemoryProvider();
    var time = store.writeTier(tier).time();
    damage(
        tier,
        new Archive(tier, store.cipher, Optional.of("COLD"))
            .manifests()
            .read(time, 0)
            .manifest()
            .settings());

    var report = store.successor().recoverWithTier(tier);

    assertThat(report.toString())
        .contains("does not show its --storage-class")
        .doesNotContain("cannot be taken over");
  }

  @Test
  void a_tier_that_cannot_be_taken_over_stops_only_a_recovery_that_has_no_backup()
      throws Exception {
    store.backUp();
    var tier = new MemoryProvider();
    store.writeTier(tier);
    refuseReads(tier, ArchiveFormat.PACKS);

    var withBackup = store.successor();
    assertProblem(
        withBackup.recoverWithTier(tier), "tier COLD: cannot be taken over: AccessDenied");
    assertThat(withBackup.contents()).isEqualTo(store.contents());

    assertThatThrownBy(() -> store.successor().recoverFromTiers(Map.of("COLD", tier)))
        .hasMessageContaining("leave it out");
  }

  @Test
  void a_recovery_names_a_version_that_is_lost_with_its_disks_and_in_the_backup() throws Exception {
    var lost = store.putStriped("lost", DATA_BYTES);
    store.backUp();
    store.putStriped("intact", 100);
    provider.objects.values().removeIf(bytes -> bytes.length >= DATA_BYTES);
    store.stripes.unreadable.add(lost.stripe());
    var map = store.stripes.map();
    var disks = map.groups().getFirst().disks();
    var places =
        disks.stream().map(disk -> new DiskLocation(disk, "node", "rack", "az", 1)).toList();
    store.index.submit(
        new Command.PublishClusterMap(
            new ClusterMap(
                map.cluster(),
                1,
                places,
                map.groups(),
                Set.of(),
                false,
                Set.of(disks.getFirst()),
                Map.of(),
                Optional.empty())));
    RecoveredHold.place(store.index, store.now, store.now);

    var report = store.recover(List.of());

    assertThat(report.toString()).contains("has nothing newer", "The data of 1 version is lost");
    assertProblem(report, "is missing");
    assertThat(report.lines())
        .filteredOn(line -> line.contains("is LOST"))
        .singleElement()
        .asString()
        .contains("payroll/lost");
  }

  @Test
  void a_rehearsal_does_not_call_a_version_equal_that_it_cannot_read() throws IOException {
    var extent = store.putStriped("unreadable", 100);
    store.backUp();
    store.stripes.unreadable.add(extent.stripe());

    var report = store.rehearse();

    assertProblem(report, "cannot be compared");
    assertThat(report.toString()).contains("Equal to this store: 1 version");
  }

  @Test
  void a_rehearsal_fails_if_a_restore_would_have_to_ask() throws IOException {
    var planted = ForgedManifests.nameOf(store.cipher, store.backUp().plus(Duration.ofDays(9)));
    provider.objects.put(planted, new byte[1]);
    refuseReads(provider, planted);

    assertProblem(store.rehearse(), "a restore would have to ask");
  }
}
