/**
 * Records what has happened to each request, for operators and for the owners of buckets.
 *
 * <p>While a request is served, the pipeline collects the facts about it in an {@link
 * AccessRecord}. When it ends, {@link RequestRecorder} passes that record to the metrics, the
 * {@link AccessLog}, the audit log, the {@link BucketLogs} and the lists of recent failed and slow
 * requests, which {@code status} and {@code explain} show. The recorder also tells the process that
 * it is not idle, and keeps the {@link RunningReads} whose data garbage collection must not erase
 * early.
 *
 * <p>Clients decide how many requests there are and what they contain. So the lists and buffers
 * here are bounded, only the busiest buckets get metrics of their own ({@link BucketMeters}), and
 * text from clients is escaped before it reaches a log. Start at {@link RequestRecorder}.
 */
package ninebark.gateway.record;
