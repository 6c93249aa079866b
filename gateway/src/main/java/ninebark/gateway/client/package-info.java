/**
 * Clients of S3 stores, key services and admin listeners, for commands and workers. Start at {@link
 * ninebark.gateway.client.S3Client}.
 *
 * <p>{@code S3Provider} sends the requests of backups and remote tiers, and works around the
 * differences between providers. {@code KeyService} has the root key encrypted by an external
 * service.
 *
 * <p>{@code S3Client}, {@code S3Provider}, {@code AdminConnection} and {@code KeyService} each have
 * their own timeouts, and the first two their numbers of attempts. {@code KeyServiceConfig} has the
 * longest tolerated outage of a key service.
 */
package ninebark.gateway.client;
