/**
 * The index replicas that run in this process. From the outside in, {@code SelfRepairingIndex}
 * reopens a replica whose files are damaged, {@code RaftIndex} takes commands and queries, {@code
 * RaftReplica} configures and runs Ratis, and {@code RatisStateMachine} applies the committed
 * entries and takes Raft's snapshots. Start at {@link ninebark.metadata.raft.replica.RaftIndex}.
 *
 * <p>{@code LeaderCheck} and {@code FollowerReads} make reads linearizable, and {@code
 * DivergenceCheck} notices replicas whose rows differ. {@code Partitions} and {@code
 * PartitionReplica} carry out the splits, merges and moves that {@link ninebark.metadata.partition}
 * has decided. {@code RecoveredReplica} and {@code SurvivingReplica} prepare the first replica
 * after a recovery.
 *
 * <p>{@code RaftReplica} has the usual election timeouts, which {@code ElectionTimeouts} in {@code
 * metadata.ratis} lengthens while there is no leader. It also decides when rows are flushed and the
 * log is shortened, by its own thresholds and those of {@code IndexLimits} in {@code
 * metadata.raft}.
 */
package ninebark.metadata.raft.replica;
