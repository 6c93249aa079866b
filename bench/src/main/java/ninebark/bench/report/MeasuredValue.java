package ninebark.bench.report;

import java.io.Serializable;
import org.openjdk.jmh.util.ListStatistics;

/** A figure with its 95 % confidence interval, which has no width if the figure is exact. */
public record MeasuredValue(double value, double least, double most) implements Serializable {
  /** The 97.5 % quantile of the normal distribution. */
  private static final double Z = 1.959964;

  public static MeasuredValue exactly(double value) {
    return new MeasuredValue(value, value, value);
  }

  /** Returns the mean of two or more independent values that are not negative, by Student's t. */
  public static MeasuredValue ofMean(double[] sample) {
    var values = new ListStatistics(sample);
    // JMH has no interval for two values; this is Student's t for them.
    double error =
        sample.length == 2
            ? 12.706 * values.getStandardDeviation() / Math.sqrt(2)
            : values.getMeanErrorAt(0.95);
    double mean = values.getMean();
    return new MeasuredValue(mean, Math.max(0, mean - error), mean + error);
  }

  /** Returns a share with Wilson's interval, which stays wide enough if all draws agree. */
  public static MeasuredValue ofShare(int hits, int draws) {
    double share = (double) hits / draws;
    double centre = (hits + Z * Z / 2) / (draws + Z * Z);
    double error = Z * Math.sqrt(hits * (1 - share) + Z * Z / 4) / (draws + Z * Z);
    return new MeasuredValue(
        share, Math.clamp(centre - error, 0, share), Math.clamp(centre + error, share, 1));
  }

  MeasuredValue times(double factor) {
    return new MeasuredValue(value * factor, least * factor, most * factor);
  }

  boolean isExact() {
    return least == most;
  }
}
