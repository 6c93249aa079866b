/**
 * The coders that {@code bench codec} measures, and the means to call them. The package knows
 * neither checks nor timing.
 *
 * <p>{@link Coder} is the interface that users implement. A {@link CoderSource} says where an
 * implementation comes from: it is a {@link BuiltInCoder}, a class in a jar, a C library ({@link
 * LibraryCoder}) or another process. Opening the source gives a {@link Driver}, which owns the
 * memory of the shards and makes the calls, so the checks and the benchmark treat all four kinds
 * alike. A driver prepares the arguments of a call in advance, so that their preparation is not
 * timed.
 *
 * <p>Beside the store's own codec, the built-in coders include other families of codes for
 * comparison, such as {@link LrcCoder} and {@link ClayCoder}. Start at {@link Coder} and {@link
 * Driver}.
 */
package ninebark.bench.coder;
