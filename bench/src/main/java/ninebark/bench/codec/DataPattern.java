package ninebark.bench.codec;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.IntUnaryOperator;
import java.util.random.RandomGenerator;

/**
 * The kinds of data with which coders are checked. Random bytes never take the shortcuts that
 * coders have for zeros, constants and repetitions, but real data does. The structure of each kind
 * is the same with every seed.
 */
enum DataPattern {
  RANDOM("random data"),
  ZEROS("zeros"),
  ONES("bytes of ff"),
  HIGH_BIT("bytes of 80"),
  CONSTANTS("a constant in each shard"),
  EQUAL_SHARDS("equal shards"),
  EVEN_SHARDS_ZERO("zeros in the even shards"),
  ODD_SHARDS_ZERO("zeros in the odd shards"),
  SHORT_OBJECT("a short object padded with zeros"),
  ZERO_TAILS("zeros at the end of each shard"),
  ZERO_HEADS("zeros at the start of each shard"),
  HOLES("blocks of zeros"),
  SPARSE("sparse data"),
  ONE_BIT("one bit in each shard"),
  /** A coder that looks for zeros only at some places of a shard does not see this byte. */
  INNER_BYTE("one byte inside each shard"),
  PERIOD_2("data that repeats every 2 bytes"),
  PERIOD_8("data that repeats every 8 bytes"),
  PERIOD_64("data that repeats every 64 bytes"),
  PERIOD_4096("data that repeats every 4096 bytes"),
  NEARLY_PERIODIC("data that nearly repeats"),
  TEXT("text"),
  /** Each 512 bytes have all byte values, then zeros, a constant and sparse bytes. */
  MIXED("mixed data");

  /** A prime, so that single bytes fall on every offset within the vectors of a coder. */
  private static final int SPARSE_DISTANCE = 197;

  private final String description;

  DataPattern(String description) {
    this.description = description;
  }

  /** Returns {@code k} data shards. */
  byte[][] generate(int k, int length, RandomGenerator random) {
    var shards = new byte[k][length];
    for (int shard = 0; shard < k; shard++) {
      if (this == EQUAL_SHARDS && shard > 0) {
        shards[shard] = shards[0].clone();
      } else {
        fill(shards[shard], shard, k, random);
      }
    }
    return shards;
  }

  /** Fills a shard that contains zeros. */
  private void fill(byte[] bytes, int shard, int k, RandomGenerator random) {
    int length = bytes.length;
    IntUnaryOperator nonZero = _ -> random.nextInt(1, 256);
    switch (this) {
      case RANDOM, EQUAL_SHARDS -> randomize(bytes, 0, length, random);
      case ZEROS -> {}
      case ONES -> Arrays.fill(bytes, (byte) 0xff);
      case HIGH_BIT -> Arrays.fill(bytes, (byte) 0x80);
      case CONSTANTS -> Arrays.fill(bytes, (byte) (1 + 37 * shard % 255));
      case EVEN_SHARDS_ZERO -> randomize(bytes, 0, shard % 2 == 0 ? 0 : length, random);
      case ODD_SHARDS_ZERO -> randomize(bytes, 0, shard % 2 == 1 ? 0 : length, random);
      case SHORT_OBJECT -> {
        long rest = 1 + (long) k * length * 3 / 10 - (long) shard * length;
        randomize(bytes, 0, Math.clamp(rest, 0, length), random);
      }
      case ZERO_TAILS -> randomize(bytes, 0, 1 + length / 3, random);
      case ZERO_HEADS -> randomize(bytes, length - 1 - length / 3, length, random);
      case HOLES -> {
        // For each power of two, an aligned block of zeros of that size between blocks of data.
        for (int size = 1; 3L * size < length; size *= 2) {
          randomize(bytes, 3 * size, Math.min(length, 4 * size), random);
        }
      }
      case SPARSE -> set(bytes, 5 * shard % SPARSE_DISTANCE, SPARSE_DISTANCE, nonZero);
      case ONE_BIT -> bytes[length - 1 - shard % length] = (byte) (1 << shard % Byte.SIZE);
      case INNER_BYTE -> bytes[(int) (length * 29L / 100)] = (byte) nonZero.applyAsInt(0);
      case PERIOD_2 -> repeat(bytes, 2, random);
      case PERIOD_8 -> repeat(bytes, 8, random);
      case PERIOD_64 -> repeat(bytes, 64, random);
      case PERIOD_4096 -> repeat(bytes, 4096, random);
      case NEARLY_PERIODIC -> {
        repeat(bytes, 8, random);
        set(bytes, SPARSE_DISTANCE / 2, SPARSE_DISTANCE, at -> ~bytes[at]);
      }
      case TEXT -> set(bytes, 0, 1, _ -> random.nextInt('a', 'z' + 1));
      case MIXED ->
          set(
              bytes,
              0,
              1,
              at ->
                  switch (at % 512 / 64) {
                    case 4, 5 -> 0;
                    case 6 -> 0xff - shard;
                    case 7 -> at % 64 == shard % 64 ? nonZero.applyAsInt(at) : 0;
                    default -> at * (2 * shard + 1) + shard;
                  });
    }
  }

  private static void set(byte[] bytes, int first, int distance, IntUnaryOperator value) {
    for (int at = first; at < bytes.length; at += distance) {
      bytes[at] = (byte) value.applyAsInt(at);
    }
  }

  private static void repeat(byte[] bytes, int period, RandomGenerator random) {
    randomize(bytes, 0, Math.min(period, bytes.length), random);
    for (int filled = period; filled < bytes.length; filled *= 2) {
      System.arraycopy(bytes, 0, bytes, filled, Math.min(filled, bytes.length - filled));
    }
  }

  /** Fills a range with random bytes. Those of a short tail are never zero, whatever the seed. */
  static void randomize(byte[] bytes, int from, int to, RandomGenerator random) {
    var words = ByteBuffer.wrap(bytes);
    int at = from;
    for (; at + Long.BYTES <= to; at += Long.BYTES) {
      words.putLong(at, random.nextLong());
    }
    for (; at < to; at++) {
      bytes[at] = (byte) random.nextInt(1, 256);
    }
  }

  @Override
  public String toString() {
    return description;
  }
}
