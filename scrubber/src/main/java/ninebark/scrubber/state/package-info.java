/**
 * The scrubber's state and its formats. All of it lies in the index, on a single server as in a
 * cluster, so that every gateway sees the same state and no machine takes any of it away.
 *
 * <p>{@link ninebark.scrubber.state.FailureHistory} feeds the nines, and {@link
 * ninebark.scrubber.state.PendingDamage} keeps repairs from being forgotten. The packages {@code
 * scrub} and {@code check} save their own progress. {@code PendingDamage} also chooses which
 * stripes a report lists, and how many.
 */
package ninebark.scrubber.state;
