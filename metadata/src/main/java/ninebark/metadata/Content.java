package ninebark.metadata;

import java.util.List;
import ninebark.storagenode.Extent;
import ninebark.storagenode.ShortBody;

/** Location of an object's bytes. */
public sealed interface Content {
  /**
   * In the index itself. The array is shared and never changed, and two such records are never
   * compared.
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Inline(byte[] bytes) implements Content {
    /** The feature level from which on re-encoding moves bodies into packs. */
    public static final int PACKING_LEVEL = 4;

    /**
     * Bodies up to this length stay in the index, because even a full pack of them would be small.
     */
    public static final int MAX_STAYING_BYTES = 4 << 10;

    /**
     * Returns true if an object of this length begins in the index, and later moves into a pack.
     */
    public static boolean isPackedLater(long length) {
      return length > MAX_STAYING_BYTES && length <= ShortBody.MAX_BYTES;
    }
  }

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
