package ninebark.metadata;

import java.util.Optional;

/** Object Lock configuration of a bucket. It cannot be disabled. */
public record LockSettings(Optional<DefaultRetention> defaultRetention) {
  /**
   * @param period time from the version's creation
   */
  public record DefaultRetention(Retention.Mode mode, Period period) {}

  /** S3 counts in days, or in years of 365 days. */
  public sealed interface Period {
    record Days(int count) implements Period {}

    record Years(int count) implements Period {}

    default int days() {
      return switch (this) {
        case Days(int count) -> count;
        case Years(int count) -> Math.clamp(count * 365L, 0, Integer.MAX_VALUE);
      };
    }
  }
}
