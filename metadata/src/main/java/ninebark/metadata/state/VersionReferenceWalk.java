package ninebark.metadata.state;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import ninebark.metadata.Content;
import ninebark.metadata.ExtentReference;
import ninebark.metadata.ExtentReference.ReferencedExtents;
import ninebark.metadata.KeyPosition;
import ninebark.metadata.Query;
import ninebark.metadata.rows.AnnotationRow;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.ObjectRow;
import ninebark.metadata.rows.PartRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;

/** Reads one page of the rows that reference the extents of some versions. Threads: one. */
final class VersionReferenceWalk {

  private final Rows rows;
  private final List<List<ReferencedExtents>> references = new ArrayList<>();
  private Optional<Integer> nextPart = Optional.empty();
  private final Set<ExtentReference> shared = new HashSet<>();
  private long extentBytes;

  VersionReferenceWalk(Rows rows) {
    this.rows = rows;
  }

  Query.VersionReferences page(
      Query.ReadReferences read, Function<Query.VersionName, Optional<ObjectRow>> lookup) {
    var bounds = PartitionState.boundsOf(rows);
    for (var version : read.versions()) {
      boolean isFirst = references.isEmpty();
      if (!isFirst
          && (isFull() || !bounds.contains(new KeyPosition(read.bucket(), version.key())))) {
        break;
      }
      references.add(new ArrayList<>());
      lookup.apply(version).ifPresent(row -> addVersion(row, isFirst ? read.firstPart() : 0));
    }
    return new Query.VersionReferences(bounds.number(), references, shared, nextPart);
  }

  private void addVersion(ObjectRow object, int firstPart) {
    if (firstPart == 0 && object.annotations().count() > 0) {
      long set = object.annotations().set();
      for (var row : rows.all(Family.ANNOTATIONS, RowKeys.annotations(set))) {
        add(
            new ExtentReference.AnnotationReference(set, RowKeys.annotationNameOf(row.key())),
            row.value(),
            AnnotationRow.decode(row.key(), row.value()).content());
      }
    }
    switch (object.place()) {
      case ObjectRow.Place.Inline _ -> {
        // It has no extents.
      }
      case ObjectRow.Place.Striped(long number) -> {
        if (rows.get(Family.CONTENTS, RowKeys.contentShares(number)).isPresent()) {
          shared.add(new ExtentReference.ContentReference(number));
        }
        var key = RowKeys.content(number);
        rows.get(Family.CONTENTS, key)
            .ifPresent(value ->
                add(
                    new ExtentReference.ContentReference(number),
                    value,
                    RecordRow.CONTENT.decode(key, value)));
      }
      case ObjectRow.Place.Parts(long content, int _) -> addParts(content, firstPart);
    }
  }

  private void addParts(long content, int firstPart) {
    boolean isShared =
        GarbageQueue.PartsHead.read(rows, content).filter(head -> head.shared() > 0).isPresent();
    try (var walk =
        rows.scan(
            Family.PARTS,
            RowKeys.part(content, firstPart),
            RowKeys.after(RowKeys.parts(content)))) {
      for (; walk.isValid(); walk.next()) {
        var row = walk.row();
        int number = RowKeys.partNumberOf(row.key());
        if (isFull()) {
          nextPart = Optional.of(number);
          return;
        }
        var part = new ExtentReference.PartReference(content, number);
        if (isShared) {
          shared.add(part);
        }
        add(part, row.value(), PartRow.decode(row.key(), row.value()).content());
      }
    }
  }

  private boolean isFull() {
    return extentBytes >= PartQueries.EXTENT_PAGE_BYTES;
  }

  private void add(ExtentReference reference, byte[] row, Content content) {
    var extents = GarbageQueue.extentsOf(content);
    if (!extents.isEmpty()) {
      references.getLast().add(new ReferencedExtents(reference, extents));
      extentBytes += row.length;
    }
  }
}
