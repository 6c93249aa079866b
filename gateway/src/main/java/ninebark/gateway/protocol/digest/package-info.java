/**
 * Computes the digests of a request body while it is received: MD5 for the ETag, the SHA-256 that
 * the signature covers, and S3's checksums.
 *
 * <p>Digests are the most expensive part of an upload, so {@link BodyDigests} computes all of them
 * in one pass, while each piece is still in the CPU cache. {@link Checksums} has the names and
 * formats of S3's checksums, and the rules for combining those of parts. Comparing the results with
 * what the client has sent is left to the caller. Start at {@link BodyDigests}.
 */
package ninebark.gateway.protocol.digest;
