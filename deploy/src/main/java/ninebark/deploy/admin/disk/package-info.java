/**
 * Adding, replacing, draining and removing disks: the admin endpoints and the commands.
 *
 * <p>These classes preview a change and request it. The moves are planned by {@code MovePlanner} in
 * {@code storagenode.placement}, and carried out in {@code scrubber.rebalance}. {@code
 * DiskEndpoints} has the speed that a preview assumes, and {@code Replacement} the timeouts of a
 * replacement.
 */
package ninebark.deploy.admin.disk;
