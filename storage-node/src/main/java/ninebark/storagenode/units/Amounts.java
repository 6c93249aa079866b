package ninebark.storagenode.units;

import java.time.Duration;
import java.time.Instant;

/** Formats quantities for people. */
public final class Amounts {
  private static final String[] BINARY = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};

  private Amounts() {}

  /** Returns a text such as {@code 1 stripe} or {@code 2 stripes}. */
  public static String count(long count, String one) {
    return count(count, one, one + "s");
  }

  /** Returns the number with one of two texts, such as {@code 1 disk is} or {@code 2 disks are}. */
  public static String count(long count, String one, String many) {
    return count + " " + (count == 1 ? one : many);
  }

  /** Returns bytes in the largest fitting unit, with at least two digits. */
  public static String bytes(long bytes) {
    double value = bytes;
    int unit = 0;
    while (value >= 1024 && unit < BINARY.length - 1) {
      value /= 1024;
      unit++;
    }
    return unit == 0 || value >= 100
        ? Math.round(value) + " " + BINARY[unit]
        : "%.1f %s".formatted(value, BINARY[unit]);
  }

  /** Returns a ratio as whole percents, rounded down so that only a full one is 100 %. */
  public static String percent(double ratio) {
    return (long) (100 * ratio) + " %";
  }

  /** Returns the time between two moments, see {@link #span(Duration)}. */
  public static String span(Instant from, Instant to) {
    return span(Duration.between(from, to));
  }

  /** Returns a time in the largest unit that gives at least 2; a negative time counts as 0. */
  public static String span(Duration span) {
    long seconds = Math.max(0, span.toSeconds());
    if (seconds >= 2 * 86_400) {
      return Math.round(seconds / 86_400.0) + " d";
    }
    if (seconds >= 2 * 3_600) {
      return Math.round(seconds / 3_600.0) + " h";
    }
    return seconds >= 120 ? Math.round(seconds / 60.0) + " min" : seconds + " s";
  }
}
