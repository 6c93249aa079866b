/**
 * Background tasks that run repeatedly or in parallel, and the client traffic that they yield to.
 *
 * <p>Start at {@code BackgroundLoop}, which repeats the rounds of every {@code Worker} and retries
 * a failed one. The workers themselves lie in the modules of their subjects.
 *
 * <p>{@code Backlog} decides how much less a worker yields as its work gets late, and {@code
 * TimedTurns} has the length of a turn and how many run at once.
 */
package ninebark.storagenode.background;
