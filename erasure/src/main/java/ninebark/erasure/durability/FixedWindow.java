package ninebark.erasure.durability;

import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * Backblaze's method (2018): divide the year into windows of one repair time, and compute the
 * probability of more than {@code m} losses within a window. It misses losses that straddle two
 * windows, so its result is too low by a factor of about {@code m+1}. The estimate is that of
 * Backblaze's published script, which counts failed drives with the binomial distribution.
 *
 * <p>Counts only the number of losses, so it is limited to codes that survive any {@code m} losses.
 */
public record FixedWindow() implements Model {

  private static final double HOURS_OF_365_DAYS = 8760;

  @Override
  public Estimate estimate(StripeProcess process) {
    var redundancy = process.redundancy();
    int fatal = redundancy.tolerance() + 1;
    double loss = 0;
    for (var stratum : process.strata()) {
      // A repair that outlasts the year leaves one window, in which no drive is replaced.
      var window = Collections.min(List.of(stratum.timeToRepair(), Duration.ofDays(365)));
      loss +=
          stratum.share()
              * new Windows(redundancy.n(), stratum.loss(), window).atLeast(fatal).perYear();
    }
    return new Estimate(
        loss, "fixed windows; an approximation that misses losses that straddle two windows");
  }

  @Override
  public String method() {
    return "window";
  }

  /** Returns the factor by which the Poisson count of Backblaze's blog post is too low. */
  public static double shortfall(int n, int m) {
    double factor = m + 1;
    for (int i = 1; i <= m; i++) {
      factor *= 1 - (double) i / n;
    }
    return factor;
  }

  /**
   * Returns the result of Backblaze's blog post: the probability of exactly {@code losses} in one
   * window, times the number of windows in 365 days.
   */
  public static double blogPostPerYear(int n, FailureRate loss, Duration window, int losses) {
    double hours = JulianYear.hoursIn(window);
    return blogPostPerWindow(n, loss, window, losses) * HOURS_OF_365_DAYS / hours;
  }

  public static double blogPostPerWindow(int n, FailureRate loss, Duration window, int losses) {
    double mean = n * loss.perYear() * JulianYear.hoursIn(window) / HOURS_OF_365_DAYS;
    return Combinatorics.poisson(losses, mean);
  }

  /**
   * The arithmetic of Backblaze's published script: n shards, a whole number of windows per year.
   */
  public record Windows(int n, FailureRate loss, Duration window) {
    public Windows {
      if (JulianYear.hoursIn(window) > HOURS_OF_365_DAYS) {
        throw new IllegalArgumentException(
            "a window must be at most a year of 365 days, found " + window);
      }
    }

    /** One row of the script's table. */
    public record Row(int losses, double exactly, double atLeast, double perYear) {}

    public long perYear() {
      return (long) (HOURS_OF_365_DAYS / JulianYear.hoursIn(window) + 1e-9);
    }

    public Row atLeast(int losses) {
      double p = -Math.expm1(-loss.perYear() / perYear());
      double tail = Combinatorics.binomialTail(n, losses, p);
      return new Row(
          losses,
          Combinatorics.binomial(n, losses, p),
          tail,
          Combinatorics.atLeastOnce(tail, (double) perYear()));
    }
  }
}
