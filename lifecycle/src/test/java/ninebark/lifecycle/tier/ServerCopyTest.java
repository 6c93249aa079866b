package ninebark.lifecycle.tier;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import ninebark.erasure.Scheme;
import ninebark.lifecycle.archive.ArchiveFormat;
import ninebark.lifecycle.archive.ArchiveSource;
import ninebark.lifecycle.archive.MemoryIdentities;
import ninebark.lifecycle.backup.SecondWriterException;
import ninebark.lifecycle.backup.Transcript;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Reports;
import ninebark.metadata.RestoreHold;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.lifecycle.TierAdmin;
import ninebark.metadata.pack.TierRecall;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Packs;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.fixture.MemoryProvider;
import ninebark.storagenode.fixture.MemoryStripes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts a copy of a server with a route to its tier, while the real store writes nothing. */
@Tag("gate")
class ServerCopyTest {
  private static final String TIER = "COLD";
  private static final AccountId OWNER = new AccountId("a".repeat(64));
  private static final UUID STORE = new UUID(0, 1);
  private static final Duration KEEP = Duration.ofHours(4);

  /** The longest pause that counts in full towards a retention. */
  private static final Duration STEP = Duration.ofHours(2);

  private final MemoryProvider provider = new MemoryProvider();
  private Instant now = Instant.parse("2027-01-01T00:00:00Z");

  /** A store in memory, whose tier works only when a test calls it. */
  private final class Server {
    final MemoryStripes stripes = new MemoryStripes(1 << 20);
    final MemoryRows rows;
    final MemoryIndex index;
    final RootKeys keys;
    final DataCipher cipher;
    final Tiers tiers;
    final TierCommands commands;
    final TierWorker.Setup setup;
    boolean hasJustStarted;

    Server(MemoryRows rows, List<RootKeys.Version> versions) throws IOException {
      this.rows = rows;
      index = new MemoryIndex(() -> now, rows);
      keys = new RootKeys("test", versions, _ -> {});
      cipher = new DataCipher(keys);
      tiers = new Tiers(index, cipher, (_, _, _) -> provider, () -> now, new SimpleMeterRegistry());
      tiers.refresh();
      commands = new TierCommands(tiers, STORE, "local");
      setup =
          new TierWorker.Setup(
              new ArchiveSource(STORE, index, stripes, new MemoryIdentities(OWNER)),
              Duration.ofMinutes(1),
              KEEP,
              Packs.Throttle.NONE,
              new TierRecall(index, stripes, _ -> Optional.empty(), () -> 1),
              () -> true,
              () -> true);
    }

    Server startCopy() throws IOException {
      var copy = new Server(rows.copy(), keys.versions());
      copy.hasJustStarted = true;
      return copy;
    }

    TierFolder folder() throws IOException {
      return new TierFolder(tiers, tiers.require(TIER), setup, () -> hasJustStarted);
    }

    BucketId bucket() throws IOException {
      return index.findBucket("photos").orElseThrow().id();
    }

    void deleteObject() throws IOException {
      index.submit(new Command.DeleteObject(bucket(), new ObjectKey("key"), Precondition.NONE));
    }

    /** Uploads at each step of a period, and then checks the tier, which prunes it. */
    Transcript.Page run(Duration period) throws Exception {
      var folder = folder();
      for (var end = now.plus(period); now.isBefore(end); ) {
        now = now.plus(STEP);
        boolean _ = folder.upload(new Semaphore(1));
      }
      var transcript = new Transcript();
      folder().check(false, transcript);
      return transcript.page(0);
    }

    void beginRemoval() throws IOException {
      tiers.update(stored -> stored.save(stored.require(TIER).withStage(Tier.Stage.REMOVING, now)));
    }

    List<String> problems() throws IOException {
      return TierStatus.of(tiers, tiers.require(TIER), true).problems();
    }
  }

  /** Returns a store with one object in its tier. */
  private Server realStore() throws Exception {
    var real = new Server(new MemoryRows(), List.of(RootKeys.Version.random()));
    real.index.submit(new Command.CreateBucket(new BucketName("photos"), OWNER, "here"));
    var content = new Content.Inline(real.cipher.encrypt("text".getBytes(UTF_8)));
    var object =
        new NewObject(new ETag("0".repeat(32)), 4, TIER, OWNER, List.of(), List.of(), content);
    real.index.submit(
        new Command.PutObject(real.bucket(), new ObjectKey("key"), object, Precondition.NONE));
    real.commands.add(TierAdmin.Settings.of(TIER, "http://provider/cold", "id", "secret"), "local");
    assertThat(real.run(STEP).problemCount()).isZero();
    return real;
  }

  private Set<String> packs() {
    return Set.copyOf(provider.objects.tailMap(ArchiveFormat.PACKS).keySet());
  }

  @Test
  void a_copy_prunes_nothing_of_a_stopped_store_until_the_delay_is_over() throws Exception {
    var copy = realStore().startCopy();
    var needed = packs();

    copy.deleteObject();
    assertThat(copy.run(TierWorker.DELETION_DELAY.minus(STEP)).problemCount()).isZero();
    assertThat(packs()).containsAll(needed);

    // Otherwise a server that restarts often would never prune.
    assertThat(copy.run(KEEP.multipliedBy(2)).problemCount()).isZero();
    assertThat(packs()).doesNotContainAnyElementsOf(needed);
  }

  @Test
  void a_complete_check_reads_the_packs_of_a_manifest_that_the_provider_has_lost()
      throws Exception {
    var real = realStore();
    var earlier = Set.copyOf(provider.objects.keySet());
    // The sample of a check reads only the last of these two stripes.
    int length = 2 << 20;
    try (var out = real.stripes.write(new StripeOwner(1, "large", 1, 0), Scheme.rs(2, 1))) {
      out.write(ByteBuffer.allocate(length));
      var content = new Content.Striped(out.finish());
      var object =
          new NewObject(
              new ETag("0".repeat(32)), length, TIER, OWNER, List.of(), List.of(), content);
      real.index.submit(
          new Command.PutObject(real.bucket(), new ObjectKey("large"), object, Precondition.NONE));
    }
    var folder = real.folder();
    now = now.plusSeconds(60);
    boolean _ = folder.upload(new Semaphore(1));
    provider
        .objects
        .keySet()
        .removeIf(name -> name.startsWith(ArchiveFormat.MANIFESTS) && !earlier.contains(name));
    now = now.plusSeconds(60);
    boolean _ = folder.upload(new Semaphore(1));
    var large =
        packs().stream().filter(name -> provider.objects.get(name).length > length).toList();
    assertThat(large).hasSize(1);
    provider.objects.get(large.getFirst())[100] ^= 1;

    var transcript = new Transcript();
    folder.check(true, transcript);

    assertThat(transcript.page(0).lines())
        .anyMatch(line -> line.contains(large.getFirst() + ": was changed"));
  }

  @Test
  void the_delay_does_not_miss_the_manifests_that_were_pruned_before_the_start() throws Exception {
    var real = realStore();
    var needed = packs();
    real.deleteObject();
    assertThat(real.run(KEEP.multipliedBy(3)).problemCount()).isZero();
    assertThat(packs()).doesNotContainAnyElementsOf(needed);

    // A recovered index may not know the last check.
    Reports.save(real.index, "tier/COLD/backup/checked", "");
    assertThat(real.startCopy().run(STEP).problemCount()).isZero();
  }

  @Test
  void a_copy_empties_the_folder_of_a_removed_tier_only_after_the_delay() throws Exception {
    var copy = realStore().startCopy();
    var needed = packs();
    copy.deleteObject();
    copy.beginRemoval();

    now = now.plus(TierWorker.DELETION_DELAY).minus(STEP);
    assertThat(copy.folder().empty()).isFalse();
    assertThat(packs()).containsAll(needed);
    assertThat(copy.problems()).isEmpty();

    now = now.plus(STEP);
    assertThat(copy.folder().empty()).isTrue();
    assertThat(provider.objects).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_store_on_hold_reports_a_copy_and_ends_its_deletions_for_good(boolean removesTier)
      throws Exception {
    var real = realStore();
    var needed = packs();
    new RestoreHold(real.index).place(RestoreHold.Scope.STORE);
    var watch = real.folder();
    var names = Set.copyOf(provider.objects.keySet());
    watch.watchForCopy(true);
    watch.watchForCopy(true);
    assertThat(provider.objects.keySet()).isEqualTo(names);

    var copy = real.startCopy();
    copy.commands.releaseHold();
    copy.deleteObject();
    if (removesTier) {
      copy.beginRemoval();
      assertThat(copy.folder().empty()).isFalse();
    } else {
      copy.commands.resume(TIER);
      assertThat(copy.run(STEP).problemCount()).isZero();
    }
    watch.watchForCopy(true);
    assertThat(real.problems()).anyMatch(problem -> problem.contains("stop that copy"));

    copy.hasJustStarted = false;
    if (removesTier) {
      assertThat(copy.folder().empty()).isTrue();
    } else {
      assertThat(copy.run(KEEP.multipliedBy(3)).toString()).contains("Nothing is pruned");
    }
    assertThat(packs()).containsAll(needed);
  }

  @Test
  void a_copy_from_before_a_rotation_leaves_the_folder_that_it_cannot_read() throws Exception {
    var real = realStore();
    var copy = real.startCopy();
    real.keys.add(RootKeys.Version.random());
    assertThat(real.run(KEEP.multipliedBy(3)).problemCount()).isZero();
    var needed = packs();

    copy.hasJustStarted = false;
    copy.beginRemoval();

    assertThat(copy.folder().empty()).isTrue();
    assertThat(packs()).isEqualTo(needed);
  }

  @Test
  void a_store_that_a_copy_overtakes_between_two_uploads_pauses_its_tier() throws Exception {
    var real = realStore();
    var folder = real.folder();
    now = now.plus(STEP);
    boolean _ = folder.upload(new Semaphore(1));
    var copy = real.startCopy();
    copy.deleteObject();
    var _ = copy.run(STEP);

    now = now.plus(STEP);
    real.deleteObject();

    assertThatThrownBy(() -> folder.upload(new Semaphore(1)))
        .isInstanceOf(SecondWriterException.class);
    assertThat(real.tiers.require(TIER).isPaused()).isTrue();
  }
}
