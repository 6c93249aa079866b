package ninebark.metadata.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import ninebark.metadata.AccountId;
import ninebark.metadata.Bucket;
import ninebark.metadata.BucketId;
import ninebark.metadata.BucketName;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.ETag;
import ninebark.metadata.Garbage;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.NewObject;
import ninebark.metadata.ObjectInfo;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.ObjectLock;
import ninebark.metadata.Partition;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Precondition;
import ninebark.metadata.Query;
import ninebark.metadata.Reply;
import ninebark.metadata.UploadId;
import ninebark.metadata.VersionSelector;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.storagenode.Extent;
import ninebark.storagenode.GroupId;
import ninebark.storagenode.StripeId;

/**
 * One partition in memory, to which a test sends its commands directly. No gateway forwards or
 * retries them, so the test sees each reply of the state machine. Threads: one.
 */
final class TestPartition {
  static final AccountId OWNER = new AccountId("owner");
  static final List<Partition.Replica> REPLICAS = List.of(replica("one"));
  static final int LENGTH = 100;

  /** The first bucket of a store. */
  static final BucketId BUCKET = new BucketId(1);

  final MemoryRows rows;
  Instant now = Instant.parse("2026-01-01T00:00:00Z");

  private final MemoryIndex index;

  /** Numbers the stripes, uploads and groups of all partitions of a store. */
  private final AtomicLong serial;

  /** Creates a store without buckets. */
  TestPartition() {
    this(new MemoryRows(), new AtomicLong());
  }

  private TestPartition(MemoryRows rows, AtomicLong serial) {
    this.rows = rows;
    this.serial = serial;
    index = new MemoryIndex(() -> now, rows);
  }

  static TestPartition withBucket() {
    var root = new TestPartition();
    var _ = root.createBucket("bucket");
    return root;
  }

  static TestPartition atLevel(int featureLevel) {
    return new TestPartition(new MemoryRows(featureLevel), new AtomicLong());
  }

  static Partition.Replica replica(String id) {
    return new Partition.Replica(id, "host", 1, "az");
  }

  static ObjectKey key(String name) {
    return new ObjectKey(name);
  }

  MemoryIndex index() {
    return index;
  }

  /** Returns any reply, also one that only a gateway would see. */
  Reply submit(Command<?> command) {
    return index.submit(command);
  }

  <R> R query(Query<R> query) {
    return index.query(query);
  }

  BucketId createBucket(String name) {
    var create = new Command.CreateBucket(new BucketName(name), OWNER, "us-east-1");
    return ((Reply.CreateBucket.Created) submit(create)).bucket().id();
  }

  Bucket bucket(BucketId id) {
    return PartitionState.bucket(rows, id).orElseThrow();
  }

  Extent newStripe() {
    return new Extent(new StripeId(5, serial.incrementAndGet()), new GroupId(1), LENGTH, 64);
  }

  /** Returns the blobs of a new pack. */
  List<Extent> newPack(int blobCount) {
    var pack = new Extent(newStripe().stripe(), new GroupId(1), 2 * blobCount * LENGTH, 640);
    int blobBytes = newStripe().storedLength();
    return IntStream.range(0, blobCount)
        .mapToObj(at -> newStripe().packedInto(pack, at * blobBytes, blobCount * blobBytes))
        .toList();
  }

  static Command.PutObject putting(
      BucketId bucket, String key, String storageClass, Content content) {
    long length =
        content instanceof Content.Inline(var bytes)
            ? bytes.length
            : Extent.length(GarbageQueue.extentsOf(content));
    var object =
        new NewObject(new ETag("e"), length, storageClass, OWNER, List.of(), List.of(), content);
    return new Command.PutObject(bucket, key(key), object, Precondition.NONE);
  }

  Command.PutObject putting(BucketId bucket, String key) {
    return putting(bucket, key, "STANDARD", new Content.Striped(List.of(newStripe())));
  }

  /** Stores an object in a new stripe, and returns that. */
  Extent put(String key) {
    var stripe = newStripe();
    put(key, new Content.Striped(List.of(stripe)));
    return stripe;
  }

  void put(String key, Content content) {
    assertThat(submit(putting(BUCKET, key, "STANDARD", content)))
        .isInstanceOf(Reply.PutObject.Stored.class);
  }

  Reply delete(String key) {
    return submit(new Command.DeleteObject(BUCKET, key(key), Precondition.NONE));
  }

  ObjectInfo head(String key) {
    return query(new Query.HeadObject(BUCKET, key(key))).hit().orElseThrow();
  }

  static Command.CopyObject copying(BucketId from, ObjectInfo source, String to) {
    return new Command.CopyObject(
        BUCKET,
        key(to),
        new Command.CopySource(from, source.key(), source.version(), source.etag()),
        new Command.CopyAttributes(
            "STANDARD", OWNER, List.of(), List.of(), List.of(), List.of(), ObjectLock.NONE),
        true,
        Precondition.NONE);
  }

  void copy(String from, String to) {
    assertThat(submit(copying(BUCKET, head(from), to))).isInstanceOf(Reply.CopyObject.Copied.class);
  }

  /** Adds an annotation in a new stripe, and returns that. */
  Extent annotate(String key) {
    var stripe = newStripe();
    var put =
        new Command.PutAnnotation(
            BUCKET,
            key(key),
            VersionSelector.CURRENT,
            "note",
            new ETag("n"),
            LENGTH,
            List.of(),
            new Content.Striped(List.of(stripe)),
            Precondition.NONE);
    assertThat(submit(put)).isInstanceOf(Reply.ChangeVersion.Changed.class);
    return stripe;
  }

  UploadId newUploadId() {
    return new UploadId("%032x".formatted(serial.incrementAndGet()));
  }

  /** Opens an upload with a part for each of these stripes. */
  UploadId upload(String key, List<Extent> stripes) {
    var id = newUploadId();
    long content = 1_000_000 + serial.get();
    submit(
        new Command.CreateUpload(
            BUCKET, key(key), id, content, "STANDARD", OWNER, List.of(), Optional.empty()));
    for (int at = 0; at < stripes.size(); at++) {
      var part =
          new Command.PutPart(
              BUCKET,
              key(key),
              id,
              at + 1,
              new ETag("p"),
              KeyspaceState.MIN_PART_BYTES,
              List.of(),
              new Content.Striped(List.of(stripes.get(at))));
      assertThat(submit(part)).isInstanceOf(Reply.PutPart.Stored.class);
    }
    return id;
  }

  /** Stores an object with a part for each of these stripes. */
  UploadId putInParts(String key, List<Extent> stripes) {
    var id = upload(key, stripes);
    var parts =
        IntStream.rangeClosed(1, stripes.size())
            .mapToObj(number -> new Command.CompletedPart(number, new ETag("p")))
            .toList();
    var complete =
        new Command.CompleteUpload(
            BUCKET, key(key), id, parts, new ETag("e"), List.of(), Precondition.NONE);
    assertThat(submit(complete)).isInstanceOf(Reply.CompleteUpload.Completed.class);
    return id;
  }

  /** Empties the garbage queue as the collector does, and returns the stripes that it may erase. */
  List<Extent> collectGarbage() {
    var erased = new ArrayList<Extent>();
    for (int round = 0; round < 20; round++) {
      var page = query(new Query.ListGarbage(Long.MAX_VALUE, 1_000));
      if (page.isEmpty()) {
        return erased;
      }
      page.forEach(garbage -> erased.addAll(garbage.extents()));
      submit(new Command.RemoveGarbage(page.stream().map(Garbage::id).toList()));
    }
    throw new AssertionError("the garbage queue does not become empty");
  }

  PartitionBounds bounds() {
    return query(new Query.ReadPartitionBounds());
  }

  UUID group() {
    return bounds().own().orElseThrow().group();
  }

  Command.SplitPartition splitting(BucketId bucket, String key) {
    long number = serial.incrementAndGet();
    return new Command.SplitPartition(
        new KeyPosition(bucket, key(key)), new UUID(1, number), REPLICAS, number);
  }

  /** Returns the new partition. Both still have the rows of the other. */
  TestPartition split(BucketId bucket, String key) {
    assertThat(submit(splitting(bucket, key))).isInstanceOf(Reply.SplitPartition.Split.class);
    return newPartition();
  }

  /** Returns the partition that the last command has split from this one. */
  TestPartition newPartition() {
    return with(rows.newPartition());
  }

  /** Returns the new partition, after both are trimmed. */
  TestPartition splitAndTrim(String key) {
    var next = split(BUCKET, key);
    trim();
    next.trim();
    return next;
  }

  void trim() {
    assertThat(submit(new Command.TrimPartition(100_000))).isEqualTo(new Reply.TrimPartition(true));
  }

  /** Ends this partition, and returns the command by which its predecessor absorbs it. */
  Command.TakePartition end() {
    assertThat(submit(new Command.EndPartition(group()))).isEqualTo(new Reply.EndPartition.Ended());
    return new Command.TakePartition(group(), query(new Query.ReadEndedPartition()).orElseThrow());
  }

  void absorb(TestPartition next) {
    assertThat(submit(next.end())).isEqualTo(new Reply.TakePartition(true));
  }

  /** Returns the index that a recovery builds from the present rows of these partitions. */
  TestPartition recoveredWith(TestPartition... following) throws IOException {
    var merged = rows.copy();
    for (var next : following) {
      PartitionMerge.merge(merged, merged::write, next.rows);
    }
    return with(merged);
  }

  TestPartition snapshot() {
    return with(rows.copy());
  }

  private TestPartition with(MemoryRows others) {
    var partition = new TestPartition(others, serial);
    partition.now = now;
    return partition;
  }

  /** Sends the settings of a bucket to another partition, as a gateway does after each change. */
  void sendSettings(BucketId bucket, TestPartition to) {
    var feed = query(new Query.FindFeeds(bucket)).stream().findFirst();
    to.submit(new Command.CopyBucket(bucket, PartitionState.bucket(rows, bucket), feed));
  }
}
