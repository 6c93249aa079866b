/**
 * Copies buckets between this store and another one, through their S3 endpoints.
 *
 * <p>{@code migration} runs in the command line, and brings the buckets of any S3 store here.
 * {@code replication} runs in the server, and keeps a second site up to date. {@code copy} has the
 * steps of copying, some of which both use. Backups and remote tiers store archives and not objects
 * at the other side, and lie in the module {@code lifecycle}.
 */
package ninebark.gateway.remote;
