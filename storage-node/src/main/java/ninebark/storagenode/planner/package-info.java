/**
 * The choice of erasure codes: which codes each storage class gets on a set of drives, and which
 * cluster map follows when drives join or leave. It asks {@code placement} where the shards of a
 * code would lie. Pure: it knows neither the index nor the configuration file.
 *
 * <p>Start at {@link ninebark.storagenode.planner.StorePlanner}. {@link
 * ninebark.storagenode.planner.SchemeChoice} makes the choice: it has the limits of the search.
 * {@code ClassPlanner} decides when a store keeps its codes. {@code UnequalDrives} chooses for
 * drives of different sizes, and {@code DurabilityConfig} has the goal and the assumptions. {@code
 * DeviceClasses} chooses between flash and hard disks, {@code StorageClassConfig} limits the width
 * of a code, and {@code RebuildRate} has the assumed speed of a rebuild.
 */
package ninebark.storagenode.planner;
