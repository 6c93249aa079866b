/**
 * Stores, prints and compares results. Pure, except for reading the properties of the machine.
 *
 * <p>Start at {@link ninebark.bench.report.BenchResult}.
 */
package ninebark.bench.report;
