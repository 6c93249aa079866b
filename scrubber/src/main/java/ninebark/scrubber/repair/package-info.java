/**
 * Reconstructs missing and damaged shards, beginning with the stripes that have the least
 * redundancy left.
 *
 * <p>Start at {@link ninebark.scrubber.repair.Repairer}, which takes the reports of losses and runs
 * the repairs. It leaves the decisions to {@code RepairSchedule}, which has no threads, clocks or
 * disks. The schedule takes the stripes in the order of the {@code RepairQueue}, and {@code
 * RepairThrottle} lets a repair yield to clients only if its stripe lacks a single shard and can
 * lose another.
 *
 * <p>{@code StripeRepair} directs the repair of one stripe. It confirms the loss and chooses the
 * sources, and then the node that receives the shard reconstructs, verifies and writes it ({@code
 * storagenode.task}). When a whole drive is rebuilt, {@code BatchRepair} handles many stripes at
 * once so that hard disks work sequentially, and a stripe that meets an obstacle falls back to a
 * repair of its own.
 *
 * <p>The queue is only in memory. {@code MissingShardReports} therefore records in the index which
 * placement groups lack shards, so that the background leader finds those stripes again if this
 * process stops.
 *
 * <p>Not every missing shard is a loss, because its stripe may be deleted or not committed yet.
 * {@link ninebark.scrubber.repair.StripeReferences#judgeMissingShards} decides that for repairs,
 * for these reports and for the verification of groups.
 */
package ninebark.scrubber.repair;
