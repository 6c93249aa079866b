package ninebark.deploy.setup.text;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.Locale;
import ninebark.storagenode.units.TimeSpan;

/** Moments as people write them: {@code 10 min ago} or {@code 2026-12-24T18:30:00}. */
public final class PastMoment {
  private static final String AGO = " ago";

  private PastMoment() {}

  /**
   * Parses a moment. A time without a zone is one of this machine's.
   *
   * @throws IllegalArgumentException if it is malformed or in the future
   */
  public static Instant parse(String text, Instant now) {
    Instant moment;
    try {
      moment =
          text.endsWith(AGO)
              ? now.minus(TimeSpan.parse(text.substring(0, text.length() - AGO.length())))
              : text.toUpperCase(Locale.ROOT).endsWith("Z")
                  ? Instant.parse(text)
                  : LocalDateTime.parse(text.replace(' ', 'T'))
                      .atZone(ZoneId.systemDefault())
                      .toInstant();
    } catch (DateTimeException | IllegalArgumentException malformed) {
      throw new IllegalArgumentException(
          "found '" + text + "', expected '10 min ago' or a time such as 2026-12-24T18:30:00",
          malformed);
    }
    if (moment.isAfter(now)) {
      throw new IllegalArgumentException(moment + " is in the future");
    }
    return moment;
  }
}
