/**
 * Load tests for any S3 endpoint.
 *
 * <p>A {@link Workload} gives each worker a {@link Script}, which is a state machine without I/O.
 * It yields one request after the other, each with a check of its response ({@link S3Steps}). The
 * key, length and content of an object follow from its number and the seed ({@link LoadObjects}),
 * so a download can be verified without remembering the upload.
 *
 * <p>{@link LoadRun} runs the scripts on event loops. In a closed loop, a worker sends its next
 * request after the previous response. In an open loop, requests follow a fixed rate and latency
 * counts from the scheduled start, so that a stalled server cannot hide its delays (coordinated
 * omission). Each event loop has a {@link Recorder} of its own, and these are merged at the end.
 * Start at {@link BenchS3}.
 */
package ninebark.bench.load;
