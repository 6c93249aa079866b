/**
 * Scrubbing: reads all stored shards, and the files of the index, to find corruption before a
 * client does.
 *
 * <p>Start at {@link ninebark.scrubber.scrub.ScrubScheduler}.
 *
 * <p>{@code ScrubConfig} has the intervals, {@code ScrubRate} the speed, and {@code ParityCheck}
 * compares the shards of a stripe with each other.
 */
package ninebark.scrubber.scrub;
