/**
 * The clients with which commands and workers talk to S3 stores, key services and admin listeners.
 *
 * <p>{@link AdminConnection} is a connection to one HTTP listener, with or without TLS. {@link
 * S3Client} builds on it: it signs requests, learns the region of the store, and retries temporary
 * failures. Migration and replication use that client directly. Backups and remote tiers lie in a
 * module that cannot see the gateway, so they use it through {@link S3Provider}, which also works
 * around the differences between providers. {@link KeyService} has the root key encrypted by AWS
 * KMS or Vault, and {@link AwsKeys} finds access keys where the AWS CLI keeps them.
 *
 * <p>Start at {@link S3Client}.
 */
package ninebark.gateway.client;
