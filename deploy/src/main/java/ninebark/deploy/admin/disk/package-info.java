/**
 * The command {@code ninebark disk}, which adds, replaces, drains and removes disks, and changes
 * the codes of a store.
 *
 * <p>These classes only preview a change and request it. {@link DrainForecast} and {@link
 * CodeChange} show what it would cost or gain, and {@link DiskEndpoints} and {@link CodeEndpoints}
 * put it into the cluster map. The moves are then planned in {@code storagenode.placement} and
 * carried out in {@code scrubber.rebalance}, so they go on when the command has ended. Even the
 * dialog of a {@link Replacement} can be interrupted, and the same command continues it.
 *
 * <p>Start at {@link DiskEndpoints}.
 */
package ninebark.deploy.admin.disk;
