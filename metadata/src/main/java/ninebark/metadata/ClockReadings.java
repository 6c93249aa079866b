package ninebark.metadata;

import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The wall clocks of the machines of a cluster at one moment. Pure.
 *
 * @param millis the reading of each machine that has answered, by its name
 * @param voterCount the number of replicas that vote in the index; at least a majority of this
 *     number must have answered
 */
public record ClockReadings(Map<String, Long> millis, int voterCount) {
  public ClockReadings {
    millis = Map.copyOf(millis);
  }

  /**
   * Returns the median, which a minority cannot move; empty if too few machines have answered.
   *
   * <p>With an even number of machines, or without some answers, the median is only known to lie
   * between two readings. The earlier reading is then chosen, unless the store has already passed
   * it. So one right clock also prevails over one wrong clock.
   *
   * @param passedMillis the time that the store knows to have reached
   */
  public OptionalLong agreed(long passedMillis) {
    var sorted = millis.values().stream().sorted().toList();
    int majority = Math.max(voterCount, sorted.size()) / 2 + 1;
    if (sorted.size() < majority) {
      return OptionalLong.empty();
    }
    var possible = sorted.subList(sorted.size() - majority, majority);
    return OptionalLong.of(
        possible.stream()
            .filter(reading -> reading >= passedMillis - StoreTime.TOLERANCE_MILLIS)
            .findFirst()
            .orElse(possible.getLast()));
  }

  /** Returns how far each wrong clock is ahead of a time; negative if it is behind. */
  public SortedMap<String, Duration> errors(long agreedMillis) {
    var errors = new TreeMap<String, Duration>();
    millis.forEach((name, reading) -> {
      if (Math.abs(reading - agreedMillis) > StoreTime.TOLERANCE_MILLIS) {
        errors.put(name, Duration.ofMillis(reading - agreedMillis));
      }
    });
    return errors;
  }
}
