/**
 * Snapshots of the index, stored as stripes on the disks at intervals, in case all replicas are
 * lost.
 *
 * <p>This package knows neither the recovery ({@link ninebark.metadata.recovery}) nor Raft. Start
 * at {@link ninebark.metadata.snapshot.IndexSnapshots}.
 *
 * <p>{@code SnapshotConfig} has the interval and the number of snapshots that are kept. {@code
 * IndexSnapshots} decides when the first one is taken, and when one is late. Raft's own snapshots,
 * which shorten its log, are in {@code metadata.raft.replica}.
 */
package ninebark.metadata.snapshot;
