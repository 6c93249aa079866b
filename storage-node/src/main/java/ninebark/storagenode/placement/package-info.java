/**
 * Placement of stripes: groups of disks, the failures they tolerate, and changes of both. Pure:
 * takes topology and scheme, returns groups. The schemes are chosen in {@code planner}, beside this
 * package.
 *
 * <p>Start at {@link ninebark.storagenode.placement.Placement}.
 *
 * <ul>
 *   <li>{@code GroupBuilder} spreads a new group over AZs, machines and drives.
 *   <li>{@code WriteSafety} decides how many shards a write needs before it is acknowledged.
 *   <li>{@code HandoffDisks} stand in for offline disks, and {@code FailedDisks} replaces those
 *       that stay away for longer than the grace time, which {@code RepairConfig} in {@code
 *       scrubber.repair} sets.
 *   <li>{@code MovePlanner} and {@code StripeBalancing} choose what moves when disks are added,
 *       drained or unevenly full.
 *   <li>{@code ClusterMapChange} refuses a cluster map that would survive less.
 * </ul>
 */
package ninebark.storagenode.placement;
