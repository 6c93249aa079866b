package ninebark.metadata.state;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Optional;
import ninebark.metadata.BucketId;
import ninebark.metadata.Content;
import ninebark.metadata.ObjectKey;
import ninebark.metadata.rows.AnnotationRow;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.GarbageRow;
import ninebark.metadata.rows.ObjectRow;
import ninebark.metadata.rows.PartRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.state.GarbageQueue.PartsHead;

/**
 * Objects that were recently renamed to keys of other partitions. A recovery gives them their old
 * names again.
 *
 * <p>A rename writes the object there, and removes it here. The snapshots of both partitions are of
 * different times, so they may have only the removal. Therefore the object's rows stay in the
 * garbage queue for a while. Threads: one.
 */
public final class RenamedObjects {
  private static final byte[] START = {};
  private static final byte[] END = RowKeys.after(START);

  private final Rows rows;
  private final PartitionMerge.Writer writer;
  private final Rows partition;
  private final long sinceMillis;

  private RenamedObjects(
      Rows rows, PartitionMerge.Writer writer, Rows partition, long sinceMillis) {
    this.rows = rows;
    this.writer = writer;
    this.partition = partition;
    this.sinceMillis = sinceMillis;
  }

  /** Queues the source of a rename, which is about to be removed. */
  static void add(Batch batch, BucketId bucket, ObjectKey name, ObjectRow source) {
    var key = RowKeys.version(RowKeys.object(bucket, name), source.number());
    var annotations = new HashMap<String, AnnotationRow>();
    for (var each : Annotations.all(batch.rows(), source.annotations())) {
      annotations.put(
          RowKeys.annotationNameOf(each.key()), AnnotationRow.decode(each.key(), each.value()));
    }
    var version = new Row(key, source.encode(key));
    GarbageQueue.add(
        batch,
        batch.clock(),
        new GarbageRow.Renamed(version, content(batch.rows(), source), annotations));
  }

  private static Optional<Content> content(Rows rows, ObjectRow object) {
    return switch (object.place()) {
      case ObjectRow.Place.Inline(long number) -> Optional.of(content(rows, number));
      case ObjectRow.Place.Striped(long number) -> Optional.of(content(rows, number));
      case ObjectRow.Place.Parts _ -> Optional.empty();
    };
  }

  private static Content content(Rows rows, long number) {
    var at = RowKeys.content(number);
    return RecordRow.CONTENT.decode(at, rows.get(Family.CONTENTS, at).orElseThrow());
  }

  /**
   * Restores the objects that left one partition since a time, while nothing uses the rows. A key
   * that was written again keeps its newer object.
   *
   * @param rows those of the root partition, or those to which the partition was just added
   * @param writer changes these rows
   * @param partition the rows of the partition before any merge, which removes deleted parts
   */
  public static void restore(
      Rows rows, PartitionMerge.Writer writer, Rows partition, long sinceMillis)
      throws IOException {
    new RenamedObjects(rows, writer, partition, sinceMillis).restoreAll();
  }

  private void restoreAll() throws IOException {
    var own = new OwnRows(partition, PartitionState.boundsOf(partition));
    var queued = new ArrayList<byte[]>();
    try (var walk = partition.scan(Family.GARBAGE, RowKeys.garbageSince(sinceMillis), END)) {
      for (; walk.isValid(); walk.next()) {
        queued.add(walk.row().key());
      }
    }
    // Of several objects that a key has had, the last one is restored.
    for (var at : queued.reversed()) {
      var garbage = GarbageRow.decode(at, partition.get(Family.GARBAGE, at).orElseThrow());
      // Both halves of a split have the queue.
      if (garbage instanceof GarbageRow.Renamed renamed && own.contains(renamed.version().key())) {
        var batch = new Batch(new Draft(rows), 0);
        restore(batch, renamed);
        batch.saveState();
        writer.write(batch.rows());
      }
    }
  }

  private void restore(Batch batch, GarbageRow.Renamed renamed) {
    var at = renamed.version().key();
    var bucket = batch.bucket(new BucketId(RowKeys.idOf(at)));
    if (bucket.isEmpty()) {
      return;
    }
    var stack = new VersionStack(batch, bucket.get(), RowKeys.keyOf(at));
    var object = ObjectRow.decode(at, renamed.version().value());
    markerOf(object, stack.versions()).ifPresent(stack::drop);
    if (stack.versions().newest().filter(newest -> newest.number() >= object.number()).isPresent()
        || stack.versions().find(object.version()).isPresent()) {
      return;
    }
    var place =
        object.place() instanceof ObjectRow.Place.Parts parts
            ? copyParts(batch, parts)
            : renamed.content().map(content -> store(batch, content));
    if (place.isPresent()) {
      var set = ObjectRow.Annotations.NONE;
      for (var annotation : renamed.annotations().entrySet()) {
        set =
            Annotations.put(
                batch, bucket.get().id(), set, annotation.getKey(), annotation.getValue());
      }
      stack.putBack(object.withPlace(place.get()).withAnnotations(set));
    }
  }

  /**
   * Returns the marker that a rename with versioning has left, unless the key has newer objects.
   */
  private static Optional<StoredVersion> markerOf(ObjectRow renamed, KeyVersions versions) {
    return versions
        .newest()
        .filter(newest -> newest instanceof StoredVersion.DeleteMarker)
        .filter(marker -> marker.number() > renamed.number())
        .filter(marker ->
            versions
                .newestInVersions(marker.number())
                .filter(below -> below.number() > renamed.number())
                .isEmpty());
  }

  private static ObjectRow.Place store(Batch batch, Content content) {
    long number = batch.nextContent();
    var at = RowKeys.content(number);
    batch.rows().put(Family.CONTENTS, at, RecordRow.CONTENT.encode(at, content));
    GarbageQueue.reference(batch, GarbageQueue.extentsOf(content));
    return content instanceof Content.Inline
        ? new ObjectRow.Place.Inline(number)
        : new ObjectRow.Place.Striped(number);
  }

  /**
   * Copies parts, because the garbage queue may still remove their rows. Returns empty if it has
   * removed some already.
   */
  private Optional<ObjectRow.Place> copyParts(Batch batch, ObjectRow.Place.Parts deleted) {
    var parts = partition.all(Family.PARTS, RowKeys.parts(deleted.content()));
    if (parts.size() != deleted.count()) {
      return Optional.empty();
    }
    long content = KeyspaceState.unusedContentId(batch.rows(), deleted.content());
    long offset = 0;
    for (var row : parts) {
      var part = PartRow.decode(row.key(), row.value());
      int number = RowKeys.partNumberOf(row.key());
      var key = RowKeys.part(content, number);
      batch.rows().put(Family.PARTS, key, part.encode(key));
      GarbageQueue.reference(batch, GarbageQueue.extentsOf(part.content()));
      KeyspaceState.putPartOffset(batch.rows(), content, number, offset);
      offset += part.length();
    }
    new PartsHead(parts.size(), offset, 0).write(batch.rows(), content);
    return Optional.of(new ObjectRow.Place.Parts(content, parts.size()));
  }
}
