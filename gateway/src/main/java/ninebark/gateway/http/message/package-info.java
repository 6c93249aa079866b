/**
 * The parts of an HTTP message as values, independent of sockets, signatures and S3 operations.
 *
 * <p>A signature covers a request as it was sent, so {@link Target} is not normalized, and {@link
 * Headers} and {@link QueryParameters} keep their original order. {@link PercentCoding} refuses
 * invalid input instead of repairing it. A body is a {@link ByteSource}, which delivers its bytes
 * in pieces, so that decoders can be stacked on it without holding the whole body in memory.
 */
package ninebark.gateway.http.message;
