/**
 * The benchmarks behind {@code ninebark bench}. This module depends on others only to measure them,
 * and nothing in the store's data paths depends on it.
 *
 * <p>There are four kinds of measurement. {@code codec} checks and times the erasure coders that
 * {@code coder} makes callable. {@code load} tests any S3 endpoint, with the HTTP client in {@code
 * client}. {@code ceiling} measures the limits of this machine, against which such a result is
 * judged, and {@code drives} measures a store on a model of spinning drives. {@code report} stores,
 * prints and compares results.
 *
 * <p>Start at {@link Bench}, which lists the commands.
 */
package ninebark.bench;
