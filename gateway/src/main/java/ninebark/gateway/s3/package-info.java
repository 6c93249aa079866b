/**
 * The operations of S3, from the point at which a request has been authenticated and authorized.
 *
 * <p>A handler in {@code operation} turns an {@link S3Request} into an {@link S3Response}. It reads
 * shared headers with {@code parameter}, and reaches the index and the disks through {@code
 * backend}. Whatever must be atomic, such as preconditions, versioning, Object Lock and quotas, is
 * finally decided in {@code metadata.state}, because checks in a gateway would race. A client
 * controls how long its request lasts, so {@link RunningAuthorization} checks its rights again
 * while it runs.
 *
 * <p>{@code origin} and {@code past} give the same handlers another view of the index, for a bucket
 * that is being migrated and for a bucket at an earlier time. {@code condition} supplies the values
 * that policies test, and {@code inventory}, {@code targets} and {@code watch} support one feature
 * each. Start at {@link S3Request}, and then read {@code PutObject}.
 */
package ninebark.gateway.s3;
