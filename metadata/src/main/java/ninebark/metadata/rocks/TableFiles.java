package ninebark.metadata.rocks;

/** The immutable files of RocksDB, which mirrors and snapshots copy only once. */
public final class TableFiles {
  /** Less space is not worth a new copy of the rows. */
  private static final long MIN_FREED_BYTES = 16L << 20;

  private TableFiles() {}

  /** Returns true for the name of a table or of a blob file. */
  public static boolean isTable(String name) {
    return name.endsWith(".sst") || name.endsWith(".blob");
  }

  /**
   * Returns true if an earlier copy of the tables is mostly garbage, so that replacing it frees
   * more than it writes. That happens after many bodies were deleted or have moved into packs.
   */
  public static boolean isMostlyGarbage(long copiedBytes, long currentBytes) {
    return copiedBytes - currentBytes >= Math.max(currentBytes, MIN_FREED_BYTES);
  }
}
