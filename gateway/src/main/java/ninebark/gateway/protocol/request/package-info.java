/**
 * Finds out what an HTTP request means in S3: its operation, its bucket and key, its range and its
 * conditions.
 *
 * <p>The design is a table. Each row of {@link S3Operation} says how requests are recognized, which
 * IAM action they need, and what they are called in logs and metrics. {@link Address} takes the
 * bucket and the key from the host name and the path, and {@link Router} picks the most specific
 * row that matches. A request for something that the store would not do is refused, because a 200
 * would claim that it was done. That applies to query parameters in the router, and to headers in
 * {@link UnsupportedHeaders} and {@link ConditionalHeaders}.
 *
 * <p>The other classes are values that the pipeline and the handlers share, such as the {@link
 * Payload} and the {@link ByteRange}, and the headers with which Ninebark's own copies identify
 * themselves. Start at {@link S3Operation}.
 */
package ninebark.gateway.protocol.request;
