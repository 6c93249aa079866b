/**
 * Adding, replacing, draining and removing disks: the admin endpoints and the commands.
 *
 * <p>These classes preview a change and request it. The moves are planned in {@code
 * storagenode.placement}, and carried out in {@code scrubber.rebalance}.
 */
package ninebark.deploy.admin.disk;
