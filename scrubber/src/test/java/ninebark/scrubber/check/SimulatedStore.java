package ninebark.scrubber.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Collectors;
import ninebark.erasure.Scheme;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.Garbage;
import ninebark.metadata.Index;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.scrubber.MemoryCluster;
import ninebark.scrubber.MemoryCluster.Stripe;
import ninebark.scrubber.ReportedLosses;
import ninebark.scrubber.scrub.ScrubConfig;
import ninebark.scrubber.scrub.ScrubControl;
import ninebark.scrubber.state.CheckTally.Count;
import ninebark.scrubber.state.StripeLoss;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.Extent;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.background.Activity;
import ninebark.storagenode.fixture.FailingCalls;
import ninebark.storagenode.fixture.Seeds;

/** The real index with disks in memory and a consistency checker. */
final class SimulatedStore {
  static final Scheme SCHEME = Scheme.rs(4, 3);
  static final int GROUPS = 4;
  private static final AccountId OWNER = new AccountId("owner");

  final Random random;
  final MemoryCluster cluster;
  final MemoryIndex index;
  final List<StripeLoss> losses = new ArrayList<>();
  final int pageCount;
  Instant now = Instant.parse("2026-11-21T00:00:00Z");
  Duration settle = Duration.ZERO;
  private Duration clockError = Duration.ZERO;
  boolean leads = true;
  ConsistencyChecker checker;
  final BucketId bucket;

  SimulatedStore(long seed) throws IOException {
    random = new Random(seed);
    cluster = new MemoryCluster(SCHEME, 9, GROUPS, random);
    index = new MemoryIndex(() -> now);
    pageCount = 1 + random.nextInt(7);
    index.submit(new Command.PublishClusterMap(cluster.map));
    bucket =
        switch (index.submit(
            new Command.CreateBucket(new BucketName("bucket"), OWNER, "us-east-1"))) {
          case Reply.CreateBucket.Created(var created) -> created.id();
          case Reply.CreateBucket.AlreadyExists _, Reply.CreateBucket.TooManyBuckets _ ->
              throw new AssertionError("the index is empty");
        };
    open();
  }

  /** Starts the checker as after a restart: it knows only what was saved. */
  void open() throws IOException {
    open(index, cluster::disk);
  }

  /** Starts a checker whose calls may fail. If the start fails, the process starts again. */
  void open(FailingCalls calls) throws IOException {
    try {
      open(calls.of(Index.class, index), calls.disksOf(cluster::disk));
    } catch (IOException _) {
      open();
    }
  }

  private void open(Index itsIndex, Function<DiskId, Optional<ShardDisk>> disks)
      throws IOException {
    var config =
        new ScrubConfig(
            Duration.ofDays(7), Duration.ofDays(7), 1 << 20, Duration.ofHours(6), settle);
    checker =
        new ConsistencyChecker(
            config,
            pageCount,
            () -> cluster.map,
            disks,
            itsIndex,
            new ReportedLosses(losses::add, () -> false, losses),
            new ScrubControl(() -> now, () -> leads, Activity.constant()),
            () -> false,
            () -> now,
            new SimpleMeterRegistry());
  }

  /** Starts the checker of another gateway, which leads only after its start. */
  void openElsewhere() throws IOException {
    boolean willLead = leads;
    leads = false;
    open();
    leads = willLead;
  }

  ClusterMap publishedMap() {
    return index.query(new Query.ReadClusterMap()).orElseThrow();
  }

  void later(Duration time) {
    now = now.plus(time);
  }

  /** Sets the dates ahead of the true time, which the GC watermark goes on following. */
  void setClockError(Duration ahead) {
    now = now.minus(clockError).plus(ahead);
    clockError = ahead;
  }

  /** Writes a stripe that no object references yet. */
  Stripe write() {
    later(Duration.ofMillis(1));
    return cluster.write(
        random.nextInt(GROUPS),
        now.toEpochMilli(),
        1 + random.nextInt(SCHEME.k()),
        64 * (1 + random.nextInt(4)),
        random);
  }

  static Extent extent(Stripe stripe) {
    return stripe.shape().extent();
  }

  static Content content(List<Stripe> stripes) {
    return new Content.Striped(stripes.stream().map(SimulatedStore::extent).toList());
  }

  /** Returns true if the commit was accepted. */
  boolean put(String key, List<Stripe> stripes) {
    return put(bucket, key, stripes);
  }

  boolean put(BucketId into, String key, List<Stripe> stripes) {
    var object =
        new NewObject(new ETag("e"), 1, "STANDARD", OWNER, List.of(), List.of(), content(stripes));
    return index.submit(new Command.PutObject(into, new ObjectKey(key), object, Precondition.NONE))
        instanceof Reply.PutObject.Stored;
  }

  boolean annotate(String key, String name, Stripe stripe) {
    return index.submit(
            new Command.PutAnnotation(
                bucket,
                new ObjectKey(key),
                VersionSelector.CURRENT,
                name,
                new ETag("e"),
                1,
                List.of(),
                content(List.of(stripe)),
                Precondition.NONE))
        instanceof Reply.ChangeVersion.Changed;
  }

  void createUpload(String key, UploadId upload) {
    index.submit(
        new Command.CreateUpload(
            bucket,
            new ObjectKey(key),
            upload,
            random.nextLong(),
            "STANDARD",
            OWNER,
            List.of(),
            Optional.empty()));
  }

  boolean putPart(String key, UploadId upload, int number, Stripe stripe) {
    return index.submit(
            new Command.PutPart(
                bucket,
                new ObjectKey(key),
                upload,
                number,
                new ETag("p" + number),
                5 << 20,
                List.of(),
                content(List.of(stripe))))
        instanceof Reply.PutPart.Stored;
  }

  void delete(String key) {
    index.submit(new Command.DeleteObject(bucket, new ObjectKey(key), Precondition.NONE));
  }

  void raiseGcWatermark(Duration age) {
    index.submit(new Command.RaiseGcWatermark(now.minus(clockError).minus(age).toEpochMilli()));
  }

  /** Erases garbage; offline disks keep what they hold. */
  void collectGarbage(int limit) throws IOException {
    var rows = index.query(new Query.ListGarbage(Long.MAX_VALUE, limit));
    for (var row : rows) {
      for (var extent : row.extents()) {
        var group = cluster.group(extent.group());
        for (int shard = 0; shard < group.disks().size(); shard++) {
          for (var place : group.disksOf(shard)) {
            var disk = cluster.disks.get(place);
            if (disk.state() != DiskState.OFFLINE) {
              disk.erase(List.of(new ShardKey(group.id(), extent.stripe(), shard)));
            }
          }
        }
      }
    }
    index.submit(new Command.RemoveGarbage(rows.stream().map(Garbage::id).toList()));
  }

  /** Repairs the reported shards whose disks are online. */
  void repair() {
    for (var loss : List.copyOf(losses)) {
      var stripe = cluster.stripes.get(loss.stripe());
      boolean done = true;
      for (int shard : loss.shards().stream().toArray()) {
        var key = stripe.key().shard(shard);
        if (cluster.assignedDisk(key).state() == DiskState.UP) {
          cluster
              .assignedDisk(key)
              .put(MemoryCluster.label(stripe, shard), stripe.shards().get(shard));
        } else {
          done = false;
        }
      }
      if (done) {
        losses.remove(loss);
      }
    }
  }

  List<Stripe> referenced() throws IOException {
    var known =
        index.query(
            new Query.FindKnownStripes(
                cluster.stripes.keySet().stream().map(key -> key.stripe()).toList()));
    var names = known.stream().collect(Collectors.<StripeId>toSet());
    return cluster.stripes.values().stream()
        .filter(stripe -> names.contains(stripe.key().stripe()))
        .toList();
  }

  long heldBytes() {
    return cluster.disks.values().stream().mapToLong(disk -> disk.status().liveBytes()).sum();
  }

  /** Erases all unreferenced stripes; no commit is in progress. */
  void eraseUnreferenced() throws IOException {
    later(Duration.ofMillis(1));
    raiseGcWatermark(Duration.ZERO);
    for (int i = 0; i < 100; i++) {
      collectGarbage(100);
    }
  }

  /**
   * Checks that disks hold all referenced shards and no others, and that the checker counts the
   * same.
   */
  void checkAllIsReferencedAndComplete() throws IOException, InterruptedException {
    var counts = checker.finishPass().tally();
    long needed = 0;
    for (var stripe : referenced()) {
      assertThat(cluster.isComplete(stripe)).as("%s is complete", stripe.key()).isTrue();
      needed += (long) stripe.shards().size() * stripe.shape().shardBytes();
    }
    assertThat(heldBytes()).isEqualTo(needed);
    assertThat(counts.get(Count.STORED_BYTES)).isEqualTo(needed);
    assertThat(counts.get(Count.EXPECTED_BYTES)).isEqualTo(needed);
    assertThat(counts.get(Count.ORPHAN_SHARDS)).isZero();
    assertThat(counts.get(Count.UNCOMMITTED_SHARDS)).isZero();
    assertThat(counts.get(Count.MISPLACED_SHARDS)).isZero();
    assertThat(counts.get(Count.MISSING_SHARDS)).isZero();
    assertThat(counts.get(Count.LOST_STRIPES)).isZero();
    assertThat(counts.get(Count.UNVERIFIED_STRIPES)).isZero();
    assertThat(counts.get(Count.REFERENCED_STRIPES)).isEqualTo(referenced().size()).isPositive();
  }

  /** A random history. */
  interface History {
    void run(long seed) throws IOException, InterruptedException;
  }

  /** Runs histories one after the other; a failure says how to replay it. */
  static void eachSeed(int count, History history) throws IOException, InterruptedException {
    var only = Optional.ofNullable(Long.getLong("ninebark.seed"));
    long first = Seeds.choose(1);
    for (long seed = first; seed < first + (only.isPresent() ? 1 : count); seed++) {
      try {
        history.run(seed);
      } catch (AssertionError | RuntimeException failure) {
        throw new AssertionError("replay with -Dninebark.seed=" + seed, failure);
      }
    }
  }
}
