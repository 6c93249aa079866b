/**
 * Makes the partitions of a split index look like one index. Start at {@link
 * ninebark.metadata.raft.routing.PartitionedIndex}, which sends each request to the partition that
 * has its key.
 *
 * <p>The other classes serve requests that span partitions: listings ({@code FullPages}, {@code
 * MergedPage}), renames ({@code ObjectTransfers}) and quotas ({@code QuotaRounds}). When to split
 * or merge is decided in {@link ninebark.metadata.partition}. {@code PartitionedIndex} has the
 * interval at which the map of partitions is refreshed.
 */
package ninebark.metadata.raft.routing;
