package ninebark.erasure.durability;

/**
 * Unrecoverable read errors, as a drive's data sheet gives them. The model takes the data sheet
 * literally: each read of a repair fails at this rate, however recently the shard was scrubbed, and
 * one error makes the whole shard useless.
 *
 * @param perBit errors per bit read, such as 1e-14
 */
public record ReadErrors(double perBit, double shardBytes) {
  public static final ReadErrors NONE = new ReadErrors(0, 1);

  /** The models assume that an unreadable shard is the exception. */
  private static final double MAX_PER_SHARD = 0.01;

  public ReadErrors {
    if (!(perBit >= 0 && shardBytes >= 1 && perBit * Byte.SIZE * shardBytes <= MAX_PER_SHARD)) {
      throw new IllegalArgumentException(
          "read errors: found %s per bit and shards of %s, expected a rate such as 1e-14 at which at most %s of the shards are unreadable"
              .formatted(
                  Figures.number(perBit),
                  Figures.bytes(shardBytes),
                  Figures.percent(MAX_PER_SHARD)));
    }
  }

  public boolean none() {
    return perBit == 0;
  }

  /** Returns the probability that the read of one shard fails. */
  public double perShard() {
    return perBit * Byte.SIZE * shardBytes;
  }
}
