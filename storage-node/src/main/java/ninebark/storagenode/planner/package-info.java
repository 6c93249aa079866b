/**
 * Chooses the erasure codes of a store, and plans the cluster map that follows when drives join or
 * leave. The code is pure, and the search for a code uses the drives and the settings but no
 * measurements. So every gateway makes the same choice, and {@code ninebark plan} can show it in
 * advance.
 *
 * <p>Start at {@link ninebark.storagenode.planner.StorePlanner}. For each storage class, it has
 * {@code ClassPlanner} settle the codes and add the placement groups that they lack. If the
 * configuration names no code, {@code SchemeChoice} searches for the cheapest one that reaches the
 * goal of durability. It judges a candidate by how {@code placement} would spread its shards, by
 * how long a rebuild would take ({@code MissingTime}), and by the models of {@code
 * erasure.durability}. {@code UnequalDrives} adapts the choice to drives of different sizes.
 *
 * <p>A plan is nothing but the next cluster map. Workers derive their steps from that map, so a
 * change continues after any interruption. Other codes mean that all data must be re-encoded, so a
 * store keeps its codes unless it is nearly empty, and only offers better ones to its owner.
 */
package ninebark.storagenode.planner;
