package ninebark.lifecycle.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import ninebark.erasure.Scheme;
import ninebark.lifecycle.archive.AmbiguousRestorePointException;
import ninebark.lifecycle.archive.ArchiveSource;
import ninebark.lifecycle.archive.ForgedManifests;
import ninebark.lifecycle.archive.MemoryIdentities;
import ninebark.lifecycle.archive.RestorePointId;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.ImportedVersion;
import ninebark.metadata.Index;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.StoreTime;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Extent;
import ninebark.storagenode.RootKeys;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.StripeOwner;
import ninebark.storagenode.Stripes;
import ninebark.storagenode.fixture.MemoryProvider;
import ninebark.storagenode.fixture.MemoryStripes;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.provider.Provider;
import ninebark.storagenode.provider.ProviderAccess;

/** A store in memory with short objects, a clock of its own, and a backup at a provider. */
final class SmallStore {
  static final AccountId OWNER = new AccountId("a".repeat(64));
  static final String BUCKET = "payroll";
  static final Duration KEEP = Duration.ofHours(6);
  static final Instant START = Instant.parse("2027-01-01T00:00:00Z");
  private static final ProviderAccess ACCESS = new ProviderAccess("memory", "", "");
  private static final String TIER = "COLD";

  Instant now = START;
  BackupPlan plan = new BackupPlan(ACCESS, KEEP, false, START);
  final MemoryIndex index;
  final MemoryIdentities identities = new MemoryIdentities(OWNER);
  final RootKeys keys;
  final DataCipher cipher;
  final BackupState state;
  private final MemoryProvider provider;
  final MemoryStripes stripes = new MemoryStripes(1 << 20);
  private final MemoryRows rows;
  private final UUID id;
  private final Map<Instant, RestorePointId> written = new TreeMap<>();
  private BackupWriter writer;

  private SmallStore(
      MemoryProvider provider, UUID id, List<RootKeys.Version> versions, MemoryRows rows) {
    this.provider = provider;
    this.id = id;
    this.rows = rows;
    index = new MemoryIndex(() -> now, rows);
    keys = new RootKeys("test", versions, _ -> {});
    cipher = new DataCipher(keys);
    state = new BackupState(index, cipher);
    restart();
  }

  /** Returns a store without buckets. */
  static SmallStore empty(MemoryProvider provider, List<RootKeys.Version> key) {
    return new SmallStore(provider, UUID.randomUUID(), key, new MemoryRows());
  }

  SmallStore withBucket(Versioning versioning) throws IOException {
    index.submit(new Command.CreateBucket(new BucketName(BUCKET), OWNER, "here"));
    if (versioning != Versioning.OFF) {
      index.submit(new Command.SetVersioning(bucket(), versioning));
    }
    return this;
  }

  /** Returns a snapshot of this server, which backs up to a provider when it is started. */
  SmallStore copy(MemoryProvider to) {
    var copy = new SmallStore(to, id, keys.versions(), rows.copy());
    copy.now = now;
    copy.plan = plan;
    return copy;
  }

  /** Returns the new store that replaces this store, with its root key and its clock. */
  SmallStore successor() {
    var successor = empty(provider, keys.versions());
    successor.now = now.plusSeconds(1);
    return successor;
  }

  void restart() {
    restart(index);
  }

  /** Starts a new writer, which keeps its state through this connection to the index. */
  void restart(Index connection) {
    restart(connection, provider);
  }

  void restart(Index connection, Provider to) {
    writer =
        new BackupWriter(
            new ArchiveSource(id, index, stripes, identities),
            new BackupState(connection, cipher),
            to);
  }

  BucketId bucket() throws IOException {
    return index.findBucket(BUCKET).orElseThrow().id();
  }

  void put(String key, String text) throws IOException {
    put(key, text, "STANDARD");
  }

  void put(String key, String text, String storageClass) throws IOException {
    var content = new Content.Inline(cipher.encrypt(text.getBytes(UTF_8)));
    var etag = new ETag("%032x".formatted(text.hashCode()));
    index.submit(
        new Command.PutObject(
            bucket(),
            new ObjectKey(key),
            new NewObject(etag, text.length(), storageClass, OWNER, List.of(), List.of(), content),
            Precondition.NONE));
  }

  /** Stores an object of zeros in one stripe, and returns that stripe. */
  Extent putStriped(String key, int length) throws IOException {
    try (var out = stripes.write(new StripeOwner(1, key, 1, 0), Scheme.rs(2, 1))) {
      out.write(ByteBuffer.allocate(length));
      var content = new Content.Striped(out.finish());
      var object =
          new NewObject(
              new ETag("0".repeat(32)), length, "STANDARD", OWNER, List.of(), List.of(), content);
      index.submit(new Command.PutObject(bucket(), new ObjectKey(key), object, Precondition.NONE));
      return content.extents().getFirst();
    }
  }

  /** Replaces the bytes of a key's newest version, and keeps all its metadata. */
  void forge(String key, String text) throws IOException {
    var name = new ObjectKey(key);
    var info = index.query(new Query.HeadObject(bucket(), name)).hit().orElseThrow();
    delete(key, info.version());
    var object =
        new NewObject(
            info.etag(),
            info.length(),
            info.storageClass(),
            info.owner(),
            info.headers(),
            info.checksums(),
            info.tags(),
            info.grants(),
            info.lock(),
            new Content.Inline(cipher.encrypt(text.getBytes(UTF_8))),
            Optional.of(new ImportedVersion(info.version(), info.lastModified(), true)));
    index.submit(new Command.PutObject(bucket(), name, object, Precondition.NONE));
  }

  void delete(String key) throws IOException {
    index.submit(new Command.DeleteObject(bucket(), new ObjectKey(key), Precondition.NONE));
  }

  void delete(String key, VersionId version) throws IOException {
    var selector = new VersionSelector.Exactly(version);
    index.submit(
        new Command.DeleteObject(bucket(), new ObjectKey(key), selector, Precondition.NONE, false));
  }

  /** Returns the ids of the bucket's versions, by key and then newest first. */
  List<VersionId> versionIds() throws IOException {
    return index
        .query(new Query.ListVersionStates(bucket(), Optional.empty(), 1_000))
        .versions()
        .stream()
        .map(version -> version.id())
        .toList();
  }

  /** Returns the texts of each key's versions in a bucket, the newest first. */
  Map<String, List<String>> contents(String bucketName) throws IOException {
    var all = new TreeMap<String, List<String>>();
    var found = index.findBucket(bucketName);
    if (found.isEmpty()) {
      return all;
    }
    var bucket = found.get().id();
    for (var version :
        index.query(new Query.ListVersionStates(bucket, Optional.empty(), 1_000)).versions()) {
      var selector = new VersionSelector.Exactly(version.id());
      var object = index.query(new Query.ReadObject(bucket, version.key(), selector)).hit();
      all.computeIfAbsent(version.key().value(), _ -> new ArrayList<>())
          .add(
              object.isPresent() && object.get().content() instanceof Content.Inline(var bytes)
                  ? new String(cipher.decrypt(bytes), UTF_8)
                  : "deleted");
    }
    return all;
  }

  Map<String, List<String>> contents() throws IOException {
    return contents(BUCKET);
  }

  /** Lets a minute pass, backs up all changes, and returns the time of the newest manifest. */
  Instant backUp() throws IOException {
    do {
      now = now.plusSeconds(60);
    } while (writer.write(plan, now));
    var head = state.head(plan).orElseThrow();
    RestorePointId.of(head).ifPresent(point -> written.put(point.time(), point));
    return head.time();
  }

  /** Leaves the backup as release 0.1.0 did, which recorded no digests of its manifests. */
  void forgetDigests() throws IOException {
    ForgedManifests.removeLineages(provider, cipher);
    state.save(plan, BackupState.Sent.NOTHING);
    restart();
  }

  /** Returns the id of a restore point whose time {@link #backUp} has returned. */
  RestorePointId idOf(Instant time) {
    return Objects.requireNonNull(written.get(time));
  }

  /** Returns the operator's commands for this store's backup, without background work. */
  Backup commands() {
    return commands(() -> true);
  }

  Backup commands(BooleanSupplier isBackgroundLeader) {
    return new Backup(
        new ArchiveSource(id, index, stripes, identities),
        cipher,
        (_, _, _) -> provider,
        () -> true,
        isBackgroundLeader,
        () -> now,
        new SimpleMeterRegistry());
  }

  void takeOver() throws IOException {
    state.requestTakeOver(plan);
    var _ = backUp();
  }

  List<String> status() throws IOException {
    return BackupStatus.of(plan, state, true, now).problems().stream()
        .map(BackupStatus.Problem::what)
        .toList();
  }

  Transcript.Page check() throws IOException {
    var transcript = new Transcript();
    new BackupCheck(provider, state, plan, () -> true, transcript, StoreTime.at(now.toEpochMilli()))
        .run(true);
    return transcript.page(0);
  }

  /** Restores the newest restore point of the whole store into this store. */
  Transcript.Page restore() throws InterruptedException {
    return restore(new RestoreScope(Optional.empty(), Optional.empty(), ""));
  }

  Transcript.Page restoreAt(Instant moment) throws InterruptedException {
    return restore(new RestoreScope(Optional.of(moment), Optional.empty(), ""));
  }

  Transcript.Page restoreExactly(RestorePointId restorePoint) throws InterruptedException {
    return restore(
        new RestoreScope(Optional.empty(), Optional.empty(), "", Optional.of(restorePoint)));
  }

  /** Recovers the whole store from the backup, with the operator's choices of restore points. */
  Transcript.Page recover(List<RestorePointId> choices) throws IOException, InterruptedException {
    return recover(Optional.of(ACCESS), Map.of(), choices);
  }

  private Transcript.Page recover(
      Optional<ProviderAccess> backup,
      Map<String, MemoryProvider> tiers,
      List<RestorePointId> choices)
      throws IOException, InterruptedException {
    var transcript = new Transcript();
    var accesses = new TreeMap<String, ProviderAccess>();
    tiers.keySet().forEach(name -> accesses.put(name, accessOf(name)));
    var request =
        new RecoveryRequest(
            backup, accesses, Optional.empty(), List.of(), choices, false, backup.isEmpty());
    try (var recovery =
        new StoreRecovery(
            target(),
            (access, _, _) -> tiers.getOrDefault(access.url(), provider),
            request,
            transcript)) {
      recovery.run();
    }
    return transcript.page(0);
  }

  private static ProviderAccess accessOf(String tier) {
    return new ProviderAccess(tier, "", "");
  }

  /** Lets a minute pass, writes the catalog of a tier to its provider, and returns its id. */
  RestorePointId writeTier(MemoryProvider to) throws IOException {
    return writeTier(TIER, to);
  }

  RestorePointId writeTier(String name, MemoryProvider to) throws IOException {
    now = now.plusSeconds(60);
    var source = new ArchiveSource(id, index, stripes, identities).ofTier(name);
    var tier = new PartialBackup(source, cipher, accessOf(name), to, KEEP);
    boolean _ = tier.write(now);
    return RestorePointId.of(tier.head().link()).orElseThrow();
  }

  /** Recovers the whole store from the backup and a tier. */
  Transcript.Page recoverWithTier(MemoryProvider tier) throws IOException, InterruptedException {
    return recoverWithTier(tier, List.of());
  }

  Transcript.Page recoverWithTier(MemoryProvider tier, List<RestorePointId> choices)
      throws IOException, InterruptedException {
    return recover(Optional.of(ACCESS), Map.of(TIER, tier), choices);
  }

  /** Recovers a store that had no backup from its tiers, which are given by their names. */
  Transcript.Page recoverFromTiers(Map<String, MemoryProvider> tiers)
      throws IOException, InterruptedException {
    return recover(Optional.empty(), tiers, List.of());
  }

  /** Copies the bucket from a tier, without taking the tier over. */
  Transcript.Page restoreBucketFromTier(MemoryProvider tier)
      throws IOException, InterruptedException {
    return restoreFromTier(tier, Optional.of(BUCKET), false);
  }

  /** Does what {@code backup restore --tier COLD --take-over} does. */
  Transcript.Page takeOver(MemoryProvider tier) throws IOException, InterruptedException {
    return restoreFromTier(tier, Optional.empty(), true);
  }

  private Transcript.Page restoreFromTier(
      MemoryProvider tier, Optional<String> bucket, boolean takesOver)
      throws IOException, InterruptedException {
    var transcript = new Transcript();
    var scope = new RestoreScope(Optional.empty(), bucket, "");
    var request =
        new RestoreRequest(accessOf(TIER), scope, List.of(), false, Optional.of(TIER), takesOver);
    new StoreRestore(target(), request, tier, transcript).run();
    return transcript.page(0);
  }

  /** Restores the backup into a successor, and compares that with this store. */
  Transcript.Page rehearse() throws IOException {
    var successor = successor();
    var temporary =
        new Rehearsals.TemporaryStore() {
          @Override
          public Path folder() {
            return Path.of("memory");
          }

          @Override
          public Index index() {
            return successor.index;
          }

          @Override
          public Stripes stripes() {
            return successor.stripes;
          }

          @Override
          public StripeKind stripeKind() {
            return StripeKind.of(Scheme.rs(2, 1));
          }

          @Override
          public void close() {}
        };
    state.save(plan);
    try (var rehearsals =
        new Rehearsals(target(), (_, _, _) -> provider, (_, _) -> temporary, new Job())) {
      rehearsals.start(new Rehearsals.Request(Optional.empty(), Optional.empty(), List.of()));
      Waiting.await(() -> rehearsals.job().page(0).orElseThrow().isFinished());
      return rehearsals.job().page(0).orElseThrow();
    }
  }

  private RestoreTarget target() {
    return target(index);
  }

  RestoreTarget target(Index connection) {
    return new RestoreTarget(
        connection,
        stripes,
        cipher,
        _ -> Optional.of(StripeKind.of(Scheme.rs(2, 1))),
        identities,
        () -> 1,
        true,
        (_, _, _) -> {});
  }

  Transcript.Page restore(RestoreScope scope) throws InterruptedException {
    return restore(scope, List.of());
  }

  /**
   * @param keyFile as in {@link RestoreRequest}
   */
  Transcript.Page restore(RestoreScope scope, List<String> keyFile) throws InterruptedException {
    var transcript = new Transcript();
    try {
      var request = new RestoreRequest(ACCESS, scope, keyFile, false);
      new StoreRestore(target(), request, provider, transcript).run();
    } catch (IOException failure) {
      if (failure instanceof AmbiguousRestorePointException ambiguous) {
        transcript.offer(ambiguous.candidates());
      }
      transcript.problem(failure.toString());
    }
    return transcript.page(0);
  }
}
