/**
 * Copies in other stores: replication to a second site, backups, and migration. All three use the
 * package {@code copy}.
 */
package ninebark.gateway.remote;
