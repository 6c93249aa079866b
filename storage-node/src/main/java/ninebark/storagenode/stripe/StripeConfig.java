package ninebark.storagenode.stripe;

import java.time.Duration;
import java.util.Optional;

/**
 * Memory for reading and writing stripes.
 *
 * @param writeMemoryBytes buffers of all uploads; further ones wait
 * @param packMemoryBytes memory in which large uploads fill packs; further ones write stripes.
 *     Empty for a share of the memory that the process has to spare
 * @param readMemoryBytes buffers of all downloads; further ones wait. Compressed stripes take up to
 *     a quarter more, remote ones three eighths
 * @param internal sizes and timeouts that only tests change
 */
public record StripeConfig(
    long writeMemoryBytes,
    Optional<Long> packMemoryBytes,
    long readMemoryBytes,
    CacheConfig cache,
    Internal internal) {
  /**
   * Sizes and timeouts that are no configuration keys.
   *
   * @param stripeBytes the most bytes of one stripe: large ones are few records, small ones free
   *     their memory sooner
   * @param smallStripeBytes size of the buffer with which a writer begins; it takes a full one when
   *     the body turns out to be longer
   * @param pieceBytes the most bytes of a range that are read together
   * @param writeTimeout time for fsyncing one shard; afterwards the stripe is written without it
   * @param diskWait time that a write waits while too few disks accept shards: when an AZ fails,
   *     handoff disks replace its disks after a few seconds
   * @param readTimeout time for reading one shard; afterwards the reader reconstructs it
   * @param minLag a request to an SSD counts as late no sooner than this; see {@link Outliers}
   * @param minHedgeDelay parity is read no sooner than this after the data shards
   * @param hedgePercent the most additional reads that replace slow ones, per 100 reads
   * @param breakerDelay time for which a disk that misbehaved is avoided; doubled each time
   * @param maxBreakerDelay the longest such time
   */
  public record Internal(
      int stripeBytes,
      int smallStripeBytes,
      int pieceBytes,
      Duration writeTimeout,
      Duration diskWait,
      Duration readTimeout,
      Duration minLag,
      Duration minHedgeDelay,
      int hedgePercent,
      Duration breakerDelay,
      Duration maxBreakerDelay) {
    static final Internal DEFAULT =
        new Internal(
            4 << 20,
            256 << 10,
            512 << 10,
            Duration.ofSeconds(10),
            Duration.ofSeconds(10),
            Duration.ofSeconds(10),
            Duration.ofMillis(250),
            Duration.ofMillis(20),
            5,
            Duration.ofSeconds(1),
            Duration.ofMinutes(1));
  }

  public static final StripeConfig DEFAULT =
      new StripeConfig(80L << 20, 32L << 20, Internal.DEFAULT);

  public StripeConfig {
    // Three quarters are for full buffers, a stripe and its parity each.
    if (writeMemoryBytes < internal.stripeBytes || readMemoryBytes < 4L * internal.pieceBytes) {
      throw new IllegalArgumentException(
          ("write-memory-bytes and read-memory-bytes: found %s and %s bytes, expected at least"
                  + " %s and %s")
              .formatted(
                  writeMemoryBytes,
                  readMemoryBytes,
                  internal.stripeBytes,
                  4L * internal.pieceBytes));
    }
  }

  public StripeConfig(long writeMemoryBytes, long readMemoryBytes, Internal internal) {
    this(writeMemoryBytes, Optional.empty(), readMemoryBytes, CacheConfig.DEFAULT, internal);
  }

  /** Returns the most bytes of one stripe. */
  public int stripeBytes() {
    return internal.stripeBytes;
  }

  /** Returns the configuration for one writer and one reader at a time. */
  public StripeConfig withLeastMemory() {
    return new StripeConfig(internal.stripeBytes, 4L * internal.pieceBytes, internal);
  }

  /**
   * Returns the configuration with which a storage node writes a pack. No client waits for it, so
   * it waits for a slow disk instead of reading parity.
   */
  static StripeConfig forPackOrder(int stripeBytes) {
    var usual = Internal.DEFAULT;
    return new StripeConfig(
        Math.max(DEFAULT.writeMemoryBytes, stripeBytes),
        DEFAULT.readMemoryBytes,
        new Internal(
            stripeBytes,
            Math.min(stripeBytes, usual.smallStripeBytes),
            Math.min(stripeBytes, usual.pieceBytes),
            usual.writeTimeout,
            usual.diskWait,
            usual.readTimeout,
            usual.readTimeout,
            usual.readTimeout,
            usual.hedgePercent,
            usual.breakerDelay,
            usual.maxBreakerDelay));
  }

  /** Returns these limits with longer timeouts for reading and writing shards. */
  public StripeConfig withLongerTimeouts(Duration more) {
    return new StripeConfig(
        writeMemoryBytes,
        packMemoryBytes,
        readMemoryBytes,
        cache,
        new Internal(
            internal.stripeBytes,
            internal.smallStripeBytes,
            internal.pieceBytes,
            internal.writeTimeout.plus(more),
            internal.diskWait,
            internal.readTimeout.plus(more),
            internal.minLag.plus(more),
            internal.minHedgeDelay,
            internal.hedgePercent,
            internal.breakerDelay,
            internal.maxBreakerDelay));
  }
}
