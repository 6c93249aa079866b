/**
 * Benchmarks: a harness for erasure codecs, load tests for any S3 endpoint, the limits of this
 * machine, and statistical comparison of results. Depends on other modules only to measure them.
 * Only the command line depends on this module.
 *
 * <p>Start at {@link ninebark.bench.Bench}.
 */
package ninebark.bench;
