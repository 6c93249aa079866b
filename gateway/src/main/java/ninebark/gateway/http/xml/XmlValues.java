package ninebark.gateway.http.xml;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import ninebark.gateway.http.message.HttpDates;
import ninebark.storagenode.text.Texts;

/** Parses values in documents; the results are empty for invalid texts. Pure. */
public final class XmlValues {

  private XmlValues() {}

  public static Optional<Boolean> flag(String text) {
    return switch (Texts.lowerCase(text.strip())) {
      case "true", "1" -> Optional.of(true);
      case "false", "0" -> Optional.of(false);
      default -> Optional.empty();
    };
  }

  public static OptionalInt number(String text) {
    var found = longNumber(text);
    return found.isPresent() && found.getAsLong() == (int) found.getAsLong()
        ? OptionalInt.of((int) found.getAsLong())
        : OptionalInt.empty();
  }

  public static OptionalLong longNumber(String text) {
    var digits = text.strip();
    return Texts.isDigits(Texts.withoutPrefix(digits.startsWith("+") ? "+" : "-", digits), 18)
        ? OptionalLong.of(Long.parseLong(digits))
        : OptionalLong.empty();
  }

  /** Parses an ISO 8601 date. A date without time is midnight, and a time without zone is UTC. */
  public static Optional<Instant> moment(String text) {
    return anyMoment(text.strip()).filter(HttpDates::isInRange);
  }

  private static Optional<Instant> anyMoment(String iso) {
    try {
      if (iso.indexOf('T') < 0) {
        return Optional.of(LocalDate.parse(iso).atStartOfDay(ZoneOffset.UTC).toInstant());
      }
      int time = iso.indexOf('T');
      boolean zoned = iso.endsWith("Z") || iso.indexOf('+', time) > 0 || iso.indexOf('-', time) > 0;
      return Optional.of(
          zoned
              ? OffsetDateTime.parse(iso).toInstant()
              : LocalDateTime.parse(iso).toInstant(ZoneOffset.UTC));
    } catch (DateTimeException notADate) {
      return Optional.empty();
    }
  }
}
