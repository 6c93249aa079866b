/**
 * Reads all stored shards at regular intervals, to find corruption while there is still enough
 * redundancy to repair it.
 *
 * <p>Start at {@link ninebark.scrubber.scrub.ScrubScheduler}, which runs a {@code DiskScrub} for
 * each disk. That class has the disk's node verify the checksums of its shards in batches, so only
 * the findings cross the network, and it passes them to {@code repair}. A shard that was wrong
 * before its checksum was computed passes that test, so {@code ParityCheck} also compares the
 * shards of a stripe with each other, for all new stripes and a part of the older ones. {@code
 * IndexScrub} verifies the index files of this process.
 *
 * <p>A pass takes days. {@code ScrubRate} keeps it fast enough to end within its interval, and lets
 * it go faster only while clients are idle. Its progress and the operator's commands lie in the
 * index ({@code SharedScrubState}), so a pass continues after a restart or under another background
 * leader.
 */
package ninebark.scrubber.scrub;
