/**
 * Moves shards between working disks, to drain a disk, to fill a new one, or to even out their use.
 * {@code storagenode.placement} plans the moves, and this package carries them out.
 *
 * <p>Start at {@link ninebark.scrubber.rebalance.Rebalancer}, which moves whole positions of
 * placement groups. Once the cluster map records a move, new shards go to the target. {@code
 * ShardMover} has the older shards copied, and erases each from the source only after it was read
 * back. Extents name groups and not disks, so no object changes in the index. The map holds all
 * state of a move, which therefore continues after a crash.
 *
 * <p>Positions are too coarse to make all disks equally full. So when they have settled, {@code
 * StripeRebalancer} copies single stripes to groups on emptier disks, and replaces their extents in
 * the index.
 */
package ninebark.scrubber.rebalance;
