/**
 * AWS Signature Version 4, both for the gateway that verifies requests and for the clients that
 * sign them. The package must not know S3 operations, and shares no state between requests except a
 * cache of signing keys.
 *
 * <p>{@link SignatureVerifier} and {@link Signer} both reduce a request to its {@link
 * CanonicalRequest}. The verifier gets the secret from {@link AccessKeys}, and requires that the
 * signature covers every header that can change the meaning of the request. It does this before the
 * body has arrived, so its result says in a {@link PayloadMode} how the body must still be checked.
 * A streamed body is checked chunk by chunk in {@link AwsChunkedBody}, and nothing of it may become
 * visible before its end has been verified.
 *
 * <p>Start at {@link SignatureVerifier}.
 *
 * @see <a
 *     href="https://docs.aws.amazon.com/AmazonS3/latest/API/sig-v4-authenticating-requests.html">Authenticating
 *     requests</a>
 */
package ninebark.gateway.access.sigv4;
