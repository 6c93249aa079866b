package ninebark.deploy;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.SplittableRandom;

/**
 * Reproducible object bodies: the same seed gives the same bytes, so every byte read can be
 * verified.
 */
public final class Bodies {
  /** A phrase in each line of {@link #text}. */
  static final String TEXT_PHRASE = "GET /photos/";

  private Bodies() {}

  public static byte[] of(long seed, int length) {
    var bytes = new byte[length];
    new SplittableRandom(seed).nextBytes(bytes);
    return bytes;
  }

  /** Returns log lines, which are compressible. */
  static byte[] text(long seed, int length) {
    var random = new SplittableRandom(seed);
    var text = new StringBuilder(length + 100);
    while (text.length() < length) {
      text.append(TEXT_PHRASE).append(random.nextInt(100_000)).append(" 200\n");
    }
    return Arrays.copyOf(text.toString().getBytes(StandardCharsets.US_ASCII), length);
  }

  static String sha256(byte[] bytes) {
    return digest("SHA-256", bytes);
  }

  /** Returns the ETag that S3 gives to an object uploaded in one part. */
  static String md5(byte[] bytes) {
    return digest("MD5", bytes);
  }

  private static String digest(String algorithm, byte[] bytes) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance(algorithm).digest(bytes));
    } catch (NoSuchAlgorithmException everyJdkHasIt) {
      throw new IllegalStateException(everyJdkHasIt);
    }
  }
}
