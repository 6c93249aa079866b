/**
 * Checksums and digests, for S3's requests and for the store's own formats.
 *
 * <p>Start at {@link ninebark.erasure.checksum.Crc}, which has CRC32, CRC32C and CRC64NVME. The
 * CRCs of two pieces can be combined into the CRC of the whole, so the stripes of an object can be
 * checksummed in parallel. The JDK lacks CRC64NVME, which therefore comes from native code, with
 * lookup tables as the fallback.
 *
 * <p>{@code AlgebraicSignature} serves another purpose. The signatures of a stripe's shards form a
 * valid stripe themselves, so machines can check that their shards agree by exchanging eight bytes
 * for each.
 */
package ninebark.erasure.checksum;
