/**
 * The APIs of the gateway that are not S3.
 *
 * <p>IAM, STS and Organizations ({@code iam}), KMS ({@code kms}) and MinIO's admin API ({@code
 * minio}) share the S3 listener, so clients need only one address. {@link ServiceRequests}
 * recognizes their requests, reads the body and passes it to the right API, which verifies the
 * signature and the rights itself.
 *
 * <p>{@code admin} is a second listener for health checks, metrics and the command line, and {@code
 * console} serves the web console in front of it. {@code declare} creates the buckets and users
 * that the configuration names, and {@code sites} keeps the reports of sites that replicate to this
 * store.
 */
package ninebark.gateway.services;
