/**
 * Decides when the index is split into more partitions, when two are merged again, and which
 * servers hold each of them. This package is only the policy: {@code raft.replica} carries the
 * changes out, and {@code raft.routing} hides them from callers.
 *
 * <p>Start at {@link ninebark.metadata.partition.PartitionMonitor}, which measures the size and the
 * load of all partitions. On the background leader, it passes the measurements to {@code
 * PartitionSplitter}, which splits a partition that stays above the {@code SplitLimits} and merges
 * neighbours that stay small, and to {@code PartitionBalancer}, which spreads replicas and leaders
 * over the servers. Both make one change at a time, because each change costs an election or a
 * copy.
 */
package ninebark.metadata.partition;
