/**
 * Requests and responses of S3 as values: the table of operations, the router, bucket and key,
 * ranges and conditions.
 *
 * <p>Start at {@link ninebark.gateway.protocol.request.S3Operation} and {@link
 * ninebark.gateway.protocol.request.Router}. {@code Router} chooses among the operations that match
 * a request, and {@code RequestMemory} limits the memory for parsed documents.
 */
package ninebark.gateway.protocol.request;
