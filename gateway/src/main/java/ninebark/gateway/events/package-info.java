/**
 * The changes of buckets on their way out of the store: change feeds, notifications and their
 * destinations. Knows no S3 operation.
 *
 * <p>{@code feed} decides the order, the parallelism and the retries of all deliveries. {@code
 * notification} selects the events and writes their JSON, and {@code destination} speaks to
 * webhooks and brokers.
 */
package ninebark.gateway.events;
