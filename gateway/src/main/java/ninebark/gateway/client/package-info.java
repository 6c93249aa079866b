/**
 * Clients of S3 stores, key services and admin listeners, for commands and workers. Start at {@link
 * ninebark.gateway.client.S3Client}.
 */
package ninebark.gateway.client;
