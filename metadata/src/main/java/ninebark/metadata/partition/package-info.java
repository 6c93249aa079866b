/**
 * Decides when partitions are split, merged and moved, and starts that. The package {@code raft}
 * runs their replicas and routes requests. Start at {@link
 * ninebark.metadata.partition.PartitionMonitor}.
 *
 * <p>{@code PartitionSplitter} compares size and load with the {@code SplitLimits}, and {@code
 * PartitionBalancer} spreads replicas and leaders over the machines.
 */
package ninebark.metadata.partition;
