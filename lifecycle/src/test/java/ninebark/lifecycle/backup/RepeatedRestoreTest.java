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
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.ArchiveFormat;
import ninebark.lifecycle.archive.Catalog;
import ninebark.lifecycle.archive.PackRange;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ETag;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.Tag;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.fixture.MemoryProvider;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A restore removes nothing, so its repetition must name what an earlier attempt has left. */
class RepeatedRestoreTest {
  private static final String LEFTOVER = "payroll/deleted (version null): is here";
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
  void an_object_of_an_older_restore_point_is_named_until_it_is_deleted(boolean resumes)
      throws Exception {
    damage(ArchiveFormat.name(deleteAndBackUp()));
    var store = lost.successor();
    assertThat(problems(store.restore())).isNotEmpty();
    repair();
    if (resumes) {
      new RestoreHold(store.index).release();
    }
    store.now = store.now.plusSeconds(1);
    store.put("of a client", "new");

    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(problems(store.recover(List.of())))
          .anyMatch(line -> line.contains(LEFTOVER))
          .noneMatch(line -> line.contains("of a client"));
    }
    store.delete("deleted");
    store.delete("kept");
    assertThat(problems(store.restore())).isEmpty();
    assertThat(store.contents()).containsOnlyKeys("kept", "of a client");
  }

  @Test
  void an_object_of_an_older_run_of_a_damaged_catalog_is_named() throws Exception {
    var time = deleteAndBackUp();
    var manifest = new Archive(provider, lost.cipher).manifests().read(time, 0).manifest();
    damage(manifest.runs().getLast().table().getFirst());
    var store = lost.successor();
    assertThat(problems(store.restore())).isNotEmpty();
    assertThat(store.contents()).containsKey("deleted");
    repair();

    var bucket = new RestoreScope(Optional.empty(), Optional.of(SmallStore.BUCKET), "del");
    assertThat(problems(store.restore(bucket))).singleElement().asString().contains(LEFTOVER);
    assertThat(problems(store.restore())).singleElement().asString().contains(LEFTOVER);
  }

  @Test
  void objects_buckets_and_users_are_named_also_if_the_first_attempt_noticed_nothing()
      throws Exception {
    lost.index.submit(new Command.CreateBucket(new BucketName("gone"), SmallStore.OWNER, "here"));
    lost.backUp();
    var store = lost.successor();
    assertThat(problems(store.restore())).isEmpty();
    var _ = store.identities.add(Map.of("user/revoked", "secret"));
    lost.index.submit(new Command.DeleteBucket(lost.index.findBucket("gone").orElseThrow().id()));
    deleteAndBackUp();

    for (int attempt = 0; attempt < 2; attempt++) {
      assertThat(String.join("\n", problems(store.recover(List.of()))))
          .contains(LEFTOVER, "bucket gone: is here", "user/revoked: is here");
    }
  }

  @Test
  void a_repetition_succeeds_if_nothing_was_deleted_in_between() throws Exception {
    lost.put("kept", "new");
    damage(ArchiveFormat.name(lost.backUp()));
    var store = lost.successor();
    assertThat(problems(store.restore())).isNotEmpty();
    repair();

    assertThat(problems(store.restore())).isEmpty();
    assertThat(store.contents()).isEqualTo(lost.contents());
  }

  @Test
  void an_older_tier_does_not_excuse_an_object_but_a_newer_tier_does() throws Exception {
    var tier = new MemoryProvider();
    var _ = lost.writeTier(tier);
    damage(ArchiveFormat.name(deleteAndBackUp()));
    var store = lost.successor();
    assertThat(problems(store.recoverWithTier(tier))).isNotEmpty();
    repair();
    assertThat(problems(store.recoverWithTier(tier))).singleElement().asString().contains(LEFTOVER);

    store.delete("deleted");
    lost.put("only in the tier", "new", "COLD");
    var _ = lost.writeTier(tier);
    store.now = lost.now.plusSeconds(1);
    assertThat(problems(store.recoverWithTier(tier))).isEmpty();
    assertThat(store.contents()).containsOnlyKeys("kept", "only in the tier");
  }

  @Test
  void an_object_that_a_tier_has_added_to_a_damaged_backup_is_named() throws Exception {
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

    assertThat(problems(store.recoverWithTier(tier))).singleElement().asString().contains(LEFTOVER);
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

    var byTwoCommands = later.successor();
    assertThat(problems(byTwoCommands.recover(List.of()))).isNotEmpty();
    for (int attempt = 0; attempt < 2; attempt++) {
      var found = problems(byTwoCommands.recoverFromTiers(Map.of("COLD", tier)));
      assertThat(byTwoCommands.identities.export()).isEmpty();
      assertThat(byTwoCommands.index.query(new Query.ReadDocument(byTwoCommands.bucket(), policy)))
          .isEmpty();
      assertThat(found.toString().contains("the tier's settings")).isEqualTo(losesSettings);
    }

    // The command that the problem names supplies the settings, but replaces none.
    var _ = byTwoCommands.restoreBucketFromTier(tier);
    var wanted = byTwoCommands.index.query(new Query.ReadDocument(byTwoCommands.bucket(), policy));
    assertThat(wanted.isPresent()).isEqualTo(losesSettings);

    // The success of that command says nothing about the users that the backup has lost.
    var _ = byTwoCommands.takeOver(tier);
    assertThat(byTwoCommands.identities.export()).isEmpty();
  }

  @Test
  void a_second_command_takes_the_settings_of_a_bucket_that_only_the_tier_has() throws Exception {
    var tier = new MemoryProvider();
    var cors = DocumentName.of("cors");
    var _ = lost.backUp();
    lost.index.submit(new Command.CreateBucket(new BucketName("later"), SmallStore.OWNER, "here"));
    var created = lost.index.findBucket("later").orElseThrow();
    lost.index.submit(new Command.PutDocument(created.id(), cors, "current"));
    var _ = lost.writeTier(tier);

    var store = lost.successor();
    assertThat(problems(store.recover(List.of()))).isEmpty();
    assertThat(problems(store.recoverFromTiers(Map.of("COLD", tier)))).isEmpty();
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

  @Test
  void a_newer_tier_does_not_excuse_the_outdated_tags_of_an_earlier_attempt() throws Exception {
    lost.index.submit(
        new Command.SetTags(lost.bucket(), KEPT, NULL_VERSION, List.of(new Tag("access", "none"))));
    damage(newestRun());
    var tier = writeNewerTier();
    var store = lost.successor();
    assertThat(problems(store.recoverWithTier(tier))).isNotEmpty();
    repair();

    assertThat(problems(store.recoverWithTier(tier)))
        .singleElement()
        .asString()
        .contains("payroll/kept", "has other tags");
  }

  @Test
  void a_newer_tier_does_not_excuse_the_outdated_tags_from_another_tier() throws Exception {
    var arctic = new MemoryProvider();
    lost.put("kept", "new", "ARCTIC");
    var _ = lost.writeTier("ARCTIC", arctic);
    lost.index.submit(
        new Command.SetTags(lost.bucket(), KEPT, NULL_VERSION, List.of(new Tag("access", "none"))));
    var newest = ArchiveFormat.name(lost.writeTier("ARCTIC", arctic).time());
    var intact = Map.copyOf(arctic.objects);
    arctic.objects.subMap(newest, newest + "~").replaceAll((_, bytes) -> new byte[bytes.length]);
    var tiers = Map.of("ARCTIC", arctic, "COLD", writeNewerTier());
    var store = lost.successor();
    assertThat(problems(store.recoverFromTiers(tiers))).isNotEmpty();
    arctic.objects.putAll(intact);

    assertThat(problems(store.recoverFromTiers(tiers)))
        .singleElement()
        .asString()
        .contains("payroll/kept", "has other tags");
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

  @Test
  void a_deleted_annotation_of_an_older_run_of_a_damaged_catalog_is_named() throws Exception {
    annotate();
    lost.backUp();
    deleteAnnotation(lost);
    damage(newestRun());
    var store = lost.successor();
    assertThat(problems(store.recover(List.of()))).isNotEmpty();
    assertThat(annotationCount(store)).isOne();
    repair();

    assertThat(problems(store.recover(List.of())))
        .singleElement()
        .asString()
        .contains("payroll/kept", "annotation");
    deleteAnnotation(store);
    assertThat(problems(store.recover(List.of()))).isEmpty();
  }

  /** Backs up the changes, and returns the table of the run that has them. */
  private PackRange newestRun() throws IOException {
    var manifest = new Archive(provider, lost.cipher).manifests().read(lost.backUp(), 0).manifest();
    return manifest.runs().getLast().table().getFirst();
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

  private static void deleteAnnotation(SmallStore store) throws IOException {
    store.index.submit(
        new Command.DeleteAnnotation(
            store.bucket(), KEPT, NULL_VERSION, "note", false, Precondition.NONE));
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

    assertThat(problems(store.restore())).singleElement().asString().contains("a new store");
    assertThat(problems(store.restoreExactly(lost.idOf(older)))).isNotEmpty();
  }
}
