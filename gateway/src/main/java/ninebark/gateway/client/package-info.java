/**
 * Clients of S3 stores and of admin listeners, for commands and workers. Start at {@link
 * ninebark.gateway.client.S3Client}.
 */
package ninebark.gateway.client;
