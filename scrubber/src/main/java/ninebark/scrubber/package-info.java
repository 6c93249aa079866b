/**
 * Keeps stored data at its full redundancy: finds missing and corrupt shards, reconstructs them,
 * and moves shards when disks fail, join or leave. The module works on the index and the disks, and
 * must not know S3 or HTTP. It decides and directs, while the machines that have the disks move the
 * bytes ({@code storagenode.task}).
 *
 * <p>Damage is found in three ways. Reads and writes report what they meet, {@code scrub} reads
 * every shard to find corruption, and {@code check} compares the index with the disks to find what
 * is missing. All three feed the queue of {@code repair}. Start at {@link
 * ninebark.scrubber.Scrubber}, which connects these parts. Only the background leader scrubs and
 * checks, but every gateway repairs what is reported to it.
 *
 * <p>Two further packages work through the cluster map: {@code failover} replaces disks that stay
 * offline, and {@code rebalance} moves shards from disks that still work. {@code throttle} makes
 * the work yield to clients, {@code statistics} measures the failures, and {@code state} has what
 * must survive a restart.
 */
package ninebark.scrubber;
