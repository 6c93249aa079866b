/**
 * Decides when partitions are split, merged and moved, and starts that. The package {@code raft}
 * runs their replicas and routes requests. Start at {@link
 * ninebark.metadata.partition.PartitionMonitor}.
 */
package ninebark.metadata.partition;
