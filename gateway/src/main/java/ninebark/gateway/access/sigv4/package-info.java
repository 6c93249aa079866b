/**
 * AWS Signature Version 4: canonical requests, signing for clients, verification for the gateway,
 * and signed chunks of streaming bodies. Pure except for a cache of signing keys. Must not know S3
 * operations.
 *
 * <p>Start at {@link ninebark.gateway.access.sigv4.SignatureVerifier} and {@link
 * ninebark.gateway.access.sigv4.Signer}. {@code SignatureVerifier} has the allowed clock skew and
 * the longest lifetime of a presigned URL.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-authenticating-requests.html">Authenticating
 *     requests</a>
 */
package ninebark.gateway.access.sigv4;
