/**
 * Stores the data of objects: as shards on single disks, and as erasure-coded stripes across many.
 * The module knows nothing of the index or of S3's requests. It returns references to what it has
 * written, and the caller must keep them.
 *
 * <p>This package has the interfaces and values that the layers share. Start at {@link
 * ninebark.storagenode.Stripes}, which is the view from above: a caller writes bytes and gets an
 * {@code Extent} for each piece, with which it later reads or erases that piece. An extent names a
 * {@code PlacementGroup} and never a disk, so shards can move without a change to any object. The
 * {@code ClusterMap} says which disks form each group. {@code ShardDisk} is the view from below:
 * one disk, in this process or on another machine. {@code DataCipher} encrypts the data before it
 * is encoded, so a machine that only stores shards needs no key.
 *
 * <p>A write passes from {@code stripe}, which encodes it, through {@code wire} if the disk is
 * remote, to {@code shard}, which appends it to a file by way of {@code file}. {@code trust}
 * authenticates the machines to each other. Beside that path, {@code planner} chooses the erasure
 * codes and {@code placement} the disks, and {@code task} runs the steps of scrubbing and repair on
 * the machine that has the disk. The remaining packages are tools that the higher modules share, of
 * which {@code background} and {@code record} are the most important.
 */
package ninebark.storagenode;
