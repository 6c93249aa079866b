/**
 * Repairs lost shards, those of the stripes with the least redundancy first.
 *
 * <p>Start at {@link ninebark.scrubber.repair.Repairer}. {@code RepairQueue.ORDER} orders the
 * repairs, and {@link ninebark.scrubber.repair.RepairSchedule} decides whether the next one may
 * begin. {@code RepairConfig} has the delays of retries and the time after which a repair is stuck,
 * and {@code Repairer} the time after which it is late.
 *
 * <p>{@code RepairConfig} and {@code RepairThrottle} limit the share of the disks that repair
 * takes, and {@code StripeRepair} directs the repair of one stripe and chooses the shards to read.
 * {@code BatchRepair} does that for many stripes of a rebuild at once. The bytes are reconstructed
 * where the disks are, in {@code storagenode.task}.
 */
package ninebark.scrubber.repair;
