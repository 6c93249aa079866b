/**
 * Several stores side by side on one machine, and the page of numbers that is written from their
 * results. Each measurement is a command line of {@code bench s3}.
 *
 * <p>Start at {@link ninebark.bench.stores.BenchStores}.
 */
package ninebark.bench.stores;
