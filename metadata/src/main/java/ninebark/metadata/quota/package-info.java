/**
 * Reports how much of their quotas buckets and accounts use, for the status and for metrics. Start
 * at {@link ninebark.metadata.quota.QuotaMonitor}. It only observes: quotas are enforced in {@code
 * metadata.state}, when a command is applied.
 */
package ninebark.metadata.quota;
