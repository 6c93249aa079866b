package ninebark.gateway.http.message;

import com.google.re2j.Pattern;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.temporal.ChronoField;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Dates in HTTP headers and in S3's XML documents. Both have whole seconds, so that clients can
 * compare them. They are written digit by digit, because the JDK's formatters would take a third of
 * the time of a listing.
 */
public final class HttpDates {
  private static final String[] DAYS = {"Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"};
  private static final String[] MONTHS = {
    "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"
  };

  /** Years of two digits are from this year on. */
  private static final int FIRST_SHORT_YEAR = 1980;

  private static final Instant FIRST = Instant.parse("0000-01-01T00:00:00Z");
  private static final Instant END = Instant.parse("+10000-01-01T00:00:00Z");

  private static final Pattern OTHER_NAMES_OF_GMT = Pattern.compile(" (?:UTC|UT|Z)$");

  /** The three formats of RFC 9110 5.6.7, and ISO 8601, which S3 accepts, too. */
  private static final List<DateTimeFormatter> ACCEPTED =
      List.of(
          DateTimeFormatter.RFC_1123_DATE_TIME,
          new DateTimeFormatterBuilder()
              .appendPattern("EEEE, dd-MMM-")
              .appendValueReduced(ChronoField.YEAR, 2, 2, FIRST_SHORT_YEAR)
              .appendPattern(" HH:mm:ss 'GMT'")
              .toFormatter(Locale.US)
              .withZone(ZoneOffset.UTC),
          DateTimeFormatter.ofPattern("EEE MMM ppd HH:mm:ss yyyy", Locale.US)
              .withZone(ZoneOffset.UTC),
          DateTimeFormatter.ISO_OFFSET_DATE_TIME,
          DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.US).withZone(ZoneOffset.UTC));

  private HttpDates() {}

  public static String http(Instant instant) {
    var time = utc(instant);
    return new AsciiText(29)
        .letters(DAYS[time.getDayOfWeek().getValue() - 1])
        .letters(", ")
        .digits(time.getDayOfMonth(), 2, ' ')
        .letters(MONTHS[time.getMonthValue() - 1])
        .letters(" ")
        .digits(time.getYear(), 4, ' ')
        .digits(time.getHour(), 2, ':')
        .digits(time.getMinute(), 2, ':')
        .digits(time.getSecond(), 2, ' ')
        .letters("GMT")
        .toString();
  }

  /** Returns a date in whole seconds, which ends with {@code .000Z}. */
  public static String xml(Instant instant) {
    return xmlMillis(instant.truncatedTo(ChronoUnit.SECONDS));
  }

  /** Returns a date in milliseconds, for dates that clients set. */
  public static String xmlMillis(Instant instant) {
    var time = utc(instant);
    return new AsciiText(24)
        .digits(time.getYear(), 4, '-')
        .digits(time.getMonthValue(), 2, '-')
        .digits(time.getDayOfMonth(), 2, 'T')
        .digits(time.getHour(), 2, ':')
        .digits(time.getMinute(), 2, ':')
        .digits(time.getSecond(), 2, '.')
        .digits(time.getNano() / 1_000_000, 3, 'Z')
        .toString();
  }

  /** Returns at most the end of the year 9999, which the days of a lifecycle rule can exceed. */
  private static LocalDateTime utc(Instant instant) {
    long second = Math.min(instant.getEpochSecond(), END.getEpochSecond() - 1);
    return LocalDateTime.ofEpochSecond(second, instant.getNano(), ZoneOffset.UTC);
  }

  /** ASCII text of a known length. */
  private static final class AsciiText {
    private final byte[] bytes;
    private int count;

    AsciiText(int length) {
      bytes = new byte[length];
    }

    AsciiText letters(String ascii) {
      for (int i = 0; i < ascii.length(); i++) {
        bytes[count++] = (byte) ascii.charAt(i);
      }
      return this;
    }

    /** Appends the last {@code width} digits of a number, and then {@code next}. */
    AsciiText digits(int number, int width, char next) {
      int remaining = number;
      for (int i = width - 1; i >= 0; i--) {
        bytes[count + i] = (byte) ('0' + remaining % 10);
        remaining /= 10;
      }
      count += width;
      bytes[count++] = (byte) next;
      return this;
    }

    @Override
    public String toString() {
      return new String(bytes, StandardCharsets.ISO_8859_1);
    }
  }

  /**
   * Returns true if the year has four digits, as in all of S3's formats. Java's parsers accept nine
   * digits, which overflow the milliseconds of the index.
   */
  public static boolean isInRange(Instant time) {
    return !time.isBefore(FIRST) && time.isBefore(END);
  }

  /** Parses an ISO 8601 date; empty if it is malformed or not {@linkplain #isInRange in range}. */
  public static Optional<Instant> parseXml(String text) {
    try {
      return Optional.of(DateTimeFormatter.ISO_OFFSET_DATE_TIME.parse(text.strip(), Instant::from))
          .filter(HttpDates::isInRange);
    } catch (DateTimeException notADate) {
      return Optional.empty();
    }
  }

  /** Parses the date of a header; empty if it is malformed or out of range. */
  public static Optional<Instant> parse(String text) {
    var date = OTHER_NAMES_OF_GMT.matcher(text.strip()).replaceFirst(" GMT");
    for (var format : ACCEPTED) {
      try {
        return Optional.of(format.parse(date, Instant::from)).filter(HttpDates::isInRange);
      } catch (DateTimeException other) {
        // tries the next format
      }
    }
    return Optional.empty();
  }
}
