/**
 * Sends the changes of buckets to consumers outside the store. The index keeps them until each
 * consumer has received them.
 *
 * <p>Notifications and replication both use this package. Start at {@code ChangeSender}. {@code
 * Delivery} retries after a failure, {@code SendingWindow} keeps the changes of one key in order
 * and sets the delay of retries, and {@code Resync} takes over if the feed has dropped changes. How
 * many changes the index keeps is decided by {@code ChangeRows} in {@code metadata.state}. {@code
 * Delivery} has the size of a batch, and {@code ChangeSender} the time after which a change is
 * late.
 */
package ninebark.gateway.events.feed;
