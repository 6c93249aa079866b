package ninebark.storagenode.units;

import com.google.re2j.Pattern;
import java.time.Duration;
import java.util.Locale;
import ninebark.storagenode.text.Texts;

/**
 * Durations as text, in configuration files and on the command line: {@code 500ms}, {@code 30 s},
 * {@code 1m30s}, {@code 15 min}, {@code 2h}, {@code 7 d}, {@code 6 hours}.
 */
public final class TimeSpan {
  private static final Pattern PIECE =
      Pattern.compile("([0-9]{1,12}(?:\\.[0-9]{1,6})?)\\s*([a-z]*)\\s*");

  private TimeSpan() {}

  /** Reads a duration, without a unit in seconds. An exception has a message for the user. */
  public static Duration parse(String text) {
    var input = Texts.lowerCase(text.strip());
    var pieces = PIECE.matcher(input);
    double nanos = 0;
    int at = 0;
    while (at < input.length()) {
      if (!pieces.find(at) || pieces.start() != at) {
        throw invalid(text);
      }
      var unit = pieces.group(2);
      if (unit.isEmpty() && (at > 0 || pieces.end() < input.length())) {
        throw invalid(text);
      }
      nanos +=
          Double.parseDouble(pieces.group(1))
              * switch (unit) {
                case "us" -> 1e3;
                case "ms" -> 1e6;
                case "", "s", "second", "seconds" -> 1e9;
                case "m", "min", "minute", "minutes" -> 60e9;
                case "h", "hour", "hours" -> 3600e9;
                case "d", "day", "days" -> 86_400e9;
                case "week", "weeks" -> 7 * 86_400e9;
                default -> throw invalid(text);
              };
      at = pieces.end();
    }
    if (input.isEmpty() || nanos > 9e18) {
      throw invalid(text);
    }
    return Duration.ofNanos(Math.round(nanos));
  }

  /** Returns a latency with three significant digits and the unit that suits it. */
  public static String format(long nanos) {
    if (nanos < 1_000_000) {
      return digits(nanos / 1e3) + " us";
    }
    if (nanos < 1_000_000_000) {
      return digits(nanos / 1e6) + " ms";
    }
    return digits(nanos / 1e9) + " s";
  }

  private static String digits(double value) {
    return String.format(Locale.ROOT, value < 10 ? "%.2f" : value < 100 ? "%.1f" : "%.0f", value);
  }

  private static IllegalArgumentException invalid(String text) {
    return new IllegalArgumentException(
        "found '" + text + "', expected a duration such as 500 ms, 30 s, 15 min, 1 h or 7 d");
  }
}
