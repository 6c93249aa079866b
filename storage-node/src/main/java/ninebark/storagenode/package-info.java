/**
 * The data of objects: shards on disks, stripes across disks, placement, and the protocol between
 * nodes. The module knows nothing of buckets, keys or S3 beyond the {@link
 * ninebark.storagenode.StripeOwner} that it stores with a shard. This package has its interfaces
 * and values, the cluster map ({@code ClusterMap}), and the encryption of data ({@code
 * DataCipher}). {@code DiskStatus} decides when a disk is nearly full. Start at {@link
 * ninebark.storagenode.Stripes}.
 *
 * <ul>
 *   <li>{@code stripe} writes and reads across many disks: compression, packs, the read cache,
 *       degraded reads, and the reaction to slow or overloaded drives.
 *   <li>{@code planner} chooses the erasure codes, and {@code placement} the disks for their
 *       shards.
 *   <li>{@code shard} stores the shards of one disk, and decides when that disk is full, slow or
 *       faulty.
 *   <li>{@code file} has the file operations, and recognizes physical drives.
 *   <li>{@code wire} is the protocol between machines, and {@code trust} has their certificates.
 *   <li>{@code task} runs the steps of background work on the node that has the disk.
 *   <li>{@code background}, {@code failure}, {@code metrics}, {@code provider}, {@code record},
 *       {@code trace} and {@code units} are tools that the higher modules share.
 * </ul>
 */
package ninebark.storagenode;
