/**
 * Makes background work yield to clients.
 *
 * <p>{@code ClientLoad} detects busy clients, and {@code BackgroundThrottle} says how long the work
 * then waits. The reads that tasks queue at a single drive are limited by {@code DriveBudgets} in
 * {@code storagenode.task}.
 */
package ninebark.scrubber.throttle;
