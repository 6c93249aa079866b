/**
 * Verifies AWS Signature Version 2. S3 replaced it in 2014, but old clients still use it, and boto3
 * still presigns URLs with it in us-east-1.
 *
 * <p>{@link LegacyVerifier} compares the signature in the header or the query with its own over the
 * text that {@link LegacyStringToSign} builds. It has the same kind of result as version 4, so most
 * later code need not know the difference. Version 2 does not cover newer query parameters,
 * however. This package must not know S3 operations, so it is the request pipeline that refuses a
 * request whose operation is selected by such a parameter.
 */
package ninebark.gateway.access.sigv2;
