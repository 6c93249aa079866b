package ninebark.lifecycle.archive;

/**
 * The sizes with which an archive is written. Readers need not know them.
 *
 * @param pageBytes a page of the catalog ends at this size, before its compression
 * @param tablePageCount a table of a run ends at so many pages; at least 2
 * @param tablePackCount it also ends at so many referenced packs
 * @param largeBytes longer versions are {@linkplain LargeUploads uploaded over several rounds}
 * @param sliceBytes the maximum number of bytes of large objects that are uploaded per round
 * @param rewriteEntryCount a round adds about so many entries to a {@linkplain Manifest.Rewrite
 *     full run}
 * @param keyEntryCount the heap holds about so many version ids and archived blobs of one key
 */
record WriterLimits(
    int pageBytes,
    int tablePageCount,
    int tablePackCount,
    long largeBytes,
    long sliceBytes,
    long rewriteEntryCount,
    int keyEntryCount) {
  static final WriterLimits DEFAULT =
      new WriterLimits(
          256 << 10,
          512,
          32 << 10,
          64 << 20,
          1 << 30,
          500_000,
          Math.clamp(Runtime.getRuntime().maxMemory() / 8192, 1_000, 1_000_000));
}
