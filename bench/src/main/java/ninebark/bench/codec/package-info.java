/**
 * {@code bench codec}: checks erasure coders, then times them with JMH. Coders run only in forks.
 *
 * <p>Start at {@link ninebark.bench.codec.BenchCodec}.
 */
package ninebark.bench.codec;
