/**
 * Scrubbing: reads all stored shards, and the files of the index, to find corruption before a
 * client does.
 *
 * <p>Start at {@link ninebark.scrubber.scrub.ScrubScheduler}.
 *
 * <p>{@code ScrubConfig} has the intervals, the limits while clients are busy, and the share of
 * stripes whose shards {@code ParityCheck} compares with each other. {@code ScrubRate} calculates
 * the speed, and {@code DiskScrub} has the size of a batch.
 */
package ninebark.scrubber.scrub;
