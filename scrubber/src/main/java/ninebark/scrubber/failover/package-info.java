/**
 * Takes disks out of service when they fail. It only changes the cluster map, by the pure rules of
 * {@code storagenode.placement}, and repair and rebalancing then follow that map.
 *
 * <p>Start at {@link ninebark.scrubber.failover.DiskFailover}, which reacts to an offline disk in
 * two steps. Handoff disks take its writes almost at once. Most outages are short, so only after a
 * grace time is the disk marked as failed, and its positions go to other disks, where repair
 * reconstructs the shards. Any gateway may take the first step, because writes wait for it, but
 * only the background leader takes the second.
 *
 * <p>{@code FailingDrives} acts earlier on a drive that still works but keeps producing errors. It
 * drains that drive while its data can still be copied, provided that the other drives can take the
 * data without less protection.
 */
package ninebark.scrubber.failover;
