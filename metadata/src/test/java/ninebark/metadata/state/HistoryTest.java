package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import ninebark.metadata.AccountId;
import ninebark.metadata.AccountUse;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Checksum;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ETag;
import ninebark.metadata.ExtentReference;
import ninebark.metadata.Garbage;
import ninebark.metadata.Grant;
import ninebark.metadata.Header;
import ninebark.metadata.Ledger;
import ninebark.metadata.Listing;
import ninebark.metadata.LockSettings;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.PartInfo;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Query.Lookup;
import ninebark.metadata.Quota;
import ninebark.metadata.ReferencePosition;
import ninebark.metadata.Reply;
import ninebark.metadata.Retention;
import ninebark.metadata.StoredPart;
import ninebark.metadata.Tag;
import ninebark.metadata.Upgrade;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionListing;
import ninebark.metadata.VersionListing.Position;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.ExpectedLedger;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.metadata.rows.CommandFormat;
import ninebark.metadata.rows.EntryFormat;
import ninebark.metadata.rows.EntryFormat.Entry;
import ninebark.metadata.rows.EntryFormat.Envelope;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.LedgerRows;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.state.IndexModel.ModelBucket;
import ninebark.metadata.state.IndexModel.Settings;
import ninebark.metadata.state.IndexModel.Version;
import ninebark.metadata.state.IndexStateMachine.Outcome;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.record.Since;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Random histories of versions, locks, tags, copies, renames, annotations and uploads. They are
 * checked against {@link IndexModel}: every reply, every listing page, every version, the counters
 * and the referenced stripes.
 */
class HistoryTest {
  private static final UUID SUBMITTER = new UUID(7, 7);
  private static final List<String> KEYS =
      List.of("a", "a\0", "a/", "a/b", "a/b/c", "b", "\u00e9/x", "\uffee", "\ud83d\ude00/y");

  @TempDir Path folder;

  /** Generates commands over few names, so that they affect each other. */
  private static final class CommandGenerator {
    final Random random;
    final IndexModel model;
    long serial;
    long now = 1_000_000;

    CommandGenerator(long seed, IndexModel model) {
      random = new Random(seed);
      this.model = model;
    }

    <T> T oneOf(List<T> values) {
      return values.get(random.nextInt(values.size()));
    }

    boolean rarely() {
      return random.nextInt(10) == 0;
    }

    BucketId bucket() {
      if (random.nextInt(50) == 0) {
        return new BucketId(model.lastBucket + 1);
      }
      return new BucketId(oneOf(List.copyOf(model.buckets.keySet())));
    }

    ObjectKey key() {
      return new ObjectKey(oneOf(KEYS));
    }

    /** Returns a key, usually one that has versions. */
    ObjectKey key(BucketId bucket) {
      var existing =
          Optional.ofNullable(model.buckets.get(bucket.value()))
              .map(found -> List.copyOf(found.keys.keySet()))
              .orElseGet(List::of);
      return existing.isEmpty() || rarely() ? key() : new ObjectKey(oneOf(existing));
    }

    VersionSelector version(BucketId bucket, ObjectKey key) {
      return random.nextInt(3) == 0 ? VersionSelector.CURRENT : exactly(bucket, key);
    }

    VersionSelector exactly(BucketId bucket, ObjectKey key) {
      var existing =
          Optional.ofNullable(model.buckets.get(bucket.value()))
              .map(found -> List.copyOf(found.versions(key.value())))
              .orElseGet(List::of);
      if (existing.isEmpty() || rarely()) {
        return new VersionSelector.Exactly(
            random.nextBoolean()
                ? VersionId.NULL
                : new VersionId.Numbered(now, 1 + random.nextInt(1000)));
      }
      return new VersionSelector.Exactly(oneOf(existing).id.orElseThrow());
    }

    ETag etag() {
      return new ETag("e" + random.nextInt(3));
    }

    Precondition precondition(BucketId bucket, ObjectKey key) {
      var current =
          Optional.ofNullable(model.buckets.get(bucket.value()))
              .flatMap(found -> found.current(key.value()));
      var etag = rarely() ? etag() : current.map(version -> version.etag).orElseGet(this::etag);
      var moment =
          current
              .map(version -> version.modified)
              .orElse(Instant.ofEpochMilli(now))
              .plusSeconds(random.nextInt(3) - 1);
      return switch (random.nextInt(24)) {
        case 0 -> new Precondition.Absent();
        case 1 -> new Precondition.Present();
        case 2 -> new Precondition.Matches(etag);
        case 3 -> new Precondition.Differs(etag);
        case 4 -> new Precondition.ModifiedSince(moment);
        case 5 -> new Precondition.UnmodifiedSince(moment);
        case 6 -> new Precondition.ModifiedAt(moment);
        case 7 -> new Precondition.HasLength(current.map(version -> version.length).orElse(7L));
        case 8 ->
            new Precondition.AllOf(
                List.of(new Precondition.Matches(etag), new Precondition.UnmodifiedSince(moment)));
        default -> Precondition.NONE;
      };
    }

    /** The cluster clock does not go back, unlike the submitter's clock. */
    long clusterMillis() {
      return Math.max(now, model.now().toEpochMilli());
    }

    Content content() {
      if (random.nextInt(3) == 0) {
        return new Content.Inline(new byte[random.nextInt(2000)]);
      }
      return new Content.Striped(
          IntStream.range(0, random.nextInt(3))
              .mapToObj(i ->
                  new Extent(
                      new StripeId(clusterMillis() - random.nextInt(50), ++serial),
                      new GroupId(random.nextInt(5)),
                      1 + random.nextInt(100),
                      64))
              .toList());
    }

    List<Checksum> checksums() {
      return random.nextBoolean()
          ? List.of()
          : List.of(
              new Checksum(Checksum.Algorithm.CRC64NVME, Checksum.Kind.FULL_OBJECT, "c" + serial));
    }

    List<Tag> tags() {
      return IntStream.range(0, random.nextInt(3))
          .mapToObj(i -> new Tag("t" + i, "v" + random.nextInt(9)))
          .toList();
    }

    List<Grant> grants() {
      return random.nextBoolean()
          ? List.of()
          : List.of(new Grant("g" + random.nextInt(9), oneOf(List.of(Grant.Permission.values()))));
    }

    List<Header> headers() {
      return rarely() ? List.of() : List.of(new Header("x-amz-meta-a", "\u00e9" + serial));
    }

    Retention retention() {
      return new Retention(
          random.nextBoolean() ? Retention.Mode.COMPLIANCE : Retention.Mode.GOVERNANCE,
          Instant.ofEpochMilli(now + random.nextInt(400) - 20));
    }

    ObjectLock lock(BucketId bucket) {
      boolean possible =
          Optional.ofNullable(model.buckets.get(bucket.value()))
              .flatMap(found -> found.lock)
              .isPresent();
      if (!possible && !rarely()) {
        return ObjectLock.NONE;
      }
      return switch (random.nextInt(4)) {
        case 0 -> new ObjectLock(Optional.of(retention()), random.nextInt(6) == 0);
        case 1 -> new ObjectLock(Optional.empty(), random.nextInt(6) == 0);
        default -> ObjectLock.NONE;
      };
    }

    AccountId owner() {
      return new AccountId("owner-" + random.nextInt(2));
    }

    /** Some parts are large enough to complete an upload; their extents need not match. */
    long partLength() {
      return random.nextInt(3) == 0 ? random.nextInt(1000) : (5 << 20) + random.nextInt(10);
    }

    UploadId upload() {
      return new UploadId(String.format("%032x", random.nextInt(4)));
    }

    String annotation() {
      return oneOf(List.of("x", "y", "y/z", "\u00e9"));
    }

    Command<?> command() {
      var bucket = bucket();
      var key = key(bucket);
      return switch (random.nextInt(64)) {
        case 0 -> createBucket();
        case 1 -> new Command.DeleteBucket(bucket);
        case 2, 3 ->
            new Command.SetVersioning(
                bucket,
                oneOf(
                    List.of(
                        Versioning.ENABLED,
                        Versioning.ENABLED,
                        Versioning.SUSPENDED,
                        Versioning.OFF)));
        case 4 ->
            switch (random.nextInt(8)) {
              case 0, 1 -> new Command.SetLockSettings(bucket, lockSettings());
              case 2 -> new Command.ForgetCompletedUploads(Long.MAX_VALUE, 1000);
              default -> new Command.RaiseGcWatermark(clusterMillis() - 20 - random.nextInt(100));
            };
        case 5 -> new Command.PutDocument(bucket, document(), "text " + random.nextInt(1000));
        case 6 ->
            random.nextBoolean()
                ? new Command.DeleteDocument(bucket, document())
                : new Command.BuildLedger(1 + random.nextInt(6));
        case 7, 8, 9, 10 ->
            new Command.DeleteObject(
                bucket, key, VersionSelector.CURRENT, precondition(bucket, key), rarely());
        case 11, 12, 13, 14, 15, 16, 17, 18 ->
            new Command.DeleteObject(
                bucket,
                key,
                exactly(bucket, key),
                rarely() ? precondition(bucket, key) : Precondition.NONE,
                random.nextBoolean());
        case 19, 20, 21, 22, 23 -> copy(bucket);
        case 24, 25, 26 -> {
          var target = rarely() ? key : key();
          yield new Command.RenameObject(
              bucket, target, key, precondition(bucket, target), precondition(bucket, key));
        }
        case 27 -> new Command.SetTags(bucket, key, version(bucket, key), tags());
        case 28 ->
            new Command.SetGrants(
                bucket, key, version(bucket, key), grants(), precondition(bucket, key));
        case 29, 30, 31 ->
            new Command.SetRetention(
                bucket,
                key,
                version(bucket, key),
                random.nextInt(4) == 0 ? Optional.empty() : Optional.of(retention()),
                random.nextBoolean());
        case 32, 33 ->
            new Command.SetLegalHold(bucket, key, version(bucket, key), random.nextInt(3) == 0);
        case 34, 35, 36, 37 -> {
          var content = content();
          yield new Command.PutAnnotation(
              bucket,
              key,
              version(bucket, key),
              annotation(),
              etag(),
              random.nextInt(500),
              checksums(),
              content,
              rarely() ? precondition(bucket, key) : Precondition.NONE);
        }
        case 38, 39 -> {
          var name = annotation();
          yield new Command.DeleteAnnotation(
              bucket,
              key,
              version(bucket, key),
              name,
              random.nextBoolean(),
              rarely() ? precondition(bucket, key) : Precondition.NONE);
        }
        case 40, 41 ->
            new Command.CreateUpload(
                bucket,
                key(),
                upload(),
                random.nextInt(4),
                "STANDARD_IA",
                owner(),
                headers(),
                Optional.empty(),
                tags(),
                grants(),
                lock(bucket));
        case 42, 43, 44, 45 -> {
          var open = openUpload(bucket);
          yield new Command.PutPart(
              bucket,
              new ObjectKey(open.key()),
              open.id(),
              1 + random.nextInt(4),
              etag(),
              partLength(),
              checksums(),
              content());
        }
        case 46, 47, 48 -> complete(bucket);
        case 49 -> {
          var open = openUpload(bucket);
          yield new Command.AbortUpload(bucket, new ObjectKey(open.key()), open.id());
        }
        default -> {
          var anyKey = key();
          yield new Command.PutObject(
              bucket,
              anyKey,
              new NewObject(
                  etag(),
                  random.nextInt(5000),
                  "STANDARD",
                  owner(),
                  headers(),
                  checksums(),
                  tags(),
                  grants(),
                  lock(bucket),
                  content()),
              precondition(bucket, anyKey));
        }
      };
    }

    Command.CreateBucket createBucket() {
      return new Command.CreateBucket(
          new BucketName("bucket-" + random.nextInt(4)),
          owner(),
          "us-east-1",
          rarely(),
          random.nextBoolean() ? Map.of() : Map.of(document(), "initial text"));
    }

    private DocumentName document() {
      return random.nextBoolean()
          ? DocumentName.of("cors")
          : new DocumentName("inventory", "id-" + random.nextInt(3));
    }

    private LockSettings lockSettings() {
      return new LockSettings(
          random.nextBoolean()
              ? Optional.empty()
              : Optional.of(
                  new LockSettings.DefaultRetention(
                      oneOf(List.of(Retention.Mode.values())),
                      random.nextInt(5) == 0
                          ? new LockSettings.Period.Years(1)
                          : new LockSettings.Period.Days(1))));
    }

    private Command<?> copy(BucketId target) {
      var from = bucket();
      var source = key(from);
      var found =
          Optional.ofNullable(model.buckets.get(from.value()))
              .map(each -> List.copyOf(each.versions(source.value())))
              .orElseGet(List::of);
      boolean isRandom = found.isEmpty() || rarely();
      var id =
          isRandom || oneOf(List.of(true, true, true, false)).equals(false)
              ? ((VersionSelector.Exactly) exactly(from, source)).id()
              : found.getFirst().id.orElseThrow();
      var expected =
          found.stream()
              .filter(version -> version.id.equals(Optional.of(id)))
              .map(version -> version.etag)
              .findFirst()
              .orElseGet(this::etag);
      var key = random.nextInt(3) == 0 ? source : key();
      return new Command.CopyObject(
          target,
          key,
          new Command.CopySource(from, source, id, rarely() ? etag() : expected),
          new Command.CopyAttributes(
              "GLACIER_IR", owner(), headers(), checksums(), tags(), grants(), lock(target)),
          random.nextBoolean(),
          precondition(target, key));
    }

    private IndexModel.UploadName openUpload(BucketId bucket) {
      var open =
          Optional.ofNullable(model.buckets.get(bucket.value()))
              .map(found ->
                  found.uploads.keySet().stream()
                      .sorted(
                          java.util.Comparator.comparing(IndexModel.UploadName::key)
                              .thenComparing(IndexModel.UploadName::id))
                      .toList())
              .orElseGet(List::of);
      return open.isEmpty() || rarely()
          ? new IndexModel.UploadName(key().value(), upload())
          : oneOf(open);
    }

    /** Completes an upload, usually with the right parts. */
    private Command<?> complete(BucketId bucket) {
      var name = openUpload(bucket);
      var parts = new ArrayList<Command.CompletedPart>();
      Optional.ofNullable(model.buckets.get(bucket.value()))
          .flatMap(found -> Optional.ofNullable(found.uploads.get(name)))
          .ifPresent(upload ->
              upload.parts.forEach((number, part) -> {
                boolean last = number.equals(upload.parts.lastKey());
                if (last || part.length() >= 5 << 20 || rarely()) {
                  parts.add(new Command.CompletedPart(number, rarely() ? etag() : part.etag()));
                }
              }));
      var key = new ObjectKey(name.key());
      var precondition =
          random.nextBoolean()
              ? precondition(bucket, key)
              : oneOf(List.of(Precondition.NONE, new Precondition.Absent()));
      return new Command.CompleteUpload(
          bucket, key, name.id(), parts, etag(), checksums(), precondition);
    }
  }

  private record LockedVersion(BucketId bucket, ObjectKey key, VersionId version) {}

  private static Outcome.Evaluated evaluated(Entry entry, Rows rows) {
    return (Outcome.Evaluated) MemoryIndex.evaluateStrictly(entry, rows);
  }

  /** Rows on a disk, with the log that restores them after a crash. */
  private static final class DiskReplica implements AutoCloseable {
    final Path folder;
    final RocksMemory memory;
    final List<Entry> log = new ArrayList<>();
    RocksRowStore rows;

    DiskReplica(Path folder, RocksMemory memory) throws Exception {
      this.folder = folder;
      this.memory = memory;
      rows = RocksRowStore.open(folder, memory, 1 << 20);
    }

    List<Reply> apply(Entry entry) throws Exception {
      log.add(entry);
      return apply(entry, log.size());
    }

    private List<Reply> apply(Entry entry, long index) throws Exception {
      var evaluated = evaluated(entry, rows.live());
      rows.write(evaluated.changes(), new AppliedPosition(1, index));
      return evaluated.replies();
    }

    /** Loses the rows that were not flushed, and replays the log. */
    void restart(boolean flush) throws Exception {
      if (flush) {
        rows.flush();
      }
      rows.close();
      rows = RocksRowStore.open(folder, memory, 1 << 20);
      for (long index = Math.max(rows.applied().index(), 0) + 1; index <= log.size(); index++) {
        apply(log.get((int) index - 1), index);
      }
    }

    @Override
    public void close() {
      rows.close();
    }
  }

  /** One history, on rows in memory and sometimes also on a disk. */
  private static final class History {
    final String name;
    final IndexModel model = new IndexModel();
    final CommandGenerator generator;
    final MemoryRows memory = new MemoryRows(Since.FIRST);
    final Optional<DiskReplica> disk;
    final Set<StripeId> erased = new HashSet<>();

    /** End of each compliance retention that clients have read; independent of the model. */
    final Map<LockedVersion, Instant> complianceLocks = new HashMap<>();

    long sequence;

    History(long seed, Optional<DiskReplica> disk) throws Exception {
      name = "seed " + seed;
      generator = new CommandGenerator(seed, model);
      this.disk = disk;
      // Half of the histories are logs of release 0.3.0, which builds the ledger in later entries.
      int level = seed % 2 == 0 ? MemoryRows.NEWEST_LEVEL : Upgrade.OLDEST_LEVEL;
      var raise = entry(List.of(new Command.RaiseFeatureLevel(level)));
      memory.write(evaluated(raise, memory).changes());
      model.tick(generator.now);
      if (disk.isPresent()) {
        var _ = disk.get().apply(raise);
      }
    }

    <R> R query(Query<R> query) {
      return new QueryEvaluator(memory).evaluate(query);
    }

    private List<Reply> evaluate(List<Command<?>> commands) throws Exception {
      var entry = entry(commands);
      var evaluated = evaluated(entry, memory);
      memory.write(evaluated.changes());
      if (disk.isPresent()) {
        assertThat(disk.get().apply(entry)).as(name).isEqualTo(evaluated.replies());
        if (generator.random.nextInt(40) == 0) {
          disk.get().restart(generator.random.nextBoolean());
        }
      }
      if (generator.rarely()) {
        submitAgain(entry, evaluated.replies());
      }
      return evaluated.replies();
    }

    private Entry entry(List<Command<?>> commands) {
      var encoded = new ArrayList<byte[]>();
      commands.forEach(command -> encoded.add(CommandFormat.encode(command)));
      return EntryFormat.decode(
          EntryFormat.encode(
              new Envelope(SUBMITTER, ++sequence, sequence - 1, generator.now), encoded));
    }

    /** A submitter that did not receive the replies sends the same entry again. */
    private void submitAgain(Entry entry, List<Reply> replies) {
      var again = evaluated(entry, memory);
      assertThat(again.replies()).as(name).isEqualTo(replies);
      again
          .changes()
          .forEach((family, key, value) -> {
            throw new AssertionError(name + ": a retried entry changes " + family);
          });
    }

    void step() throws Exception {
      var commands = new ArrayList<Command<?>>();
      if (model.buckets.isEmpty()) {
        commands.add(generator.createBucket());
      } else {
        for (int i = 1 + generator.random.nextInt(4); i > 0; i--) {
          var command = generator.command();
          commands.add(command);
          // The reply does not contain the new version ids, which later commands of the entry could
          // need.
          if (command instanceof Command.RenameObject) {
            break;
          }
        }
      }
      generator.now +=
          switch (generator.random.nextInt(120)) {
            case 0 -> 86_400_000;
            case 1 -> -40_000;
            case 2 -> 1_000;
            default -> generator.random.nextInt(30) - 10;
          };
      var replies = evaluate(commands);
      model.tick(generator.now);
      for (int i = 0; i < commands.size(); i++) {
        var reply = replies.get(i);
        var expected = model.apply(commands.get(i), reply);
        assertThat(comparable(reply))
            .as("%s, entry %d, command %d of %s", name, sequence, i, commands)
            .isEqualTo(expected);
        if (commands.get(i) instanceof Command.RenameObject rename) {
          readRenamedVersions(rename);
        }
      }
      for (var command : commands) {
        if (command instanceof Command.Keyspace<?> keyspace
            && model.buckets.containsKey(keyspace.bucket().value())) {
          recordComplianceLocks(keyspace.bucket(), keyspace.key());
        }
      }
      checkComplianceLocks();
    }

    /** Converts a reply to the value that the model returns. */
    private static Object comparable(Object reply) {
      return switch (reply) {
        case Reply.CreateBucket.Created(Bucket bucket) -> Settings.of(bucket);
        case Reply.CreateBucket.AlreadyExists(Bucket bucket) -> Settings.of(bucket);
        case Reply.ChangeBucket.Changed(Bucket bucket) -> Settings.of(bucket);
        case Reply.CreateUpload.Created(var upload) -> upload.initiated();
        default -> reply;
      };
    }

    private void readRenamedVersions(Command.RenameObject rename) {
      var bucket = Optional.ofNullable(model.buckets.get(rename.bucket().value()));
      if (bucket.isEmpty()) {
        return;
      }
      long highest = 0;
      for (var key : List.of(rename.key(), rename.source())) {
        var newest = bucket.get().newest(key.value());
        if (newest.isPresent() && newest.get().id.isEmpty()) {
          var id =
              switch (query(new Query.HeadObject(rename.bucket(), key, VersionSelector.CURRENT))) {
                case Lookup.Hit<ninebark.metadata.ObjectInfo>(var info) -> info.version();
                case Lookup.DeleteMarker<ninebark.metadata.ObjectInfo>(var version, var modified) ->
                    version;
                case Lookup.NoSuchKey<ninebark.metadata.ObjectInfo> none ->
                    throw new AssertionError(name + ": " + key + " has a version");
                case Lookup.NoSuchVersion<ninebark.metadata.ObjectInfo> none ->
                    throw new AssertionError(name + ": " + key + " has a version");
              };
          model.setVersionId(newest.get(), id);
          highest = Math.max(highest, ((VersionId.Numbered) id).number());
        }
      }
      model.setLastNumber(highest);
    }

    /** Records the compliance retentions that a client can read. */
    private void recordComplianceLocks(BucketId bucket, ObjectKey key) {
      var listing = query(new Query.ListVersions(bucket, key.value(), "", Optional.empty(), 1000));
      for (var entry : listing.entries()) {
        if (entry instanceof VersionListing.Entry.Version version
            && version.key().equals(key.value())) {
          retention(bucket, key, version.id())
              .filter(retention -> retention.mode() == Retention.Mode.COMPLIANCE)
              .ifPresent(retention ->
                  complianceLocks.merge(
                      new LockedVersion(bucket, key, version.id()),
                      retention.until(),
                      (a, b) -> a.isAfter(b) ? a : b));
        }
      }
    }

    private Optional<Retention> retention(BucketId bucket, ObjectKey key, VersionId version) {
      return query(new Query.HeadObject(bucket, key, new VersionSelector.Exactly(version)))
          .hit()
          .flatMap(info -> info.lock().retention());
    }

    /** No version under compliance retention is deleted or released before its end. */
    private void checkComplianceLocks() {
      complianceLocks.values().removeIf(until -> !until.isAfter(model.now()));
      complianceLocks.forEach((locked, until) ->
          assertThat(retention(locked.bucket(), locked.key(), locked.version()))
              .as("%s, entry %d: %s until %s", name, sequence, locked, until)
              .hasValueSatisfying(retention -> {
                assertThat(retention.mode()).isEqualTo(Retention.Mode.COMPLIANCE);
                assertThat(retention.until()).isAfterOrEqualTo(until);
              }));
    }

    void compare() throws Exception {
      var accounts = new HashMap<AccountId, AccountUse>();
      for (var each : model.buckets.entrySet()) {
        var id = new BucketId(each.getKey());
        var bucket = each.getValue();
        compareSettings(id, bucket);
        long objects = 0;
        long bytes = 0;
        long versionCount = 0;
        for (var versions : bucket.keys.entrySet()) {
          var key = new ObjectKey(versions.getKey());
          objects += bucket.current(versions.getKey()).isPresent() ? 1 : 0;
          for (var version : versions.getValue()) {
            bytes += version.totalBytes();
            versionCount++;
            compareVersion(id, key, new VersionSelector.Exactly(version.id.orElseThrow()), version);
          }
          compareVersion(id, key, VersionSelector.CURRENT, versions.getValue().getFirst());
        }
        assertThat(query(new Query.CountObjects(id)))
            .as(name)
            .isEqualTo(new Query.Count(objects, bytes));
        long partBytes =
            bucket.uploads.values().stream()
                .flatMap(upload -> upload.parts.values().stream())
                .mapToLong(part -> part.length())
                .sum();
        var use = new Query.Count(versionCount + bucket.uploads.size(), bytes + partBytes);
        assertThat(query(new Query.MeasureUse(id))).as(name).isEqualTo(use);
        accounts.merge(
            bucket.owner,
            new AccountUse(Quota.NONE, use),
            (sum, _) -> sum.plus(use.objects(), use.bytes()));
        for (int i = 0; i < 6; i++) {
          compareListings(id, bucket);
        }
        compareUploads(id, bucket);
      }
      accounts.forEach((account, use) ->
          assertThat(query(new Query.MeasureAccount(account))).as(name).isEqualTo(use));
      compareReferences();
      query(new Query.ReadLeftovers()).ifPresent(this::compareLeftovers);
      if (query(new Query.ReadLedgerStatus()).isComplete()) {
        ExpectedLedger.check(new MemoryIndex(InstantSource.system(), memory));
      }
      if (disk.isPresent()) {
        try (var view = disk.get().rows.view()) {
          assertThat(StateHash.of(view)).as(name).isEqualTo(StateHash.of(memory));
        }
      }
    }

    /** The running sums equal a new count, and fit the garbage queue's own counter. */
    private void compareLeftovers(Ledger.Leftovers sums) {

      var draft = new Draft(memory);
      draft.delete(Family.SYSTEM, LedgerRows.LEFTOVERS_KEY);
      LeftoverTotals.update(draft, 0, LedgerUpdate.MAX_STEP);
      assertThat(sums)
          .as(name)
          .usingRecursiveComparison()
          .ignoringFields("lastDeletionMillis")
          .isEqualTo(LeftoverTotals.read(draft).orElseThrow());
      assertThat(sums.unlistedGarbageBytes())
          .as(name)
          .isBetween(0L, query(new Query.CountGarbage()).bytes());
    }

    private void compareUploads(BucketId id, ModelBucket bucket) {
      assertThat(
              query(new Query.ListUploads(id, "", "", "", Optional.empty(), 100)).uploads().stream()
                  .map(upload -> new IndexModel.UploadName(upload.key().value(), upload.id())))
          .as(name)
          .containsExactlyInAnyOrderElementsOf(bucket.uploads.keySet());
      bucket.uploads.forEach((upload, open) ->
          assertThat(
                  query(new Query.ListParts(id, new ObjectKey(upload.key()), upload.id(), 0, 100))
                      .stream()
                      .map(part -> Map.entry(part.number(), part.etag())))
              .as(name)
              .containsExactlyElementsOf(
                  open.parts.entrySet().stream()
                      .map(part -> Map.entry(part.getKey(), part.getValue().etag()))
                      .toList()));
    }

    /** Pages of any size return each reference once. */
    private void compareReferences() {
      var all = query(new Query.ListReferences(ReferencePosition.START, 100_000));
      assertThat(all.resumeFrom()).isEmpty();
      assertThat(all.references().stream().map(ExtentReference.ReferencedExtents::reference))
          .as(name)
          .doesNotHaveDuplicates();
      var stripes = new HashSet<StripeId>();
      all.references()
          .forEach(each -> each.extents().forEach(extent -> stripes.add(extent.stripe())));
      assertThat(stripes).as(name).containsAll(model.live());
      assertThat(query(new Query.FindKnownStripes(List.copyOf(stripes))))
          .containsExactlyInAnyOrderElementsOf(stripes);

      var paged = new ArrayList<ExtentReference.ReferencedExtents>();
      var from = Optional.of(ReferencePosition.START);
      do {
        var page = query(new Query.ListReferences(from.get(), 3));
        paged.addAll(page.references());
        from = page.resumeFrom();
      } while (from.isPresent());
      assertThat(paged).as(name).isEqualTo(all.references());
    }

    private void compareSettings(BucketId id, ModelBucket bucket) {
      var found = query(new Query.FindBucket(bucket.name)).orElseThrow();
      assertThat(found.id()).isEqualTo(id);
      assertThat(Settings.of(found)).as(name).isEqualTo(Settings.of(bucket));
      bucket.documents.forEach((document, text) ->
          assertThat(query(new Query.ReadDocument(id, document))).as(name).contains(text));
      assertThat(query(new Query.ReadDocument(id, DocumentName.of("does not exist")))).isEmpty();
    }

    private void compareVersion(
        BucketId bucket, ObjectKey key, VersionSelector selector, Version version) {
      var head = query(new Query.HeadObject(bucket, key, selector));
      var body = query(new Query.ReadObject(bucket, key, selector));
      if (version.isMarker) {
        assertThat(head)
            .as(name)
            .isEqualTo(new Lookup.DeleteMarker<>(version.id.orElseThrow(), version.modified));
        assertThat(body).as(name).isEqualTo(head);
        return;
      }
      var info = head.hit().orElseThrow(() -> new AssertionError(name + ": " + key + selector));
      assertThat(info)
          .as("%s: %s %s", name, key, selector)
          .isEqualTo(
              new ninebark.metadata.ObjectInfo(
                  key,
                  version.id.orElseThrow(),
                  version.etag,
                  version.length,
                  version.modified,
                  version.storageClass,
                  version.owner,
                  version.bytes.partCount(),
                  version.headers,
                  version.checksums,
                  version.tags,
                  version.grants,
                  version.lock,
                  version.annotations.size(),
                  Optional.empty(),
                  Optional.empty()));
      var found = body.hit().orElseThrow();
      assertThat(found.info()).isEqualTo(info);
      compareContent(version.bytes, found.content());
      var page =
          query(new Query.ListAnnotations(bucket, key, selector, "", "", 100)).hit().orElseThrow();
      assertThat(page.annotations())
          .as(name)
          .containsExactlyElementsOf(
              version.annotations.values().stream().map(payload -> payload.info()).toList());
      version.annotations.forEach((label, payload) -> {
        var annotation =
            query(new Query.ReadAnnotation(bucket, key, selector, label))
                .hit()
                .orElseThrow()
                .orElseThrow();
        assertThat(annotation.version()).isEqualTo(version.id.orElseThrow());
        assertThat(annotation.info()).isEqualTo(payload.info());
        assertThat(IndexModel.extents(annotation.content())).isEqualTo(payload.extents());
      });
    }

    private void compareContent(IndexModel.Bytes expected, Content content) {
      switch (content) {
        case Content.Inline(var inline) ->
            assertThat(inline).as(name).hasSize(expected.inlineBytes());
        case Content.Striped(var extents) ->
            assertThat(extents).as(name).isEqualTo(expected.extents());
        case Content.Parts stored -> {
          var parts = query(new Query.ReadParts(stored, 0, PartInfo.MAX_NUMBER));
          assertThat(parts).as(name).hasSize(stored.count());
          parts.forEach(part -> comparePart(stored, part));
          assertThat(
                  parts.stream()
                      .flatMap(part -> IndexModel.extents(part.content()).stream())
                      .toList())
              .as(name)
              .isEqualTo(expected.extents());
        }
      }
    }

    /** A part is found by its number, and by the offset of its last byte. */
    private void comparePart(Content.Parts content, StoredPart part) {
      int number = part.info().number();
      assertThat(query(new Query.ReadPart(content, number)).map(StoredPart::offset))
          .as(name)
          .contains(part.offset());
      if (part.info().length() > 0) {
        long last = part.offset() + part.info().length() - 1;
        assertThat(query(new Query.ReadParts(content, last, 1)).getFirst().info().number())
            .as(name)
            .isEqualTo(number);
      }
    }

    private void compareListings(BucketId id, ModelBucket bucket) {
      var prefix = generator.oneOf(List.of("", "", "a", "a/", "b", "\u00e9/", "none"));
      var delimiter = generator.oneOf(List.of("", "/", "/", "\0", "b/"));
      var start =
          generator.random.nextInt(3) == 0
              ? Optional.<Position>empty()
              : Optional.of(
                  new Position(
                      generator.oneOf(List.of("a", "a/", "a/b", "a0", "b", "\ud83d\ude00/", "zz")),
                      Optional.empty()));
      var expected = expectedVersions(bucket, prefix, delimiter);
      expected.removeIf(entry -> start.isPresent() && isUpTo(nameOf(entry), start.get().key()));
      assertThat(versionPages(id, prefix, delimiter, start))
          .as("%s: prefix '%s' delimiter '%s' from %s", name, prefix, delimiter, start)
          .isEqualTo(expected);

      // A listing that resumes after any entry returns the remaining ones.
      var all = expectedVersions(bucket, prefix, delimiter);
      for (int i = 0; i < all.size(); i++) {
        var rest =
            query(
                new Query.ListVersions(
                    id, prefix, delimiter, Optional.of(positionOf(all.get(i))), 1000));
        assertThat(rest.entries())
            .as("%s: prefix '%s' delimiter '%s' after %s", name, prefix, delimiter, all.get(i))
            .isEqualTo(all.subList(i + 1, all.size()));
      }

      var after = start.map(Position::key).orElse("");
      var objects = expectedObjects(bucket, prefix, delimiter);
      objects.removeIf(entry -> !after.isEmpty() && isUpTo(nameOf(entry), after));
      assertThat(objectPages(id, prefix, delimiter, after))
          .as("%s: prefix '%s' delimiter '%s' after '%s'", name, prefix, delimiter, after)
          .isEqualTo(objects);
    }

    private static boolean isUpTo(String name, String after) {
      return IndexModel.BY_UTF8.compare(name, after) <= 0;
    }

    private static Position positionOf(VersionListing.Entry entry) {
      return switch (entry) {
        case VersionListing.Entry.Version version ->
            new Position(version.key(), Optional.of(version.id()));
        case VersionListing.Entry.DeleteMarker marker ->
            new Position(marker.key(), Optional.of(marker.id()));
        case VersionListing.Entry.CommonPrefix(var commonPrefix) ->
            new Position(commonPrefix, Optional.empty());
      };
    }

    private static String nameOf(VersionListing.Entry entry) {
      return positionOf(entry).key();
    }

    private static String nameOf(Listing.Entry entry) {
      return switch (entry) {
        case Listing.Entry.Key key -> key.key();
        case Listing.Entry.CommonPrefix(var commonPrefix) -> commonPrefix;
      };
    }

    private static Optional<String> commonPrefix(String key, String prefix, String delimiter) {
      int at = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
      return at < 0 ? Optional.empty() : Optional.of(key.substring(0, at + delimiter.length()));
    }

    private static List<VersionListing.Entry> expectedVersions(
        ModelBucket bucket, String prefix, String delimiter) {
      var entries = new ArrayList<VersionListing.Entry>();
      bucket.keys.forEach((key, versions) -> {
        if (!key.startsWith(prefix)) {
          return;
        }
        var commonPrefix = commonPrefix(key, prefix, delimiter);
        if (commonPrefix.isPresent()) {
          var entry = new VersionListing.Entry.CommonPrefix(commonPrefix.get());
          if (!entries.contains(entry)) {
            entries.add(entry);
          }
          return;
        }
        for (var version : versions) {
          boolean latest = version == versions.getFirst();
          entries.add(
              version.isMarker
                  ? new VersionListing.Entry.DeleteMarker(
                      key, version.id.orElseThrow(), latest, version.modified, version.owner)
                  : new VersionListing.Entry.Version(
                      key,
                      version.id.orElseThrow(),
                      latest,
                      version.etag,
                      version.length,
                      version.modified,
                      version.storageClass,
                      version.owner,
                      version.checksums));
        }
      });
      return entries;
    }

    private static List<Listing.Entry> expectedObjects(
        ModelBucket bucket, String prefix, String delimiter) {
      var entries = new ArrayList<Listing.Entry>();
      bucket.keys.forEach((key, versions) -> {
        var version = versions.getFirst();
        if (version.isMarker || !key.startsWith(prefix)) {
          return;
        }
        var commonPrefix = commonPrefix(key, prefix, delimiter);
        if (commonPrefix.isPresent()) {
          var entry = new Listing.Entry.CommonPrefix(commonPrefix.get());
          if (!entries.contains(entry)) {
            entries.add(entry);
          }
          return;
        }
        entries.add(
            new Listing.Entry.Key(
                key,
                version.etag,
                version.length,
                version.modified,
                version.storageClass,
                version.owner,
                version.checksums));
      });
      return entries;
    }

    private List<VersionListing.Entry> versionPages(
        BucketId bucket, String prefix, String delimiter, Optional<Position> start) {
      var entries = new ArrayList<VersionListing.Entry>();
      var after = start;
      while (true) {
        int limit = 1 + generator.random.nextInt(4);
        var page = query(new Query.ListVersions(bucket, prefix, delimiter, after, limit));
        entries.addAll(page.entries());
        if (page.resumeAfter().isEmpty()) {
          return entries;
        }
        assertThat(page.entries()).hasSize(limit);
        assertThat(page.resumeAfter()).contains(positionOf(page.entries().getLast()));
        after = page.resumeAfter();
      }
    }

    private List<Listing.Entry> objectPages(
        BucketId bucket, String prefix, String delimiter, String start) {
      var entries = new ArrayList<Listing.Entry>();
      var after = start;
      while (true) {
        int limit = 1 + generator.random.nextInt(4);
        var page = query(new Query.ListObjects(bucket, prefix, delimiter, after, limit));
        entries.addAll(page.entries());
        if (page.resumeAfter().isEmpty()) {
          return entries;
        }
        assertThat(page.entries()).hasSize(limit);
        after = page.resumeAfter().orElseThrow();
      }
    }

    /**
     * Every stripe that lost its last reference is listed for erasure exactly once, and no
     * referenced one is. Afterwards the index only knows referenced stripes.
     */
    void collectGarbage() throws Exception {
      // Each of the following entries aborts some uploads of deleted buckets.
      for (int i = 0; i < 8; i++) {
        evaluate(List.of(new Command.RaiseGcWatermark(0)));
      }
      var live = model.live();
      while (true) {
        var page = query(new Query.ListGarbage(Long.MAX_VALUE, 1 + generator.random.nextInt(5)));
        if (page.isEmpty()) {
          break;
        }
        for (var garbage : page) {
          for (var extent : garbage.extents()) {
            assertThat(live).as(name).doesNotContain(extent.stripe());
            assertThat(erased.add(extent.stripe())).as("%s: %s", name, extent).isTrue();
          }
        }
        var ids = new ArrayList<>(page.stream().map(Garbage::id).toList());
        ids.addAll(List.copyOf(ids)); // Removing garbage twice must have no effect.
        evaluate(List.of(new Command.RemoveGarbage(ids)));
      }
      var unreferenced = new HashSet<>(model.everReferenced);
      unreferenced.removeAll(live);
      assertThat(without(unreferenced, erased))
          .as("%s: garbage that was never listed", name)
          .isEmpty();
      assertThat(without(erased, unreferenced))
          .as("%s: listed stripes that were never referenced", name)
          .isEmpty();
      assertThat(query(new Query.CountGarbage())).as(name).isEqualTo(new Query.Count(0, 0));
      assertThat(memory.size(Family.STRIPES)).as(name).isEqualTo(live.size());
      assertThat(query(new Query.FindKnownStripes(List.copyOf(live)))).hasSameSizeAs(live);
    }

    private static Set<StripeId> without(Set<StripeId> all, Set<StripeId> some) {
      var rest = new HashSet<>(all);
      rest.removeAll(some);
      return rest;
    }

    /** After everything is deleted, only rows without objects remain. */
    void deleteEverything() throws Exception {
      generator.now += 400L * 86_400_000;
      for (var each : model.buckets.entrySet()) {
        var id = new BucketId(each.getKey());
        for (var versions : Map.copyOf(each.getValue().keys).entrySet()) {
          var key = new ObjectKey(versions.getKey());
          for (var version : versions.getValue()) {
            var selector = new VersionSelector.Exactly(version.id.orElseThrow());
            if (version.lock.legalHold()) {
              evaluate(List.of(new Command.SetLegalHold(id, key, selector, false)));
            }
            assertThat(
                    evaluate(
                        List.of(
                            new Command.DeleteObject(id, key, selector, Precondition.NONE, false))))
                .as(name)
                .allMatch(reply -> reply instanceof Reply.DeleteObject.Deleted);
          }
        }
        assertThat(evaluate(List.of(new Command.DeleteBucket(id))))
            .as(name)
            .containsExactly(new Reply.DeleteBucket.Deleted());
      }
      model.buckets.clear();
      collectGarbage();
      for (var family :
          List.of(
              Family.BUCKETS,
              Family.OBJECTS,
              Family.VERSIONS,
              Family.VERSION_IDS,
              Family.ANNOTATIONS,
              Family.CONTENTS,
              Family.UPLOADS,
              Family.PARTS,
              Family.GARBAGE,
              Family.STRIPES)) {
        assertThat(memory.size(family)).as("%s: rows left in %s", name, family).isZero();
      }
      var queue = new Query.ListDueVersions(Optional.empty(), Long.MAX_VALUE, 100_000);
      evaluate(
          List.of(
              new Command.RemoveQueuedVersions(
                  query(queue).stream().map(Ledger.DueVersion::entry).toList())));
      assertThat(
              memory.first(1_000, Family.COUNTERS, new byte[] {'k'}, new byte[] {'w'}).stream()
                  .filter(row -> row.key()[0] != 'o'))
          .as("%s: rows left in the ledger", name)
          .isEmpty();
    }
  }

  @Test
  void random_histories_match_the_model_also_after_restarts() throws Exception {
    long seed = Seeds.choose();
    int histories = Integer.getInteger("histories", 4);
    try (var shared = new RocksMemory(4 << 20, 4 << 20)) {
      for (int i = 0; i < histories; i++) {
        // Each group of four begins with a history on a disk, which is much slower.
        if (i % 4 > 0 || histories < 4) {
          run(new History(seed + i, Optional.empty()));
          continue;
        }
        try (var disk = new DiskReplica(folder.resolve("rows-" + i), shared)) {
          run(new History(seed + i, Optional.of(disk)));
        }
      }
    }
  }

  private static void run(History history) throws Exception {
    int steps = Integer.getInteger("ninebark.steps", 400);
    for (int step = 1; step <= steps; step++) {
      history.step();
      if (step % 20 == 0) {
        history.compare();
      }
      if (step == steps * 3 / 4) {
        // The random steps before have built a part of the ledger, between other changes.
        history.evaluate(List.of(new Command.BuildLedger(10_000)));
      }
      if (step % 100 == 0) {
        history.collectGarbage();
        history.compare();
      }
    }
    history.deleteEverything();
  }
}
