/**
 * Records of requests: the access log, metrics, audit events, and the last slow and refused
 * requests.
 *
 * <p>Start at {@link ninebark.gateway.record.AccessRecord}.
 *
 * <p>{@code SlowRequests} decides which requests are kept as slow, {@code RecentRefusals} how many
 * refusals are kept, and {@code BucketMeters} which buckets get metrics of their own. {@code
 * BucketLogs} limits the buffered access logs of buckets.
 */
package ninebark.gateway.record;
