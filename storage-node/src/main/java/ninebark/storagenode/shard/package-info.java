/**
 * The shards of one disk: append-only containers, the shard index, group commit, crash recovery and
 * hole punching.
 *
 * <p>Knows nothing of other disks, placement or schemes. Start at {@link
 * ninebark.storagenode.shard.ShardStore}. The formats are described in {@link
 * ninebark.storagenode.shard.RecordFormat}, {@link ninebark.storagenode.shard.ContainerFormat} and
 * {@link ninebark.storagenode.shard.IdentityFormat}.
 *
 * <ul>
 *   <li>{@code ContainerLog} appends and syncs, and {@code DiskReader} reads and verifies.
 *   <li>{@code ShardStoreConfig} and {@code Headroom} have the size of containers, and the free
 *       space at which a disk refuses writes.
 *   <li>{@code Reclaimer} punches holes where shards were erased, and {@code ContainerStats}
 *       decides when it merges them. {@code Compaction} is the fallback for file systems without
 *       holes, and has its thresholds. {@code DiskStatus} in {@code storagenode} says when a disk
 *       is nearly full.
 *   <li>{@code DeviceMonitor} and {@code LocalDisk} decide when a drive is reported as slow,
 *       stalled or offline. Which drives a gateway avoids is decided in {@code storagenode.stripe},
 *       and when a disk is given up in {@code scrubber.failover}.
 *   <li>{@code LocalDisks} finds the disks of a process by their identities.
 * </ul>
 */
package ninebark.storagenode.shard;
