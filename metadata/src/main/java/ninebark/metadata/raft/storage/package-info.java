/**
 * The rows, checkpoints and Raft log of one index replica. This package sends nothing to other
 * replicas. Start at {@link ninebark.metadata.raft.storage.ReplicaRows}, which also caches buckets
 * and samples the load of its partition.
 *
 * <p>{@code LogInspector} tells a torn last write from a damaged log at the start, {@code LogPurge}
 * decides how much of the log is kept, and {@code Checkpoints} serves replicas that need more than
 * the log has.
 */
package ninebark.metadata.raft.storage;
