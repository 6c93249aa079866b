package ninebark.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.SplittableRandom;
import ninebark.bench.report.ResultComparison.Decision;
import ninebark.bench.report.ResultComparison.Metric;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ResultComparisonTest {
  /** Returns sixty samples around a mean, each correlated with the previous one. */
  private static double[] seconds(double mean, double deviation, double correlation, long seed) {
    var random = new SplittableRandom(seed);
    var samples = new double[60];
    double state = 0;
    for (int i = -20; i < samples.length; i++) {
      double noise = 0;
      for (int j = 0; j < 12; j++) {
        noise += random.nextDouble();
      }
      state = correlation * state + Math.sqrt(1 - correlation * correlation) * (noise - 6);
      if (i >= 0) {
        samples[i] = mean + deviation * state;
      }
    }
    return samples;
  }

  private static Decision decision(Metric metric, double[] first, double[] second) {
    return ResultComparison.compare("TOTAL", metric, List.of(first), List.of(second)).decision();
  }

  @Test
  @Tag("gate")
  void results_with_the_same_distribution_rarely_differ_significantly() {
    int called = 0;
    for (int seed = 0; seed < 100; seed++) {
      var decision =
          decision(
              Metric.THROUGHPUT,
              seconds(1000, 100, 0, 2L * seed),
              seconds(1000, 100, 0, 2L * seed + 1));
      called += decision == Decision.NO_SIGNIFICANT_DIFFERENCE ? 0 : 1;
    }
    // A 95 % interval is wrong for five of a hundred.
    assertThat(called).isLessThanOrEqualTo(12);
  }

  @Test
  void correlated_noise_is_not_a_significant_difference() {
    int called = 0;
    for (int seed = 0; seed < 100; seed++) {
      var decision =
          decision(
              Metric.THROUGHPUT,
              seconds(1000, 100, 0.6, 1000 + 2L * seed),
              seconds(1000, 100, 0.6, 1001 + 2L * seed));
      called += decision == Decision.NO_SIGNIFICANT_DIFFERENCE ? 0 : 1;
    }
    assertThat(called).isLessThanOrEqualTo(20);
  }

  @Test
  void a_difference_larger_than_the_noise_is_reported_with_its_size() {
    var finding =
        ResultComparison.compare(
            "TOTAL",
            Metric.THROUGHPUT,
            List.of(seconds(1000, 50, 0.3, 1)),
            List.of(seconds(1150, 50, 0.3, 2)));

    assertThat(finding.decision()).isEqualTo(Decision.BETTER);
    assertThat(finding.change()).isBetween(0.1, 0.2);
    assertThat(finding.least()).isBetween(finding.change() - 0.05, finding.change());
    assertThat(finding.most()).isBetween(finding.change(), finding.change() + 0.05);
    assertThat(finding.sentence()).startsWith("faster: +1").contains("95 % interval");
  }

  @Test
  void more_latency_is_worse_and_less_is_better() {
    assertThat(decision(Metric.P99, seconds(500, 20, 0, 1), seconds(700, 20, 0, 2)))
        .isEqualTo(Decision.WORSE);
    assertThat(decision(Metric.P50, seconds(500, 20, 0, 1), seconds(400, 20, 0, 2)))
        .isEqualTo(Decision.BETTER);
  }

  @Test
  void runs_that_differ_from_each_other_widen_the_interval() {
    var steady =
        ResultComparison.compare(
            "TOTAL",
            Metric.THROUGHPUT,
            List.of(seconds(1000, 10, 0, 1)),
            List.of(seconds(1040, 10, 0, 2)));
    var restless =
        ResultComparison.compare(
            "TOTAL",
            Metric.THROUGHPUT,
            List.of(seconds(900, 10, 0, 1), seconds(1000, 10, 0, 3), seconds(1100, 10, 0, 4)),
            List.of(seconds(950, 10, 0, 2), seconds(1040, 10, 0, 5), seconds(1130, 10, 0, 6)));

    assertThat(steady.decision()).isEqualTo(Decision.BETTER);
    assertThat(restless.decision()).isEqualTo(Decision.NO_SIGNIFICANT_DIFFERENCE);
    assertThat(restless.sentence()).startsWith("no significant difference");
  }

  @Test
  void a_few_seconds_are_too_short_for_a_decision() {
    assertThat(decision(Metric.THROUGHPUT, new double[] {1, 2, 3}, seconds(1, 1, 0, 1)))
        .isEqualTo(Decision.TOO_SHORT);
  }

  @Test
  void blocks_grow_with_the_correlation() {
    assertThat(ResultComparison.blockLength(seconds(1000, 100, 0.8, 3)))
        .isGreaterThan(ResultComparison.blockLength(seconds(1000, 100, 0, 3)));
    assertThat(ResultComparison.blockLength(new double[] {5, 5, 5, 5, 5, 5})).isEqualTo(1);
  }
}
