/**
 * The services that are not S3: IAM, STS, Organizations, KMS, MinIO's API, and the console.
 *
 * <p>{@code admin} is the listener for health checks, metrics and the command line, and {@code
 * declare} creates the buckets and users that the configuration names.
 */
package ninebark.gateway.services;
