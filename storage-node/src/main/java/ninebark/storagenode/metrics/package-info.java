/** Gauges of tables that change while the server runs. Knows nothing of their subjects. */
package ninebark.storagenode.metrics;
