/** Copies in other stores: replication to a second site, backups, and migration. */
package ninebark.gateway.remote;
