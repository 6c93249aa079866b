/**
 * Repairs lost shards, those of the stripes with the least redundancy first.
 *
 * <p>Start at {@link ninebark.scrubber.repair.Repairer}; {@link
 * ninebark.scrubber.repair.RepairSchedule} decides what is repaired when.
 *
 * <p>{@code RepairConfig} and {@code RepairThrottle} limit the share of the disks that repair
 * takes, and {@code StripeRepair} directs the repair of one stripe. The bytes are reconstructed
 * where the disks are, in {@code storagenode.task}.
 */
package ninebark.scrubber.repair;
