/**
 * Rebuilds a lost index from the data disks, for {@code ninebark recover index}. It has two
 * sources: the newest snapshot of the index, which is stored in stripes, and the recovery records
 * that later uploads have left in the headers of their shards. Changes that wrote no shard since
 * the snapshot, such as deletions and tags, are not in those records. No replica and no gateway may
 * run meanwhile.
 *
 * <p>Start at {@link ninebark.metadata.recovery.IndexRecovery}, which runs the steps. {@code
 * ShardInventory} lists all shards, and {@code RestoredSnapshots} finds the snapshot among them.
 * Headers cost a seek each, so they are read only for stripes that may be newer than the snapshot.
 * {@code StripeRelocation} corrects the references to data that has moved since. {@code
 * ContentAssembler} joins the remaining stripes into objects and parts, {@code ReplayRule} decides
 * which of those are really newer, and {@code CommandReplay} commits them again.
 *
 * <p>Intermediate results lie on disk in a {@code Scratch}, so the heap does not grow with the
 * store and an interrupted recovery continues. The recovered index is put on hold, so that
 * background work deletes nothing before the operator has looked at it.
 */
package ninebark.metadata.recovery;
