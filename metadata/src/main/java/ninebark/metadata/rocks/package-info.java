/**
 * The rows of the index in RocksDB. RocksDB's write-ahead log is off, because the Raft log replaces
 * it.
 *
 * <p>Knows rows but not their meaning. Start at {@link ninebark.metadata.rocks.RocksRowStore}.
 *
 * <p>{@code RocksRowStore} has the options of RocksDB. {@code BlobFiles} decides when garbage is
 * worth a compaction, {@code TableFiles} when it is worth a new copy of the rows, and {@code
 * DeferredChanges} when a writer must wait.
 */
package ninebark.metadata.rocks;
