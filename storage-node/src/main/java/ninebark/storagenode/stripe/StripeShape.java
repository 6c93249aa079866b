package ninebark.storagenode.stripe;

import java.util.stream.IntStream;
import ninebark.erasure.Scheme;
import ninebark.storagenode.EncryptedLength;
import ninebark.storagenode.Extent;
import ninebark.storagenode.file.DiskFile;

/**
 * The number and length of a stripe's shards, for its length after compression and encryption. Data
 * shards that are all zero are implied and not stored. Pure arithmetic.
 */
record StripeShape(Scheme scheme, int length, int storedData, int shardBytes) {
  /**
   * Shards begin at multiples of this, so that the encoder's vectors do not cross cache lines. Long
   * shards begin at multiples of {@link DiskFile#PAGE_BYTES}, so that they can be written without a
   * copy.
   */
  static final int ALIGNMENT = 64;

  /**
   * A stripe is cut into as few data shards as keep them at or below this size, until all k are
   * used: small objects cost few disk operations. The rest above 32 KiB is for the tags of
   * encrypted blocks, so that an object of 64 KiB needs two shards and not three.
   */
  static final int SHARD_TARGET_BYTES = (32 << 10) + ALIGNMENT;

  /** The tags lengthen each of up to four data shards by at most a page. */
  private static final long TAGS_BYTES = 4L * DiskFile.PAGE_BYTES;

  static StripeShape of(Scheme scheme, int length) {
    return of(scheme, length, scheme.k());
  }

  /** Returns the shape with at most so many data shards. */
  static StripeShape of(Scheme scheme, int length, int maxDataShards) {
    int wanted = Math.min(maxDataShards, Math.ceilDiv(length, SHARD_TARGET_BYTES));
    int shardBytes = align(Math.ceilDiv(length, wanted));
    return new StripeShape(scheme, length, Math.ceilDiv(length, shardBytes), shardBytes);
  }

  static StripeShape of(Scheme scheme, Extent extent) {
    return new StripeShape(
        scheme,
        extent.wholeStripe().storedLength(),
        extent.storedDataShardCount(),
        extent.shardBytes());
  }

  /**
   * Returns the most data bytes for which a buffer also has space for tags, padding and parity, for
   * any length up to the result.
   *
   * <p>Short stripes are split into fewer than k data shards, but each of these, and each of the m
   * parity shards, may have {@link #SHARD_TARGET_BYTES}.
   */
  static int capacity(Scheme scheme, long bufferBytes, int mostBytes) {
    long mostShard = bufferBytes / scheme.n();
    long evenShard = mostShard / alignment(mostShard) * alignment(mostShard);
    long capacity = Math.min(EncryptedLength.of(mostBytes), evenShard * scheme.k());
    long padding = (long) alignment(SHARD_TARGET_BYTES) * scheme.k();
    long targetShard = align(SHARD_TARGET_BYTES);
    if (targetShard * scheme.n() + padding > bufferBytes) {
      capacity = Math.min(capacity, bufferBytes - padding - targetShard * scheme.m());
    }
    return Math.max(0, EncryptedLength.plain((int) capacity));
  }

  /**
   * Returns the length of a buffer that holds {@code dataBytes}, their tags and parity for the
   * common schemes.
   */
  static long bufferBytes(int dataBytes) {
    return (align(dataBytes) + TAGS_BYTES) * 3L / 2;
  }

  /**
   * Returns true if a shard is all zero because the stripe ends before it; implied shards are not
   * stored.
   */
  boolean isImplied(int shard) {
    return shard >= storedData && shard < scheme.k();
  }

  /** Returns the positions of the shards that are not implied. */
  IntStream positions() {
    return IntStream.range(0, scheme.n()).filter(shard -> !isImplied(shard));
  }

  /** Returns the length of all shards that are not implied. */
  long storedBytes() {
    return (long) storedShards() * shardBytes;
  }

  /** Returns the number of shards on disks. */
  int storedShards() {
    return storedData + scheme.m();
  }

  private static int align(int bytes) {
    return Math.ceilDiv(bytes, alignment(bytes)) * alignment(bytes);
  }

  private static int alignment(long shardBytes) {
    return shardBytes < DiskFile.DIRECT_WRITE_BYTES ? ALIGNMENT : DiskFile.PAGE_BYTES;
  }
}
