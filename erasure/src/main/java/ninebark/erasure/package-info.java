/**
 * Reed-Solomon erasure coding: turns k data shards into m parity shards, and reconstructs any lost
 * shards from k others. The module only computes. It does not store or send data, and it depends on
 * no other module.
 *
 * <p>Start at {@link ninebark.erasure.Scheme}, which names a code such as RS(6,2), and then read
 * {@link ninebark.erasure.Codec}, through which callers encode, verify and reconstruct. {@code
 * Codecs} creates the codecs. Encoding and reconstruction both multiply a matrix by some shards, so
 * there is only one implementation, {@code MatrixCodec}. It derives the matrix with {@code gf}, and
 * leaves the multiplication to one of the inner loops in {@code kernel}.
 *
 * <p>Two further packages are independent of the codecs: {@code checksum} computes CRCs and
 * digests, and {@code durability} calculates how likely a code is to lose data. Which code a store
 * uses is decided in {@code storagenode.planner}.
 */
package ninebark.erasure;
