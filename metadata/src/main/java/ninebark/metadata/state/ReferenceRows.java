package ninebark.metadata.state;

import java.util.List;
import java.util.Optional;
import ninebark.metadata.ExtentReference;
import ninebark.metadata.rows.AnnotationRow;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.PartRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.storagenode.Extent;

/** Translates between an {@link ExtentReference} and its row. */
final class ReferenceRows {
  private ReferenceRows() {}

  /** Returns the reference for a row key; empty if such a row has no extents. */
  static Optional<ExtentReference> at(Family family, byte[] key) {
    if (family == Family.ANNOTATIONS) {
      return Optional.of(
          new ExtentReference.AnnotationReference(
              RowKeys.idOf(key), RowKeys.annotationNameOf(key)));
    }
    if (family == Family.PARTS && RowKeys.partsRowKindOf(key) == RowKeys.PartsRowKind.PART) {
      return Optional.of(
          new ExtentReference.PartReference(RowKeys.idOf(key), RowKeys.partNumberOf(key)));
    }
    return family == Family.CONTENTS && RowKeys.contentOf(key, key.length).isPresent()
        ? Optional.of(new ExtentReference.ContentReference(RowKeys.idOf(key)))
        : Optional.empty();
  }

  /** Reads the extents of a row; none if the row does not exist. */
  static List<Extent> extents(Rows rows, ExtentReference reference) {
    return switch (reference) {
      case ExtentReference.ContentReference(long number) ->
          extents(rows, reference, Family.CONTENTS, RowKeys.content(number));
      case ExtentReference.PartReference(long content, int number) ->
          extents(rows, reference, Family.PARTS, RowKeys.part(content, number));
      case ExtentReference.AnnotationReference(long set, var name) ->
          extents(rows, reference, Family.ANNOTATIONS, RowKeys.annotation(set, name));
    };
  }

  private static List<Extent> extents(
      Rows rows, ExtentReference reference, Family family, byte[] key) {
    return extents(reference, key, rows.get(family, key));
  }

  /** Decodes the extents of a row; none if it has no value. */
  static List<Extent> extents(ExtentReference reference, byte[] key, Optional<byte[]> value) {
    return value
        .map(row ->
            switch (reference) {
              case ExtentReference.ContentReference _ -> RecordRow.CONTENT.decode(key, row);
              case ExtentReference.PartReference _ -> PartRow.decode(key, row).content();
              case ExtentReference.AnnotationReference _ ->
                  AnnotationRow.decode(key, row).content();
            })
        .map(GarbageQueue::extentsOf)
        .orElse(List.of());
  }
}
