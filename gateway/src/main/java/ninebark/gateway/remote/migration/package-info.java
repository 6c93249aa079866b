/**
 * Copies buckets from another store that speaks S3, with the ids and times of their versions.
 *
 * <p>The new store is the only record of progress: each comparison lists both stores and copies
 * what is missing, so a migration can be stopped anywhere and started again. Start reading at
 * {@link ninebark.gateway.remote.copy.KeyComparison}, then {@link
 * ninebark.gateway.remote.migration.Migration}.
 */
package ninebark.gateway.remote.migration;
