/**
 * Stores the rows of the index in RocksDB, without knowing what they mean.
 *
 * <p>Start at {@link ninebark.metadata.rocks.RocksRowStore}. RocksDB's write-ahead log is off,
 * because the Raft log already has that role. The changes of each log entry are one atomic write
 * that includes the entry's position, so after a crash the rows belong to exactly one position, and
 * the log replays the rest. Copies of the rows, such as those for mirrors and snapshots, are
 * usually made of hard links ({@code RocksCheckpoint}). If a copy must belong to a certain
 * position, later changes wait in {@code DeferredChanges}, where readers already see them.
 *
 * <p>Two classes limit what deletions cost in an LSM tree: {@code EmptyRanges} lets scans jump over
 * runs of deleted rows, and {@code BlobFiles} has the bodies of small objects rewritten only when
 * that frees enough space.
 */
package ninebark.metadata.rocks;
