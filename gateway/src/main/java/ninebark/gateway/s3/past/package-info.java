/**
 * Shows a bucket as it was at an earlier moment, so that any S3 client can read the past. No
 * snapshot is stored for that, because a bucket with versioning still has its old versions.
 *
 * <p>The ordinary handlers run with a {@link PastIndex}, which answers a query for the current
 * version with the version that was current then, and changes nothing. {@link PastListing} derives
 * a listing from all versions in the same way. The request is refused if the bucket has no
 * versioning, or if its lifecycle rules may have deleted versions of that time.
 */
package ninebark.gateway.s3.past;
