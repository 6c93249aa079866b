/**
 * Runs the background workers of all modules, so that they survive failures, show their state, and
 * leave an idle server alone. The workers themselves are in the modules of their subjects.
 *
 * <p>Start at {@link ninebark.storagenode.background.BackgroundLoop}, which repeats the rounds of
 * one {@code Worker} and retries a round that fails. Between two rounds it waits on the {@code
 * Activity} of its process. While there is demand, such as requests or repairs, each worker runs at
 * its own interval. A minute after the last demand the process is idle, and a worker runs only
 * after a change, at a due time that it has named, or in the hourly check. ARCHITECTURE.md lists
 * what wakes an idle server.
 *
 * <p>Background work yields to clients, whose bytes {@code ClientTraffic} counts. So that it does
 * not starve in a store that is always busy, a worker reports its {@code Backlog}, whose age raises
 * the worker's share of the drives. Each worker also declares how its {@code Cost} grows with the
 * stored data, and a test holds it to that. {@code BandwidthLimit} paces the work that copies data.
 *
 * <p>The remaining classes run the pieces of a round in parallel or in turns. The three parallel
 * ones differ in what a failure does to the other pieces: {@code ParallelKeys} interrupts them,
 * {@code ParallelWork} completes those that have begun, and {@code ParallelTasks} runs them all.
 */
package ninebark.storagenode.background;
