/**
 * Determines whether the store is healthy, and what the operator should do if it is not. The
 * package changes nothing.
 *
 * <p>Collecting is separate from judging. {@link StatusCollector} gathers the state of all parts
 * into a {@link StatusSnapshot}, and waits only briefly for the index or a drive, because the
 * status is needed most when they hang. {@link StatusEvaluation} then draws its conclusions with
 * pure functions. {@link GroupTolerance} and {@link DataFolderTolerance} say which further failures
 * the shards, the index and the keys would survive. {@link Findings} and {@link NodeFindings}
 * decide what deserves a warning, and {@link FindingText} has the words and the advice for each
 * {@link Finding}.
 *
 * <p>The command, the console, the metrics and the alerts all use this evaluation. {@link
 * StatusView} is its form in JSON, and {@link StatusReport} its text. Space is calculated beside
 * it: {@link UsableSpace} estimates how much more fits, and {@link SpaceBreakdown} accounts for
 * what is used. Start at {@link StatusEvaluation}.
 */
package ninebark.deploy.status;
