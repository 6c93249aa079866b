package ninebark.metadata.state;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.Content;
import ninebark.metadata.ExtentReference;
import ninebark.metadata.Query;
import ninebark.metadata.ReferencePosition;
import ninebark.metadata.rows.AnnotationRow;
import ninebark.metadata.rows.Cursor;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.PartRow;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;

/** Reads all rows that can reference extents, one page at a time. */
final class ReferenceWalk {
  private static final byte[] FIRST_KEY = new byte[0];
  private static final byte[] END_KEY = RowKeys.after(FIRST_KEY);

  private final Rows rows;
  private final int limit;
  private final List<ExtentReference.ReferencedExtents> references = new ArrayList<>();
  private Optional<ExtentReference> last = Optional.empty();
  private int rowCount;
  private long extentBytes;

  ReferenceWalk(Rows rows, int limit) {
    if (limit < 1) {
      throw new IllegalArgumentException("limit of a page: must be at least 1, found " + limit);
    }
    this.rows = rows;
    this.limit = limit;
  }

  Query.ReferencePage page(ReferencePosition from) {
    last = from.after();
    boolean atEnd = last.map(this::continueAfter).orElseGet(() -> scanContents(FIRST_KEY));
    return new Query.ReferencePage(references, atEnd ? Optional.empty() : last.map(from::at));
  }

  private boolean continueAfter(ExtentReference after) {
    return switch (after) {
      case ExtentReference.ContentReference(long number) ->
          scanContents(RowKeys.justAfter(RowKeys.content(number)));
      case ExtentReference.PartReference(long content, int number) ->
          scanParts(RowKeys.justAfter(RowKeys.part(content, number)));
      case ExtentReference.AnnotationReference(long set, var name) ->
          scanAnnotations(RowKeys.justAfter(RowKeys.annotation(set, name)));
    };
  }

  private boolean isFull() {
    return rowCount >= limit || extentBytes >= PartQueries.EXTENT_PAGE_BYTES;
  }

  private void add(ExtentReference reference, byte[] row, Content content) {
    last = Optional.of(reference);
    rowCount++;
    if (content instanceof Content.Striped(var extents) && !extents.isEmpty()) {
      references.add(new ExtentReference.ReferencedExtents(reference, extents));
      extentBytes += row.length;
    }
  }

  /** Scans the contents and what follows them; returns true at the end of all rows. */
  private boolean scanContents(byte[] from) {
    try (var walk = rows.scan(Family.CONTENTS, from, END_KEY)) {
      for (; walk.isValid() && !isFull(); walk.next()) {
        var number = RowKeys.contentOf(walk.key(), walk.keyLength());
        if (number.isPresent()) {
          var row = walk.row();
          add(
              new ExtentReference.ContentReference(number.getAsLong()),
              row.value(),
              RecordRow.CONTENT.decode(row.key(), row.value()));
        }
      }
      if (walk.isValid()) {
        return false;
      }
    }
    return scanParts(FIRST_KEY);
  }

  private boolean scanParts(byte[] from) {
    try (var walk = rows.scan(Family.PARTS, from, END_KEY)) {
      while (walk.isValid() && !isFull()) {
        long content = RowKeys.idOf(walk.key());
        switch (RowKeys.partsRowKindOf(walk.key())) {
          case HEAD -> {
            if (GarbageQueue.isHandedOver(rows, content)) {
              // Another partition has these parts, and may have erased them.
              walk.seek(RowKeys.after(RowKeys.partsAll(content)));
            } else {
              walk.next();
            }
          }
          case PART -> {
            addPart(walk, content);
            walk.next();
          }
          case OFFSET -> walk.seek(RowKeys.after(RowKeys.partsAll(content)));
        }
      }
      if (walk.isValid()) {
        return false;
      }
    }
    return scanAnnotations(FIRST_KEY);
  }

  private void addPart(Cursor walk, long content) {
    var row = walk.row();
    add(
        new ExtentReference.PartReference(content, RowKeys.partNumberOf(row.key())),
        row.value(),
        PartRow.decode(row.key(), row.value()).content());
  }

  private boolean scanAnnotations(byte[] from) {
    try (var walk = rows.scan(Family.ANNOTATIONS, from, END_KEY)) {
      for (; walk.isValid() && !isFull(); walk.next()) {
        var row = walk.row();
        add(
            new ExtentReference.AnnotationReference(
                RowKeys.idOf(row.key()), RowKeys.annotationNameOf(row.key())),
            row.value(),
            AnnotationRow.decode(row.key(), row.value()).content());
      }
      return !walk.isValid();
    }
  }
}
