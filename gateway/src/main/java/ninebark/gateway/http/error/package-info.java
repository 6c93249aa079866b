/**
 * The catalogue of S3's errors. Code that refuses a request picks an {@link S3Error}, adds its
 * details, and throws the resulting {@link S3Exception}, which the request pipeline turns into the
 * response. Such an exception is an expected outcome and no bug, so it has no stack trace. The
 * catalogue lies in the lowest layer because all the others refuse requests.
 */
package ninebark.gateway.http.error;
