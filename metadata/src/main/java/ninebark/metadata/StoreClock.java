package ninebark.metadata;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;

/**
 * The source of the {@link StoreTime} in one process. As an {@link InstantSource}, it gives the
 * date for new things. Code that destroys something for its age must use {@link #earliest}, {@link
 * #ago} or {@link #time} instead.
 *
 * <p>The default methods describe a clock that is always right, as in a test. Threads: safe.
 */
@FunctionalInterface
public interface StoreClock extends InstantSource {
  /**
   * The time that a log entry carries.
   *
   * @param dateMillis 0 leaves the dates of the index as they are
   * @param time empty until the process has read the time from the index, and in the entries of
   *     command-line tools
   */
  record Stamp(long dateMillis, Optional<StoreTime> time) {}

  /** Returns the clock itself if it is a store's clock, and otherwise takes it at its word. */
  static StoreClock of(InstantSource clock) {
    return clock instanceof StoreClock ofStore ? ofStore : clock::instant;
  }

  default StoreTime time() {
    return StoreTime.at(millis());
  }

  /** See {@link StoreTime#earliest}. */
  default Instant earliest() {
    return time().earliest();
  }

  /**
   * Returns a date such that everything with an earlier date has at least this age. It suits short
   * waits, which need not last until the store's time has caught up after a downtime.
   */
  default Instant ago(Duration age) {
    return earliest().minus(age);
  }

  /** Returns the wall clock of this machine, with which its clients sign their requests. */
  default InstantSource machine() {
    return this;
  }

  default Stamp stamp() {
    return new Stamp(millis(), Optional.empty());
  }
}
