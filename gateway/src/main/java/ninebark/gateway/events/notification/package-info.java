/**
 * Turns the changes of objects into S3's event notifications.
 *
 * <p>{@link Notifications} is the link between the feeds and the destinations. For each change, it
 * finds the matching rule of the bucket, has {@link EventRecord} write the JSON, and hands the
 * message to the declared destination. Delivery is at least once, so a receiver may get a message
 * twice. If the feed has dropped changes, the destination gets a message about the gap, and the
 * operator can send the events of existing objects again with {@link EventReplay}.
 *
 * <p>Start at {@link Notifications}.
 */
package ninebark.gateway.events.notification;
