/**
 * Placement of stripes: groups of disks, the failures they tolerate, and changes of both. Pure:
 * takes topology and scheme, returns groups. The schemes are chosen in {@code planner}, beside this
 * package.
 *
 * <p>Start at {@link ninebark.storagenode.placement.Placement}.
 */
package ninebark.storagenode.placement;
