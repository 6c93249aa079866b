/**
 * The rows, checkpoints and Raft log of one index replica. This package sends nothing to other
 * replicas. Start at {@link ninebark.metadata.raft.storage.ReplicaRows}, which also caches buckets
 * and samples the load of its partition.
 *
 * <p>{@code LogInspector} tells a torn last write from a damaged log at the start, {@code LogPurge}
 * decides how much of the log is kept, and {@code Checkpoints} serves replicas that need more than
 * the log has. {@code Checkpoints} also sets how long they are kept, {@code BucketCache} has the
 * size of the cache, and {@code PartitionLoad} decides when a key is hot.
 */
package ninebark.metadata.raft.storage;
