package ninebark.bench.report;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.function.ToDoubleFunction;
import ninebark.bench.report.BenchResult.Measured;
import ninebark.bench.report.BenchResult.Second;

/**
 * Tests whether two results differ by more than their random variation.
 *
 * <p>The samples are the seconds of a run. Neighbouring seconds are correlated: a compaction, for
 * example, slows several in a row. So the test resamples whole blocks of seconds, and whole runs if
 * there are several. This is the moving block bootstrap of Kuensch, with a block length derived
 * from the correlation. The interval is from the 2.5th to the 97.5th percentile of the resampled
 * ratios. Pure and deterministic.
 */
public final class ResultComparison {
  private static final int DRAWS = 4_000;
  private static final int MIN_SECONDS = 5;
  private static final long SEED = 20_260_101;

  private ResultComparison() {}

  public enum Metric {
    THROUGHPUT("throughput", true),
    P50("p50", false),
    P99("p99", false);

    private final String word;
    private final boolean moreIsBetter;

    Metric(String word, boolean moreIsBetter) {
      this.word = word;
      this.moreIsBetter = moreIsBetter;
    }

    ToDoubleFunction<Second> of() {
      return switch (this) {
        case THROUGHPUT -> Second::count;
        case P50 -> Second::p50;
        case P99 -> Second::p99;
      };
    }

    @Override
    public String toString() {
      return word;
    }
  }

  public enum Decision {
    BETTER,
    WORSE,
    NO_SIGNIFICANT_DIFFERENCE,
    TOO_SHORT
  }

  /**
   * The comparison of one metric of one operation: the relative change from the first to the second
   * result, and its 95 % interval.
   */
  public record Finding(
      String operation,
      Metric metric,
      double first,
      double second,
      double change,
      double least,
      double most,
      Decision decision) {

    public String sentence() {
      var percents =
          String.format(
              Locale.ROOT,
              "%+.1f %% (95 %% interval %+.1f %% to %+.1f %%)",
              change * 100,
              least * 100,
              most * 100);
      return switch (decision) {
        case BETTER -> (metric.moreIsBetter ? "faster: " : "lower: ") + percents;
        case WORSE -> (metric.moreIsBetter ? "SLOWER: " : "HIGHER: ") + percents;
        case NO_SIGNIFICANT_DIFFERENCE -> "no significant difference: " + percents;
        case TOO_SHORT -> "too short: fewer than " + MIN_SECONDS + " seconds";
      };
    }
  }

  /** Compares everything that both reports contain, the total first. */
  public static List<Finding> of(BenchResult first, BenchResult second) {
    var findings = new ArrayList<Finding>();
    compare(totals(first), totals(second), findings);
    var names = new ArrayList<String>();
    first.runs().forEach(run -> run.operations().forEach(op -> names.add(op.operation())));
    var distinct = names.stream().distinct().toList();
    if (distinct.size() > 1) {
      for (var name : distinct) {
        compare(named(first, name), named(second, name), findings);
      }
    }
    return findings;
  }

  private static List<Measured> totals(BenchResult report) {
    return report.runs().stream().map(BenchResult.Run::total).toList();
  }

  private static List<Measured> named(BenchResult report, String operation) {
    return report.runs().stream()
        .flatMap(run -> run.operations().stream())
        .filter(measured -> measured.operation().equals(operation))
        .toList();
  }

  private static void compare(List<Measured> first, List<Measured> second, List<Finding> findings) {
    if (first.isEmpty() || second.isEmpty()) {
      return;
    }
    for (var metric : Metric.values()) {
      findings.add(
          compare(
              first.getFirst().operation(), metric, series(first, metric), series(second, metric)));
    }
  }

  /** Returns the samples of each run. Seconds without completed requests have no latency. */
  private static List<double[]> series(List<Measured> runs, Metric metric) {
    return runs.stream()
        .map(run ->
            run.series().stream()
                .filter(second -> metric == Metric.THROUGHPUT || second.count() > 0)
                .mapToDouble(metric.of())
                .toArray())
        .filter(samples -> samples.length > 0)
        .toList();
  }

  static Finding compare(
      String operation, Metric metric, List<double[]> first, List<double[]> second) {
    double before = mean(first);
    double after = mean(second);
    if (count(first) < MIN_SECONDS || count(second) < MIN_SECONDS || !(before > 0)) {
      return new Finding(operation, metric, before, after, 0, 0, 0, Decision.TOO_SHORT);
    }
    var random = new SplittableRandom(SEED);
    var ratios = new double[DRAWS];
    for (int i = 0; i < DRAWS; i++) {
      ratios[i] = draw(second, random) / Math.max(1e-9, draw(first, random));
    }
    Arrays.sort(ratios);
    double least = ratios[(int) (DRAWS * 0.025)] - 1;
    double most = ratios[(int) (DRAWS * 0.975)] - 1;
    var decision =
        least > 0
            ? metric.moreIsBetter ? Decision.BETTER : Decision.WORSE
            : most < 0
                ? metric.moreIsBetter ? Decision.WORSE : Decision.BETTER
                : Decision.NO_SIGNIFICANT_DIFFERENCE;
    return new Finding(operation, metric, before, after, after / before - 1, least, most, decision);
  }

  private static int count(List<double[]> runs) {
    return runs.stream().mapToInt(samples -> samples.length).sum();
  }

  private static double mean(List<double[]> runs) {
    return runs.stream().flatMapToDouble(Arrays::stream).average().orElse(0);
  }

  /**
   * Returns the mean of a resample: runs drawn with replacement, each built from blocks of its own
   * samples.
   */
  private static double draw(List<double[]> runs, SplittableRandom random) {
    double sum = 0;
    int count = 0;
    for (int i = 0; i < runs.size(); i++) {
      var samples = runs.get(random.nextInt(runs.size()));
      int block = blockLength(samples);
      int taken = 0;
      while (taken < samples.length) {
        int from = random.nextInt(samples.length - block + 1);
        for (int j = 0; j < block && taken < samples.length; j++) {
          sum += samples[from + j];
          taken++;
        }
      }
      count += taken;
    }
    return sum / count;
  }

  /**
   * Returns the optimal block length for a first-order autoregression with the correlation of the
   * samples (Politis and White).
   */
  static int blockLength(double[] samples) {
    int n = samples.length;
    double mean = Arrays.stream(samples).average().orElse(0);
    double own = 0;
    double next = 0;
    for (int i = 0; i < n; i++) {
      own += (samples[i] - mean) * (samples[i] - mean);
      if (i + 1 < n) {
        next += (samples[i] - mean) * (samples[i + 1] - mean);
      }
    }
    double correlation = own > 0 ? Math.clamp(next / own, 0, 0.95) : 0;
    double length =
        Math.pow(2 * correlation / (1 - correlation * correlation), 2 / 3.0) * Math.cbrt(n);
    return (int) Math.clamp(Math.ceil(length), 1, Math.max(1, n / 3));
  }
}
