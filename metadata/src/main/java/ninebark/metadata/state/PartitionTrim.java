package ninebark.metadata.state;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import ninebark.metadata.BucketId;
import ninebark.metadata.Content;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Reply;
import ninebark.metadata.rows.AnnotationRow;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.MarkerRow;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.ObjectRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.rows.UploadRow;
import ninebark.metadata.state.GarbageQueue.PartsHead;
import ninebark.storagenode.Extent;

/**
 * Removes the rows of keys that belong to another partition. After a split both partitions have all
 * rows, because contents, parts and stripes are sorted by numbers: only the objects say which of
 * them belong to a range.
 *
 * <p>The references of these objects are removed without making garbage, because the other
 * partition has them too. What is left afterwards are the exact counters and references of this
 * partition. Threads: one.
 */
final class PartitionTrim {
  private static final byte[] START = {};
  private static final byte[] END = RowKeys.after(START);

  private final Batch batch;
  private final Draft rows;
  private int left;

  private PartitionTrim(Batch batch, int limit) {
    this.batch = batch;
    this.rows = batch.rows();
    this.left = limit;
  }

  static Reply.TrimPartition evaluate(Batch batch, int limit) {
    var trim = new PartitionTrim(batch, limit);
    var bounds = batch.bounds();
    bounds.own().ifPresent(own -> trim.remove(START, rowOf(own.from())));
    bounds.next().ifPresent(next -> trim.remove(rowOf(next.from()), END));
    if (bounds.own().isPresent()) {
      trim.removeFeeds(0, bounds.own().get().from().bucket().value());
      bounds
          .next()
          .ifPresent(next -> trim.removeFeeds(next.from().bucket().value() + 1, Long.MAX_VALUE));
    }
    if (trim.left > 0) {
      trim.rows.put(Family.SYSTEM, RowKeys.TRIMMED, NumbersRow.encode(RowKeys.TRIMMED, 1));
    }
    return new Reply.TrimPartition(trim.left > 0);
  }

  /** Forgets what was trimmed, because a split has changed the range. */
  static void restart(Draft rows) {
    rows.delete(Family.SYSTEM, RowKeys.TRIMMED);
    rows.all(Family.SYSTEM, RowKeys.trimPositions())
        .forEach(position -> rows.delete(Family.SYSTEM, position.key()));
  }

  /** Returns true unless the rows still contain keys of another partition. */
  static boolean isDone(Rows rows) {
    return IndexState.of(rows).lastPartition() == 0
        || rows.get(Family.SYSTEM, RowKeys.TRIMMED).isPresent();
  }

  /** Returns true unless the rows still contain keys of the next partitions. */
  static boolean isDoneBehind(Rows rows, PartitionBounds bounds) {
    return isDone(rows)
        || Stream.of(
                Family.OBJECTS,
                Family.VERSIONS,
                Family.VERSION_IDS,
                Family.UPLOADS,
                Family.TOMBSTONES)
            .allMatch(family -> rows.first(1, family, OwnRows.endOf(bounds), END).isEmpty());
  }

  private static byte[] rowOf(KeyPosition position) {
    return RowKeys.object(position.bucket(), position.key());
  }

  private void remove(byte[] from, byte[] until) {
    remove(Family.OBJECTS, from, until, this::removeCurrent);
    remove(Family.VERSIONS, from, until, this::removeVersion);
    remove(Family.VERSION_IDS, from, until, row -> {});
    remove(Family.TOMBSTONES, from, until, row -> {});
    remove(Family.UPLOADS, from, until, this::removeUpload);
    remove(Family.SYSTEM, RowKeys.transfers(from), RowKeys.transfers(until), row -> {});
  }

  /**
   * Removes the change feeds of buckets without keys in this partition. The root partition keeps
   * them, because their consumers are part of the root state.
   */
  private void removeFeeds(long firstBucket, long endBucket) {
    var from = RowKeys.allOfFeed(new BucketId(firstBucket));
    var until = RowKeys.allOfFeed(new BucketId(endBucket));
    for (int i = 0; i < from.size(); i++) {
      remove(Family.CHANGES, from.get(i), until.get(i), row -> {});
    }
  }

  private void remove(Family family, byte[] from, byte[] until, Consumer<Row> release) {
    if (left == 0) {
      return;
    }
    // Without a position, RocksDB would step over all rows removed so far, while other entries
    // wait.
    var at = RowKeys.trimPosition(family, from);
    var start =
        rows.get(Family.SYSTEM, at)
            .map(row -> RecordRow.TRIM_POSITION.decode(at, row))
            .orElse(from);
    if (Arrays.equals(start, until)) {
      return;
    }
    var position = until;
    // The scanned family must not change while its cursor is open.
    var released = new ArrayList<byte[]>();
    try (var walk = rows.scan(family, start, until)) {
      for (; walk.isValid(); walk.next()) {
        var row = walk.row();
        release.accept(row);
        released.add(row.key());
        // One row may have thousands of extents or annotations.
        left = rows.budget().isSpent() ? 0 : left - 1;
        if (left == 0) {
          position = row.key();
          break;
        }
      }
    }
    released.forEach(key -> rows.delete(family, key));
    rows.put(Family.SYSTEM, at, RecordRow.TRIM_POSITION.encode(at, position));
  }

  private static BucketId bucketOf(Row row) {
    return new BucketId(RowKeys.idOf(row.key()));
  }

  /** Returns the bucket of a row; empty if it was deleted, and its counters with it. */
  private Optional<BucketId> counted(Row row) {
    return Optional.of(bucketOf(row)).filter(bucket -> batch.bucket(bucket).isPresent());
  }

  private void removeCurrent(Row row) {
    var object = ObjectRow.decode(row.key(), row.value());
    counted(row)
        .ifPresent(
            bucket -> batch.countTrimmed(bucket, new BucketUse(1, object.length(), 0, 0, 0)));
    handOver(counted(row), object);
  }

  private void removeVersion(Row row) {
    if (MarkerRow.is(row.value())) {
      counted(row).ifPresent(bucket -> batch.countTrimmed(bucket, new BucketUse(0, 0, 1, 0, 0)));
      return;
    }
    var object = ObjectRow.decode(row.key(), row.value());
    counted(row)
        .ifPresent(
            bucket -> batch.countTrimmed(bucket, new BucketUse(0, object.length(), 1, 0, 0)));
    handOver(counted(row), object);
  }

  private void removeUpload(Row row) {
    long content = UploadRow.decode(row.key(), row.value()).content();
    var head = PartsHead.read(rows, content).orElseThrow();
    counted(row)
        .ifPresent(bucket -> batch.countTrimmed(bucket, new BucketUse(0, 0, 0, 1, head.bytes())));
    GarbageQueue.handOverParts(batch, content);
  }

  private void handOver(Optional<BucketId> bucket, ObjectRow object) {
    handOverAnnotations(bucket, object.annotations());
    switch (object.place()) {
      case ObjectRow.Place.Inline(long number) ->
          rows.delete(Family.CONTENTS, RowKeys.content(number));
      case ObjectRow.Place.Striped(long number) -> {
        var at = RowKeys.content(number);
        var extents =
            ((Content.Striped)
                    RecordRow.CONTENT.decode(at, rows.get(Family.CONTENTS, at).orElseThrow()))
                .extents();
        if (VersionStack.releaseShare(rows, number)) {
          GarbageQueue.keepElsewhere(batch, extents);
        } else {
          GarbageQueue.handOver(batch, extents);
          rows.delete(Family.CONTENTS, at);
        }
      }
      case ObjectRow.Place.Parts(long content, int _) -> {
        var head = PartsHead.read(rows, content).orElseThrow();
        if (head.shared() > 0) {
          head.keptElsewhere().write(rows, content);
        } else {
          GarbageQueue.handOverParts(batch, content);
        }
      }
    }
  }

  private void handOverAnnotations(Optional<BucketId> bucket, ObjectRow.Annotations set) {
    if (set.count() == 0) {
      return;
    }
    var extents = new ArrayList<Extent>();
    for (var row : rows.all(Family.ANNOTATIONS, RowKeys.annotations(set.set()))) {
      var annotation = AnnotationRow.decode(row.key(), row.value());
      bucket.ifPresent(
          counted -> batch.countTrimmed(counted, new BucketUse(0, annotation.length(), 0, 0, 0)));
      if (annotation.content() instanceof Content.Striped(var some)) {
        extents.addAll(some);
      }
      rows.delete(Family.ANNOTATIONS, row.key());
    }
    GarbageQueue.handOver(batch, extents);
  }
}
