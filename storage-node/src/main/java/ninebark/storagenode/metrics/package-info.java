/**
 * Metrics whose set of labels changes while the server runs, such as one gauge for each partition
 * of the index. {@link ninebark.storagenode.metrics.GaugeTable} replaces the rows of such a metric
 * without disturbing a concurrent scrape.
 */
package ninebark.storagenode.metrics;
