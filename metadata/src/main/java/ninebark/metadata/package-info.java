/**
 * The index: the metadata of all buckets and objects, the identities and the cluster map,
 * replicated in one order. This package has its interface and its values, such as the valid names
 * of buckets ({@code BucketName}) and the hold after a restore ({@code RestoreHold}). Start at
 * {@link ninebark.metadata.Index}, and then at {@link ninebark.metadata.Command} and {@link
 * ninebark.metadata.Query}.
 *
 * <ul>
 *   <li>{@code state} decides what each command does: versions, preconditions, Object Lock, quotas
 *       and listings. {@code lifecycle} decides when a lifecycle rule is due.
 *   <li>{@code rows} and {@code message} are the formats. {@code rocks} and {@code folder} keep the
 *       rows on a drive.
 *   <li>{@code raft} replicates the index, routes requests between its partitions, and finishes
 *       upgrades. {@code ratis} corrects the library below it.
 *   <li>{@code partition} decides when the index is split or merged, by the {@code SplitLimits} of
 *       this package, where {@code PartitionPlacement} has the number of replicas.
 *   <li>{@code mirror} and {@code snapshot} keep further copies on the data disks, and {@code
 *       recovery} rebuilds a lost index.
 *   <li>{@code time} protects against wrong clocks by the rules of {@code StoreTime} and {@code
 *       ClusterClock}, and {@code lease} elects the process that does the background work.
 *   <li>{@code pack} moves extents into packs, and {@code quota} measures the use of quotas.
 * </ul>
 */
package ninebark.metadata;
