/**
 * Stripes across many disks: writes, reads and degraded reads, which reconstruct missing, damaged
 * or slow shards.
 *
 * <p>Knows disks only as {@link ninebark.storagenode.ShardDisk}. Start at {@link
 * ninebark.storagenode.stripe.StripeStore}.
 *
 * <ul>
 *   <li>Writing: {@code ExtentWriter} cuts an object into stripes, or fills an {@code UploadPack}
 *       if it is large. {@code UploadPackPlan} chooses the size of that pack. {@code
 *       StripePlacement} finds the best placement groups, among which {@code GroupChoice} in {@code
 *       placement} chooses. {@code StripeShape} sets the number of data shards, {@code
 *       StripeBatcher} the wait for a batch, and {@code StripeWrite} compresses ({@code
 *       Compressor}), encrypts, encodes and retries.
 *   <li>Reading: {@code ExtentReader} prefetches, {@code RangeFetch} reconstructs a slow shard
 *       after the wait that {@code DiskHealth} sets, and {@code StripeCache} caches downloads.
 *   <li>Load: {@code DiskHealth} and {@code Outliers} decide which slow drives and machines a
 *       gateway avoids. {@code Congestion} decides when the whole store is overloaded, and {@code
 *       StripeStore} after which wait uploads are then refused with SlowDown. {@code StripeConfig}
 *       limits the memory.
 * </ul>
 *
 * <p>A node judges its own drives in {@code storagenode.shard}, and the drives of the index are
 * judged in {@code metadata.raft.health}.
 */
package ninebark.storagenode.stripe;
