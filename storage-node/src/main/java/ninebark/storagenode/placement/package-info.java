/**
 * Placement of stripes: groups of disks, the failures they tolerate, and changes of both. Pure:
 * takes topology and scheme, returns groups. The schemes are chosen in {@code planner}, beside this
 * package.
 *
 * <p>Start at {@link ninebark.storagenode.placement.Placement}.
 *
 * <ul>
 *   <li>{@code GroupBuilder} spreads a new group over AZs, machines and drives, {@code GroupSpread}
 *       ranks such spreads, and {@code Placement} has the number of groups per disk. {@code
 *       GroupChoice} chooses among the groups that suit a write.
 *   <li>{@code WriteSafety} decides how many shards a write needs before it is acknowledged.
 *   <li>{@code HandoffDisks} stand in for offline disks, and {@code FailedDisks} replaces those
 *       that stay away for longer than the grace time, which {@code RepairConfig} in {@code
 *       scrubber.repair} sets and {@code FailedDisks} shortens for a broken disk. {@code
 *       Replacements} chooses the new disk.
 *   <li>{@code MovePlanner} and {@code StripeBalancing} choose what moves when disks are added,
 *       drained or unevenly full. {@code DiskLoads} orders the targets, and {@code DiskRoom} has
 *       their reserve.
 *   <li>{@code ClusterMapChange} refuses a cluster map that would survive less.
 * </ul>
 */
package ninebark.storagenode.placement;
