package ninebark.metadata.state;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import ninebark.metadata.BucketId;
import ninebark.metadata.Command;
import ninebark.metadata.Content;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Versioning;
import ninebark.metadata.rows.AnnotationRow;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.GarbageRow;
import ninebark.metadata.rows.LedgerRows;
import ninebark.metadata.rows.MarkerRow;
import ninebark.metadata.rows.ObjectRow;
import ninebark.metadata.rows.PartRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.rows.UploadRow;
import ninebark.metadata.state.GarbageQueue.PartsHead;

/**
 * Lets a partition absorb the next partition, which is the reverse of {@link PartitionTrim}.
 * Threads: one.
 */
public final class PartitionMerge {
  /** Rows between two writes, so that the changes fit in memory. */
  private static final int PAGE = 1_000;

  private static final byte[] START = {};

  /** Writes changes to the rows that grow. */
  public interface Writer {
    void write(Draft changes) throws IOException;
  }

  private final Rows rows;

  /** Empty if one log entry adds all rows. */
  private final Optional<Writer> writer;

  private final Rows next;
  private final Rows ownOfNext;
  private Batch batch;

  private PartitionMerge(
      Rows rows, Optional<Writer> writer, Batch batch, Rows next, PartitionBounds boundsOfNext) {
    this.rows = rows;
    this.writer = writer;
    this.batch = batch;
    batch.noteMerge();
    this.next = next;
    ownOfNext = new OwnRows(next, boundsOfNext);
  }

  /**
   * Merges the next partition while nothing uses either of them. The one behind it becomes the
   * next, and can be merged too.
   *
   * <p>Both may be of different times, as snapshots are. Only buckets that the root partition has
   * are taken. Garbage is taken too, so that a recovery does not take its stripes for new writes.
   *
   * @param rows those that grow
   * @param writer changes these rows
   */
  public static void merge(Rows rows, Writer writer, Rows next) throws IOException {
    var boundsOfNext = PartitionState.boundsOf(next);
    new PartitionMerge(rows, Optional.of(writer), begin(rows, next), next, boundsOfNext)
        .run(writer, boundsOfNext);
  }

  /**
   * Absorbs all rows of the next partition, which was merged away, in one log entry.
   *
   * @return buckets that were deleted, but not yet in that partition
   */
  static List<BucketId> take(Batch batch, Rows next) {
    var boundsOfNext = PartitionState.boundsOf(next);
    try {
      return new PartitionMerge(batch.rows(), Optional.empty(), batch, next, boundsOfNext)
          .takeAll(boundsOfNext);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Batch begin(Rows rows, Rows next) {
    return new Batch(new Draft(rows), IndexState.of(next).clock().millis());
  }

  private void write() throws IOException {
    if (writer.isPresent()) {
      batch.saveState();
      writer.get().write(batch.rows());
      batch = begin(rows, next);
      batch.noteMerge();
    }
  }

  private List<BucketId> takeAll(PartitionBounds boundsOfNext) throws IOException {
    var deleted = takeBuckets();
    finishHandOver();
    addObjects();
    for (var row : next.all(Family.COMPLETED, START)) {
      batch.rows().put(Family.COMPLETED, row.key(), row.value());
    }
    forEachRow(next, Family.GARBAGE, this::takeGarbage);
    GarbageQueue.takeMarks(batch, next);
    takeCounters();
    QuotaShares.revokeAll(batch.rows());
    for (var prefix : List.of(RowKeys.tieredBuckets(), RowKeys.takenPartitions())) {
      next.all(Family.SYSTEM, prefix)
          .forEach(row -> batch.rows().put(Family.SYSTEM, row.key(), row.value()));
    }
    for (var row : next.all(Family.CHANGES, RowKeys.feeds())) {
      ChangeRows.take(batch, next, RowKeys.taggedBucketOf(row.key()));
    }
    batch.take(boundsOfNext, IndexState.of(next));
    return deleted;
  }

  /** Takes copies of buckets that are missing or older here, and returns those that are deleted. */
  private List<BucketId> takeBuckets() {
    var deleted = new ArrayList<BucketId>();
    boolean isFirst = batch.bounds().own().isEmpty();
    for (var row : next.all(Family.BUCKETS, RowKeys.bucketIds())) {
      var copy = RecordRow.BUCKET.decode(row.key(), row.value());
      var known = batch.bucket(copy.id());
      if (known.filter(bucket -> isFirst || bucket.epoch() >= copy.epoch()).isEmpty()) {
        batch.saveBucket(copy);
        if (isFirst) {
          deleted.add(copy.id());
        }
      }
    }
    return deleted;
  }

  /** Removes parts that the next partition has got, and that are still being removed here. */
  private void finishHandOver() {
    var contents = new HashSet<Long>();
    for (var row : next.all(Family.PARTS, START)) {
      long content = RowKeys.idOf(row.key());
      if (RowKeys.partsRowKindOf(row.key()) == RowKeys.PartsRowKind.HEAD
          && GarbageQueue.isHandedOver(batch.rows(), content)) {
        contents.add(content);
      }
    }
    if (!contents.isEmpty()) {
      GarbageQueue.finishHandOver(batch, contents::contains);
    }
  }

  private void forEachRow(Rows from, Family family, Consumer<Row> visit) throws IOException {
    forEachRow(from, family, START, visit);
  }

  /** Visits the rows of a family that have a prefix, and writes the changes after each page. */
  private void forEachRow(Rows from, Family family, byte[] prefix, Consumer<Row> visit)
      throws IOException {
    int count = 0;
    try (var walk = from.scan(family, prefix, RowKeys.after(prefix))) {
      for (; walk.isValid(); walk.next()) {
        visit.accept(walk.row());
        if (++count % PAGE == 0) {
          write();
        }
      }
    }
  }

  private void takeGarbage(Row row) {
    switch (GarbageRow.decode(row.key(), row.value())) {
      case GarbageRow.Extents(var extents, var parts) -> {
        GarbageQueue.reference(batch, extents);
        GarbageQueue.discard(batch, extents, parts);
      }
      case GarbageRow.Parts(long content) -> {
        // What was garbage before the split is also in the queue here.
        if (PartsHead.read(batch.rows(), content).isEmpty()) {
          var _ = takeParts(content);
          GarbageQueue.discardParts(batch, content);
        }
      }
      case GarbageRow.OtherParts(long content) -> {
        // They may be those of a renamed object, which a recovery needs.
        if (PartsHead.read(batch.rows(), content).isEmpty()) {
          var _ = takeParts(content);
          GarbageQueue.handOverParts(batch, content);
        }
      }
      case GarbageRow.Renamed renamed ->
          GarbageQueue.add(batch, RowKeys.garbageOf(row.key()).sinceMillis(), renamed);
    }
  }

  /** Adds the counters, so that the sum of all partitions stays exact. */
  private void takeCounters() {
    for (var row : next.all(Family.COUNTERS, RowKeys.bucketCounters())) {
      var bucket = RowKeys.countedBucketOf(row.key());
      batch.takeCounters(bucket, BucketUse.of(next, bucket), BucketUse.difference(next, bucket));
    }
    for (var row : next.all(Family.COUNTERS, RowKeys.accountUses())) {
      var use = RecordRow.ACCOUNT_USE.decode(row.key(), row.value()).use();
      batch.takeUse(RowKeys.accountOf(row.key()), use);
    }
  }

  private void addObjects() throws IOException {
    add(Family.OBJECTS, this::addCurrent);
    add(Family.VERSIONS, this::addVersion);
    add(Family.VERSION_IDS, _ -> {});
    add(Family.TOMBSTONES, _ -> {});
    add(Family.UPLOADS, this::addUpload);
    addReencodingQueue();
  }

  /** The rest of the ledger is derived from the added rows, but they do not show what is due. */
  private void addReencodingQueue() throws IOException {
    forEachRow(
        next,
        Family.COUNTERS,
        LedgerRows.QUEUED_VERSIONS,
        row -> batch.rows().put(Family.COUNTERS, row.key(), row.value()));
  }

  private void run(Writer writer, PartitionBounds boundsOfNext) throws IOException {
    // Leftovers of the keys that the next partition got must not hide its rows.
    while (!PartitionTrim.evaluate(batch, PAGE).isFinished()) {
      write();
    }
    GarbageQueue.finishHandOver(batch, _ -> true);
    write();
    PartitionState.endCounters(batch.rows());
    write();
    takeNewerVersioning();
    addObjects();
    forEachRow(next, Family.GARBAGE, this::takeGarbage);
    addFeeds(boundsOfNext);
    for (var row : next.all(Family.SYSTEM, RowKeys.tieredBuckets())) {
      if (isTaken(RowKeys.tieredBucketOf(row.key()))) {
        batch.rows().put(Family.SYSTEM, row.key(), row.value());
      }
    }
    batch.saveState();
    var last = batch.rows();
    var state = IndexState.of(last);
    var ofNext = IndexState.of(next);
    state
        .withLastContent(Math.max(state.lastContent(), ofNext.lastContent()))
        .withLastPartition(Math.max(state.lastPartition(), ofNext.lastPartition()))
        .withGcWatermark(Math.max(state.gcWatermark(), ofNext.gcWatermark()))
        .save(last);
    var bounds = new PartitionBounds(PartitionState.boundsOf(rows).own(), boundsOfNext.next());
    last.put(
        Family.SYSTEM, RowKeys.PARTITION, RecordRow.PARTITION.encode(RowKeys.PARTITION, bounds));
    last.delete(Family.SYSTEM, RowKeys.SPLIT);
    last.delete(Family.SYSTEM, RowKeys.SPLIT_POSITION);
    writer.write(last);
  }

  /** Otherwise the next write would replace a version that the newer rows have. */
  private void takeNewerVersioning() {
    var root = new RootState(batch);
    for (var row : next.all(Family.BUCKETS, RowKeys.bucketIds())) {
      var copy = RecordRow.BUCKET.decode(row.key(), row.value());
      var known = batch.bucket(copy.id());
      // Which of several copies is the newest is not known, so none suspends versioning.
      if (known.filter(bucket -> bucket.epoch() < copy.epoch()).isPresent()) {
        if (known.get().versioning() != Versioning.ENABLED) {
          var _ = root.evaluate(new Command.SetVersioning(copy.id(), copy.versioning()));
        }
        copy.lock().ifPresent(lock -> root.evaluate(new Command.SetLockSettings(copy.id(), lock)));
      }
    }
  }

  /**
   * Returns false for a bucket that a recovery lacks: the next one to be created could get its id,
   * and by that its objects.
   */
  private boolean isTaken(BucketId bucket) {
    return writer.isEmpty() || batch.bucket(bucket).isPresent();
  }

  private void add(Family family, Consumer<Row> take) throws IOException {
    forEachRow(
        ownOfNext,
        family,
        row -> {
          if (isTaken(new BucketId(RowKeys.idOf(row.key())))) {
            take.accept(row);
            batch.rows().put(family, row.key(), row.value());
          }
        });
    write();
  }

  private void addFeeds(PartitionBounds boundsOfNext) throws IOException {
    for (var row : next.all(Family.CHANGES, RowKeys.feeds())) {
      var bucket = RowKeys.taggedBucketOf(row.key());
      // Others are copies from the time of a split.
      if (boundsOfNext.has(bucket) && isTaken(bucket)) {
        while (!ChangeRows.merge(batch.rows(), next, bucket, PAGE)) {
          write();
        }
      }
    }
    write();
  }

  /** Returns the bucket of a row; empty if the counters of the partition are added instead. */
  private Optional<BucketId> counted(Row row) {
    return writer.map(_ -> new BucketId(RowKeys.idOf(row.key())));
  }

  private void addCurrent(Row row) {
    var object = ObjectRow.decode(row.key(), row.value());
    counted(row).ifPresent(bucket -> batch.count(bucket, 1, object.length()));
    take(counted(row), object);
  }

  private void addVersion(Row row) {
    if (MarkerRow.is(row.value())) {
      counted(row).ifPresent(bucket -> batch.countNoncurrent(bucket, 1, 0));
      return;
    }
    var object = ObjectRow.decode(row.key(), row.value());
    counted(row).ifPresent(bucket -> batch.countNoncurrent(bucket, 1, object.length()));
    take(counted(row), object);
  }

  private void addUpload(Row row) {
    long content = UploadRow.decode(row.key(), row.value()).content();
    long bytes = takeParts(content).bytes();
    counted(row).ifPresent(bucket -> batch.countUploads(bucket, 1, bytes));
  }

  /** Takes the bytes of an object, or shares them with a copy that is here already. */
  private void take(Optional<BucketId> bucket, ObjectRow object) {
    takeAnnotations(bucket, object.annotations());
    switch (object.place()) {
      case ObjectRow.Place.Inline(long number) -> takeContent(number);
      case ObjectRow.Place.Striped(long number) -> {
        if (batch.rows().get(Family.CONTENTS, RowKeys.content(number)).isPresent()) {
          var _ = VersionStack.share(batch, object);
        } else {
          takeContent(number);
        }
      }
      case ObjectRow.Place.Parts(long content, int _) -> {
        if (PartsHead.read(batch.rows(), content).isPresent()) {
          var _ = VersionStack.share(batch, object);
          if (PartsHead.read(next, content).orElseThrow().owner() == PartsHead.Owner.SEVERAL) {
            PartsHead.read(batch.rows(), content)
                .orElseThrow()
                .neededElsewhere()
                .write(batch.rows(), content);
          }
        } else {
          var _ = takeParts(content);
        }
      }
    }
  }

  private void takeContent(long number) {
    var at = RowKeys.content(number);
    var value = next.get(Family.CONTENTS, at).orElseThrow();
    batch.rows().put(Family.CONTENTS, at, value);
    reference(RecordRow.CONTENT.decode(at, value));
  }

  private PartsHead takeParts(long content) {
    for (var row : next.all(Family.PARTS, RowKeys.partsAll(content))) {
      batch.rows().put(Family.PARTS, row.key(), row.value());
      if (RowKeys.partsRowKindOf(row.key()) == RowKeys.PartsRowKind.PART) {
        reference(PartRow.decode(row.key(), row.value()).content());
      }
    }
    var head = PartsHead.read(next, content).orElseThrow().withoutShares();
    head.write(batch.rows(), content);
    return head;
  }

  private void takeAnnotations(Optional<BucketId> bucket, ObjectRow.Annotations set) {
    if (set.count() == 0) {
      return;
    }
    for (var row : next.all(Family.ANNOTATIONS, RowKeys.annotations(set.set()))) {
      batch.rows().put(Family.ANNOTATIONS, row.key(), row.value());
      var annotation = AnnotationRow.decode(row.key(), row.value());
      bucket.ifPresent(counted -> batch.count(counted, 0, annotation.length()));
      reference(annotation.content());
    }
  }

  private void reference(Content content) {
    if (content instanceof Content.Striped(var extents)) {
      GarbageQueue.reference(batch, extents);
    }
  }
}
