/**
 * Small tools for handling failures, which know nothing of the store so that every package can use
 * them. Start at {@link ninebark.storagenode.failure.Failures}, which turns an exception into a
 * sentence for users. {@code Backoff} spaces out the retries of a request, and {@code Probation}
 * says for how long a drive, a machine or a leader is avoided after a fault.
 */
package ninebark.storagenode.failure;
