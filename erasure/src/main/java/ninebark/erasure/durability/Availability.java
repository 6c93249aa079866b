package ninebark.erasure.durability;

import java.time.Duration;

/**
 * The share of the time in which something works. It is kept as the share of downtime, because
 * {@code 1 - 1e-18} is 1 in a double.
 */
public record Availability(double downShare) {
  public static final Availability ALWAYS = new Availability(0);

  public Availability {
    if (!(downShare >= 0 && downShare <= 1)) {
      throw new IllegalArgumentException(
          "availability: found %s%%, expected 0%% to 100%%".formatted(100 - downShare * 100));
    }
  }

  public static Availability ofPercent(double percent) {
    if (!(percent >= 0 && percent <= 100)) {
      throw new IllegalArgumentException(
          "availability: found %s%%, expected 0%% to 100%%".formatted(percent));
    }
    return new Availability((100 - percent) / 100);
  }

  /** Returns the availability of two independent parts in series: both are needed. */
  public Availability and(Availability other) {
    return new Availability(Math.min(1, downShare + (1 - downShare) * other.downShare));
  }

  /**
   * Returns the availability of {@code needed} of {@code count} independent parts with this
   * availability. One of them is the parallel case, all of them the series.
   */
  public Availability atLeast(int needed, int count) {
    return new Availability(
        downShare == 1
            ? 1
            : Math.min(1, Combinatorics.binomialTail(count, count - needed + 1, downShare)));
  }

  public Nines nines() {
    return new Nines(-Math.log10(downShare));
  }

  public Duration downtimePerYear() {
    return JulianYear.ofYears(downShare);
  }
}
