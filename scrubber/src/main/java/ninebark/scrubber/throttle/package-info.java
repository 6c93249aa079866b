/**
 * Lets scrubbing, repair and rebalancing yield to clients. Start at {@link
 * ninebark.scrubber.throttle.ClientLoad}, which says whether clients are busy. While they are,
 * {@link ninebark.scrubber.throttle.BackgroundThrottle} makes a worker pause in proportion to the
 * time that its last step took. Steps take longer on a loaded drive, so the pauses adapt without
 * any knowledge of the drive's speed.
 *
 * <p>{@code ShardBatch} keeps each step short, and {@code Parallelism} lets a store with more
 * drives take more steps at once.
 */
package ninebark.scrubber.throttle;
