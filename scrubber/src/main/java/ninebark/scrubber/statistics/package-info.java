/**
 * Failure statistics of the cluster, from which its durability is computed.
 *
 * <p>Start at {@link ninebark.scrubber.statistics.StatisticsCollector}.
 */
package ninebark.scrubber.statistics;
