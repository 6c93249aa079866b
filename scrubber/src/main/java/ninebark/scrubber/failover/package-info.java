/**
 * Reacts to offline disks: assigns handoff disks, and marks disks as failed after their grace time.
 *
 * <p>Start at {@code DiskFailover}. {@code RepairConfig} has the grace time. The rules that it
 * applies are {@code HandoffDisks} and {@code FailedDisks} in {@code storagenode.placement}.
 */
package ninebark.scrubber.failover;
