/**
 * The local state of one index replica: its rows, their checkpoints, and the care of its Raft log.
 * The package sends nothing to other replicas.
 *
 * <p>Start at {@link ninebark.metadata.raft.storage.ReplicaRows}, to which entries are applied and
 * from which queries read. The rows are flushed only from time to time, and until then the log has
 * the only durable copy of an entry. After a flush, {@code LogPurge} drops the entries that no
 * follower needs. A replica that needs more than the log has receives one of the {@code
 * Checkpoints} instead. At a start, {@code LogInspector} trims a torn last write, but refuses a log
 * that is damaged anywhere else.
 *
 * <p>Some facts are derived from the entries as they are applied. {@code RunningDigest} and {@code
 * LogHistory} let replicas compare their states and their histories, and {@code ChangeCounter}
 * tells the workers of the process that something has changed.
 */
package ninebark.metadata.raft.storage;
