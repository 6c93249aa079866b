package ninebark.metadata.raft.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchIOException;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.Change;
import ninebark.metadata.ChangeFeed;
import ninebark.metadata.ChangePosition;
import ninebark.metadata.ClosedGroups;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.DocumentName;
import ninebark.metadata.ETag;
import ninebark.metadata.Index;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.Listing;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Quota;
import ninebark.metadata.ReferencePosition;
import ninebark.metadata.Reply;
import ninebark.metadata.SettingsEpochs;
import ninebark.metadata.Upgrade;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionId;
import ninebark.metadata.VersionListing;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.Versioning;
import ninebark.metadata.fixture.ExpectedLedger;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.fixture.RecordSamples;
import ninebark.metadata.pack.Packer;
import ninebark.metadata.raft.client.PartitionClient;
import ninebark.metadata.raft.replica.RaftIndexTest;
import ninebark.metadata.raft.replica.RegisterLoad;
import ninebark.metadata.raft.replica.SimulatedSettings;
import ninebark.metadata.raft.storage.ChangeCounter;
import ninebark.metadata.raft.storage.MemoryQueries;
import ninebark.metadata.rows.Family;
import ninebark.metadata.state.ChangedObjectsTest;
import ninebark.metadata.state.Draft;
import ninebark.metadata.state.PartitionMerge;
import ninebark.metadata.state.PartitionState;
import ninebark.metadata.state.QueryScope;
import ninebark.metadata.state.RenamedObjects;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.fixture.Soak;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Random requests to an index that is split again and again, compared with one that is never split.
 * Without Raft and disks; {@code PartitionSplitTest} has both.
 */
@Tag("gate")
class PartitionedIndexTest {
  private static final AccountId OWNER = new AccountId("owner");
  private static final int KEYS = 24;
  private static final int STEPS = 400;
  private static final String CONSUMER = "consumer";

  private final long firstSeed = Seeds.choose(1);
  private final int seedCount = Integer.getInteger("ninebark.seeds", Soak.choose(6, 12));

  /** The state machine and the rows of one partition. */
  static final class MemoryPartition implements PartitionClient {
    private final Map<UUID, MemoryPartition> all;
    private final AtomicInteger callsLeft;
    private final SimulatedSettings settings;
    final MemoryRows rows;
    final ChangeCounter changes = new ChangeCounter();
    private final MemoryIndex index;
    private boolean isGone;
    Instant now = Instant.ofEpochMilli(1_000_000);
    private int requestCount;

    /** Other work, which runs once before the next request of some kind. */
    private final Map<Class<?>, RegisterLoad.Work> meanwhile = new HashMap<>();

    /**
     * @param callsLeft number of commands that the gateway sends before it ends
     */
    MemoryPartition(
        Map<UUID, MemoryPartition> all,
        AtomicInteger callsLeft,
        SimulatedSettings settings,
        MemoryRows rows) {
      this.all = all;
      this.callsLeft = callsLeft;
      this.settings = settings;
      this.rows = rows;
      this.index = new MemoryIndex(() -> now, rows);
    }

    @Override
    public <R extends Reply> List<R> submitHere(List<? extends Command<R>> commands)
        throws IOException {
      receive(commands.getFirst());
      if (callsLeft.getAndDecrement() <= 0) {
        throw new IOException("the gateway has ended");
      }
      var replies = index.submitAll(commands);
      if (isFirst()) {
        settings.add(commands, rows);
      }
      for (Reply reply : replies) {
        if (reply instanceof Reply.SplitPartition.Split(var next)) {
          all.put(next.group(), new MemoryPartition(all, callsLeft, settings, rows.newPartition()));
        }
      }
      changes.add(List.copyOf(commands), new Draft(rows), rows);
      return replies;
    }

    private void receive(Object request) throws IOException {
      requestCount++;
      try {
        Optional.ofNullable(meanwhile.remove(request.getClass())).orElse(() -> {}).run();
      } catch (InterruptedException impossible) {
        throw new AssertionError(impossible);
      }
    }

    private boolean isFirst() {
      return PartitionState.boundsOf(rows).own().isEmpty();
    }

    @Override
    public <R> R query(Query<R> query) throws IOException {
      receive(query);
      if (isGone) {
        throw new IOException("the replicas of this partition are gone");
      }
      return new MemoryQueries(rows, settings::ofServer).evaluate(query);
    }

    @Override
    public Upgrade upgrade() throws IOException {
      return index.upgrade();
    }

    @Override
    public Upgrade finishUpgrade() throws IOException {
      return index.finishUpgrade();
    }

    @Override
    public Optional<String> fullReason() {
      return index.fullReason();
    }

    @Override
    public void close() {}
  }

  /** The changes of one key that a consumer has received. */
  private static final class ReceivedChanges {
    private final TreeMap<Long, String> all = new TreeMap<>();
    private long last;

    /** After a crash, some arrive again. They must be followed by all others, in their order. */
    void add(Change change) {
      long sequence = change.sequence();
      if (sequence <= last) {
        assertThat(all).as("not too late").containsKey(sequence);
      } else if (all.higherKey(last) != null) {
        assertThat(sequence).as("not too early").isEqualTo(all.higherKey(last));
      }
      last = sequence;
      all.put(sequence, text(change));
    }
  }

  private static String text(Change change) {
    return change.kind() + " " + change.etag();
  }

  /** One run of random requests. */
  private static final class Run {
    private final Random random;
    private final Map<UUID, MemoryPartition> partitions = new LinkedHashMap<>();
    private final AtomicInteger callsLeft = new AtomicInteger(Integer.MAX_VALUE);
    private final MemoryIndex model = new MemoryIndex(() -> Instant.ofEpochMilli(1_000_000));
    private final SimulatedSettings settings;
    private final PartitionedIndex split;
    private final List<Bucket> buckets = new ArrayList<>();
    private final Set<StripeId> erased = new HashSet<>();

    /** A client that watches each of some buckets. */
    private final Map<BucketId, ChangePosition> watches = new HashMap<>();

    private final Map<KeyPosition, List<String>> watched = new HashMap<>();
    private final Map<KeyPosition, ReceivedChanges> received = new HashMap<>();

    /** Partitions that were merged. */
    private int mergeCount;

    /** True if nothing may change while the changes are read. */
    private boolean isCalm;

    private long serial;

    Run(long seed) throws IOException {
      random = new Random(seed);
      settings = new SimulatedSettings(random);
      var first = new MemoryPartition(partitions, callsLeft, settings, new MemoryRows());
      partitions.put(new UUID(0, 0), first);
      split = new PartitionedIndex(first, next -> partitions.get(next.group()));
      for (var name : List.of("plain", "versioned")) {
        var bucket = RaftIndexTest.bucket(split, name);
        assertThat(RaftIndexTest.bucket(model, name)).isEqualTo(bucket);
        buckets.add(bucket);
      }
      both(new Command.SetVersioning(buckets.getLast().id(), Versioning.ENABLED));
    }

    /** Returns another gateway, which does not know the partitions yet. */
    private PartitionedIndex gateway() {
      return new PartitionedIndex(
          partitions.get(new UUID(0, 0)), next -> partitions.get(next.group()));
    }

    private MemoryPartition first() {
      return partitions.get(new UUID(0, 0));
    }

    /**
     * Splits the index by another gateway, trims it, and returns the group of the new partition.
     */
    private UUID splitAt(Bucket bucket, int key) throws IOException {
      var group = new UUID(1, ++serial);
      var from = new KeyPosition(bucket.id(), key(key));
      assertThat(gateway().submit(new Command.SplitPartition(from, group, List.of())))
          .isInstanceOf(Reply.SplitPartition.Split.class);
      for (var partition : partitions.values()) {
        while (!trim(partition, 50)) {}
      }
      return group;
    }

    /** Returns a command that stores an object with one stripe. */
    private Command.PutObject striped(BucketId bucket, int key, String storageClass) {
      var object =
          new NewObject(
              new ETag("e" + serial), 100, storageClass, OWNER, List.of(), List.of(), stripes(1));
      return new Command.PutObject(bucket, key(key), object, Precondition.NONE);
    }

    private ObjectKey key() {
      return key(random.nextInt(KEYS));
    }

    private static ObjectKey key(int number) {
      return new ObjectKey((char) ('a' + number / 4) + "/" + number % 4);
    }

    private Bucket bucket() {
      return buckets.get(random.nextInt(buckets.size()));
    }

    private Content.Striped stripes(int count) {
      var extents = new ArrayList<Extent>();
      for (int i = 0; i < count; i++) {
        extents.add(new Extent(new StripeId(5, ++serial), new GroupId(1), 100, 64));
      }
      return new Content.Striped(extents);
    }

    private <R extends Reply> void both(Command<R> command) throws IOException {
      var expected = model.submit(command);
      var reply = split.submit(command);
      assertThat(reply).as(command.toString()).hasSameClassAs(expected);
    }

    private void step() throws IOException {
      var bucket = bucket();
      var key = key();
      authorize(bucket);
      switch (random.nextInt(21)) {
        case 0, 1, 2 -> put(bucket, key);
        case 3 -> both(new Command.DeleteObject(bucket.id(), key, Precondition.NONE));
        case 4 -> deleteVersion(bucket);
        case 5, 6 -> copy(bucket, key);
        case 7 -> upload(bucket, key);
        case 8 -> annotate(bucket, key);
        case 9 -> compareListings(bucket);
        case 10 -> compareObject(bucket, key);
        case 11 ->
            both(
                new Command.SetVersioning(
                    bucket.id(), random.nextBoolean() ? Versioning.ENABLED : Versioning.SUSPENDED));
        case 12 -> replaceBucket(bucket);
        case 13 -> moveStripe();
        case 14 -> limit(bucket);
        case 15 -> rename(bucket);
        case 16 -> addConsumers(bucket);
        case 17 -> receive();
        case 18 -> watch();
        case 19 -> changeSettings();
        default -> maintain();
      }
    }

    private void put(Bucket bucket, ObjectKey key) throws IOException {
      var content =
          random.nextInt(3) == 0
              ? new Content.Inline(new byte[] {(byte) random.nextInt()})
              : stripes(1 + random.nextInt(2));
      var object =
          new NewObject(
              new ETag("e" + ++serial), 100, "STANDARD", OWNER, List.of(), List.of(), content);
      var put = new Command.PutObject(bucket.id(), key, object, Precondition.NONE);
      if (random.nextInt(3) > 0 || !putRemembering(bucket, put)) {
        both(put);
      }
    }

    /** Writes with remembered settings. Returns false if they may be old, without any effect. */
    private boolean putRemembering(Bucket bucket, Command.PutObject put) throws IOException {
      var now =
          partitions
              .get(new UUID(0, 0))
              .query(new Query.ReadAccessState(Optional.of(bucket.name())));
      int age = random.nextInt(3);
      var epochs =
          new SettingsEpochs(
              now.identityEpoch() - age % 2, now.bucket().orElseThrow().epoch() - age / 2);
      var reply = split.submit(new Command.Requested(Optional.empty(), Optional.of(epochs), put));
      if (reply instanceof Reply.SettingsChanged) {
        return false;
      }
      assertThat(age).as("settings were changed").isZero();
      assertThat(reply).hasSameClassAs(model.submit(put));
      return true;
    }

    /** Lets a consumer receive all changes of a bucket from now on, and a second consumer some. */
    private void addConsumers(Bucket bucket) throws IOException {
      boolean isNew = !split.findBucket(bucket.name().value()).orElseThrow().hasConsumers();
      var names = random.nextBoolean() ? Set.of(CONSUMER) : Set.of(CONSUMER, "other");
      both(new Command.SetNotifications(bucket.id(), "rules", names));
      if (isNew && random.nextBoolean()) {
        both(new Command.WatchChanges(bucket.id()));
        var feeds = split.query(new Query.FindFeeds(bucket.id()));
        watches.put(bucket.id(), ChangePosition.end(feeds));
      }
    }

    /** Changes and splits the index while its changes are read. */
    private void disturb() throws IOException {
      if (!isCalm && random.nextInt(4) == 0) {
        for (int i = 0; i < 3; i++) {
          put(bucket(), key());
          maintain();
        }
      }
    }

    /** Receives changes, as gateways do. Some end before they have saved what they received. */
    private boolean receive() throws IOException {
      try {
        return receiveAll();
      } catch (MergedAwayException merged) {
        return false;
      }
    }

    private boolean receiveAll() throws IOException {
      boolean isComplete = true;
      for (var partition : split.partitions()) {
        for (var feed : partition.query(new Query.ListFeeds(Optional.empty(), 100))) {
          disturb();
          var id = feed.bucket().id();
          long position = feed.positions().get(CONSUMER);
          int limit = 1 + random.nextInt(30);
          for (var change :
              split.query(new Query.ListChanges(feed.partition(), id, position, limit))) {
            assertThat(change.sequence()).as("no gap").isEqualTo(++position);
            if (feed.has(change.key())) {
              received
                  .computeIfAbsent(new KeyPosition(id, change.key()), _ -> new ReceivedChanges())
                  .add(change);
            }
          }
          if (random.nextInt(4) > 0) {
            var saved = Map.of(CONSUMER, position, "other", position);
            var _ = split.submit(new Command.SaveReceived(feed.partition(), id, saved));
          }
          isComplete &= feed.positions().get(CONSUMER) == feed.last();
        }
      }
      return isComplete;
    }

    /** Reads the changes of watched buckets, each exactly once. */
    private boolean watch() throws IOException {
      boolean isComplete = true;
      for (var bucket : List.copyOf(buckets)) {
        var id = bucket.id();
        if (!watches.containsKey(id)) {
          continue;
        }
        var feeds = split.query(new Query.FindFeeds(id));
        var position = watches.get(id).in(feeds);
        for (var feed : feeds) {
          disturb();
          int limit = 1 + random.nextInt(30);
          for (var change :
              split.query(new Query.ListChanges(feed.partition(), id, position.of(feed), limit))) {
            if (change.sequence() > feed.last()) {
              break;
            }
            assertThat(change.sequence()).as("no gap").isEqualTo(position.of(feed) + 1);
            position = position.at(feed, change.sequence());
            if (feed.has(change.key())) {
              watched
                  .computeIfAbsent(new KeyPosition(id, change.key()), _ -> new ArrayList<>())
                  .add(text(change));
            }
          }
          isComplete &= position.of(feed) == feed.last();
        }
        watches.put(id, position);
      }
      return isComplete;
    }

    /** Each change of a key was received, in order, and there are no others. */
    private void compareChanges() throws IOException {
      isCalm = true;
      while (!receive()) {}
      while (!watch()) {}
      var happened = new HashMap<KeyPosition, List<String>>();
      for (var feed : model.query(new Query.ListFeeds(Optional.empty(), 100))) {
        var id = feed.bucket().id();
        long position = feed.positions().get(CONSUMER);
        for (var change : model.query(new Query.ListChanges(0, id, position, Integer.MAX_VALUE))) {
          happened
              .computeIfAbsent(new KeyPosition(id, change.key()), _ -> new ArrayList<>())
              .add(text(change));
        }
      }
      var texts = new HashMap<KeyPosition, List<String>>();
      received.forEach((key, changes) -> texts.put(key, List.copyOf(changes.all.values())));
      compareChanges(texts, happened);
      happened.keySet().removeIf(key -> !watches.containsKey(key.bucket()));
      compareChanges(watched, happened);
    }

    private static void compareChanges(
        Map<KeyPosition, List<String>> found, Map<KeyPosition, List<String>> expected) {
      expected.forEach((key, all) -> assertThat(found.get(key)).as("%s", key).isEqualTo(all));
      assertThat(found).hasSameSizeAs(expected);
    }

    /**
     * Reads the settings and the object, as each request of a gateway does first. All earlier
     * changes count, and some that happen meanwhile.
     */
    private void authorize(Bucket bucket) throws IOException {
      var first = partitions.get(new UUID(0, 0));
      var settingsOnly = new Query.ReadAccessState(Optional.of(bucket.name()));
      var part = Query.ObjectPart.values()[random.nextInt(3)];
      var key = key();
      var before = first.query(settingsOnly);
      if (random.nextInt(4) == 0) {
        settings.meanwhile = this::changeSettings;
      }
      var found =
          split.query(
              new Query.ReadAccessState(
                  settingsOnly.bucket(), Optional.of(new Query.RequestedObject(key, part))));
      settings.meanwhile = () -> {};
      var after = first.query(settingsOnly);
      assertThat(found.identityEpoch()).isBetween(before.identityEpoch(), after.identityEpoch());
      assertThat(found.bucket().orElseThrow().epoch())
          .isBetween(before.bucket().orElseThrow().epoch(), after.bucket().orElseThrow().epoch());
      assertThat(found.object().flatMap(Query.Lookup::hit).map(object -> object.info().etag()))
          .isEqualTo(
              model
                  .query(new Query.HeadObject(bucket.id(), key))
                  .hit()
                  .filter(_ -> part != Query.ObjectPart.NOTHING)
                  .map(ObjectInfo::etag));
    }

    private void changeSettings() throws IOException {
      if (random.nextBoolean()) {
        long epoch = model.query(new Query.ReadAccessState(Optional.empty())).identityEpoch();
        var documents = Map.of("user " + random.nextInt(3), Optional.of("rights " + ++serial));
        both(new Command.ChangeIdentities(epoch, documents));
      } else {
        both(new Command.PutDocument(bucket().id(), DocumentName.of("policy"), "" + ++serial));
      }
    }

    /** Renames an object. If the gateway ends meanwhile, another gateway finishes what it began. */
    private void rename(Bucket bucket) throws IOException {
      authorize(bucket);
      var rename =
          new Command.RenameObject(bucket.id(), key(), key(), Precondition.NONE, Precondition.NONE);
      var now = model.findBucket(bucket.name().value()).orElseThrow();
      var quotas = List.of(now.quota(), model.query(new Query.MeasureAccount(OWNER)).quota());
      if (now.versioning() != Versioning.OFF
          && quotas.stream().anyMatch(each -> !each.equals(Quota.NONE))) {
        // The new version and the delete marker are counted one after the other.
        return;
      }
      if (random.nextBoolean()) {
        both(rename);
        return;
      }
      callsLeft.set(random.nextInt(9));
      try {
        var _ = split.submit(rename);
      } catch (IOException ended) {
        assertThat(ended).hasMessage("the gateway has ended");
      }
      callsLeft.set(Integer.MAX_VALUE);
      if (random.nextBoolean()) {
        split.finishTransfers(Long.MAX_VALUE);
      } else {
        // Any write to the source finishes the rename first.
        var impossible = new Precondition.Matches(new ETag("none"));
        var _ = split.submit(new Command.DeleteObject(bucket.id(), rename.source(), impossible));
      }
      var source = new Query.HeadObject(bucket.id(), rename.source());
      if (split.query(source).hit().isEmpty()) {
        var _ = model.submit(rename);
      }
      var expected = uploads(model, bucket, 1000);
      for (var upload : uploads(split, bucket, 1000)) {
        if (!expected.contains(upload)) {
          abort(split, bucket, upload);
        }
      }
    }

    /** Sets or removes a quota, of which each partition needs a share. */
    private void limit(Bucket bucket) throws IOException {
      // Not of objects: delete markers are always added, and a partition does not know those of
      // others.
      var quota =
          random.nextInt(4) == 0
              ? Quota.NONE
              : new Quota(Optional.of(random.nextLong(60 << 20)), Optional.empty());
      if (random.nextBoolean()) {
        both(new Command.SetQuota(bucket.id(), quota));
      } else {
        both(new Command.SetAccountQuota(OWNER, quota));
      }
    }

    /** Deletes a bucket, if it is empty, and creates a new bucket. */
    private void replaceBucket(Bucket bucket) throws IOException {
      if (random.nextInt(3) == 0) {
        for (var entry : versions(split, bucket, 1000)) {
          var _ = split.submit(delete(bucket, entry));
        }
        for (var entry : versions(model, bucket, 1000)) {
          var _ = model.submit(delete(bucket, entry));
        }
      }
      // Its feeds end when the consumers have received them.
      isCalm = true;
      while (!watch()) {}
      isCalm = false;
      var expected = model.submit(new Command.DeleteBucket(bucket.id()));
      assertThat(split.submit(new Command.DeleteBucket(bucket.id()))).hasSameClassAs(expected);
      if (expected instanceof Reply.DeleteBucket.Deleted) {
        buckets.remove(bucket);
        both(new Command.DeleteObject(bucket.id(), key(), Precondition.NONE));
        var name = "bucket-" + ++serial;
        buckets.add(RaftIndexTest.bucket(split, name));
        assertThat(RaftIndexTest.bucket(model, name).id()).isEqualTo(buckets.getLast().id());
      }
    }

    /** Copies the same object in both indexes; their version ids differ after a split. */
    private void copy(Bucket bucket, ObjectKey key) throws IOException {
      authorize(bucket);
      var from = bucket();
      var source = key();
      var found = split.query(new Query.HeadObject(from.id(), source)).hit();
      if (found.isEmpty()) {
        return;
      }
      var before = model.query(new Query.HeadObject(from.id(), source)).hit().orElseThrow();
      boolean copiesAnnotations = random.nextBoolean();
      var reply = split.submit(copy(bucket, key, from, found.get(), copiesAnnotations));
      if (reply instanceof Reply.CopyObject.SourceElsewhere) {
        return;
      }
      assertThat(reply)
          .hasSameClassAs(model.submit(copy(bucket, key, from, before, copiesAnnotations)));
    }

    private static Command.CopyObject copy(
        Bucket bucket, ObjectKey key, Bucket from, ObjectInfo source, boolean copiesAnnotations) {
      return new Command.CopyObject(
          bucket.id(),
          key,
          new Command.CopySource(from.id(), source.key(), source.version(), source.etag()),
          new Command.CopyAttributes(
              "STANDARD",
              OWNER,
              List.of(),
              List.of(),
              List.of(),
              List.of(),
              ninebark.metadata.ObjectLock.NONE),
          copiesAnnotations,
          Precondition.NONE);
    }

    private void deleteVersion(Bucket bucket) throws IOException {
      authorize(bucket);
      var expected = versions(model, bucket, 100);
      var versions = versions(split, bucket, 100);
      assertThat(versions).hasSameSizeAs(expected);
      if (!versions.isEmpty()) {
        int chosen = random.nextInt(versions.size());
        assertThat(split.submit(delete(bucket, versions.get(chosen))))
            .hasSameClassAs(model.submit(delete(bucket, expected.get(chosen))));
      }
    }

    private static Command.DeleteObject delete(Bucket bucket, VersionListing.Entry entry) {
      return switch (entry) {
        case VersionListing.Entry.Version version -> delete(bucket, version.key(), version.id());
        case VersionListing.Entry.DeleteMarker marker -> delete(bucket, marker.key(), marker.id());
        case VersionListing.Entry.CommonPrefix prefix -> throw new AssertionError(prefix);
      };
    }

    private static Command.DeleteObject delete(Bucket bucket, String key, VersionId version) {
      return new Command.DeleteObject(
          bucket.id(),
          new ObjectKey(key),
          new VersionSelector.Exactly(version),
          Precondition.NONE,
          false);
    }

    private void upload(Bucket bucket, ObjectKey key) throws IOException {
      var upload = new UploadId("%032x".formatted(++serial));
      both(
          new Command.CreateUpload(
              bucket.id(),
              key,
              upload,
              1_000_000_000L + ++serial,
              "STANDARD",
              OWNER,
              List.of(),
              Optional.empty()));
      var parts = new ArrayList<Command.CompletedPart>();
      for (int number = 1; number <= 3; number++) {
        var etag = new ETag("p" + ++serial);
        both(
            new Command.PutPart(
                bucket.id(), key, upload, number, etag, 6 << 20, List.of(), stripes(1)));
        if (random.nextInt(4) > 0) {
          parts.add(new Command.CompletedPart(number, etag));
        }
      }
      if (parts.isEmpty()) {
        // The upload stays open, and may be split.
        return;
      }
      both(
          new Command.CompleteUpload(
              bucket.id(),
              key,
              upload,
              parts,
              new ETag("whole" + ++serial),
              List.of(),
              Precondition.NONE));
    }

    private void annotate(Bucket bucket, ObjectKey key) throws IOException {
      both(
          new Command.PutAnnotation(
              bucket.id(),
              key,
              VersionSelector.CURRENT,
              "note-" + random.nextInt(2),
              new ETag("a" + ++serial),
              10,
              List.of(),
              stripes(1),
              Precondition.NONE));
    }

    private void compareListings(Bucket bucket) throws IOException {
      compareListings(split, bucket);
    }

    private void compareListings(Index split, Bucket bucket) throws IOException {
      int limit = 1 + random.nextInt(6);
      var delimiter = random.nextBoolean() ? "/" : "";
      var prefix = random.nextInt(3) == 0 ? "b" : "";
      assertThat(objects(split, bucket, prefix, delimiter, limit))
          .isEqualTo(objects(model, bucket, prefix, delimiter, 1000));
      assertThat(versions(split, bucket, limit).stream().map(Run::described).toList())
          .isEqualTo(versions(model, bucket, 1000).stream().map(Run::described).toList());
      assertThat(changed(split, bucket, prefix, limit))
          .isEqualTo(changed(model, bucket, prefix, 1000));
      assertThat(uploads(split, bucket, limit)).isEqualTo(uploads(model, bucket, 1000));
      for (var count :
          List.of(new Query.CountObjects(bucket.id()), new Query.MeasureUse(bucket.id()))) {
        assertThat(split.query(count)).as("also while trimming").isEqualTo(model.query(count));
      }
      assertThat(split.query(new Query.MeasureAccount(OWNER)))
          .isEqualTo(model.query(new Query.MeasureAccount(OWNER)));
    }

    private static List<String> changed(Index index, Bucket bucket, String prefix, int limit)
        throws IOException {
      return ChangedObjectsTest.all(index, bucket.id(), prefix, Instant.EPOCH, limit).stream()
          .map(each -> each.key() + " " + each.now().orElseThrow().etag())
          .toList();
    }

    private static List<String> objects(
        Index index, Bucket bucket, String prefix, String delimiter, int limit) throws IOException {
      var found = new ArrayList<String>();
      for (var after = ""; ; ) {
        var page = index.query(new Query.ListObjects(bucket.id(), prefix, delimiter, after, limit));
        for (var entry : page.entries()) {
          found.add(
              switch (entry) {
                case Listing.Entry.Key key -> key.key() + " " + key.etag() + " " + key.length();
                case Listing.Entry.CommonPrefix(var common) -> common;
              });
        }
        if (!page.truncated()) {
          return found;
        }
        assertThat(page.entries()).as("a full page").hasSize(limit);
        after = page.resumeAfter().orElseThrow();
      }
    }

    private static List<VersionListing.Entry> versions(Index index, Bucket bucket, int limit)
        throws IOException {
      var found = new ArrayList<VersionListing.Entry>();
      Optional<VersionListing.Position> after = Optional.empty();
      while (true) {
        var page = index.query(new Query.ListVersions(bucket.id(), "", "", after, limit));
        found.addAll(page.entries());
        if (page.resumeAfter().isEmpty()) {
          return found;
        }
        assertThat(page.entries()).as("a full page").hasSize(limit);
        after = page.resumeAfter();
      }
    }

    private static String described(VersionListing.Entry entry) {
      return switch (entry) {
        case VersionListing.Entry.Version version ->
            version.key() + " " + version.etag() + " " + version.latest();
        case VersionListing.Entry.DeleteMarker marker ->
            marker.key() + " marker " + marker.latest();
        case VersionListing.Entry.CommonPrefix(var common) -> common;
      };
    }

    private static List<String> uploads(Index index, Bucket bucket, int limit) throws IOException {
      var found = new ArrayList<String>();
      var key = "";
      Optional<UploadId> id = Optional.empty();
      while (true) {
        var page = index.query(new Query.ListUploads(bucket.id(), "", "", key, id, limit));
        page.uploads().forEach(upload -> found.add(upload.key() + " " + upload.id()));
        if (!page.truncated()) {
          return found;
        }
        assertThat(page.uploads()).as("a full page").hasSize(limit);
        key = page.nextKey();
        id = page.nextUpload();
      }
    }

    /** The bytes of an object are the same, and none of its stripes was erased. */
    private void compareObject(Bucket bucket, ObjectKey key) throws IOException {
      compareObject(split, bucket, key);
    }

    private void compareObject(Index split, Bucket bucket, ObjectKey key) throws IOException {
      var expected = model.query(new Query.ReadObject(bucket.id(), key)).hit();
      var found = split.query(new Query.ReadObject(bucket.id(), key)).hit();
      assertThat(found.map(object -> object.info().etag()))
          .isEqualTo(expected.map(object -> object.info().etag()));
      if (found.isPresent()) {
        assertThat(found.get().info().partCount()).isEqualTo(expected.get().info().partCount());
        var extents = extents(split, found.get().content());
        // Only the split index has packs. The id of the encryption identifies the bytes.
        assertThat(extents)
            .map(Extent::encryptionId)
            .isEqualTo(
                extents(model, expected.get().content()).stream()
                    .map(Extent::encryptionId)
                    .toList());
        assertThat(extents).noneMatch(extent -> erased.contains(extent.stripe()));
      }
    }

    private static List<Extent> extents(Index index, Content content) throws IOException {
      return switch (content) {
        case Content.Inline _ -> List.of();
        case Content.Striped(var extents) -> extents;
        case Content.Parts parts -> {
          var all = new ArrayList<Extent>();
          for (var part : index.query(new Query.ReadParts(parts, 0, 100))) {
            all.addAll(extents(index, part.content()));
          }
          yield all;
        }
      };
    }

    /** Moves one stripe as rebalancing does, or several extents of one partition into a pack. */
    private void moveStripe() throws IOException {
      var all = new ArrayList<Packer.Source>();
      for (var from = Optional.of(ReferencePosition.START); from.isPresent(); ) {
        var page = split.query(new Query.ListReferences(from.get(), 1 + random.nextInt(9)));
        for (var each : page.references()) {
          for (var extent : each.extents()) {
            all.add(new Packer.Source(from.get().partition(), each.reference(), extent));
          }
        }
        from = page.resumeFrom();
      }
      if (all.isEmpty()) {
        return;
      }
      Collections.shuffle(all, random);
      long partition = all.getFirst().partition();
      var chosen =
          all.stream()
              .filter(each -> each.partition() == partition)
              .limit(1 + random.nextInt(8))
              .toList();
      var pack = new Extent(new StripeId(5, ++serial), new GroupId(1), 2_000, 640);
      var moves = new ArrayList<Command.ExtentMove>();
      for (var each : chosen) {
        var from = each.extent();
        var to =
            chosen.size() == 1 && !(from.location() instanceof Extent.InPack)
                ? from.withStripe(pack.group(), pack.stripe())
                : from.packedInto(
                    pack, moves.size() * from.storedLength(), chosen.size() * from.storedLength());
        moves.add(new Command.ExtentMove(each.reference(), List.of(from), List.of(to)));
      }
      var _ = split.submit(new Command.MoveStripes(partition, moves));
    }

    /** Splits, trims or collects garbage. */
    private void maintain() throws IOException {
      var chosen = List.copyOf(partitions.values()).get(random.nextInt(partitions.size()));
      switch (random.nextInt(5)) {
        case 0 -> {
          if (partitions.size() < 6) {
            split();
          }
        }
        case 4 -> merge();
        case 1 -> {
          var all = split.partitions();
          collectGarbage(all.get(random.nextInt(all.size())));
        }
        default -> trim(chosen, 1 + random.nextInt(5));
      }
    }

    /** Splits any partition; the command is idempotent. */
    private void split() throws IOException {
      var from = new KeyPosition(bucket().id(), key());
      var command = new Command.SplitPartition(from, new UUID(1, ++serial), List.of());
      var reply = split.submit(command);
      if (reply instanceof Reply.SplitPartition.Split(var created)) {
        assertThat(created.from()).isEqualTo(from);
        assertThat(split.submit(command)).isEqualTo(reply);
      }
    }

    /**
     * Merges any partition with the one before it. If the gateway ends meanwhile, the next request
     * of another gateway finishes that.
     */
    private void merge() throws IOException {
      var groups = List.copyOf(partitions.keySet());
      var end = new Command.EndPartition(groups.get(random.nextInt(groups.size())));
      if (end.group().equals(new UUID(0, 0))) {
        return;
      }
      callsLeft.set(random.nextBoolean() ? random.nextInt(3) : Integer.MAX_VALUE);
      try {
        if (split.submit(end) instanceof Reply.EndPartition.Ended) {
          assertThat(split.submit(end)).as("repeated").isInstanceOf(Reply.EndPartition.Ended.class);
        }
      } catch (IOException ended) {
        assertThat(ended).hasMessage("the gateway has ended");
      }
      callsLeft.set(Integer.MAX_VALUE);
      if (PartitionState.boundsOf(partitions.get(end.group()).rows).hasEnded()) {
        mergeCount++;
        compareListings(bucket());
        var _ = split.partitions();
        partitions.remove(end.group());
      }
    }

    private static boolean trim(MemoryPartition partition, int limit) throws IOException {
      return partition
          .submitHere(List.of(new Command.TrimPartition(limit)))
          .getFirst()
          .isFinished();
    }

    /** Erases some garbage of one partition, as the garbage collector does. */
    private boolean collectGarbage(Index partition) throws IOException {
      return collectGarbage(partition, erased);
    }

    private boolean collectGarbage(Index partition, Set<StripeId> erased) throws IOException {
      var garbage = partition.query(new Query.ListGarbage(Long.MAX_VALUE, 1 + random.nextInt(10)));
      garbage.forEach(each -> each.extents().forEach(extent -> erased.add(extent.stripe())));
      var ids = garbage.stream().map(ninebark.metadata.Garbage::id).toList();
      var _ = partition.submit(new Command.RemoveGarbage(ids));
      return !garbage.isEmpty();
    }

    /** Without rows of others, the partitions have exactly what the undivided index has. */
    void finish() throws IOException {
      // Copies on both sides of the last split share the bytes of their sources.
      for (int i = 0; i < KEYS; i++) {
        copy(bucket(), key());
      }
      split();
      split();
      for (var partition : partitions.values()) {
        while (!trim(partition, 50)) {}
      }
      compareMergedFeeds();
      compareChanges();
      for (var bucket : buckets) {
        for (int key = 0; key < KEYS; key++) {
          compareObject(bucket, key(key));
        }
        compareListings(bucket);
      }
      compareMerged();
      deleteSome();
      for (var partition : split.partitions()) {
        while (collectGarbage(partition)) {}
      }
      ExpectedLedger.check(split);
      both(new Command.RaiseGcWatermark(4));
      deleteAll(split);
      for (var partition : split.partitions()) {
        while (collectGarbage(partition)) {}
      }
      for (var partition : partitions.values()) {
        assertThat(partition.index.query(new Query.ReadGcWatermark())).isEqualTo(4);
        assertThat(left(partition.rows)).isEmpty();
      }
      assertThat(split.query(new Query.ListPacks(Optional.empty(), 1))).isEmpty();
    }

    /** Returns the number of rows of each kind that belong to objects. */
    private static Map<Family, Integer> left(MemoryRows rows) {
      var left = new HashMap<Family, Integer>();
      for (var family :
          List.of(
              Family.OBJECTS,
              Family.VERSIONS,
              Family.VERSION_IDS,
              Family.UPLOADS,
              Family.CONTENTS,
              Family.PARTS,
              Family.ANNOTATIONS,
              Family.GARBAGE,
              Family.STRIPES)) {
        if (rows.size(family) > 0) {
          left.put(family, rows.size(family));
        }
      }
      return left;
    }

    /** After a merge, a consumer still finds the changes that it lacks, or sees a gap. */
    private void compareMergedFeeds() throws IOException {
      var index = new MemoryIndex(() -> Instant.ofEpochMilli(1_000_000), merged());
      for (var feed : index.query(new Query.ListFeeds(Optional.empty(), 100))) {
        var id = feed.bucket().id();
        long position = feed.positions().get(CONSUMER);
        boolean isLate =
            split.query(new Query.FindFeeds(id)).stream()
                .anyMatch(each -> each.positions().get(CONSUMER) < each.last());
        boolean isGap = position < feed.removed();
        assertThat(isGap || position < feed.last()).isEqualTo(isLate);
        if (!isGap) {
          assertThat(index.query(new Query.ListChanges(0, id, position, Integer.MAX_VALUE)))
              .hasSize((int) (feed.last() - position));
        }
      }
    }

    /** Returns a copy of all partitions as one. */
    private MemoryRows merged() throws IOException {
      return merged(first().rows.copy());
    }

    /** Adds the other partitions to rows of the root partition, which may be older. */
    private MemoryRows merged(MemoryRows merged) throws IOException {
      for (var next = PartitionState.boundsOf(merged).next();
          next.isPresent();
          next = PartitionState.boundsOf(merged).next()) {
        PartitionMerge.merge(merged, merged::write, partitions.get(next.get().group()).rows);
      }
      return merged;
    }

    /** A copy of all partitions that is merged into one has the same objects and counters. */
    private void compareMerged() throws IOException {
      var merged = merged();
      var index = new MemoryIndex(() -> Instant.ofEpochMilli(1_000_000), merged);
      for (var bucket : buckets) {
        for (int key = 0; key < KEYS; key++) {
          compareObject(index, bucket, key(key));
        }
        compareListings(index, bucket);
        assertThat(index.query(new Query.MeasureUse(bucket.id())))
            .isEqualTo(model.query(new Query.MeasureUse(bucket.id())));
      }
      deleteAll(index);
      while (collectGarbage(index, new HashSet<>())) {}
      assertThat(left(merged)).isEmpty();
    }

    /** Deletes some versions. The others keep their bytes, also if deleted ones share them. */
    private void deleteSome() throws IOException {
      for (int i = 0; i < KEYS; i++) {
        deleteVersion(bucket());
      }
      for (var partition : split.partitions()) {
        while (collectGarbage(partition)) {}
      }
      for (var bucket : buckets) {
        for (int key = 0; key < KEYS; key++) {
          compareObject(bucket, key(key));
        }
      }
    }

    private static void abort(Index split, Bucket bucket, String upload) throws IOException {
      var parts = upload.split(" ");
      var _ =
          split.submit(
              new Command.AbortUpload(
                  bucket.id(), new ObjectKey(parts[0]), new UploadId(parts[1])));
    }

    private void deleteAll(Index split) throws IOException {
      for (var bucket : buckets) {
        for (var entry : versions(split, bucket, 1000)) {
          var _ = split.submit(delete(bucket, entry));
        }
        for (var upload : uploads(split, bucket, 1000)) {
          abort(split, bucket, upload);
        }
        assertThat(split.query(new Query.MeasureUse(bucket.id()))).isEqualTo(new Query.Count(0, 0));
      }
    }
  }

  @Test
  void a_copy_keeps_its_bytes_when_its_source_in_another_partition_is_deleted() throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getFirst();
    var source = Run.key(0);
    var copy = Run.key(KEYS - 1);
    var object =
        new NewObject(new ETag("e"), 100, "STANDARD", OWNER, List.of(), List.of(), run.stripes(1));
    run.both(new Command.PutObject(bucket.id(), source, object, Precondition.NONE));
    var found = run.split.query(new Query.HeadObject(bucket.id(), source)).hit().orElseThrow();
    run.both(Run.copy(bucket, copy, bucket, found, false));
    var from = new KeyPosition(bucket.id(), Run.key(KEYS / 2));
    assertThat(run.split.submit(new Command.SplitPartition(from, new UUID(1, 1), List.of())))
        .isInstanceOf(Reply.SplitPartition.Split.class);
    for (var partition : run.partitions.values()) {
      while (!Run.trim(partition, 50)) {}
    }
    run.both(new Command.DeleteObject(bucket.id(), source, Precondition.NONE));
    for (var partition : run.split.partitions()) {
      while (run.collectGarbage(partition)) {}
    }
    run.compareObject(bucket, copy);
    assertThat(run.erased).isEmpty();
  }

  @Test
  void a_deleted_bucket_erases_no_parts_that_were_completed_and_copied_in_another_partition()
      throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getFirst();
    var id = bucket.id();
    var key = Run.key(KEYS - 1);
    var upload = new UploadId("%032x".formatted(1));
    var etag = new ETag("e");
    run.both(
        new Command.CreateUpload(
            id, key, upload, 7, "STANDARD", OWNER, List.of(), Optional.empty()));
    run.both(new Command.PutPart(id, key, upload, 1, etag, 100, List.of(), run.stripes(1)));
    // The root partition is not trimmed, so it still has the row of the upload.
    var from = new KeyPosition(id, Run.key(KEYS / 2));
    run.split.submit(new Command.SplitPartition(from, new UUID(1, 1), List.of()));
    var parts = List.of(new Command.CompletedPart(1, etag));
    run.both(
        new Command.CompleteUpload(id, key, upload, parts, etag, List.of(), Precondition.NONE));
    var found = run.split.query(new Query.HeadObject(id, key)).hit().orElseThrow();
    run.both(Run.copy(run.buckets.getLast(), key, bucket, found, false));
    run.both(new Command.DeleteObject(id, key, Precondition.NONE));

    run.both(new Command.DeleteBucket(id));
    run.both(new Command.RaiseGcWatermark(1));
    for (var partition : run.split.partitions()) {
      while (run.collectGarbage(partition)) {}
    }

    run.compareObject(run.buckets.getLast(), key);
  }

  /** Returns true if a query shows the first key. */
  private static boolean showsFirstKey(Index index, Query<?> query) throws IOException {
    return switch (index.query(query)) {
      case Query.Lookup<?> object -> object.hit().isPresent();
      case Query.AccessState state -> state.object().orElseThrow().hit().isPresent();
      case Object page -> page.toString().contains(Run.key(0).value());
    };
  }

  @ParameterizedTest
  @CsvSource({"0,false", "1,false", "2,false", "3,false", "4,false", "0,true"})
  void the_source_of_an_interrupted_rename_stays_once_it_was_read(int kind, boolean isMerged)
      throws Exception {
    var outcomes = new HashSet<Boolean>();
    for (int calls = 0; calls < 9; calls++) {
      var run = new Run(1);
      var bucket = run.buckets.getFirst();
      var id = bucket.id();
      var target = Run.key(KEYS - 1);
      run.split.submit(run.striped(id, 0, "STANDARD"));
      var second = run.splitAt(bucket, KEYS / 2);
      var rename =
          new Command.RenameObject(id, target, Run.key(0), Precondition.NONE, Precondition.NONE);
      run.callsLeft.set(calls);
      var _ = catchIOException(() -> run.split.submit(rename));
      run.callsLeft.set(Integer.MAX_VALUE);
      if (isMerged) {
        assertThat(run.split.submit(new Command.EndPartition(second)))
            .isInstanceOf(Reply.EndPartition.Ended.class);
      }
      var requested = new Query.RequestedObject(Run.key(0), Query.ObjectPart.METADATA);
      var query =
          List.<Query<?>>of(
                  new Query.HeadObject(id, Run.key(0)),
                  new Query.ReadObject(id, Run.key(0)),
                  new Query.ReadAccessState(Optional.of(bucket.name()), Optional.of(requested)),
                  new Query.ListObjects(id, "", "", "", 9),
                  new Query.ListVersions(id, "", "", Optional.empty(), 9))
              .get(kind);

      boolean isShown = showsFirstKey(run.gateway(), query);

      assertThat(run.split.query(new Query.HeadObject(id, target)).hit().isPresent())
          .as("the new name after %d commands", calls)
          .isNotEqualTo(isShown);
      run.split.finishTransfers(Long.MAX_VALUE);
      assertThat(showsFirstKey(run.split, query)).isEqualTo(isShown);
      outcomes.add(isShown);
    }
    assertThat(outcomes).hasSize(2);
  }

  @Test
  void a_stalled_rename_takes_no_annotation_of_a_newer_object() throws Exception {
    var run = new Run(1);
    var id = run.buckets.getFirst().id();
    var target = Run.key(KEYS - 1);
    var current = VersionSelector.CURRENT;
    run.split.submit(run.striped(id, 0, "STANDARD"));
    var first = run.first();
    var _ = run.splitAt(run.buckets.getFirst(), KEYS / 2);
    first.meanwhile.put(
        Query.ListAnnotations.class,
        () -> {
          run.gateway().finishTransfers(Long.MAX_VALUE);
          run.gateway().submit(run.striped(id, 0, "STANDARD"));
          run.gateway()
              .submit(
                  new Command.PutAnnotation(
                      id,
                      Run.key(0),
                      current,
                      "note",
                      new ETag("a"),
                      10,
                      List.of(),
                      run.stripes(1),
                      Precondition.NONE));
        });

    run.split.submit(
        new Command.RenameObject(id, target, Run.key(0), Precondition.NONE, Precondition.NONE));

    assertThat(
            run.split
                .query(new Query.ReadAnnotation(id, Run.key(0), current, "note"))
                .hit()
                .orElseThrow())
        .isPresent();
    assertThat(
            run.split
                .query(new Query.ReadAnnotation(id, target, current, "note"))
                .hit()
                .orElseThrow())
        .isEmpty();
  }

  @Test
  void a_reader_of_the_source_does_not_cancel_a_rename() throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getFirst();
    var source = new Query.HeadObject(bucket.id(), Run.key(0));
    run.split.submit(run.striped(bucket.id(), 0, "STANDARD"));
    var first = run.first();
    var _ = run.splitAt(bucket, KEYS / 2);
    // The gateway that renames reads the content after it has recorded the transfer.
    first.meanwhile.put(
        Query.ReadObject.class,
        () -> {
          assertThat(run.gateway().query(source).hit()).isPresent();
          var uploads = new Query.ListUploads(bucket.id(), "", "", "", Optional.empty(), 9);
          assertThat(run.gateway().query(uploads).uploads()).hasSize(1);
        });

    var reply =
        run.split.submit(
            new Command.RenameObject(
                bucket.id(), Run.key(KEYS - 1), Run.key(0), Precondition.NONE, Precondition.NONE));

    assertThat(reply).isEqualTo(new Reply.RenameObject.Renamed());
    assertThat(first.meanwhile).isEmpty();
  }

  @Test
  void a_split_index_answers_every_query_for_all_partitions_or_for_one() throws Exception {
    var run = new Run(1);
    var _ = run.splitAt(run.buckets.getFirst(), KEYS / 2);
    for (var sample : RecordSamples.of(Query.class)) {
      var query = (Query<?>) sample;
      if ((query instanceof Query.ReadVersions read && read.versions().isEmpty())
          || (query instanceof Query.ReadBodies bodies && bodies.versions().isEmpty())
          || (query instanceof Query.ReadReferences rows && rows.versions().isEmpty())) {
        continue;
      }
      switch (QueryScope.of(query)) {
        case QueryScope.All _ -> assertThat(run.gateway().query(query)).isNotNull();
        case QueryScope.Chosen _ -> {
          for (var partition : run.gateway().partitions()) {
            assertThat(partition.query(query)).isNotNull();
          }
        }
        case QueryScope.Root _, QueryScope.At _, QueryScope.Range _ -> {
          // One partition has the result.
        }
      }
    }
    var keys = List.of(Run.key(0), Run.key(KEYS - 1));
    assertThat(run.gateway().query(new Query.FindMissingKeys(run.buckets.getFirst().id(), keys)))
        .isEmpty();
  }

  @Test
  void a_rename_between_partitions_is_finished_after_its_gateway_ended_at_any_moment()
      throws Exception {
    var outcomes = new HashSet<Boolean>();
    for (int calls = 0; calls < 9; calls++) {
      var run = new Run(1);
      var bucket = run.buckets.getFirst();
      var object =
          new NewObject(
              new ETag("e"), 100, "STANDARD", OWNER, List.of(), List.of(), run.stripes(2));
      run.both(new Command.PutObject(bucket.id(), Run.key(0), object, Precondition.NONE));
      var from = new KeyPosition(bucket.id(), Run.key(KEYS / 2));
      run.split.submit(new Command.SplitPartition(from, new UUID(1, 1), List.of()));
      var rename =
          new Command.RenameObject(
              bucket.id(), Run.key(KEYS - 1), Run.key(0), Precondition.NONE, Precondition.NONE);
      run.callsLeft.set(calls);
      boolean hasEnded = false;
      try {
        run.split.submit(rename);
      } catch (IOException ended) {
        hasEnded = true;
      }
      run.callsLeft.set(Integer.MAX_VALUE);
      run.split.finishTransfers(Long.MAX_VALUE);
      boolean isRenamed =
          run.split.query(new Query.HeadObject(bucket.id(), Run.key(0))).hit().isEmpty();
      if (isRenamed) {
        run.model.submit(rename);
      }
      run.compareObject(bucket, Run.key(0));
      run.compareObject(bucket, Run.key(KEYS - 1));
      if (hasEnded) {
        outcomes.add(isRenamed);
      }
    }
    assertThat(outcomes).as("another gateway completes or cancels").containsExactly(false, true);
  }

  @Test
  void a_stripe_stays_known_while_its_partition_is_split_or_merged() throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getFirst();
    var put = run.striped(bucket.id(), KEYS - 1, "STANDARD");
    run.both(put);
    var stripe = Run.extents(run.split, put.object().content()).getFirst().stripe();
    var find = new Query.FindKnownStripes(List.of(stripe));
    var second = run.partitions.get(run.splitAt(bucket, 4));
    var third = new ArrayList<UUID>();

    second.meanwhile.put(Query.OfPartition.class, () -> third.add(run.splitAt(bucket, 8)));
    assertThat(run.split.query(find)).containsExactly(stripe);

    run.partitions
        .get(third.getFirst())
        .meanwhile
        .put(
            Query.OfPartition.class,
            () -> run.gateway().submit(new Command.EndPartition(third.getFirst())));
    assertThat(run.split.query(find)).containsExactly(stripe);
  }

  @Test
  void an_object_keeps_its_time_and_its_restore_when_it_is_renamed_to_another_partition()
      throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getFirst();
    run.both(run.striped(bucket.id(), 0, "GLACIER"));
    run.both(
        new Command.RestoreObject(
            bucket.id(),
            Run.key(0),
            VersionSelector.CURRENT,
            "GLACIER",
            Duration.ZERO,
            2,
            Duration.ofDays(1)));
    run.partitions.get(run.splitAt(bucket, 4)).now = Instant.ofEpochMilli(1_060_000);

    run.both(
        new Command.RenameObject(
            bucket.id(), Run.key(8), Run.key(0), Precondition.NONE, Precondition.NONE));

    var head = new Query.HeadObject(bucket.id(), Run.key(8));
    assertThat(run.split.query(head).hit()).isEqualTo(run.model.query(head).hit());
    assertThat(run.split.query(head).hit().orElseThrow().restore()).isPresent();
  }

  @Test
  void a_bucket_is_not_deleted_if_a_new_partition_gets_an_object_meanwhile() throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getFirst();
    var second = run.partitions.get(run.splitAt(bucket, 4));
    var other = run.gateway();
    var _ = other.submit(new Command.DeleteObject(bucket.id(), Run.key(9), Precondition.NONE));
    second.meanwhile.put(Command.CopyBucket.class, () -> run.splitAt(bucket, 8));
    var put = run.striped(bucket.id(), 9, "STANDARD");
    run.first().meanwhile.put(Command.DeleteClosedBucket.class, () -> other.submit(put));

    assertThat(run.split.submit(new Command.DeleteBucket(bucket.id())))
        .isInstanceOf(Reply.DeleteBucket.NotEmpty.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"upload", "setting", "quota"})
  void a_late_copy_of_its_settings_lets_no_deleted_bucket_accept_objects(String sender)
      throws Exception {
    var run = new Run(1);
    var second = run.partitions.get(run.splitAt(run.buckets.getLast(), 4));
    var bucket = RaftIndexTest.bucket(run.split, "later").id();
    if (sender.equals("quota")) {
      run.split.submit(
          new Command.SetQuota(bucket, new Quota(Optional.of(1000L), Optional.of(1000L))));
    }
    second.meanwhile.put(
        Command.CopyBucket.class,
        () ->
            assertThat(run.gateway().submit(new Command.DeleteBucket(bucket)))
                .isInstanceOf(Reply.DeleteBucket.Deleted.class));
    if (sender.equals("setting")) {
      run.split.submit(new Command.SetVersioning(bucket, Versioning.ENABLED));
    }

    assertThat(run.split.submit(run.striped(bucket, 9, "STANDARD")))
        .isInstanceOf(Reply.PutObject.NoSuchBucket.class);
    assertThat(second.meanwhile).isEmpty();
    assertThat(PartitionState.bucket(second.rows, bucket)).isEmpty();
  }

  @Test
  void the_first_request_of_a_gateway_cancels_a_deletion_that_was_not_finished() throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getFirst();
    var _ = run.splitAt(bucket, 4);
    run.split.submit(new Command.PutDocument(bucket.id(), DocumentName.CLOSING, ""));

    Reply reply = run.gateway().submitAll(List.of(run.striped(bucket.id(), 0, "STANDARD"))).get(0);

    assertThat(reply).isInstanceOf(Reply.PutObject.Stored.class);
  }

  @Test
  void a_bucket_can_be_copied_from_another_store_into_a_split_index() throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getFirst();
    run.split.submit(new Command.PutDocument(bucket.id(), DocumentName.COPYING, ""));
    var second = run.partitions.get(run.splitAt(bucket, 4));
    var _ = run.split.partitions();

    assertThat(run.split.submit(new Command.FinishMigration(bucket.id(), 9)))
        .isEqualTo(new Reply.FinishMigration.Finished(false));

    assertThat(second.index.query(new Query.ListAllBuckets(bucket.id(), 1)))
        .noneMatch(Bucket::isCopying);
  }

  @Test
  void an_index_is_not_split_while_a_bucket_reads_from_its_origin() throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getFirst().id();
    run.split.submit(new Command.PutDocument(bucket, DocumentName.ORIGIN, ""));
    var from = new KeyPosition(bucket, Run.key(4));

    assertThat(run.split.submit(new Command.SplitPartition(from, new UUID(1, 1), List.of())))
        .isInstanceOf(Reply.SplitPartition.Refused.class);
  }

  @Test
  void a_partition_can_be_merged_when_nobody_watches_its_bucket_any_more() throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getFirst();
    run.split.submit(new Command.WatchChanges(bucket.id()));
    var end = new Command.EndPartition(run.splitAt(bucket, 4));
    assertThat(run.split.submit(end)).isInstanceOf(Reply.EndPartition.Refused.class);

    run.partitions.values().forEach(each -> each.now = each.now.plus(Duration.ofDays(2)));
    for (var feed : run.split.query(new Query.FindFeeds(bucket.id()))) {
      run.split.submit(new Command.SaveReceived(feed.partition(), bucket.id(), Map.of()));
    }

    assertThat(run.split.submit(end)).isInstanceOf(Reply.EndPartition.Ended.class);
  }

  @Test
  void tombstones_and_the_states_of_versions_are_listed_once_through_splits_and_merges()
      throws Exception {
    var run = new Run(1);
    var id = run.buckets.getFirst().id();
    run.split.submit(new Command.SetVersioning(id, Versioning.ENABLED));
    run.split.submit(new Command.SetReplication(id, "r", Set.of(ChangeFeed.REPLICATION), Set.of()));
    for (int key = 0; key < 20; key++) {
      var stored = (Reply.PutObject.Stored) run.split.submit(run.striped(id, key / 2, "STANDARD"));
      if (key % 2 == 0) {
        var version = new VersionSelector.Exactly(stored.version().orElseThrow());
        run.split.submit(
            new Command.DeleteObject(id, Run.key(key / 2), version, Precondition.NONE, false));
      }
    }
    var all = comparedRows(run.split, id);
    assertThat(all).hasSize(20);

    var _ = run.splitAt(run.buckets.getFirst(), 4);
    var _ = run.splitAt(run.buckets.getFirst(), 8);
    assertThat(comparedRows(run.split, id)).isEqualTo(all);
    for (var partition : run.partitions.values()) {
      assertThat(Run.trim(partition, 1_000)).isTrue();
    }
    assertThat(comparedRows(run.split, id)).isEqualTo(all);
    assertThat(
            run.partitions.values().stream()
                .mapToInt(each -> each.rows.size(Family.TOMBSTONES))
                .sum())
        .isEqualTo(10);
    assertThat(comparedRows(new MemoryIndex(() -> Instant.EPOCH, run.merged()), id)).isEqualTo(all);
  }

  private static List<Object> comparedRows(Index index, BucketId bucket) throws IOException {
    var found = new ArrayList<Object>();
    var after = Optional.<VersionListing.Position>empty();
    do {
      var page = index.query(new Query.ListTombstones(bucket, after, 3));
      found.addAll(page.tombstones());
      after = page.resumeAfter();
    } while (after.isPresent());
    do {
      var page = index.query(new Query.ListVersionStates(bucket, after, 3));
      found.addAll(page.versions());
      after = page.resumeAfter();
    } while (after.isPresent());
    return found;
  }

  @Test
  void a_lifecycle_action_brings_its_settings_to_the_partition() throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getFirst();
    var _ = run.splitAt(bucket, 4);
    run.both(run.striped(bucket.id(), 9, "STANDARD"));
    // The gateway that changes a setting ends before it has reached the other partitions.
    var change = new Command.SetVersioning(bucket.id(), Versioning.ENABLED);
    long epoch = ((Reply.ChangeBucket.Changed) run.first().submit(change)).bucket().epoch();

    var target = new Command.LifecycleTarget.ExpiredDeleteMarker(VersionId.NULL);
    assertThat(run.split.submit(new Command.Expire(bucket.id(), Run.key(9), epoch, target)))
        .isNotInstanceOf(Reply.Expire.EpochChanged.class);
  }

  @Test
  void a_recovery_gives_no_objects_to_a_bucket_that_is_created_later() throws Exception {
    var run = new Run(1);
    var _ = run.splitAt(run.buckets.getFirst(), 4);
    var snapshot = run.first().rows.copy();
    run.split.submit(run.striped(RaftIndexTest.bucket(run.split, "secret").id(), 0, "STANDARD"));

    var merged = run.merged(snapshot);

    var recovered = new MemoryIndex(() -> Instant.ofEpochMilli(1_000_000), merged);
    assertThat(Run.objects(recovered, RaftIndexTest.bucket(recovered, "other"), "", "", 9))
        .isEmpty();
    assertThat(Run.left(merged)).isEmpty();
  }

  @Test
  void a_recovery_from_snapshots_of_any_times_has_exact_counters_and_references() throws Exception {
    for (long seed = firstSeed; seed < firstSeed + seedCount; seed++) {
      var run = new Run(seed);
      var snapshots = new HashMap<UUID, MemoryRows>();
      for (int step = 0; step < STEPS; step++) {
        run.step();
        run.partitions.forEach((group, partition) -> {
          if (!snapshots.containsKey(group) || run.random.nextInt(60) == 0) {
            snapshots.put(group, partition.rows.copy());
          }
        });
      }
      var merged = snapshots.get(new UUID(0, 0));
      var next = PartitionState.boundsOf(merged).next();
      RenamedObjects.restore(merged, merged::write, merged, 0);
      for (; next.isPresent(); next = PartitionState.boundsOf(merged).next()) {
        var rows = snapshots.get(next.get().group());
        PartitionMerge.merge(merged, merged::write, rows);
        RenamedObjects.restore(merged, merged::write, rows, 0);
      }
      var recovered = new MemoryIndex(() -> Instant.ofEpochMilli(1_000_000), merged);
      var erased = new HashSet<StripeId>();
      while (run.collectGarbage(recovered, erased)) {}
      var references = new Query.ListReferences(ReferencePosition.START, 100_000);
      assertThat(recovered.query(references).references())
          .as("seed %s", seed)
          .flatMap(each -> each.extents().stream().map(Extent::stripe).toList())
          .noneMatch(erased::contains);
      ExpectedLedger.check(recovered);
      run.buckets.clear();
      run.buckets.addAll(recovered.query(new Query.ListAllBuckets(new BucketId(0), 100)));
      run.deleteAll(recovered);
      while (run.collectGarbage(recovered, erased)) {}
      assertThat(Run.left(merged)).as("seed %s", seed).isEmpty();
    }
  }

  @Test
  void a_recovery_keeps_versioning_that_is_newer_than_the_snapshot_of_the_settings()
      throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getFirst();
    var _ = run.splitAt(bucket, 4);
    var snapshot = run.first().rows.copy();
    run.split.submit(new Command.SetVersioning(bucket.id(), Versioning.ENABLED));
    run.split.submit(run.striped(bucket.id(), 9, "STANDARD"));

    var recovered = new MemoryIndex(() -> Instant.ofEpochMilli(1_000_000), run.merged(snapshot));

    recovered.submit(run.striped(bucket.id(), 9, "STANDARD"));
    assertThat(Run.versions(recovered, bucket, 9)).hasSize(2);
  }

  @Test
  void a_recovery_knows_the_stripes_of_replaced_objects_so_that_they_are_not_written_again()
      throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getFirst();
    var _ = run.splitAt(bucket, 4);
    var replaced = run.striped(bucket.id(), 9, "STANDARD");
    run.split.submit(replaced);
    run.split.submit(run.striped(bucket.id(), 9, "STANDARD"));

    var recovered = new MemoryIndex(() -> Instant.ofEpochMilli(1_000_000), run.merged());

    var stripe = Run.extents(recovered, replaced.object().content()).getFirst().stripe();
    assertThat(recovered.query(new Query.FindKnownStripes(List.of(stripe)))).hasSize(1);
  }

  @Test
  void a_batch_for_two_partitions_is_stored_if_its_quota_has_room() throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getLast();
    run.both(new Command.SetQuota(bucket.id(), new Quota(Optional.empty(), Optional.of(300L))));
    var _ = run.splitAt(bucket, KEYS / 2);
    var puts =
        IntStream.range(0, 250)
            .mapToObj(n -> run.striped(bucket.id(), n % KEYS, "STANDARD"))
            .toList();

    assertThat(run.split.submitAll(puts)).hasOnlyElementsOfType(Reply.PutObject.Stored.class);
  }

  @Test
  void a_quota_is_not_exceeded_after_an_emptied_partition_was_merged() throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getFirst();
    run.both(new Command.SetQuota(bucket.id(), new Quota(Optional.empty(), Optional.of(8L))));
    for (int key = 8; key < 16; key++) {
      run.both(run.striped(bucket.id(), key, "STANDARD"));
    }
    var emptied = run.splitAt(bucket, 8);
    var _ = run.splitAt(run.buckets.getLast(), 0);
    run.deleteAll(run.split);
    run.deleteAll(run.model);
    run.both(run.striped(bucket.id(), 0, "STANDARD"));
    assertThat(run.split.submit(new Command.EndPartition(emptied)))
        .isInstanceOf(Reply.EndPartition.Ended.class);

    for (int key = 1; key < 12; key++) {
      run.both(run.striped(bucket.id(), key, "STANDARD"));
    }
  }

  @Test
  void versions_stay_in_the_order_of_their_times_after_a_merge() throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getLast();
    var group = run.splitAt(bucket, 4);
    run.partitions.get(group).now = Instant.ofEpochMilli(1_060_000);
    var before = (Reply.PutObject.Stored) run.split.submit(run.striped(bucket.id(), 9, "STANDARD"));
    run.split.submit(new Command.EndPartition(group));

    var after = (Reply.PutObject.Stored) run.split.submit(run.striped(bucket.id(), 9, "STANDARD"));

    assertThat(after.lastModified()).isAfterOrEqualTo(before.lastModified());
  }

  @Test
  void an_idle_gateway_finishes_a_merge_whose_gateway_has_ended() throws Exception {
    var run = new Run(1);
    var group = run.splitAt(run.buckets.getLast(), 4);
    var idle = run.gateway();
    assertThat(idle.partitions()).hasSize(2);
    run.partitions.get(group).submit(new Command.EndPartition(group));

    var _ = idle.refresh();

    assertThat(run.first().query(new Query.ReadPartitionBounds())).isEqualTo(PartitionBounds.ALL);
  }

  @Test
  void a_merge_that_is_finished_after_a_downtime_does_not_set_the_clock_back() throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getLast();
    var group = run.splitAt(bucket, 4);
    run.partitions.get(group).submit(new Command.EndPartition(group));
    run.first().now = run.first().now.plusSeconds(7_200);

    run.split.submit(run.striped(bucket.id(), 9, "STANDARD"));

    var clock = run.first().query(new Query.ReadClock());
    assertThat(clock.correctedAt()).isZero();
  }

  @Test
  void the_scrubber_learns_of_partitions_that_are_behind() throws Exception {
    var run = new Run(1);
    var from = new KeyPosition(run.buckets.getFirst().id(), Run.key(4));
    run.split.submit(new Command.SplitPartition(from, new UUID(1, 1), List.of()));
    run.first().submit(new Command.RaiseGcWatermark(4));

    assertThat(run.split.query(new Query.ReadLowestGcWatermark())).isZero();
    assertThat(run.split.query(new Query.CountUntrimmedPartitions())).isEqualTo(2);
  }

  @Test
  void a_closed_group_takes_no_stripe_in_any_partition_also_after_a_further_split()
      throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getFirst();
    var _ = run.splitAt(bucket, 4);
    run.split.submit(new Command.CloseGroups(new ClosedGroups(1, List.of(new GroupId(1)))));
    var _ = run.splitAt(bucket, 8);

    for (int key : List.of(0, 4, 8)) {
      assertThat(run.split.submit(run.striped(bucket.id(), key, "STANDARD")))
          .isEqualTo(new Reply.PutObject.BelowGcWatermark());
    }
  }

  @Test
  void a_redated_stripe_is_old_only_when_no_partition_would_commit_it() throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getFirst();
    var _ = run.splitAt(bucket, 4);
    var puts = Stream.of(0, 4, 8).map(key -> run.striped(bucket.id(), key, "STANDARD")).toList();
    var stripes =
        puts.stream()
            .map(put -> ((Content.Striped) put.object().content()).extents().getFirst().stripe())
            .toList();
    var young = new Query.FindStripesCreatedSince(stripes, 4);
    run.split.submit(new Command.RaiseGcWatermark(4));
    run.first().submit(new Command.RedateStripes(stripes, 3));
    assertThat(run.split.query(young)).hasSameElementsAs(stripes);

    run.split.submit(new Command.RedateStripes(stripes, 3));
    var _ = run.splitAt(bucket, 8);
    run.split.submit(new Command.RedateStripes(stripes, 4));
    run.split.submit(new Command.RaiseGcWatermark(5));
    assertThat(run.split.query(young)).isEmpty();
    for (var put : puts) {
      assertThat(run.split.submit(put)).isEqualTo(new Reply.PutObject.BelowGcWatermark());
    }

    run.split.submit(new Command.RaiseGcWatermark(6));
    assertThat(run.split.query(young)).as("the corrections are deleted").hasSameElementsAs(stripes);
  }

  @Test
  void a_split_after_a_recovery_uses_no_number_again() throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getFirst();
    var _ = run.splitAt(bucket, 4);
    var snapshot = run.first().rows.copy();
    var _ = run.splitAt(bucket, 8);
    var recovered = new MemoryIndex(() -> Instant.ofEpochMilli(1_000_000), run.merged(snapshot));

    var from = new KeyPosition(bucket.id(), Run.key(4));
    var reply = recovered.submit(new Command.SplitPartition(from, new UUID(2, 1), List.of()));

    assertThat(((Reply.SplitPartition.Split) reply).next().number()).isEqualTo(3);
  }

  @Test
  void a_new_partition_has_the_next_number() throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getFirst().id();
    for (long number = 1; number < 5; number++) {
      var gateway = run.gateway();
      var from = new KeyPosition(bucket, Run.key(4 * (int) number));
      var split = new Command.SplitPartition(from, new UUID(1, number), List.of());
      var next = ((Reply.SplitPartition.Split) gateway.submit(split)).next();
      assertThat(next.number()).isEqualTo(number);
    }
  }

  @Test
  void each_request_needs_one_partition_however_many_there_are() throws Exception {
    int keyCount = 2_000;
    var runs = new ArrayList<Run>();
    for (int partitionCount : List.of(1, 10, 1_000)) {
      var run = new Run(1);
      // The root partition gets no keys: for each of its entries, the test copies its rows.
      for (int number = 0; number < partitionCount; number++) {
        var from =
            new KeyPosition(
                run.buckets.getFirst().id(), numbered(number * keyCount / partitionCount));
        run.split.submit(new Command.SplitPartition(from, new UUID(1, number), List.of()));
      }
      assertThat(run.split.partitions()).hasSize(1 + partitionCount);
      runs.add(run);
    }
    var threads = ManagementFactory.getThreadMXBean();
    // In the first round, the gateway and the partitions learn of the bucket.
    for (int round = 0; round < Integer.getInteger("rounds", 2); round++) {
      for (var run : runs) {
        run.partitions.values().forEach(partition -> partition.requestCount = 0);
        long began = threads.getCurrentThreadCpuTime();
        for (int number = 0; number < keyCount; number++) {
          writeReadAndList(run.split, run.buckets.getFirst(), numbered(number * 7 % keyCount));
        }
        long nanos = (threads.getCurrentThreadCpuTime() - began) / keyCount;
        System.out.printf(
            "MEASURED %d partitions: %d ns for PUT, GET and a listing%n",
            run.partitions.size() - 1, nanos);
        if (round > 0) {
          // The listing of a partition's first key begins in the partition before it.
          assertThat(run.partitions.values().stream().mapToInt(each -> each.requestCount).sum())
              .isEqualTo(3 * keyCount + run.partitions.size() - 1);
        }
      }
    }
  }

  private static ObjectKey numbered(int number) {
    return new ObjectKey(Integer.toString(100_000 + number));
  }

  private static void writeReadAndList(Index index, Bucket bucket, ObjectKey key)
      throws IOException {
    var content = new Content.Inline(new byte[1]);
    var object = new NewObject(new ETag("e"), 1, "STANDARD", OWNER, List.of(), List.of(), content);
    index.submit(new Command.PutObject(bucket.id(), key, object, Precondition.NONE));
    assertThat(index.query(new Query.ReadObject(bucket.id(), key)).hit()).isPresent();
    assertThat(index.query(new Query.ListObjects(bucket.id(), key.value(), "", "", 1)).entries())
        .hasSize(1);
  }

  @Test
  void a_worker_goes_on_with_its_partition_while_that_is_split() throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getFirst().id();
    var begun = run.split.partitions().getFirst();
    var from = new KeyPosition(bucket, Run.key(KEYS / 2));
    run.split.submit(new Command.SplitPartition(from, new UUID(1, 1), List.of()));
    var _ = run.split.query(new Query.HeadObject(bucket, Run.key(KEYS - 1)));
    assertThat(begun.query(new Query.ListFeeds(Optional.empty(), 9))).isEmpty();
  }

  @Test
  void a_deleted_bucket_leaves_one_partition() throws Exception {
    var run = new Run(1);
    var bucket = run.buckets.getLast();
    run.both(new Command.SetQuota(bucket.id(), new Quota(Optional.of(5_000L), Optional.empty())));
    for (int number = 0; number < KEYS; number++) {
      run.put(bucket, Run.key(number));
      if (number % 6 == 5) {
        var from = new KeyPosition(bucket.id(), Run.key(number));
        run.split.submit(new Command.SplitPartition(from, new UUID(1, number), List.of()));
      }
    }
    var idle = run.gateway();
    run.compareListings(idle, bucket);
    run.deleteAll(run.split);
    run.deleteAll(run.model);
    run.both(new Command.DeleteBucket(bucket.id()));
    for (var partition : run.partitions.values()) {
      while (!Run.trim(partition, 50)) {}
    }
    for (int number = 5; number < KEYS; number += 6) {
      assertThat(run.split.submit(new Command.EndPartition(new UUID(1, number))))
          .isInstanceOf(Reply.EndPartition.Ended.class);
    }
    var first = run.partitions.get(new UUID(0, 0));
    assertThat(first.query(new Query.ReadPartitionBounds())).isEqualTo(PartitionBounds.ALL);

    // The replicas of the others are gone when another gateway looks for them.
    run.partitions.values().forEach(partition -> partition.isGone = !partition.equals(first));
    var other = run.buckets.getFirst();
    var _ = idle.refresh();
    assertThat(idle.partitions()).hasSize(1);
    run.both(new Command.SetQuota(other.id(), new Quota(Optional.of(150L), Optional.empty())));
    run.put(other, Run.key(1));
    run.put(other, Run.key(KEYS - 1));
    run.compareListings(idle, other);
    run.both(new Command.DeleteObject(other.id(), Run.key(1), Precondition.NONE));
    run.both(new Command.DeleteBucket(other.id()));
    while (run.collectGarbage(run.split)) {}
    run.both(new Command.DeleteObject(other.id(), Run.key(KEYS - 1), Precondition.NONE));
    run.both(new Command.DeleteBucket(other.id()));
    while (run.collectGarbage(run.split)) {}
    assertThat(Run.left(first.rows)).isEmpty();
  }

  @Test
  void a_split_index_behaves_like_an_undivided_one() throws Exception {
    int partitionCount = 0;
    int mergeCount = 0;
    int currentCount = 0;
    int outdatedCount = 0;
    for (long seed = firstSeed; seed < firstSeed + seedCount; seed++) {
      int step = 0;
      try {
        var run = new Run(seed);
        for (; step < STEPS; step++) {
          run.step();
        }
        run.finish();
        partitionCount += run.partitions.size();
        mergeCount += run.mergeCount;
        currentCount += run.settings.currentCount;
        outdatedCount += run.settings.outdatedCount;
      } catch (AssertionError | RuntimeException | IOException e) {
        throw new AssertionError(
            "seed %s, step %s; replay with -Dninebark.seed=%s -Dninebark.seeds=1"
                .formatted(seed, step, seed),
            e);
      }
    }
    assertThat(partitionCount).isGreaterThan(seedCount);
    assertThat(mergeCount).isGreaterThan(seedCount);
    assertThat(currentCount).as("settings read without the root partition").isPositive();
    assertThat(outdatedCount).as("settings known to be old").isPositive();
  }
}
