/**
 * Runs the steps of scrubbing, repair, rebalancing and packing on the machine that has the disk, so
 * that the bytes of shards need not pass through the gateway that directs the work.
 *
 * <p>Start at {@link ninebark.storagenode.task.DiskTask}, which lists the steps. A task carries
 * everything that it needs, because a storage node has no cluster map, index or key. Tasks are
 * idempotent and never replace an intact shard with other bytes, so it is safe if one arrives late
 * or twice. A worker submits a task through {@code DiskTasks}, and {@code TaskRunner} executes it
 * within limits for memory and for each drive. In a cluster, {@code wire} carries the task between
 * the two, whereas a single server calls the runner directly.
 *
 * <p>The most involved tasks use the linearity of Reed-Solomon codes. In a {@code Reconstruction},
 * each AZ adds up its own sources and sends one partial sum instead of all its shards. {@code
 * CopyCheck} verifies a stripe that nodes have written from short signatures, without trusting any
 * single node.
 */
package ninebark.storagenode.task;
