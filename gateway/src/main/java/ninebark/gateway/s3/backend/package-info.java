/**
 * Connects the handlers of S3 with the index and the stripes. The package knows no single
 * operation.
 *
 * <p>Every handler gets a {@link Backend}, the record of all that operations depend on. A variant
 * of it has another cipher or another view of the index, which is how the same handlers serve
 * objects with their own keys, and buckets with an origin.
 *
 * <p>{@link BodyWriter} stores a body and verifies it against the {@link ClientDigests}. A small
 * body travels inside the command to the index, and a larger one is written to stripes first.
 * Either is invisible until the handler commits it. {@link ContentReader} reads a range again,
 * wherever it is stored, and {@link ResumingReader} continues a download whose data background work
 * has moved meanwhile. Accesses that only a handler can discover, such as the source of a copy, go
 * back to the pipeline's rules through {@link ResourceAuthorizer}.
 *
 * <p>Start at {@link Backend} and {@link BodyWriter}.
 */
package ninebark.gateway.s3.backend;
