/**
 * A small HTTP/1.1 client for load tests, designed to cost much less CPU time than the server that
 * it measures. It knows how to sign a request, but not the operations of S3.
 *
 * <p>All connections share the few event loops of a {@link Transport}, and each {@link
 * ClientConnection} has one request at a time. {@link RequestWriter} signs a request and frames its
 * body, and {@link ResponseReader} collects or verifies the response. The bodies are ranges of one
 * {@link ContentPattern} that follows from a seed, so the client can send them and verify every
 * downloaded byte without storing or copying objects.
 *
 * <p>Start at {@link ClientConnection}.
 */
package ninebark.bench.client;
