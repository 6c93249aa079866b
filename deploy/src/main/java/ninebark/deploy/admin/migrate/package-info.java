/**
 * The command {@code ninebark migrate}, which copies buckets from another store.
 *
 * <p>The copying runs in the command's own process, as a client of both stores: {@link
 * MigrateCommand} drives the passes of {@code gateway.remote.migration}, and reports their
 * progress. If applications are to switch before the copy is complete, the new server must read
 * from the old store too. {@link ReadThroughOptions} arranges that through {@link OriginEndpoints},
 * which also finish the migration of a bucket. Start at {@link MigrateCommand}.
 */
package ninebark.deploy.admin.migrate;
