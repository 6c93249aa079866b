package ninebark.gateway.access.policy;

import com.google.re2j.Pattern;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Optional;

/**
 * Dates in conditions: the W3C's profile of ISO 8601, or seconds since 1970.
 *
 * @see <a href="https://www.w3.org/TR/NOTE-datetime">Date and Time Formats</a>
 */
final class PolicyDates {
  private static final Pattern W3C =
      Pattern.compile(
          "([0-9]{4})(?:-([0-9]{2})(?:-([0-9]{2})(?:T([0-9]{2}):([0-9]{2})"
              + "(?::([0-9]{2})(?:\\.([0-9]{1,9}))?)?(Z|[+-][0-9]{2}:[0-9]{2}))?)?)?");

  /** Four digits are a year. */
  private static final Pattern EPOCH_SECONDS = Pattern.compile("[0-9]{1,3}|[0-9]{5,11}");

  private PolicyDates() {}

  /** Parses a date; empty if it is malformed. */
  static Optional<Instant> parse(String text) {
    if (EPOCH_SECONDS.matcher(text).matches()) {
      return Optional.of(Instant.ofEpochSecond(Long.parseLong(text)));
    }
    var date = W3C.matcher(text);
    if (!date.matches()) {
      return Optional.empty();
    }
    try {
      var fraction = Optional.ofNullable(date.group(7)).orElse("");
      return Optional.of(
          OffsetDateTime.of(
                  Integer.parseInt(date.group(1)),
                  number(date.group(2), 1),
                  number(date.group(3), 1),
                  number(date.group(4), 0),
                  number(date.group(5), 0),
                  number(date.group(6), 0),
                  Integer.parseInt((fraction + "000000000").substring(0, 9)),
                  ZoneOffset.of(Optional.ofNullable(date.group(8)).orElse("Z")))
              .toInstant());
    } catch (DateTimeException outOfRange) {
      return Optional.empty();
    }
  }

  private static int number(String digits, int absent) {
    return digits == null ? absent : Integer.parseInt(digits);
  }
}
