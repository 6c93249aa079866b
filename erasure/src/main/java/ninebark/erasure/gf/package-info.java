/**
 * The algebra of Reed-Solomon codes. Start at {@link ninebark.erasure.gf.GaloisField}, which
 * defines how bytes are multiplied in GF(2^8). {@code GeneratorMatrix} builds the matrix that
 * encodes a stripe, and {@code Matrix} inverts the rows of the surviving shards to decode it. This
 * package prepares the coefficients, and {@code erasure.kernel} applies them to the bytes of
 * shards.
 */
package ninebark.erasure.gf;
