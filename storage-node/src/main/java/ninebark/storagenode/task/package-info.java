/**
 * Background work on shards that runs where the disks are: scrubbing, copying, reconstructing and
 * packing. Knows nothing of the index, the cluster map, keys or the network protocol. Start at
 * {@link ninebark.storagenode.task.DiskTask}.
 *
 * <p>{@code NodePacks} chooses the node that writes a pack. {@code DriveBudgets} limits the
 * parallel reads of a drive, and {@code ShardMemory} the memory of tasks.
 */
package ninebark.storagenode.task;
