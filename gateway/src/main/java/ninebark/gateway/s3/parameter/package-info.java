/**
 * Request parameters and response headers that several operations share: versions, copy sources,
 * tags, locks, ACLs, metadata and page sizes. Knows no single operation.
 *
 * <p>Start at {@link ninebark.gateway.s3.parameter.RequestedVersion}.
 *
 * <p>{@code ObjectEncryption} chooses the key for SSE-S3, SSE-KMS and SSE-C, and {@code
 * CorsHeaders} adds the headers for CORS.
 */
package ninebark.gateway.s3.parameter;
