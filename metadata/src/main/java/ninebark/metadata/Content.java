package ninebark.metadata;

import java.util.List;
import ninebark.storagenode.Extent;

/** Location of an object's bytes. */
public sealed interface Content {
  /**
   * In the index itself. The array is shared and never changed, and two such records are never
   * compared.
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Inline(byte[] bytes) implements Content {}

  /**
   * In stripes. In a command they are newly written, and none may be older than the GC watermark.
   */
  record Striped(List<Extent> extents) implements Content {
    public Striped {
      extents = List.copyOf(extents);
    }
  }

  /**
   * In parts with rows of their own; {@link PartCursor} lists them, and {@link Query.ReadSlice}
   * locates a range.
   *
   * @param object the object, whose partition of the index has the parts
   */
  record Parts(KeyPosition object, long contentId, int count) implements Content {}
}
