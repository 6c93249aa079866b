package ninebark.gateway.s3.targets;

import com.google.re2j.Pattern;
import java.time.LocalTime;
import ninebark.storagenode.units.ByteSize;

/**
 * Limits how fast replication sends, always or in some hours of the day. Pure.
 *
 * @param bytesPerSecond 0 for no limit
 * @param fromHour first hour in which the limit applies, by the clock of the server
 * @param toHour the hour in which it no longer applies; equal to the first one for the whole day
 */
public record Bandwidth(long bytesPerSecond, int fromHour, int toHour) {
  public static final Bandwidth UNLIMITED = always(0);

  private static final int HOURS = 24;
  private static final Pattern TEXT = Pattern.compile("([^@]+)(?:@(\\d{1,2})-(\\d{1,2}))?");

  public Bandwidth {
    if (bytesPerSecond < 0
        || Math.min(fromHour, toHour) < 0
        || Math.max(fromHour, toHour) > HOURS) {
      throw new IllegalArgumentException(
          "found %s@%s-%s, expected hours from 0 to 24"
              .formatted(bytesPerSecond, fromHour, toHour));
    }
  }

  public static Bandwidth always(long bytesPerSecond) {
    return new Bandwidth(bytesPerSecond, 0, 0);
  }

  /**
   * Reads {@code 50MB}, or {@code 50MB@8-18} for a limit between 8 and 18 o'clock.
   *
   * @throws IllegalArgumentException if the text means nothing
   */
  public static Bandwidth parse(String text) {
    var parts = TEXT.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException("found '" + text + "', expected 50MB or 50MB@8-18");
    }
    long bytes = ByteSize.parse(parts.group(1)).bytes();
    return parts.group(2) == null
        ? always(bytes)
        : new Bandwidth(bytes, Integer.parseInt(parts.group(2)), Integer.parseInt(parts.group(3)));
  }

  /** Returns the limit at a time of the day; 0 for none. */
  public long at(LocalTime time) {
    int hour = time.getHour();
    boolean applies =
        fromHour == toHour
            || (fromHour < toHour
                ? hour >= fromHour && hour < toHour
                : hour >= fromHour || hour < toHour);
    return applies ? bytesPerSecond : 0;
  }
}
