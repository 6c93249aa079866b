/**
 * Background scrubbing and repair of stripes.
 *
 * <p>Must not know S3 or HTTP. Start at {@link ninebark.scrubber.Scrubber}, which opens the parts:
 * {@code scrub} finds corruption, {@code check} compares index and disks, {@code repair}
 * reconstructs shards, {@code rebalance} moves them between disks, and {@code state} has what they
 * keep in the index.
 *
 * <p>{@code failover} gives up a disk that stays offline, {@code throttle} lets all this work yield
 * to clients, and {@code statistics} counts the failures.
 */
package ninebark.scrubber;
