/**
 * The changes of buckets on their way out of the store: change feeds, notifications and their
 * destinations. Knows no S3 operation.
 */
package ninebark.gateway.events;
