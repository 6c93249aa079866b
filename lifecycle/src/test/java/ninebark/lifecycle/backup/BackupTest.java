package ninebark.lifecycle.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import ninebark.erasure.Scheme;
import ninebark.lifecycle.archive.Archive;
import ninebark.lifecycle.archive.ArchiveFormat;
import ninebark.lifecycle.archive.ArchiveSource;
import ninebark.lifecycle.archive.ManifestWriter;
import ninebark.lifecycle.archive.MemoryIdentities;
import ninebark.lifecycle.archive.RestorePointId;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.LockSettings;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.StoreTime;
import ninebark.metadata.VersionListing;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.fixture.MemoryProvider;
import ninebark.storagenode.fixture.MemoryStripes;
import ninebark.storagenode.provider.ProviderAccess;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes, checks and restores backups in memory, with crashes and a hostile provider. */
class BackupTest {
  private static final byte[] ROOT_KEY = new byte[RootKeys.KEY_BYTES];
  private static final AccountId OWNER = new AccountId("a".repeat(64));
  private static final String BUCKET = "payroll";
  private static final Duration KEEP = Duration.ofHours(20);
  private static final Path GOLDEN = Path.of("src/test/resources/golden/archive.txt");

  private Instant now = Instant.parse("2027-01-01T00:00:00Z");
  private boolean isKeySaved = true;
  private BackupPlan plan = new BackupPlan(new ProviderAccess("memory", "", ""), KEEP, false, now);
  private final DataCipher cipher = new DataCipher(ROOT_KEY);
  private final MemoryProvider provider = new MemoryProvider();
  private final MemoryStripes stripes = new MemoryStripes(1 << 20);
  private final Map<String, String> expected = new TreeMap<>();
  private RestoreTarget store;
  private BackupState state;
  private BucketId bucket;
  private BackupWriter writer;

  private record Restored(Map<String, String> objects, Transcript.Page report) {}

  @BeforeEach
  void createStore() throws IOException {
    store = newStore();
    state = new BackupState(store.index(), cipher);
    store.index().submit(new Command.CreateBucket(new BucketName(BUCKET), OWNER, "here"));
    bucket = store.index().findBucket(BUCKET).orElseThrow().id();
    restart();
  }

  private RestoreTarget newStore() {
    var index = new MemoryIndex(() -> now);
    return new RestoreTarget(
        index,
        stripes,
        cipher,
        name -> Optional.of(StripeKind.of(Scheme.rs(2, 1))).filter(_ -> name.equals("STANDARD")),
        new MemoryIdentities(OWNER),
        () -> 1,
        true,
        (_, _, _) -> {
          throw new IOException("this store has no tiers");
        });
  }

  private ArchiveSource source() {
    return new ArchiveSource(new UUID(0, 1), store.index(), stripes, store.identities());
  }

  private void restart() {
    writer = new BackupWriter(source(), state, provider);
  }

  private void put(String key, String text) throws IOException {
    put(key, text.length(), new Content.Inline(cipher.encrypt(text.getBytes(UTF_8))));
    expected.put(key, text);
  }

  private void put(String key, int length, Content content) throws IOException {
    store
        .index()
        .submit(
            new Command.PutObject(
                bucket,
                new ObjectKey(key),
                new NewObject(
                    new ETag("0".repeat(32)),
                    length,
                    "STANDARD",
                    OWNER,
                    List.of(),
                    List.of(),
                    content),
                Precondition.NONE));
  }

  private void putStriped(String key, int length) throws IOException {
    try (var out = stripes.write(new StripeOwner(1, key, 1, 0), Scheme.rs(2, 1))) {
      out.write(ByteBuffer.allocate(length));
      put(key, length, new Content.Striped(out.finish()));
    }
    expected.put(key, "striped");
  }

  private void delete(String key) throws IOException {
    store.index().submit(new Command.DeleteObject(bucket, new ObjectKey(key), Precondition.NONE));
    expected.remove(key);
  }

  /** Returns a moment at which the backup has everything. */
  private Instant backUp() throws IOException {
    do {
      now = now.plusSeconds(60);
    } while (writer.write(plan, now));
    return now.plusSeconds(59);
  }

  private void runFor(Duration time) throws IOException {
    for (long hour = 0; hour < time.toHours(); hour++) {
      now = now.plus(Duration.ofHours(1));
      backUp();
    }
  }

  private List<String> problems() throws IOException {
    return BackupStatus.of(plan, state, true, now).problems().stream()
        .map(BackupStatus.Problem::what)
        .toList();
  }

  private Transcript.Page check() throws IOException {
    var transcript = new Transcript();
    new BackupCheck(
            provider, state, plan, () -> isKeySaved, transcript, StoreTime.at(now.toEpochMilli()))
        .run(true);
    return transcript.page(0);
  }

  private Restored restore(Instant moment) throws Exception {
    return restore(newStore(), moment, false);
  }

  private Restored restore(RestoreTarget target, Instant moment, boolean overwrites)
      throws Exception {
    return restore(target, new RestoreScope(Optional.of(moment), Optional.empty(), ""), overwrites);
  }

  private Restored restore(RestoreTarget target, RestoreScope scope, boolean overwrites)
      throws Exception {
    var transcript = new Transcript();
    var request = new RestoreRequest(plan.access(), scope, List.of(), overwrites);
    try {
      new StoreRestore(target, request, provider, transcript).run();
    } catch (IOException failure) {
      transcript.problem(failure.toString());
      return new Restored(Map.of(), transcript.page(0));
    }
    var id = target.index().findBucket(BUCKET).orElseThrow().id();
    var objects = new TreeMap<String, String>();
    Optional<VersionListing.Position> after = Optional.empty();
    do {
      var page = target.index().query(new Query.ListVersionStates(id, after, 1_000));
      for (var each : page.versions()) {
        var content =
            target
                .index()
                .query(new Query.ReadObject(id, each.key()))
                .hit()
                .orElseThrow()
                .content();
        objects.put(
            each.key().value(),
            content instanceof Content.Inline(var bytes)
                ? new String(cipher.decrypt(bytes), UTF_8)
                : "striped");
      }
      after = page.resumeAfter();
    } while (after.isPresent());
    return new Restored(objects, transcript.page(0));
  }

  private void assertRestores(Instant moment, Map<String, String> objects) throws Exception {
    var restored = restore(moment);
    assertClean(restored.report);
    assertThat(restored.objects).isEqualTo(objects);
  }

  private static void assertClean(Transcript.Page report) {
    assertThat(report.problemCount()).as("%s", report).isZero();
  }

  private static Set<StripeId> packs(Archive archive) throws IOException {
    return archive.packLengths((_, _) -> {}).stream().collect(Collectors.toSet());
  }

  private long storedBytes() {
    return provider.objects.values().stream().mapToLong(bytes -> bytes.length).sum();
  }

  @Test
  @Tag("gate")
  void each_kept_moment_comes_back_despite_crashes_merges_and_pruning() throws Exception {
    var random = new Random(1);
    var moments = new TreeMap<Instant, Map<String, String>>();
    for (int round = 0; round < 90; round++) {
      now = now.plus(Duration.ofHours(round < 60 ? 1 : 0));
      put("k" + random.nextInt(40), "round " + round);
      delete("k" + random.nextInt(40));
      provider.changesLeft.set(random.nextInt(8));
      try {
        backUp();
        assertClean(check());
      } catch (IOException killed) {
        assertThat(killed).hasMessage("killed");
        if (random.nextBoolean()) {
          restart();
        }
      }
      provider.changesLeft.set(Integer.MAX_VALUE);
      moments.put(backUp(), Map.copyOf(expected));
    }
    assertClean(check());
    for (var moment : moments.tailMap(now.minus(KEEP)).entrySet()) {
      assertRestores(moment.getKey(), moment.getValue());
    }
    assertThat(restore(moments.firstKey()).report.lines())
        .singleElement()
        .asString()
        .contains("the backup begins at");

    var archive = new Archive(provider, cipher);
    var referenced = new HashSet<StripeId>();
    for (var time : archive.manifests().list().moments()) {
      var manifest = archive.manifests().read(time, 0).manifest();
      archive.packsOf(manifest).forEach(referenced::add);
      referenced.addAll(manifest.newPacks().keySet());
    }
    assertThat(packs(archive)).isEqualTo(referenced);
  }

  @Test
  void each_swapped_truncated_changed_or_withheld_object_is_noticed() throws Exception {
    put("salaries", "old");
    backUp();
    put("salaries", "new");
    put("bonus", "none");
    var moment = backUp();
    var original = Map.copyOf(expected);
    put("later", "text");
    backUp();
    var sound = new TreeMap<>(provider.objects);
    for (var name : sound.keySet()) {
      var bytes = sound.get(name);
      assertThat(name + new String(bytes, UTF_8)).doesNotContain(BUCKET, "salaries");
      var flipped = bytes.clone();
      flipped[10] ^= 1;
      var swapped =
          sound.values().stream()
              .filter(other -> !Arrays.equals(other, bytes))
              .findFirst()
              .orElseThrow();
      for (var forged :
          Arrays.asList(flipped, swapped, Arrays.copyOf(bytes, bytes.length / 4), null)) {
        provider.objects.compute(name, (_, _) -> forged);
        assertThat(check().problemCount()).as(name).isPositive();
        var restored = restore(moment);
        assertThat(restored.objects.equals(original) || restored.report.problemCount() > 0)
            .as("%s: %s", name, restored)
            .isTrue();
        provider.objects.put(name, bytes);
        assertThat(provider.objects.keySet()).isEqualTo(sound.keySet());
      }
    }
    assertClean(check());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4})
  void a_lost_pack_or_manifest_is_written_again_after_a_check(int lost) throws Exception {
    put("salaries", "text");
    backUp();
    provider.objects.remove(List.copyOf(provider.objects.keySet()).get(lost));
    assertThat(check().problemCount()).isPositive();
    assertRestores(backUp(), expected);
  }

  @Test
  void a_provider_that_goes_back_in_time_is_noticed_also_after_a_restart() throws Exception {
    backUp();
    var old = Set.copyOf(provider.objects.keySet());
    put("salaries", "text");
    backUp();
    provider.objects.keySet().retainAll(old);
    restart();
    assertRestores(backUp(), expected);
    assertThat(check().lines()).anyMatch(line -> line.contains("does not return it"));
  }

  @Test
  void an_unreadable_object_is_named_and_retried_and_delays_no_other() throws Exception {
    putStriped("broken", 100);
    put("sound", "text");
    stripes.readFailure = Optional.of(new IOException("offline"));
    var restored = restore(backUp());
    assertThat(restored.objects).containsOnlyKeys("sound");
    assertThat(restored.report.toString()).contains("problem: payroll/broken", "1 of 2 versions");
    assertThat(state.written(plan).unreadableCount()).isOne();
    stripes.readFailure = Optional.empty();
    assertRestores(backUp(), expected);
  }

  @Test
  void a_change_of_metadata_uploads_no_bytes_and_an_idle_round_only_probes() throws Exception {
    putStriped("large", 100_000);
    backUp();
    long before = storedBytes();
    store
        .index()
        .submit(
            new Command.SetTags(
                bucket, new ObjectKey("large"), VersionSelector.CURRENT, List.of()));
    backUp();
    assertThat(storedBytes() - before).isBetween(1L, 5_000L);
    var names = Set.copyOf(provider.objects.keySet());
    provider.requestCount.set(0);
    backUp();
    assertThat(provider.objects.keySet()).isEqualTo(names);
    assertThat(provider.requestCount).hasValue(3);
  }

  @Test
  void the_space_of_deleted_objects_comes_back() throws Exception {
    put("kept", "text");
    put("deleted", "x".repeat(16_000));
    put("also deleted", "x".repeat(16_000));
    backUp();
    delete("deleted");
    delete("also deleted");
    for (int i = 0; i < 4; i++) {
      runFor(KEEP);
      assertClean(check());
    }
    assertThat(storedBytes()).isLessThan(2 * 16_000);
    assertRestores(backUp(), expected);
  }

  @Test
  void compaction_keeps_the_last_copy_of_an_object_that_the_store_has_lost() throws Exception {
    putStriped("lost", 100);
    backUp();
    stripes.readFailure = Optional.of(new IOException("lost"));
    var archive = new Archive(provider, cipher);
    var old = packs(archive);
    var head = archive.manifests().read(archive.manifests().list().moments().getLast(), 0);
    var manifests = new ManifestWriter(source(), provider, cipher, Optional.of(head.manifest()));
    manifests.requested().retire(old);
    // The second full run no longer references the retired packs.
    for (int i = 0; i < 2; i++) {
      var _ = manifests.write(now, Duration.ZERO, Optional.empty());
    }
    old.forEach(pack -> provider.objects.remove(ArchiveFormat.name(pack)));
    assertRestores(Instant.MAX, expected);
  }

  @Test
  void planted_names_cost_no_requests_and_occupy_no_future_name() throws Exception {
    backUp();
    var mac = provider.objects.firstKey().substring(ArchiveFormat.name(now).length());
    for (int i = 1; i <= 20_000; i++) {
      provider.objects.put(ArchiveFormat.name(now.plusSeconds(i)) + mac, new byte[1]);
      provider.objects.put(ArchiveFormat.name(new StripeId(1, i)), new byte[1]);
    }
    put("salaries", "text");
    restart();
    provider.requestCount.set(0);
    backUp();
    var newest = state.head(plan).flatMap(RestorePointId::of);
    var chosen = new RestoreScope(Optional.empty(), Optional.empty(), "", newest);
    var restored = restore(newStore(), chosen, false);
    assertThat(restored.objects).isEqualTo(expected);
    assertThat(provider.requestCount).hasValueLessThan(30);
    // A listing of so many pages could have skipped a manifest, so the operator has to choose.
    assertThat(restore(Instant.MAX).report.toString())
        .contains("planted objects may hide a newer restore point");
    assertThat(check().toString())
        .contains("was planted", "Checked 2 manifests", "Pruned 10000 of");
  }

  @Test
  void nothing_is_pruned_until_the_root_key_is_saved_at_any_gateway() throws Exception {
    isKeySaved = false;
    put("salaries", "text");
    var first = backUp();
    runFor(KEEP.multipliedBy(2));
    assertThat(check().toString()).contains("Nothing is pruned");
    assertRestores(first, expected);
    assertThat(state.isRootKeySaved(() -> true)).isTrue();
    assertThat(check().toString()).contains("Pruned");
  }

  @Test
  void a_clock_that_jumps_ahead_prunes_nothing_and_is_reported() throws Exception {
    put("salaries", "old");
    var first = backUp();
    put("salaries", "new");
    var rightTime = backUp();
    now = now.plus(Duration.ofDays(400));
    backUp();
    assertClean(check());
    assertRestores(first, Map.of("salaries", "old"));

    now = rightTime;
    put("bonus", "none");
    backUp();
    assertThat(problems()).singleElement().asString().contains("a clock was ahead");
    assertThat(BackupCheck.isDue(plan, state, now)).isTrue();
    assertClean(check());
    assertRestores(Instant.MAX, expected);
  }

  @Test
  void a_clock_that_runs_fast_prunes_nothing_before_the_time_of_the_store() throws Exception {
    put("salaries", "old");
    var first = backUp();
    var time = StoreTime.at(now.toEpochMilli());
    put("salaries", "new");
    while (now.isBefore(first.plus(plan.keep()).plus(Duration.ofHours(6)))) {
      now = now.plus(Duration.ofMinutes(110));
      backUp();
    }
    var transcript = new Transcript();
    new BackupCheck(
            provider, state, plan, () -> true, transcript, time.advancedTo(0, now.toEpochMilli()))
        .run(true);
    assertRestores(first, Map.of("salaries", "old"));
    assertClean(check());
    assertThat(state.checked(plan).orElseThrow().oldest()).isAfter(first);
  }

  @Test
  void a_tier_is_due_for_a_check_after_the_clock_is_set_back() throws Exception {
    var tier = new PartialBackup(source().ofTier("COLD"), cipher, plan.access(), provider, KEEP);
    var _ = tier.write(now);
    var ahead = now.plus(Duration.ofDays(400));
    tier.check(
        false,
        Duration.ZERO,
        Duration.ZERO,
        true,
        () -> true,
        new Transcript(),
        StoreTime.at(ahead.toEpochMilli()));
    assertThat(PartialBackup.isCheckDue(store.index(), cipher, "COLD", plan.access(), ahead))
        .isFalse();
    assertThat(PartialBackup.isCheckDue(store.index(), cipher, "COLD", plan.access(), now))
        .isTrue();
  }

  @Test
  void each_moment_is_locked_for_the_retention_after_that_is_lowered_or_raised() throws Exception {
    for (int days : List.of(100, 3, 40)) {
      var keep = Duration.ofDays(days);
      plan = new BackupPlan(plan.access(), keep, true, now.plusSeconds(1));
      put("kept " + days, "text");
      for (int day = 0; day < 14; day++) {
        now = now.plus(Duration.ofDays(Math.min(day, 1)));
        put("changed", "day " + day);
        backUp();
        assertThat(BackupCheck.isDue(plan, state, now)).isTrue();
        assertClean(check());
        assertThat(BackupCheck.isDue(plan, state, now)).isFalse();
        assertLocked(keep);
      }
    }
  }

  @Test
  void a_repeated_and_reversed_listing_prunes_each_unneeded_pack_once() throws Exception {
    provider.streamed = all -> Stream.concat(all.reversed().stream(), all.stream()).toList();
    put("salaries", "text");
    backUp();
    var needed = Set.copyOf(provider.objects.keySet());
    provider.objects.put(ArchiveFormat.name(new StripeId(1, 1)), new byte[1]);
    assertThat(check().toString()).contains("Pruned 1 of 1 ");
    assertThat(provider.objects.keySet()).isEqualTo(needed);
  }

  @Test
  void a_pack_that_leaves_the_listing_before_it_is_locked_is_reported() throws Exception {
    plan = new BackupPlan(plan.access(), KEEP, true, now);
    backUp();
    provider.streamed =
        all -> {
          if (all.stream().anyMatch(object -> object.name().startsWith(ArchiveFormat.PACKS))) {
            provider.streamed = _ -> List.of();
          }
          return all;
        };
    assertThat(check().toString()).contains("locks were not extended");
  }

  private void assertLocked(Duration keep) throws IOException {
    var archive = new Archive(provider, cipher);
    for (var time : archive.manifests().list().moments().tailSet(now.minus(keep))) {
      var end = time.plus(keep);
      var name = ArchiveFormat.name(time);
      assertThat(provider.objects.subMap(name, name + "~").keySet())
          .hasSize(2)
          .allSatisfy(copy -> assertThat(provider.locks.get(copy)).isAfter(end));
      for (var pack : archive.packsOf(archive.manifests().read(time, 0).manifest())) {
        assertThat(provider.locks.get(ArchiveFormat.name(pack))).isAfter(end);
      }
    }
  }

  @Test
  void the_status_warns_after_a_minute_of_delay_and_after_two_days_without_a_check()
      throws Exception {
    backUp();
    assertThat(problems()).isEmpty();
    now = now.plusSeconds(61);
    assertThat(problems()).singleElement().asString().endsWith("behind");
    now = now.plus(Duration.ofDays(2));
    backUp();
    assertThat(problems()).containsExactly("has no recent check");
  }

  @Test
  void a_bucket_without_object_lock_gets_it_with_overwrite_and_is_refused_otherwise()
      throws Exception {
    put("salaries", "text");
    store.index().submit(new Command.SetVersioning(bucket, Versioning.ENABLED));
    store.index().submit(new Command.SetLockSettings(bucket, new LockSettings(Optional.empty())));
    store
        .index()
        .submit(
            new Command.SetLegalHold(
                bucket, new ObjectKey("salaries"), VersionSelector.CURRENT, true));
    var moment = backUp();
    createStore();
    put("salaries", "ransom");
    store.index().submit(new Command.SetVersioning(bucket, Versioning.SUSPENDED));

    var refused = restore(store, moment, false);
    assertThat(refused.report.toString()).contains("has no Object Lock here");
    assertThat(refused.objects).isEqualTo(expected);
    var restored = restore(store, moment, true);
    assertClean(restored.report);
    assertThat(restored.objects).isEqualTo(Map.of("salaries", "text"));
    assertThat(
            store
                .index()
                .query(new Query.ReadObject(bucket, new ObjectKey("salaries")))
                .hit()
                .orElseThrow()
                .info()
                .lock()
                .legalHold())
        .isTrue();
  }

  /** Release 0.1.0 wrote the archive, so the file never changes. */
  @Test
  void the_golden_archive_is_restored() throws Exception {
    Files.readAllLines(GOLDEN).stream()
        .map(line -> line.split(" ", 2))
        .forEach(fields -> provider.objects.put(fields[0], HexFormat.of().parseHex(fields[1])));
    assertRestores(Instant.MAX, Map.of("large", "striped", "salaries", "text"));
    var archive = new Archive(provider, cipher);
    assertThat(archive.packLengths((pack, object) -> archive.verify(pack, object.length())))
        .isNotEmpty();
  }

  @Tag("gate")
  @Test
  void a_hundred_thousand_objects_leave_and_return_in_few_requests() throws Exception {
    for (int i = 0; i < 100_000; i++) {
      put("key " + i, "text " + i);
      if (i == 70_000) {
        // The first scan is interrupted, and the feed has the rest.
        assertThat(writer.write(plan, now)).isTrue();
        restart();
      }
    }
    assertThat(restore(Instant.MAX).report.toString()).contains("still catching up");
    assertRestores(backUp(), expected);
    assertThat(provider.requestCount).hasValueLessThan(500);
  }
}
