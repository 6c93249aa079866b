/**
 * The operations of S3, and what only they need.
 *
 * <p>Start at {@link ninebark.gateway.s3.S3Request}, then at a class in {@code operation}.
 *
 * <p>The headers that several operations share are read in {@code parameter}. Limits of size, and
 * the way of a body to and from the disks, are in {@code backend}. Whatever must be atomic, such as
 * preconditions, versioning, Object Lock and quotas, is decided in {@code metadata.state}. {@code
 * RunningAuthorization} checks the rights of a long request again while it runs.
 */
package ninebark.gateway.s3;
