package ninebark.erasure;

import com.google.re2j.Pattern;
import java.util.Arrays;

/**
 * A systematic Reed-Solomon code over GF(2^8): {@code k} data shards, {@code m} parity shards, and
 * the generator matrix of the parity. Any {@code k} of the {@code k+m} shards suffice to
 * reconstruct all others.
 *
 * <p>Users write {@code RS(6,2)}. Files contain the {@link #formatName}, which also names the
 * matrix, because two matrices of the same shape produce different parity bytes.
 */
public record Scheme(Generator generator, int k, int m) {
  /** Maximum number of shards of a stripe: GF(2^8) has 255 non-zero elements. */
  public static final int MAX_SHARDS = 255;

  private static final Pattern LABEL =
      Pattern.compile("(?i)(?:RS[(:])?(\\d{1,3})[,+]\\s?(\\d{1,3})\\)?");
  private static final Pattern FORMAT =
      Pattern.compile("rs-(vandermonde|cauchy|power)-(\\d{1,3})-(\\d{1,3})");

  public enum Generator {
    /** Vandermonde, made systematic: byte-compatible with the Backblaze coder. */
    VANDERMONDE("vandermonde"),
    /** Cauchy, with columns scaled so that the first parity is the XOR of the data. */
    CAUCHY("cauchy"),
    /**
     * Cauchy, scaled so that the first parity is the XOR of the data and the second has the powers
     * of two as coefficients. Vector code computes the second by doubling.
     */
    POWER("power");

    private final String formatName;

    /** Returns the name used in files and in the protocols of other coders. */
    public String formatName() {
      return formatName;
    }

    private static Generator ofFormatName(String name) {
      return Arrays.stream(values())
          .filter(generator -> generator.formatName.equals(name))
          .findFirst()
          .orElseThrow();
    }

    Generator(String formatName) {
      this.formatName = formatName;
    }
  }

  public Scheme {
    if (k < 1 || m < 0 || k + m > MAX_SHARDS) {
      throw new IllegalArgumentException(
          "a scheme needs 1 <= k, 0 <= m and k+m <= " + MAX_SHARDS + ", found k=" + k + ", m=" + m);
    }
  }

  /** Returns the scheme that is used when the configuration says only {@code RS(k,m)}. */
  public static Scheme rs(int k, int m) {
    return new Scheme(Generator.POWER, k, m);
  }

  /** Parses the notation of users, {@code RS(6,2)}, and also {@code rs:6,2} and {@code 6+2}. */
  public static Scheme parse(String text) {
    var match = LABEL.matcher(text);
    boolean isComplete =
        text.contains("(") ? text.endsWith(")") : text.contains(":") || text.contains("+");
    if (!match.matches() || !isComplete) {
      throw new IllegalArgumentException("expected a scheme such as RS(6,2), found '" + text + "'");
    }
    return rs(Integer.parseInt(match.group(1)), Integer.parseInt(match.group(2)));
  }

  /** Parses the notation of files, {@code rs-power-6-2}. */
  public static Scheme parseFormatName(String text) {
    var match = FORMAT.matcher(text);
    if (!match.matches()) {
      throw new IllegalArgumentException("unknown scheme '" + text + "'");
    }
    return new Scheme(
        Generator.ofFormatName(match.group(1)),
        Integer.parseInt(match.group(2)),
        Integer.parseInt(match.group(3)));
  }

  /** Returns the number of data and parity shards together. */
  public int n() {
    return k + m;
  }

  /** Returns the name written to files. It never changes, because existing files contain it. */
  public String formatName() {
    return "rs-" + generator.formatName + "-" + k + "-" + m;
  }

  @Override
  public String toString() {
    return "RS(" + k + "," + m + ")";
  }
}
