/**
 * The consistency check: compares the index with the disks, in both directions.
 *
 * <p>Start at {@link ninebark.scrubber.check.ConsistencyChecker}. {@link
 * ninebark.scrubber.check.RedundancyVerifier} compares the disks of single placement groups, so
 * that their redundancy counts again after a disk was replaced.
 *
 * <p>So the check finds both missing shards, which it passes to repair, and orphans: stripes that
 * no object references, which it erases once they are behind the GC watermark. Their minimum age is
 * set in {@code lifecycle.garbage}, and the interval of the check by {@code ScrubConfig} in {@code
 * scrubber.scrub}. {@code ConsistencyChecker} has the share of time that the check takes, and
 * {@code RedundancyVerifier} chooses the group that is verified next.
 */
package ninebark.scrubber.check;
