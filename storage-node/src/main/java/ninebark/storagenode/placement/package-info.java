/**
 * Decides which disks hold the shards of a stripe, and how that changes when disks fail, join or
 * leave. The code is pure: it takes a cluster map and returns a decision or the next map. The
 * workers in {@code scrubber} move the bytes, and {@code planner} chooses the erasure codes.
 *
 * <p>Stripes are not placed one by one. Start at {@link ninebark.storagenode.placement.Placement},
 * which creates a limited number of placement groups. {@link
 * ninebark.storagenode.placement.SpreadGoals} decides how widely they are spread over AZs, racks
 * and machines, and {@code Capacity} how much they then hold. New groups, moves, repairs and
 * previews all follow that one goal. For each new stripe, {@code GroupChoice} picks a group, and
 * {@code WriteSafety} decides whether enough of its shards are stored to acknowledge it.
 *
 * <p>When a disk goes offline, {@code HandoffDisks} lets another disk take its new shards. If it
 * stays away, {@code FailedDisks} gives its positions in the groups to other disks, where repair
 * reconstructs the shards. {@code ShardVerification} records that those positions do not count as
 * redundancy until they have been verified. Growing, draining and rebalancing are all planned by
 * {@code Relocation}, which moves one position of a group at a time.
 *
 * <p>Whatever has planned a new map, {@code ClusterMapChange} checks it before it is published, and
 * refuses a move after which a group would survive fewer failures than it does now. {@code
 * MoveRule} has the exception for a store that shrinks on purpose.
 */
package ninebark.storagenode.placement;
