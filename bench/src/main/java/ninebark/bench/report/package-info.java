/**
 * Stores, prints and compares the results of benchmarks. The package runs no benchmark, so a saved
 * result can be formatted or compared later, on any machine.
 *
 * <p>There are two kinds of result, both saved as JSON with a description of the machine. A {@link
 * BenchResult} comes from a load test or a ceiling, and {@link Summary} prints it. A {@link
 * CodecReport} comes from {@code bench codec}. {@link CodecTable} and {@link CodecCharts} choose
 * its tables and figures once, and {@link CodecPage} and {@link Latex} render them for a browser
 * and for a paper.
 *
 * <p>{@link BenchCompare} reports a difference only if it exceeds the random variation, by the
 * tests in {@link ResultComparison} and {@link CodecComparison}. Start at {@link BenchResult} or
 * {@link CodecReport}.
 */
package ninebark.bench.report;
