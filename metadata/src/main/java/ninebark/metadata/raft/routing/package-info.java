/**
 * Makes the partitions of a split index look like one index. Start at {@link
 * ninebark.metadata.raft.routing.PartitionedIndex}, which sends each request to the partition that
 * last had its key. Its knowledge may be outdated, because each partition checks its own range and
 * refers a misdirected request onwards.
 *
 * <p>There are no transactions across partitions, so each request that spans several has its own
 * method. Listings are assembled by {@code FullPages} and {@code MergedPage}. {@code
 * ObjectTransfers} renames an object in steps that any gateway can finish after a crash, and {@code
 * QuotaRounds} moves the unused shares of a quota to the partition that needs them. When to split
 * or merge is decided in {@code metadata.partition}.
 */
package ninebark.metadata.raft.routing;
