/**
 * Sends the changes of buckets to consumers outside the store: each change at least once, and those
 * of one key in their order. Notifications and replication both use this package, by implementing
 * {@link Consumer}.
 *
 * <p>The index keeps a feed of each bucket's changes, with the position of each consumer, so
 * another gateway can continue after a crash. In the gateway that leads the background work, {@link
 * ChangeFeeds} finds the feeds with new changes, and passes them to a {@link ChangeSender} for each
 * kind of consumer. The sender runs one {@link Delivery} for each bucket and consumer, which
 * retries with growing pauses, so a consumer that fails delays only itself. Within a delivery,
 * {@link SendingWindow} sends different keys in parallel.
 *
 * <p>A feed is bounded, so a consumer that stays away for long misses changes. {@link Resync} then
 * lets the consumer deal with the gap: replication compares the buckets, and a notification reports
 * the loss. Start at {@link ChangeSender}.
 */
package ninebark.gateway.events.feed;
