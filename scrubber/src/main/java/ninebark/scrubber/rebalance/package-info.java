/**
 * Moves shards between disks: draining, growing and rebalancing.
 *
 * <p>{@link ninebark.storagenode.placement.Relocation} decides what is moved. Start at {@link
 * ninebark.scrubber.rebalance.Rebalancer}.
 *
 * <p>{@code StripeBalancing} in {@code storagenode.placement} has the difference in fill from which
 * stripes move; {@code RebalanceConfig} only limits the pace.
 */
package ninebark.scrubber.rebalance;
