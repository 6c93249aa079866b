/**
 * Notifications: sends the changes of objects to destinations that the configuration declares.
 * Start at {@link ninebark.gateway.events.notification.Notifications}.
 */
package ninebark.gateway.events.notification;
