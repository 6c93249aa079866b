package ninebark.lifecycle.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.ArchiveFormat;
import ninebark.lifecycle.archive.Catalog;
import ninebark.lifecycle.archive.PackRange;
import ninebark.metadata.AllBuckets;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ETag;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.fixture.MemoryProvider;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A restore removes nothing, so its repetition must not mix states without saying so. */
class RepeatedRestoreTest {
  private static final String OLDER_DATA = "an earlier attempt had to use older data";
  private static final ObjectKey KEPT = new ObjectKey("kept");
  private static final VersionSelector NULL_VERSION = new VersionSelector.Exactly(VersionId.NULL);

  private final MemoryProvider provider = new MemoryProvider();
  private final SmallStore lost = SmallStore.empty(provider, List.of(RootKeys.Version.random()));
  private final Map<String, byte[]> originals = new TreeMap<>();
  private Instant older = Instant.EPOCH;

  @BeforeEach
  void backUpTwoObjects() throws IOException {
    lost.withBucket(Versioning.OFF);
    lost.put("deleted", "old");
    lost.put("kept", "old");
    older = lost.backUp();
  }

  private Instant deleteAndBackUp() throws IOException {
    lost.delete("deleted");
    lost.put("kept", "new");
    return lost.backUp();
  }

  private void damage(String prefix) {
    provider.objects.subMap(prefix, prefix + "~").forEach(originals::putIfAbsent);
    originals.forEach((name, bytes) -> provider.objects.put(name, new byte[bytes.length]));
  }

  private void damage(PackRange range) {
    damage(ArchiveFormat.name(range.pack()));
    range.mirror().map(ArchiveFormat::name).ifPresent(this::damage);
  }

  private void repair() {
    provider.objects.putAll(originals);
  }

  private static List<String> problems(Transcript.Page report) {
    return report.lines().stream().filter(line -> line.startsWith("problem")).toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_repetition_continues_only_with_the_same_restore_point(boolean fallsBack) throws Exception {
    if (fallsBack) {
      damage(ArchiveFormat.name(deleteAndBackUp()));
    }
    var store = lost.successor();
    assertThat(store.restore().problemCount() > 0).isEqualTo(fallsBack);
    var first = store.contents();
    repair();
    deleteAndBackUp();

    assertThatThrownBy(() -> store.recover(List.of()))
        .hasMessageContainingAll("--restore-point " + lost.idOf(older), "an empty store");
    assertThat(problems(store.recover(List.of(lost.idOf(older)))))
        .hasSize(fallsBack ? 1 : 0)
        .allMatch(line -> line.contains(OLDER_DATA));
    assertThat(store.contents()).isEqualTo(first);
  }

  @Test
  void a_repetition_must_name_the_same_sources_until_the_store_is_resumed() throws Exception {
    var tier = writeNewerTier();
    List<Recovery> commands =
        List.of(
            store -> store.recover(List.of()),
            store -> store.recoverWithTier(tier),
            store -> store.recoverFromTiers(Map.of("COLD", tier)));
    for (var first : commands) {
      for (var second : commands) {
        var store = lost.successor();
        assertThat(problems(first.into(store))).isEmpty();
        if (!second.equals(first)) {
          var before = store.contents();
          assertThatThrownBy(() -> second.into(store)).hasMessageContaining("the same sources");
          assertThat(store.contents()).isEqualTo(before);
          new RestoreHold(store.index).release();
        }
        // A store that was resumed asks for a look at what a tier has added.
        var _ = second.into(store);
        assertThat(problems(second.into(store))).isEmpty();
      }
    }
  }

  @Test
  void a_restore_that_is_resumed_at_another_gateway_leaves_no_bucket_on_a_hidden_hold()
      throws Exception {
    int reportedCount = 0;
    for (int step = 0; ; step++) {
      var store = lost.successor();
      var hold = new RestoreHold(store.index);
      var readsLeft = new AtomicInteger(step);
      provider.observer =
          _ -> {
            if (hold.state().scope().isPresent() && readsLeft.getAndDecrement() == 0) {
              hold.release();
            }
          };

      var problems = problems(store.restore());

      if (readsLeft.get() >= 0) {
        break;
      }
      assertThat(hold.buckets())
          .as("held buckets after a release at read %d", step)
          .isEqualTo(AllBuckets.withDocument(store.index, DocumentName.HELD));
      if (hold.state().scope().isPresent()) {
        assertThat(problems).singleElement().asString().contains("resumed during this restore");
        reportedCount++;
      }
    }
    assertThat(reportedCount).isPositive();
  }

  private interface Recovery {
    Transcript.Page into(SmallStore store) throws Exception;
  }

  @Test
  void a_tier_is_not_taken_over_before_a_backup_that_may_exist() throws Exception {
    var tier = writeNewerTier();
    var store = lost.successor();
    assertThatThrownBy(() -> store.takeOver(tier)).hasMessageContaining("--no-backup");
    assertThat(new RestoreHold(store.index).state().scope()).isEmpty();
    assertThat(problems(store.recoverWithTier(tier))).isEmpty();

    lost.state.save(lost.plan);
    new RestoreHold(lost.index).place(RestoreHold.Scope.DISKS);
    assertThatThrownBy(() -> lost.takeOver(tier)).hasMessageContaining("--no-backup");
  }

  @Test
  void a_newer_tier_supplies_no_users_or_settings_beside_a_backup_and_says_so() throws Exception {
    var cors = DocumentName.of("cors");
    var _ = lost.identities.add(Map.of("user later", "secret"));
    changeIdentities(lost);
    lost.index.submit(new Command.PutDocument(lost.bucket(), cors, "later"));
    var tier = writeNewerTier();

    var store = lost.successor();
    var report = store.recoverWithTier(tier);
    assertThat(problems(report)).isEmpty();
    assertThat(report.lines().toString()).contains("has other users", "has other settings (cors)");
    assertThat(store.identities.export()).isEmpty();
    assertThat(store.index.query(new Query.ReadDocument(store.bucket(), cors))).isEmpty();
    assertThat(store.contents()).isEqualTo(lost.contents());
  }

  @ParameterizedTest
  @ValueSource(strings = {"ARCTIC", "FROZEN"})
  void without_a_backup_only_the_newest_tier_supplies_users(String olderName) throws Exception {
    var tiers = Map.of(olderName, new MemoryProvider(), "COLD", new MemoryProvider());
    var _ = lost.identities.add(Map.of("user revoked", "secret"));
    var _ = lost.writeTier(olderName, tiers.get(olderName));
    // A copy has the id and the index of the store, but none of its users.
    var later = lost.copy(provider);
    var _ = later.identities.add(Map.of("user current", "secret"));
    changeIdentities(later);
    var _ = later.writeTier(tiers.get("COLD"));

    var store = later.successor();
    assertThat(problems(store.recoverFromTiers(tiers))).isEmpty();
    assertThat(store.identities.export()).containsOnlyKeys("user current");
  }

  @Test
  void a_repetition_reports_that_an_older_run_has_replaced_a_damaged_one() throws Exception {
    var time = deleteAndBackUp();
    var manifest = new Archive(provider, lost.cipher).manifests().read(time, 0).manifest();
    damage(manifest.runs().getLast().table().getFirst());
    var store = lost.successor();
    assertThat(problems(store.restore())).isNotEmpty();
    assertThat(store.contents()).containsKey("deleted");
    repair();

    var bucket = new RestoreScope(Optional.empty(), Optional.of(SmallStore.BUCKET), "del");
    assertThat(problems(store.restore(bucket))).singleElement().asString().contains(OLDER_DATA);
    assertThat(problems(store.restore())).singleElement().asString().contains(OLDER_DATA);
  }

  @Test
  void a_repetition_reports_that_an_older_tier_has_added_to_a_damaged_backup() throws Exception {
    var tier = new MemoryProvider();
    lost.put("deleted", "old", "COLD");
    var _ = lost.writeTier(tier);
    deleteAndBackUp();
    lost.put("large", "damaged");
    var newest = new Archive(provider, lost.cipher).manifests().read(lost.backUp(), 0).manifest();
    var catalog = new Catalog(new Archive(provider, lost.cipher), newest.runs(), _ -> {});
    catalog.select(lost.bucket(), "large");
    damage(catalog.next().orElseThrow().item().blobs().getFirst().range());
    var store = lost.successor();
    assertThat(problems(store.recoverWithTier(tier))).isNotEmpty();
    assertThat(store.contents()).containsKey("deleted");
    repair();

    assertThat(problems(store.recoverWithTier(tier)))
        .singleElement()
        .asString()
        .contains(OLDER_DATA);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void an_older_tier_returns_no_revoked_user_or_setting_if_the_backup_has_a_problem(
      boolean losesSettings) throws Exception {
    var tier = new MemoryProvider();
    var policy = DocumentName.of("cors");
    var _ = lost.identities.add(Map.of("user revoked", "secret"));
    changeIdentities(lost);
    lost.index.submit(new Command.PutDocument(lost.bucket(), policy, "revoked"));
    var _ = lost.writeTier(tier);
    // A copy has the id and the index of the store, but none of its users.
    var later = lost.copy(provider);
    changeIdentities(later);
    later.index.submit(new Command.DeleteDocument(later.bucket(), policy));
    var time = later.backUp();
    if (losesSettings) {
      var manifest = new Archive(provider, lost.cipher).manifests().read(time, 0).manifest();
      damage(manifest.settings().getFirst());
    } else {
      later.put("added", "new");
      damage(ArchiveFormat.name(later.backUp()));
    }

    var store = later.successor();
    assertThat(problems(store.recoverWithTier(tier))).isNotEmpty();
    assertThat(store.identities.export()).isEmpty();
    assertThat(store.index.query(new Query.ReadDocument(store.bucket(), policy))).isEmpty();

    // A restore of the bucket supplies the settings, but replaces none.
    var _ = store.restoreBucketFromTier(tier);
    var wanted = store.index.query(new Query.ReadDocument(store.bucket(), policy));
    assertThat(wanted.isPresent()).isEqualTo(losesSettings);

    assertThat(store.identities.export()).isEmpty();
  }

  @Test
  void a_tier_supplies_the_settings_of_a_bucket_that_is_newer_than_the_backup() throws Exception {
    var tier = new MemoryProvider();
    var cors = DocumentName.of("cors");
    var _ = lost.backUp();
    lost.index.submit(new Command.CreateBucket(new BucketName("later"), SmallStore.OWNER, "here"));
    var created = lost.index.findBucket("later").orElseThrow();
    lost.index.submit(new Command.PutDocument(created.id(), cors, "current"));
    var _ = lost.writeTier(tier);

    var store = lost.successor();
    assertThat(problems(store.recoverWithTier(tier))).isEmpty();
    assertThat(store.index.findBucket("later").orElseThrow().documents()).contains(cors);
  }

  @Test
  void a_repetition_restores_a_setting_that_the_first_attempt_could_not_read() throws Exception {
    var policy = DocumentName.of("policy");
    lost.index.submit(new Command.PutDocument(lost.bucket(), policy, "deny"));
    lost.backUp();
    // The list of the buckets is written again, and so lies in another pack than the policy.
    lost.index.submit(new Command.CreateBucket(new BucketName("other"), SmallStore.OWNER, "here"));
    var archive = new Archive(provider, lost.cipher);
    var settings = archive.settings(archive.manifests().read(lost.backUp(), 0).manifest());
    damage(settings.buckets().getFirst().documents().get(policy).getFirst());
    var store = lost.successor();
    assertThat(problems(store.recover(List.of()))).singleElement().asString().contains("policy");
    repair();

    assertThat(problems(store.recover(List.of()))).isEmpty();
    assertThat(store.index.query(new Query.ReadDocument(store.bucket(), policy))).contains("deny");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_store_that_takes_over_its_own_tier_gets_nothing_back_that_it_has_deleted(
      boolean isRolledBack) throws Exception {
    var store = lost;
    var tier = new MemoryProvider();
    store.put("deleted", "old", "COLD");
    store.index.submit(new Command.CreateBucket(new BucketName("gone"), SmallStore.OWNER, "here"));
    var _ = store.identities.add(Map.of("user revoked", "secret"));
    var _ = store.writeTier(tier);
    var earlierNames = Set.copyOf(tier.objects.keySet());
    store.put("kept", "new", "COLD");
    var _ = store.writeTier(tier);
    if (isRolledBack) {
      tier.objects.keySet().retainAll(earlierNames);
    }
    // A copy has the id and the index of the store, but none of its users.
    var later = store.copy(provider);
    later.delete("deleted");
    later.index.submit(new Command.DeleteBucket(later.index.findBucket("gone").orElseThrow().id()));

    var report = later.recoverFromTiers(Map.of("COLD", tier));

    assertThat(report.problemCount() > 0).as("%s", report).isEqualTo(isRolledBack);
    assertThat(later.identities.export()).isEmpty();
    assertThat(later.contents()).containsOnlyKeys("kept");
    assertThat(later.index.findBucket("gone")).isEmpty();
  }

  @Test
  void nor_does_it_if_the_upload_of_the_newest_catalog_was_never_confirmed() throws Exception {
    var tier = new MemoryProvider();
    lost.put("deleted", "old", "COLD");
    var _ = lost.writeTier(tier);
    var confirmed = Set.copyOf(tier.objects.keySet());
    tier.observer =
        request -> {
          if (request.contains(ArchiveFormat.MANIFESTS)
              && !confirmed.contains(request.replace("read ", ""))) {
            throw new IOException("hidden");
          }
        };
    lost.put("kept", "new", "COLD");
    assertThatThrownBy(() -> lost.writeTier(tier)).hasMessageContaining("hidden");
    tier.observer = _ -> {};
    lost.delete("deleted");

    assertThat(problems(lost.recoverFromTiers(Map.of("COLD", tier)))).isEmpty();

    assertThat(lost.contents()).containsOnlyKeys("kept");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_resumed_store_takes_no_user_or_bucket_from_a_tier_to_which_it_has_not_written_yet(
      boolean losesIndex) throws Exception {
    var store = lost.successor();
    assertThat(problems(store.recover(List.of()))).isEmpty();
    new RestoreHold(store.index).release();
    if (losesIndex) {
      new RestoreHold(store.index).place(RestoreHold.Scope.DISKS);
    }
    var _ = lost.identities.add(Map.of("user intruder", "secret"));
    lost.index.submit(new Command.CreateBucket(new BucketName("drop"), SmallStore.OWNER, "here"));
    var tiers = Map.of("COLD", writeNewerTier());

    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(problems(store.recoverFromTiers(tiers)))
          .anyMatch(line -> line.contains("user intruder: is only in the tier"))
          .anyMatch(line -> line.contains("bucket drop: is only in the tier"));
    }
    assertThat(store.index.findBucket("drop")).isEmpty();
    assertThat(store.identities.export()).isEmpty();
  }

  /** The catalog may be newer than the index, or an old upload that an intruder has held back. */
  @Test
  void an_intact_index_takes_no_user_and_no_object_silently_from_a_catalog_that_it_does_not_know()
      throws Exception {
    var tier = new MemoryProvider();
    lost.put("deleted", "old", "COLD");
    var _ = lost.identities.add(Map.of("user revoked", "secret"));
    var _ = lost.writeTier(tier);
    var store = lost.copy(provider);
    lost.put("other", "new", "COLD");
    var _ = lost.writeTier(tier);
    store.delete("deleted");

    assertThat(String.join("\n", problems(store.recoverFromTiers(Map.of("COLD", tier)))))
        .contains("user revoked: is only in the tier", "the tier has added 2 versions");
    assertThat(store.identities.export()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_recovered_index_gets_nothing_from_an_older_backup_with_which_it_shares_no_bucket(
      boolean fallsBack) throws Exception {
    var _ = lost.identities.add(Map.of("user revoked", "secret"));
    changeIdentities(lost);
    lost.backUp();
    if (fallsBack) {
      damage(ArchiveFormat.name(deleteAndBackUp()));
    }
    var recovered = lost.copy(provider);
    changeIdentities(recovered);
    var bucket = recovered.bucket();
    recovered.delete("deleted");
    recovered.delete("kept");
    recovered.index.submit(new Command.DeleteBucket(bucket));
    var hold = new RestoreHold(recovered.index);
    hold.place(RestoreHold.Scope.DISKS);
    hold.setLastBucket(bucket.value());
    hold.setIdentityEpoch(
        recovered.index.query(new Query.ReadAccessState(Optional.empty())).identityEpoch());

    assertThat(recovered.recover(List.of()).problemCount() > 0).isEqualTo(fallsBack);

    assertThat(recovered.identities.export()).isEmpty();
    assertThat(recovered.index.findBucket(SmallStore.BUCKET)).isEmpty();
  }

  @Test
  void a_newer_tier_does_not_keep_a_repetition_from_adding_an_annotation() throws Exception {
    annotate();
    var archive = new Archive(provider, lost.cipher);
    var manifest = archive.manifests().read(lost.backUp(), 0).manifest();
    var catalog = new Catalog(archive, manifest.runs(), _ -> {});
    catalog.select(lost.bucket(), KEPT.value());
    var _ = catalog.next();
    damage(catalog.next().orElseThrow().item().blobs().getFirst().range());
    var tier = writeNewerTier();
    var store = lost.successor();
    assertThat(problems(store.recoverWithTier(tier))).isNotEmpty();
    repair();

    assertThat(problems(store.recoverWithTier(tier))).isEmpty();
    assertThat(annotationCount(store)).isOne();
  }

  private MemoryProvider writeNewerTier() throws IOException {
    var tier = new MemoryProvider();
    lost.put("only in the tier", "new", "COLD");
    var _ = lost.writeTier(tier);
    return tier;
  }

  private void annotate() throws IOException {
    lost.index.submit(
        new Command.PutAnnotation(
            lost.bucket(),
            KEPT,
            NULL_VERSION,
            "note",
            new ETag("0".repeat(32)),
            1,
            List.of(),
            new Content.Inline(lost.cipher.encrypt(new byte[1])),
            Precondition.NONE));
  }

  private static int annotationCount(SmallStore store) throws IOException {
    var object = store.index.query(new Query.HeadObject(store.bucket(), KEPT));
    return object.hit().orElseThrow().annotationCount();
  }

  private static void changeIdentities(SmallStore store) throws IOException {
    long epoch = store.index.query(new Query.ReadAccessState(Optional.empty())).identityEpoch();
    store.index.submit(
        new Command.ChangeIdentities(epoch, Map.of("user/other", Optional.of("" + epoch))));
  }

  @Test
  void a_store_that_has_received_a_chosen_restore_point_never_passes_for_another()
      throws Exception {
    // A forgery can have other bytes under the same metadata, which no comparison would find.
    lost.put("added", "new");
    lost.backUp();
    var store = lost.successor();
    assertThat(problems(store.restoreExactly(lost.idOf(older)))).isEmpty();
    assertThat(problems(store.restoreExactly(lost.idOf(older)))).isEmpty();

    assertThat(problems(store.restore())).singleElement().asString().contains("an empty store");
    assertThat(store.contents()).doesNotContainKey("added");
  }
}
