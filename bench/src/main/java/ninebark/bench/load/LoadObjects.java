package ninebark.bench.load;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Pattern;
import ninebark.bench.client.ContentPattern;
import ninebark.bench.units.ObjectSizes;

/**
 * Derives key, length and content of a run's objects from their numbers, reproducibly for a seed.
 * Keys are distributed evenly under their prefix, like hashes. Pure.
 */
final class LoadObjects {
  private static final long STEP = 0x9E3779B97F4A7C15L;
  private static final long FIRST_FACTOR = 0xBF58476D1CE4E5B9L;
  private static final long SECOND_FACTOR = 0x94D049BB133111EBL;
  private static final long STEP_INVERSE = inverse(STEP);
  private static final long FIRST_INVERSE = inverse(FIRST_FACTOR);
  private static final long SECOND_INVERSE = inverse(SECOND_FACTOR);
  private static final Pattern NAME = Pattern.compile("[0-9a-f]{16}");

  private final String bucket;
  private final String prefix;
  private final String encodedPrefix;
  private final long seed;
  private final ObjectSizes sizes;

  LoadObjects(String bucket, String prefix, long seed, ObjectSizes sizes) {
    this.bucket = bucket;
    this.prefix = prefix;
    this.encodedPrefix = "/" + bucket + "/" + encode(prefix, true);
    this.seed = seed;
    this.sizes = sizes;
  }

  String bucketPath() {
    return "/" + bucket;
  }

  String prefix() {
    return prefix;
  }

  LoadObject get(long number) {
    long hash = mix(seed + number * STEP);
    var name = HexFormat.of().toHexDigits(hash);
    return new LoadObject(
        prefix + name,
        encodedPrefix + name,
        (int) (hash & (ContentPattern.VARIANT_COUNT - 1)),
        sizes.of(mix(hash)));
  }

  /** Returns true if this is the key of an object with a number below {@code count}. */
  boolean isAmongFirst(long count, String key) {
    if (!key.startsWith(prefix) || !NAME.matcher(key.substring(prefix.length())).matches()) {
      return false;
    }
    long hash = HexFormat.fromHexDigitsToLong(key, prefix.length(), key.length());
    return Long.compareUnsigned((unmix(hash) - seed) * STEP_INVERSE, count) < 0;
  }

  /** Returns a key that sorts after this share of all keys. */
  String keyAfter(double share) {
    long position = (long) (share * 0x1p63) << 1;
    return prefix + HexFormat.of().toHexDigits(position);
  }

  /** The finaliser of SplitMix64. It is bijective, so no two numbers have the same key. */
  private static long mix(long z) {
    z = (z ^ (z >>> 30)) * FIRST_FACTOR;
    z = (z ^ (z >>> 27)) * SECOND_FACTOR;
    return z ^ (z >>> 31);
  }

  /** Reverses {@link #mix}, so that a run recognizes its keys without remembering them. */
  private static long unmix(long z) {
    z = (z ^ (z >>> 31) ^ (z >>> 62)) * SECOND_INVERSE;
    z = (z ^ (z >>> 27) ^ (z >>> 54)) * FIRST_INVERSE;
    return z ^ (z >>> 30) ^ (z >>> 60);
  }

  private static long inverse(long factor) {
    return BigInteger.valueOf(factor).modInverse(BigInteger.ONE.shiftLeft(Long.SIZE)).longValue();
  }

  /** Encodes for Signature Version 4: escapes everything but unreserved characters. */
  static String encode(String text, boolean keepSlashes) {
    var encoded = new StringBuilder(text.length() + 16);
    for (byte b : text.getBytes(StandardCharsets.UTF_8)) {
      boolean plain =
          (b >= 'a' && b <= 'z')
              || (b >= 'A' && b <= 'Z')
              || (b >= '0' && b <= '9')
              || b == '-'
              || b == '.'
              || b == '_'
              || b == '~'
              || (keepSlashes && b == '/');
      if (plain) {
        encoded.append((char) b);
      } else {
        encoded.append('%').append(HexFormat.of().withUpperCase().toHexDigits(b));
      }
    }
    return encoded.toString();
  }
}
