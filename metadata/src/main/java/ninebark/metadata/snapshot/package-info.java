/**
 * Stores snapshots of the index on the data disks, in case all its replicas are lost. The package
 * does not depend on Raft or on {@code metadata.recovery}, which restores them. Raft's own
 * snapshots, which shorten its log, are a different thing and belong to {@code
 * metadata.raft.replica}.
 *
 * <p>Start at {@link ninebark.metadata.snapshot.IndexSnapshots}. A snapshot consists of RocksDB's
 * files and a manifest that is stored last. RocksDB's tables are immutable, so only new ones are
 * stored, and an unchanged index costs nothing. The files are objects in an internal bucket ({@code
 * SnapshotBucket}), so they are erasure-coded, scrubbed and repaired like any others. Their names
 * are also in the headers of their shards, which is how a recovery finds them without an index.
 *
 * <p>An encryption key that is newer than the last snapshot would be lost with the index, and its
 * objects with it. {@code IdentityCopies} therefore stores the changes of keys and identities in
 * between.
 */
package ninebark.metadata.snapshot;
