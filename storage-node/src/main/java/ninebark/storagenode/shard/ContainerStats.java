package ninebark.storagenode.shard;

import ninebark.storagenode.file.DiskFile;

/**
 * The space usage of one container, as the shard index stores it.
 *
 * @param endOffset the end of the container's records
 * @param liveBytes the size of the records that the index points to
 * @param tombstones those that may still be needed
 */
record ContainerStats(long endOffset, long liveBytes, TombstoneSizes tombstones, Holes holes) {
  static final ContainerStats EMPTY =
      new ContainerStats(ContainerFormat.HEADER_BYTES, 0, TombstoneSizes.NONE, Holes.NONE);

  /**
   * What the {@link Reclaimer} has done to a container.
   *
   * @param handledBytes the {@linkplain #deadBytes dead bytes} that it has dealt with
   * @param punchedBytes the pages that the file system has freed
   * @param refusedBytes the pages that only {@link Compaction} can free, because the file system
   *     punches no holes
   * @param mergedOverheadBytes the {@linkplain #overheadBytes overhead} that the last merging left
   */
  record Holes(long handledBytes, long punchedBytes, long refusedBytes, long mergedOverheadBytes) {
    static final Holes NONE = new Holes(0, 0, 0, 0);

    Holes plusPunched(long bytes) {
      return new Holes(handledBytes, punchedBytes + bytes, refusedBytes, mergedOverheadBytes);
    }
  }

  ContainerStats {
    if (liveBytes < 0) {
      throw new IllegalStateException(
          "container: expected no negative number of live bytes, found " + liveBytes);
    }
  }

  /** Returns these statistics with all tombstones among the handled dead bytes. */
  ContainerStats withoutTombstones() {
    long handled = holes.handledBytes + tombstones.sum(_ -> true);
    return new ContainerStats(
        endOffset,
        liveBytes,
        TombstoneSizes.NONE,
        new Holes(handled, holes.punchedBytes, holes.refusedBytes, holes.mergedOverheadBytes));
  }

  /** Returns the size of all records, live or not. */
  long recordBytes() {
    return endOffset - ContainerFormat.HEADER_BYTES;
  }

  /** Returns the size of the records that are neither live nor among the tombstones. */
  long deadBytes() {
    return recordBytes() - liveBytes - tombstones.sum(_ -> true);
  }

  /** Returns the size of the erased shards that still wait for their holes. */
  long erasedBytes() {
    return Math.max(0, deadBytes() - holes.handledBytes);
  }

  /** Returns the space that tombstones, fillers and the partial pages beside holes take. */
  long overheadBytes() {
    return recordBytes() - liveBytes - erasedBytes() - holes.punchedBytes - holes.refusedBytes;
  }

  /**
   * Returns true if neighbouring holes should be merged. That reads every header of the container,
   * so it waits until the overhead has grown by a quarter, and by nearly 1 % of the live bytes.
   */
  boolean needsMerging() {
    long grownBytes = overheadBytes() - holes.mergedOverheadBytes;
    return grownBytes > 2 * DiskFile.PAGE_BYTES
        && grownBytes > Math.max(holes.mergedOverheadBytes / 4, liveBytes / 128);
  }
}
