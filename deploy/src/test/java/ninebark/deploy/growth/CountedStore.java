package ninebark.deploy.growth;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.lifecycle.pack.CompactionProgress;
import ninebark.lifecycle.pack.PackCompactor;
import ninebark.lifecycle.pack.ReencodingWorker;
import ninebark.lifecycle.rules.LifecycleConfig;
import ninebark.lifecycle.rules.TransitionWorker;
import ninebark.metadata.AccountId;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.ForwardingIndex;
import ninebark.metadata.Garbage;
import ninebark.metadata.Index;
import ninebark.metadata.Ledger;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.UploadId;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.lifecycle.RemoteClasses;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.EncryptedLength;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.Packs;
import ninebark.storagenode.PlacementGroup;
import ninebark.storagenode.ShortBody;
import ninebark.storagenode.StripeId;
import ninebark.storagenode.StripeKind;
import ninebark.storagenode.Stripes;

/**
 * The real index, re-encoding and compaction above eight drives that only count their shards. So
 * stripes and packs have their real lengths, and a test can turn over many gigabytes.
 */
final class CountedStore implements Packs {
  private static final int STRIPE_BYTES = 4 << 20;
  private static final int SHORT_SHARD_BYTES = (32 << 10) + 64;
  private static final AccountId OWNER = new AccountId("a");
  private static final ETag ETAG = new ETag("e");
  private static final List<DiskId> DISKS =
      IntStream.range(0, 8).mapToObj(number -> new DiskId(new UUID(0, number))).toList();

  static final PlacementGroup FINAL = new PlacementGroup(new GroupId(1), Scheme.rs(6, 2), DISKS);
  static final PlacementGroup OTHER = new PlacementGroup(new GroupId(2), Scheme.rs(5, 3), DISKS);

  private static final ClusterMap MAP =
      new ClusterMap(
          new UUID(0, 0),
          1,
          DISKS.stream().map(disk -> new DiskLocation(disk, "node", "rack", "az", 1)).toList(),
          List.of(FINAL, OTHER));

  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private final MemoryIndex index = new MemoryIndex(() -> now);
  private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
  private final Random random = new Random(1);
  private final List<Map.Entry<ObjectKey, Long>> objects = new ArrayList<>();
  private final BucketId bucket;
  private final ReencodingWorker reencodings;
  private final PackCompactor compactor;
  private long serial;

  long driveBytes = 1L << 50;
  long liveBytes;
  long uploadedBytes;
  long writtenBytes;
  long heldBytes;

  /**
   * @param isSplit true if compaction searches as it does in a split index
   */
  CountedStore(boolean isSplit) {
    var name = new BucketName("bucket");
    index.submit(new Command.CreateBucket(name, OWNER, "us-east-1"));
    bucket = index.query(new Query.FindBucket(name)).orElseThrow().id();
    var stripes =
        (Stripes)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Stripes.class},
                (_, method, _) ->
                    switch (method.getName()) {
                      case "packs" -> this;
                      case "matchCompression" -> true;
                      default -> throw new UnsupportedOperationException(method.getName());
                    });
    var config = LifecycleConfig.DEFAULT;
    var kinds = Map.of("STANDARD", StripeKind.of(FINAL.scheme()));
    var transitions =
        new TransitionWorker(
            index,
            stripes,
            () -> kinds,
            RemoteClasses.NONE,
            () -> MAP,
            () -> 1,
            () -> false,
            config);
    compactor =
        new PackCompactor(
            isSplit ? new Split(index) : index,
            stripes,
            () -> MAP,
            _ -> status(),
            _ -> Throttle.NONE,
            new CompactionProgress(),
            () -> now,
            config,
            meters);
    reencodings =
        new ReencodingWorker(
            index, stripes, () -> MAP, transitions, compactor::request, () -> now, config, meters);
  }

  private record Split(Index index) implements ForwardingIndex {
    @Override
    @SuppressWarnings("unchecked")
    public <R> R query(Query<R> query) throws IOException {
      var result = index.query(query);
      return result instanceof Ledger.Status status ? (R) status.plus(status) : result;
    }
  }

  private synchronized DiskStatus status() {
    long used = heldBytes / DISKS.size();
    return new DiskStatus(
        DiskState.UP, Optional.empty(), 0, used, driveBytes - used, used, 0, 1, 0);
  }

  /** Returns the stripes of an upload that got no memory for packs. */
  List<Extent> stripes(int length, PlacementGroup group) {
    return IntStream.iterate(length, left -> left > 0, left -> left - STRIPE_BYTES)
        .mapToObj(left -> stripe(Math.min(left, STRIPE_BYTES), group))
        .toList();
  }

  private synchronized Extent stripe(int length, PlacementGroup group) {
    int stored = EncryptedLength.of(length);
    int shardCount = Math.min(group.scheme().k(), Math.ceilDiv(stored, SHORT_SHARD_BYTES));
    var id = new StripeId(now.toEpochMilli(), ++serial << 32);
    var stripe = new Extent(id, group.id(), length, Math.ceilDiv(stored, shardCount));
    writtenBytes += bytesOf(stripe);
    heldBytes += bytesOf(stripe);
    return stripe;
  }

  private static long bytesOf(Extent stripe) {
    int parity = MAP.group(stripe.group()).orElseThrow().scheme().m();
    return (long) stripe.shardBytes() * (stripe.storedDataShardCount() + parity);
  }

  void erase(List<Extent> stripes) {
    stripes.forEach(stripe -> heldBytes -= bytesOf(stripe));
  }

  /** Stores an object; with several parts, as a multipart upload. */
  void put(List<List<Extent>> parts) {
    var key = new ObjectKey("key-" + ++serial);
    long length = parts.stream().mapToLong(Extent::length).sum();
    if (parts.size() == 1) {
      var content = new Content.Striped(parts.getFirst());
      var object = new NewObject(ETAG, length, "STANDARD", OWNER, List.of(), List.of(), content);
      index.submit(new Command.PutObject(bucket, key, object, Precondition.NONE));
    } else {
      var upload = new UploadId("%032x".formatted(serial));
      index.submit(
          new Command.CreateUpload(
              bucket, key, upload, serial, "STANDARD", OWNER, List.of(), Optional.empty()));
      var completed = new ArrayList<Command.CompletedPart>();
      for (var part : parts) {
        completed.add(new Command.CompletedPart(completed.size() + 1, ETAG));
        index.submit(
            new Command.PutPart(
                bucket,
                key,
                upload,
                completed.size(),
                ETAG,
                Extent.length(part),
                List.of(),
                new Content.Striped(part)));
      }
      index.submit(
          new Command.CompleteUpload(
              bucket, key, upload, completed, ETAG, List.of(), Precondition.NONE));
    }
    objects.add(Map.entry(key, length));
    liveBytes += length;
    uploadedBytes += length;
  }

  /** Deletes objects at random until at most so many bytes are left. */
  void deleteDownTo(long bytes) {
    while (liveBytes > bytes) {
      var object = objects.remove(random.nextInt(objects.size()));
      index.submit(new Command.DeleteObject(bucket, object.getKey(), Precondition.NONE));
      liveBytes -= object.getValue();
    }
  }

  /** Lets a day pass, and does all the work that is then due. */
  void passDay() throws IOException {
    now = now.plus(Duration.ofDays(1));
    reencodings.measureBacklog();
    while (reencodings.runOnce()) {
      collectGarbage();
    }
    long before;
    do {
      before = writtenBytes;
      now = now.plus(Duration.ofMinutes(1));
      var _ = compactor.runIfDue();
      collectGarbage();
    } while (writtenBytes > before);
  }

  private void collectGarbage() {
    var list = new Query.ListGarbage(Long.MAX_VALUE, 500);
    for (var rows = index.query(list); !rows.isEmpty(); rows = index.query(list)) {
      rows.forEach(row -> erase(row.extents()));
      index.submit(new Command.RemoveGarbage(rows.stream().map(Garbage::id).toList()));
    }
  }

  double compactedBytes() {
    return meters.counter("ninebark.pack.compaction.bytes").count();
  }

  @Override
  public long capacity(Target target) {
    return (long) EncryptedLength.of(STRIPE_BYTES) * FINAL.scheme().k();
  }

  @Override
  public Map<Extent, Extent> write(List<Extent> blobs, Target target, Throttle throttle) {
    int blobBytes = blobs.stream().mapToInt(Extent::storedLength).sum();
    var pack = stripe(blobBytes, FINAL);
    var moved = new HashMap<Extent, Extent>();
    int offset = 0;
    for (var blob : blobs) {
      moved.put(blob, blob.packedInto(pack, offset, blobBytes));
      offset += blob.storedLength();
    }
    return moved;
  }

  @Override
  public List<Extent> writeBodies(List<ShortBody> bodies, Target target) {
    throw new UnsupportedOperationException();
  }

  @Override
  public List<Blob> blobs(Extent pack, int tableOffset) {
    throw new UnsupportedOperationException();
  }
}
