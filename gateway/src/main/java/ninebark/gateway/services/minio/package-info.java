/**
 * Serves MinIO's admin API and health addresses, so that its client {@code mc} and scripts written
 * for MinIO work with this store.
 *
 * <p>The package only translates, and has no state of its own: users, policies, keys and quotas are
 * those of IAM and of the index. {@link MinioApi} verifies the signature, and passes a {@link
 * MinioCall} to the class for that group of {@code mc} commands, such as {@link UserEndpoints}.
 * {@link MinioUsers} maps MinIO's users and service accounts to users and their access keys. A call
 * without a counterpart is refused, where possible with the command that does the job here. Another
 * Ninebark also uses this API to replicate identities and settings.
 *
 * <p>Start at {@link MinioApi}. MinIO's environment variables are in {@code deploy.setup.minio},
 * and its deviations from S3 in {@code MinioCompatibility} and {@code MinioSpelling}.
 */
package ninebark.gateway.services.minio;
