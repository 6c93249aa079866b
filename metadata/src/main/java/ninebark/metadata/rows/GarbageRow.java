package ninebark.metadata.rows;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.metadata.Content;
import ninebark.storagenode.Extent;

/**
 * Extents that are to be erased. One row holds a list of extents, or stands for all parts under one
 * content id; so deleting an object of 10,000 parts writes one row. Part n of such a row has the
 * garbage id {@code serial + n}. Kind 'G'.
 */
public sealed interface GarbageRow {
  RecordRow<GarbageRow> FORMAT = RecordRow.of("garbage", 'G', GarbageRow.class);

  /**
   * @param parts the content id of the parts that had these extents before a move
   */
  record Extents(List<Extent> extents, Optional<Long> parts) implements GarbageRow {}

  record Parts(long content) implements GarbageRow {}

  /** Parts that another partition has or had too: their rows are removed, and nothing is erased. */
  record OtherParts(long content) implements GarbageRow {}

  /**
   * An object that was renamed to another partition, for a recovery. Its stripes are not counted as
   * references.
   *
   * @param version its row as VERSIONS would have it
   * @param content empty for parts, whose rows stay as garbage
   */
  record Renamed(Row version, Optional<Content> content, Map<String, AnnotationRow> annotations)
      implements GarbageRow {}

  default byte[] encode(byte[] key) {
    return FORMAT.encode(key, this);
  }

  static GarbageRow decode(byte[] key, byte[] value) {
    return FORMAT.decode(key, value);
  }
}
