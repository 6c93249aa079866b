/**
 * Measures how often the store's disks fail and how fast they are rebuilt, so that its nines can
 * rest on its own history and not only on assumptions. Start at {@link
 * ninebark.scrubber.statistics.StatisticsCollector}. Every gateway adds the damage and the repairs
 * that it has seen to the {@code FailureHistory} in the index, but only the background leader adds
 * the outages of disks, so that each counts once.
 */
package ninebark.scrubber.statistics;
