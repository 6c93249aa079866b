package ninebark.gateway.protocol.request;

import com.google.re2j.Pattern;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * A bucket as it was at a moment. S3's clients address it like a bucket, by a name that no bucket
 * can have: {@code photos_2026-12-24T18.30.00Z}. They accept neither colons nor at signs there.
 */
public record PastBucket(String name, Instant moment) {
  private static final Pattern NAME =
      Pattern.compile(
          "([^_]+)_(\\d{4}-\\d\\d-\\d\\d)[Tt](\\d\\d)\\.(\\d\\d)\\.(\\d\\d(?:\\.\\d{1,3})?)[Zz]");

  /** Parses a bucket name; empty if it names no moment. */
  public static Optional<PastBucket> parse(String text) {
    if (text.indexOf('_') < 0) {
      return Optional.empty();
    }
    var parts = NAME.matcher(text);
    if (!parts.matches()) {
      return Optional.empty();
    }
    try {
      var time =
          "%sT%s:%s:%sZ".formatted(parts.group(2), parts.group(3), parts.group(4), parts.group(5));
      return Optional.of(new PastBucket(parts.group(1), Instant.parse(time)));
    } catch (DateTimeException invalid) {
      return Optional.empty();
    }
  }

  /** Returns the name by which clients address it. */
  public String text() {
    return name + "_" + moment.truncatedTo(ChronoUnit.MILLIS).toString().replace(':', '.');
  }
}
