/**
 * Remote tiers: storage classes whose data lies at a provider instead of on the disks. A tier is a
 * backup of one class. Once the backup has a version, the index points to the copy at the provider,
 * and the shards on the disks are erased.
 *
 * <p>Start at {@link ninebark.lifecycle.tier.TierWorker} for offloading, and at {@link
 * ninebark.lifecycle.tier.Tiers} for reading.
 *
 * <p>{@code TierFolder} gives the check of {@code lifecycle.backup} the times before which no pack
 * is deleted: the tier's minimum age and {@code TierWorker.DELETION_DELAY}. {@code TierStatus} says
 * when a tier is late, and {@code TierReader} has the timeout of reads. {@code TierCommands} limits
 * the number of tiers, and {@code Offload} the size of a batch.
 */
package ninebark.lifecycle.tier;
