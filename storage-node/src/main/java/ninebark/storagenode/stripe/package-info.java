/**
 * Writes and reads the data of objects as erasure-coded stripes across many disks. It sees each
 * disk only as a {@code ShardDisk}, so the same code serves a single server and a cluster. Start at
 * {@link ninebark.storagenode.stripe.StripeStore}, which owns the memory and the other state that
 * all transfers share.
 *
 * <p>For an upload, {@code ExtentWriter} cuts the body into stripes, or fills an {@code UploadPack}
 * if the body is large. {@code StripeWrite} compresses, encrypts and encodes each of them, and
 * appends the shards in parallel to the group that {@code StripePlacement} has chosen. If a disk
 * fails or lags, it can write the stripe again to another group. Background work uses {@code
 * PackStore} to copy existing extents into packs.
 *
 * <p>For a download, {@code ExtentReader} walks the extents and prefetches. {@code RangeFetch}
 * normally reads only the data shards of the requested range. If one is missing, damaged or slow,
 * it reconstructs that range from other shards, which is a degraded read. Missing and damaged
 * shards are reported to a {@code DamageListener}, because repair is the job of {@code scrubber}.
 *
 * <p>Both paths feed {@code DiskHealth}, with which this process avoids disks that fail or are much
 * slower than their peers ({@code Outliers}). When all disks are slow, {@code Congestion}
 * recognizes overload instead, because avoiding disks would then only add work.
 */
package ninebark.storagenode.stripe;
