/**
 * Compares what the disks hold with what they should hold. It works from the disks' lists of
 * shards, so it finds the missing shards that a scrub, which reads only what is there, cannot see.
 *
 * <p>Start at {@link ninebark.scrubber.check.ConsistencyChecker}, which regularly compares the
 * whole index with the disks in both directions. The index's ledger is sorted like the disks'
 * lists, so {@code RangeCheck} can merge the two page by page. Missing shards go to repair,
 * misplaced shards are moved to their assigned disk, and referenced stripes that cannot be read any
 * more are reported as lost. An unreferenced stripe may belong to a running upload, so it is erased
 * as an orphan only when it is behind the GC watermark, where no commit can reference it any more.
 *
 * <p>{@link ninebark.scrubber.check.RedundancyVerifier} examines only the placement groups that the
 * cluster map marks as incomplete, for example after a disk was replaced. It compares the lists of
 * a group's disks with each other, has the missing shards repaired, and only then lets the
 * redundancy count again. So it is this class that drives the rebuild of a drive.
 */
package ninebark.scrubber.check;
