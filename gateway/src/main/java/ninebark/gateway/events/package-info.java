/**
 * Delivers the changes of buckets to receivers outside the store. The package knows no S3
 * operation, because it reads the changes from feeds that the index writes as it applies each
 * command. So no upload waits for a receiver, and a crash after a commit loses no event.
 *
 * <p>{@code feed} reads the changes, and decides the order, the parallelism and the retries of all
 * deliveries, including those of replication. {@code notification} selects the events that a
 * bucket's rules ask for and writes their JSON, and {@code destination} sends it to webhooks and
 * brokers. Start with {@code feed}.
 */
package ninebark.gateway.events;
