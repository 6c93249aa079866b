/**
 * Copies buckets from another S3 store, with the ids and times of their versions, while
 * applications still use that store.
 *
 * <p>The new store is the only record of progress. Each pass of {@link Migration} lists both stores
 * and copies what is missing, so a migration can be stopped anywhere and started again, and a
 * further pass picks up what clients have changed meanwhile. Lifecycle rules and quotas are copied
 * last, so that they do not act on a half-copied bucket. {@link StoreComparison} compares the
 * stores without copying, and a {@link DifferenceReport} lists what remains.
 *
 * <p>Start at {@link ninebark.gateway.remote.copy.KeyComparison}, and then read {@link Migration}.
 * Serving objects that have not been copied yet is the job of {@code gateway.s3.origin}.
 */
package ninebark.gateway.remote.migration;
