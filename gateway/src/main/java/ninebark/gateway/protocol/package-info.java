/**
 * S3's requests and documents, before the caller is known.
 *
 * <p>{@code request} recognizes the operation, {@code document} validates the settings of buckets,
 * such as CORS and lifecycle rules, and {@code digest} computes ETags and checksums. {@code form},
 * {@code archive} and {@code replication} parse special kinds of bodies.
 */
package ninebark.gateway.protocol;
