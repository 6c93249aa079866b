/**
 * MinIO's admin API and health addresses, so that its client {@code mc} and scripts written for it
 * work with this store. Start at {@link ninebark.gateway.services.minio.MinioApi}.
 *
 * <p>The package translates. It has no state of its own: users, policies, keys and quotas are those
 * of IAM and of the index.
 *
 * <p>MinIO's environment variables are in {@code deploy.setup.minio}, and its deviations from S3 in
 * {@code MinioCompatibility} and {@code MinioSpelling}. {@code MinioApi} limits the size of
 * requests, and {@code MinioArchive} that of archives.
 */
package ninebark.gateway.services.minio;
