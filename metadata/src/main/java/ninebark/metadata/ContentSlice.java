package ninebark.metadata;

import java.util.ArrayList;
import ninebark.storagenode.DataCipher;
import ninebark.storagenode.Extent;

/**
 * The location of consecutive bytes of an object. A reader holds a slice instead of the whole
 * content, because an object of 5 TB has more than a million extents.
 *
 * @param offset the position in the object at which {@code content} begins
 */
public record ContentSlice(long offset, Content content) {
  /**
   * Returns the slice without the extents that lie outside a range of the object. Inline bytes and
   * parts have no extents of their own, so they stay as they are.
   *
   * @param limit the most extents to keep, beginning with the first one of the range
   */
  public ContentSlice narrow(long first, long length, int limit) {
    if (!(content instanceof Content.Striped(var extents))) {
      return this;
    }
    var kept = new ArrayList<Extent>();
    long position = offset;
    for (var extent : extents) {
      if (position - first >= length || kept.size() >= limit) {
        break;
      }
      position += extent.length();
      if (position > first) {
        kept.add(extent);
      }
    }
    return kept.size() == extents.size()
        ? this
        : new ContentSlice(position - Extent.length(kept), new Content.Striped(kept));
  }

  /** Returns the slice of an object's content that has all extents of a range. */
  public static ContentSlice of(Content content, long first, long length) {
    return new ContentSlice(0, content).narrow(first, length, Integer.MAX_VALUE);
  }

  /**
   * Returns the position in the object behind the last byte of this slice.
   *
   * @throws IllegalStateException for parts, whose lengths only the index knows
   */
  public long end() {
    return switch (content) {
      case Content.Inline(var encrypted) -> offset + DataCipher.bodyLength(encrypted);
      case Content.Striped(var extents) -> offset + Extent.length(extents);
      case Content.Parts parts ->
          throw new IllegalStateException("expected inline bytes or extents, found " + parts);
    };
  }
}
