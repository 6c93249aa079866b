/**
 * Parses and validates S3's requests and documents. Nothing here depends on who the caller is, so
 * both the access checks and the handlers can build on it.
 *
 * <p>{@code request} recognizes the operation, its bucket and its key, and is the place to start.
 * {@code document} validates the settings of buckets, such as CORS and lifecycle rules, and {@code
 * digest} computes ETags and checksums. {@code form}, {@code archive} and {@code replication} parse
 * the bodies of browser uploads, of tar uploads and of requests from another site.
 */
package ninebark.gateway.protocol;
