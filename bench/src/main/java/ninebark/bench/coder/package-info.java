/**
 * The coders that {@code bench codec} measures: the interface for coders of users, the built-in
 * coders, and the drivers that call them. Knows neither checks nor timing.
 *
 * <p>Start at {@link ninebark.bench.coder.Coder} and {@link ninebark.bench.coder.Driver}.
 */
package ninebark.bench.coder;
