/**
 * Runs the index replicas of this process. A replica has four layers. From the outside in, {@code
 * SelfRepairingIndex} resyncs it from its peers if its files are damaged, {@link
 * ninebark.metadata.raft.replica.RaftIndex} takes commands and queries, {@code RaftReplica} runs
 * Ratis and sees entries only as bytes, and {@code RatisStateMachine} applies the committed entries
 * to the rows. Start at {@code RaftIndex}.
 *
 * <p>Queries do not pass through the log. To keep them linearizable, a leader first confirms with a
 * majority that it still leads ({@code LeaderCheck}), and a follower that it has caught up ({@code
 * FollowerReads}). Neither check relies on a clock. All replicas must compute the same rows, so
 * {@code DivergenceCheck} compares their digests, and a replica that differs from a majority counts
 * as damaged.
 *
 * <p>If the index is split, {@code Partitions} keeps a {@code PartitionReplica} for each further
 * partition on this server. These classes carry out the splits, merges and moves that {@code
 * metadata.partition} has decided. After a disaster, {@code RecoveredReplica} or {@code
 * SurvivingReplica} prepares the first replica from which the index continues.
 */
package ninebark.metadata.raft.replica;
