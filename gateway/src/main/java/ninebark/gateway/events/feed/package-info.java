/**
 * Sends the changes of buckets to consumers outside the store. The index keeps them until each
 * consumer has received them.
 */
package ninebark.gateway.events.feed;
