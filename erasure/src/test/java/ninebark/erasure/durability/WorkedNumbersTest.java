package ninebark.erasure.durability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Reproduces tables of worked durability numbers, row by row. */
class WorkedNumbersTest {
  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration WEEK = Duration.ofDays(7);
  private static final FailureRate AFR = FailureRate.ofAfrPercent(1.6);

  static double exact(Redundancy redundancy, FailureRate rate, Duration repair) {
    return new ExactChain().estimate(StripeProcess.of(redundancy, rate, repair)).lossPerYear();
  }

  static double closed(Redundancy redundancy, FailureRate rate, Duration repair) {
    return new ClosedForm().estimate(StripeProcess.of(redundancy, rate, repair)).lossPerYear();
  }

  static double nines(double loss) {
    return Nines.ofYearlyLoss(loss).value();
  }

  private static RepairTime declustered(int peers) {
    return new RepairTime.Declustered(Duration.ofMinutes(15), Duration.ZERO, 16e12, peers, 20e6);
  }

  @ParameterizedTest(name = "{0} at AFR {1}% reaches eleven nines if repaired within {2} h")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          3x      | 1.0 | 16.0
          rs:6,2  | 1.0 | 2.1
          rs:6,3  | 1.0 | 110
          rs:5,4  | 1.0 | 984
          rs:10,4 | 1.0 | 493
          rs:12,4 | 1.0 | 405
          17+3    | 1.0 | 32.6
          3x      | 1.6 | 7.9
          rs:6,2  | 1.6 | 1.1
          rs:6,3  | 1.6 | 58.9
          rs:5,4  | 1.6 | 547
          rs:10,4 | 1.6 | 274
          rs:12,4 | 1.6 | 225
          17+3    | 1.6 | 17.4
          3x      | 3.0 | 3.1
          rs:6,2  | 3.0 | 0.4
          rs:6,3  | 3.0 | 25.5
          rs:5,4  | 3.0 | 249
          rs:10,4 | 3.0 | 125
          rs:12,4 | 3.0 | 103
          17+3    | 3.0 | 7.5
          rs:4,2  | 1.0 | 3.6
          rs:8,4  | 1.0 | 621
          rs:8,4  | 2.0 | 261
          rs:6,2  | 4.0 | 0.3
          rs:10,4 | 4.0 | 87
          """)
  void longest_repair_for_eleven_nines(String scheme, double afr, String hours) {
    var budget =
        RepairBudget.longest(Redundancy.parse(scheme), FailureRate.ofAfrPercent(afr), 1e-11);
    // The table uses the closed form, which is 0.3% too strict where repair takes weeks; this is
    // the chain.
    double printed = Double.parseDouble(hours);
    double step = hours.contains(".") ? 0.06 : 0.6;
    assertThat(JulianYear.hoursIn(budget)).isCloseTo(printed, within(step + 0.003 * printed));
  }

  @Test
  void backblazes_poisson_count_is_reproduced_digit_for_digit() {
    var window = Duration.ofHours(156);
    var rate = FailureRate.ofAfrPercent(0.41);
    assertThat(FixedWindow.blogPostPerWindow(20, rate, window, 4))
        .isCloseTo(1.89187286e-13, withinPercentage(1e-6));
    assertThat(FixedWindow.blogPostPerYear(20, rate, window, 4))
        .isCloseTo(1.062e-11, withinPercentage(0.05));
    assertThat(nines(FixedWindow.blogPostPerYear(20, rate, window, 4)))
        .isCloseTo(10.97, within(0.005));
  }

  @Test
  void backblazes_script_gives_eleven_point_one_nines_for_the_same_inputs() {
    var windows =
        new FixedWindow.Windows(20, FailureRate.ofAfrPercent(0.41), Duration.ofHours(156));
    assertThat(windows.perYear()).isEqualTo(56);
    assertThat(windows.atLeast(4).perYear()).isCloseTo(7.79e-12, withinPercentage(0.05));
    assertThat(nines(windows.atLeast(4).perYear())).isCloseTo(11.11, within(0.005));
  }

  @Test
  void the_exact_chain_costs_backblaze_half_a_nine() {
    double loss =
        exact(Redundancy.rs(17, 3), FailureRate.ofAfrPercent(0.41), Duration.ofHours(156));
    assertThat(loss).isCloseTo(3.08e-11, withinPercentage(0.2));
    assertThat(nines(loss)).isCloseTo(10.51, within(0.005));
    assertThat(loss / 1.062e-11).isCloseTo(2.90, within(0.01));
    assertThat(FixedWindow.shortfall(20, 3)).isCloseTo(2.907, within(0.0005));
  }

  @Test
  void fixed_windows_are_too_low_by_the_predicted_factor() {
    for (var scheme : List.of("rs:6,2", "17+3", "rs:10,4", "rs:5,4")) {
      var code = (Redundancy.ReedSolomon) Redundancy.parse(scheme);
      var process = StripeProcess.of(code, AFR, Duration.ofHours(6));
      double window = new FixedWindow().estimate(process).lossPerYear();
      double truth = new ExactChain().estimate(process).lossPerYear();
      assertThat(truth / window).as(scheme).isCloseTo(code.m() + 1, withinPercentage(0.5));
    }
  }

  @ParameterizedTest(name = "17+3 at AFR {0}% has {2} nines")
  @CsvSource({"1.36, 3.71e-9, 8.43", "1.57, 6.59e-9, 8.18"})
  void todays_failure_rates_cost_backblaze_two_more_nines(double afr, double loss, double nines) {
    double now = exact(Redundancy.rs(17, 3), FailureRate.ofAfrPercent(afr), Duration.ofHours(156));
    assertThat(now).isCloseTo(loss, withinPercentage(0.5));
    assertThat(nines(now)).isCloseTo(nines, within(0.006));
  }

  @Test
  void rebuild_in_three_quarters_of_a_day_brings_backblaze_back_to_eleven_nines() {
    var budget = RepairBudget.longest(Redundancy.rs(17, 3), FailureRate.ofAfrPercent(1.57), 1e-11);
    assertThat(JulianYear.hoursIn(budget) / 24).isCloseTo(0.75, within(0.005));
  }

  @Test
  void the_worked_example_of_backblazes_repository_is_three_times_too_low() {
    double loss = exact(Redundancy.rs(4, 2), FailureRate.ofAfrPercent(10), Duration.ofDays(1));
    assertThat(loss).isCloseTo(4.49e-7, withinPercentage(0.2));
  }

  @ParameterizedTest(name = "{0} at {1} has {5} nines alone and {7} with one AZ")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          3x          | 1/1/1 | 3.00 | 1  | 1.7  | 12.3 | 9.5  | 11.4  | 12.1  | 9.5
          rs:3,3      | 2/2/2 | 2.00 | 1  | 3.2  | 15.7 | 12.3 | 10.7  | 11.7  | 8.8
          rs:5,4      | 3/3/3 | 1.80 | 1  | 4.7  | 19.3 | 15.4 | 10.3  | 11.3  | 8.4
          rs:7,5      | 4/4/4 | 1.71 | 1  | 6.2  | 22.8 | 18.5 | 10.0  | 11.0  | 8.1
          rs:9,6      | 5/5/5 | 1.67 | 1  | 7.7  | 26.3 | 21.7 | 9.7   | 10.7  | 7.9
          rs:11,7     | 6/6/6 | 1.64 | 1  | 9.2  | 29.7 | 24.9 | 9.5   | 10.5  | 7.7
          rs:10,8     | 6/6/6 | 1.80 | 2  | 8.4  | 34.7 | 28.9 | 14.3  | 15.3  | 10.7
          rs:4,2      | 2/2/2 | 1.50 | 0  | 4.0  | 10.3 | 8.2  | 5.4   | 6.4   | 5.4
          rs:6,3      | 3/3/3 | 1.50 | 0  | 5.5  | 14.1 | 11.4 | 5.2   | 6.2   | 5.2
          rs:10,5     | 5/5/5 | 1.50 | 0  | 8.4  | 21.4 | 17.8 | 5.0   | 6.0   | 5.0
          rs:6,2      | 4/4   | 1.33 | -2 | 5.5  | 9.6  | 7.7  | 2.7   | 3.7   | 2.7
          rs:6,2      | 3/3/2 | 1.33 | -1 | 5.5  | 9.6  | 7.7  | 2.7   | 3.7   | 2.7
          rs:10,4     | 5/5/4 | 1.40 | -1 | 8.4  | 17.0 | 14.1 | 2.7   | 3.7   | 2.7
          rs:12,4     | 6/5/5 | 1.33 | -2 | 9.9  | 16.4 | 13.8 | 2.5   | 3.5   | 2.5
          17+3        | 7/7/6 | 1.18 | -4 | 13.6 | 11.3 | 9.8  | 2.5   | 3.5   | 2.5
          """)
  void schemes_compared(
      String scheme,
      String az,
      double overhead,
      int remainingRedundancy,
      double hours,
      double independent,
      double singleSpare,
      double withAz3,
      double withAz4,
      double unordered) {
    var redundancy = Redundancy.parse(scheme);
    var layout = AzLayout.of(redundancy, sizes(az));
    assertThat(redundancy.overhead()).isCloseTo(overhead, within(0.0051));
    assertThat(layout.remainingRedundancyWithoutWorst()).isEqualTo(remainingRedundancy);
    var assumptions = Assumptions.of(redundancy, AFR, declustered(299));
    assertThat(JulianYear.hoursIn(assumptions.meanTimeToRepair())).isCloseTo(hours, within(0.0501));
    assertThat(nines(exact(redundancy, AFR, assumptions.meanTimeToRepair())))
        .isCloseTo(independent, within(0.0501));
    var spare = new RepairTime.SingleSpare(Duration.ofMinutes(15), Duration.ZERO, 16e12, 100e6);
    assertThat(JulianYear.hoursIn(spare.mean(redundancy.repairReads())))
        .isCloseTo(44.7, within(0.05));
    assertThat(nines(exact(redundancy, AFR, spare.mean(redundancy.repairReads()))))
        .isCloseTo(singleSpare, within(0.0501));
    assertThat(
            withOneAz(
                assumptions, layout, 1e-3, AzLoss.RepairPriority.LEAST_REMAINING_REDUNDANCY_FIRST))
        .isCloseTo(withAz3, within(0.0501));
    assertThat(
            withOneAz(
                assumptions, layout, 1e-4, AzLoss.RepairPriority.LEAST_REMAINING_REDUNDANCY_FIRST))
        .isCloseTo(withAz4, within(0.0501));
    assertThat(withOneAz(assumptions, layout, 1e-3, AzLoss.RepairPriority.FIRST_COME_FIRST_SERVED))
        .isCloseTo(unordered, within(0.06));
  }

  private static double withOneAz(
      Assumptions assumptions, AzLayout layout, double lz, AzLoss.RepairPriority priority) {
    var claim =
        Claim.of(
            assumptions.withAzLoss(
                layout, new AzLoss(FailureRate.perYear(lz), WEEK, HOUR, priority)),
            new ExactChain());
    return claim.waterfall().step(Waterfall.Cause.ONE_AZ).nines().value();
  }

  static List<Integer> sizes(String text) {
    return java.util.Arrays.stream(text.split("/", -1)).map(Integer::valueOf).toList();
  }

  @Test
  void the_az_lrc_survives_any_eight_losses_and_ninety_eight_in_a_hundred_of_nine() {
    var code = Redundancy.azLrc(12, 3, 6);
    assertThat(code.overhead()).isEqualTo(1.75);
    assertThat(code.tolerance()).isEqualTo(8);
    double fatal = code.fatalPatterns(code.nothingLost(), 9) / Combinatorics.choose(21, 9);
    assertThat(1 - fatal).isCloseTo(0.98, within(0.001));
    assertThat(code.repairReads()).isEqualTo(6);
  }

  @Test
  void the_az_lrc_keeps_one_spare_in_each_surviving_az() {
    var code = Redundancy.azLrc(12, 3, 6);
    var layout = AzLayout.of(code, List.of(7, 7, 7));
    assertThat(layout.families())
        .containsExactly(List.of(7, 0, 0), List.of(0, 7, 0), List.of(0, 0, 7));
    assertThat(code.decodable(List.of(7, 1, 1))).isTrue();
    assertThat(code.decodable(List.of(7, 2, 0))).isFalse();
    var assumptions = Assumptions.of(code, AFR, declustered(299));
    assertThat(
            withOneAz(
                assumptions, layout, 1e-3, AzLoss.RepairPriority.LEAST_REMAINING_REDUNDANCY_FIRST))
        .isCloseTo(9.8, within(0.0501));
    assertThat(
            withOneAz(
                assumptions, layout, 1e-4, AzLoss.RepairPriority.LEAST_REMAINING_REDUNDANCY_FIRST))
        .isCloseTo(10.8, within(0.0501));
  }

  @ParameterizedTest(name = "{0} has {1} nines alone")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          lrc:10,2,2 | 14.2 | 11.3 | 4.7 | 1.40
          lrc:12,2,2 | 13.8 | 11.1 | 5.5 | 1.33
          """)
  void locally_reconstructible_codes_compared(
      String scheme, double independent, double singleSpare, double hours, double overhead) {
    var redundancy = Redundancy.parse(scheme);
    var missing = declustered(299).mean(redundancy.repairReads());
    assertThat(JulianYear.hoursIn(missing)).isCloseTo(hours, within(0.0501));
    assertThat(redundancy.overhead()).isCloseTo(overhead, within(0.005));
    assertThat(nines(exact(redundancy, AFR, missing))).isCloseTo(independent, within(0.0501));
    assertThat(nines(exact(redundancy, AFR, JulianYear.ofHours(44.694))))
        .isCloseTo(singleSpare, within(0.0501));
    assertThat(AzLayout.even(redundancy, 3).remainingRedundancyWithoutWorst()).isNegative();
  }

  @Test
  void two_azs_destroyed_within_a_week_are_six_point_nine_nines() {
    var layout = AzLayout.even(Redundancy.rs(5, 4), 3);
    assertThat(twoAzs(layout, 1e-3, WEEK)).isCloseTo(1.15e-7, withinPercentage(0.2));
    assertThat(twoAzs(layout, 1e-4, WEEK)).isCloseTo(1.15e-9, withinPercentage(0.2));
    assertThat(nines(twoAzs(layout, 1e-3, WEEK))).isCloseTo(6.9, within(0.05));
    assertThat(twoAzs(layout, 9.3e-6, WEEK)).isLessThan(1e-11);
    assertThat(twoAzs(layout, 1e-4, JulianYear.ofHours(1.5))).isCloseTo(1e-11, withinPercentage(3));
  }

  @Test
  void only_threefold_overhead_survives_two_azs_of_three() {
    assertThat(twoAzs(AzLayout.even(Redundancy.copies(3), 3), 1e-3, WEEK)).isZero();
    assertThat(twoAzs(AzLayout.even(Redundancy.rs(3, 6), 3), 1e-3, WEEK)).isZero();
    assertThat(twoAzs(AzLayout.even(Redundancy.rs(4, 5), 3), 1e-3, WEEK)).isPositive();
  }

  private static double twoAzs(AzLayout layout, double lz, Duration repair) {
    return new AzLoss(
            FailureRate.perYear(lz),
            repair,
            HOUR,
            AzLoss.RepairPriority.LEAST_REMAINING_REDUNDANCY_FIRST)
        .twoAzsPerYear(layout);
  }

  @Test
  void
      stripes_without_margin_must_be_repaired_in_minutes_for_eleven_nines_at_one_az_in_a_thousand_years() {
    var layout = AzLayout.even(Redundancy.rs(5, 4), 3);
    assertThat(oneAz(layout, 1e-3, JulianYear.ofHours(0.198)))
        .isCloseTo(1e-11, withinPercentage(1));
    assertThat(oneAz(layout, 1e-4, JulianYear.ofHours(1.98))).isCloseTo(1e-11, withinPercentage(1));
  }

  /** The AZ term without shards that were already missing when the AZ was lost. */
  private static double oneAz(AzLayout layout, double lz, Duration urgent) {
    return new AzLoss(
            FailureRate.perYear(lz),
            WEEK,
            urgent,
            AzLoss.RepairPriority.LEAST_REMAINING_REDUNDANCY_FIRST)
        .oneAzPerYear(layout, StripeProcess.of(layout.redundancy(), AFR, Duration.ofMillis(1)));
  }

  @ParameterizedTest(name = "corrupt shards {0} a year: RS(5,4) {1}, RS(6,2) {2} nines")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1e-6 | 19.3 19.3 19.3 19.3 19.2 18.8 | 9.6 9.6 9.6 9.6 9.6 9.4
          1e-4 | 19.2 19.1 18.9 18.6 17.7 13.3 | 9.6 9.5 9.4 9.3 8.9 6.7
          1e-2 | 17.4 14.7 13.6 12.3 10.4 5.2  | 8.6 7.3 6.8 6.1 5.2 2.6
          """)
  void scrub_intervals(double corruption, String five4, String six2) {
    double[] days = {1, 7, 14, 30, 90, 5 * 365.25};
    for (int i = 0; i < days.length; i++) {
      assertThat(scrubbed(Redundancy.rs(5, 4), corruption, days[i]))
          .as("RS(5,4), %s days", days[i])
          .isCloseTo(Double.parseDouble(five4.split(" +", -1)[i]), within(0.0501));
      assertThat(scrubbed(Redundancy.rs(6, 2), corruption, days[i]))
          .as("RS(6,2), %s days", days[i])
          .isCloseTo(Double.parseDouble(six2.split(" +", -1)[i]), within(0.0501));
    }
  }

  // The table uses the closed form; if a shard is corrupt 2.5% of the time, the chain gives a tenth
  // of a nine more.
  private static double scrubbed(Redundancy redundancy, double corruption, double days) {
    var assumptions =
        Assumptions.of(redundancy, AFR, declustered(299))
            .withLatent(
                new LatentCorruption(
                    FailureRate.perYear(corruption), JulianYear.ofHours(days * 24), Duration.ZERO));
    return nines(new ClosedForm().estimate(assumptions.stripe()).lossPerYear());
  }

  @ParameterizedTest(name = "{0} groups: {1} peers, losses {2} {3} {4}")
  @CsvSource({
    "100, 23, 3.8e-6, 7.8e-5, 1.7e-3",
    "300, 65, 1.2e-5, 2.3e-4, 5.2e-3",
    "3000, 273, 1.2e-4, 2.3e-3, 5.0e-2",
    "30000, 299, 1.1e-3, 2.3e-2, 0.40",
    "1e7, 299, 0.32, 1.00, 1.00"
  })
  void copysets(double groupCount, double peers, double six, double nine, double fifteen) {
    var code = Redundancy.rs(5, 4);
    var groups = new PlacementGroups(300, groupCount);
    assertThat(groups.repairPeers(code)).isCloseTo(peers, within(0.5));
    assertThat(groups.anyLost(code, 6)).isCloseTo(six, withinPercentage(5));
    assertThat(groups.anyLost(code, 9)).isCloseTo(nine, withinPercentage(5));
    assertThat(groups.anyLost(code, 15)).isCloseTo(fifteen, withinPercentage(5));
  }

  @ParameterizedTest(name = "T = {0} h: three copies have {1} nines, not a constant eleven")
  @CsvSource({"16.0, 11.0", "4, 12.2", "24, 10.65", "44, 10.1"})
  void three_copies_depend_on_repair_time(double hours, double nines) {
    double loss =
        closed(Redundancy.copies(3), FailureRate.ofAfrPercent(1), JulianYear.ofHours(hours));
    assertThat(nines(loss)).isCloseTo(nines, within(0.03));
  }

  @ParameterizedTest(name = "{0} at AFR 1%: {1} nines at 1, 6, 24 and 168 h")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          3x      | 13.4 11.9 10.6 9.0
          rs:4,2  | 12.1 10.6 9.3 7.7
          rs:6,2  | 11.7 10.1 8.9 7.2
          rs:6,3  | 17.1 14.8 13.0 10.4
          rs:8,4  | 22.2 19.1 16.7 13.3
          rs:10,4 | 21.8 18.7 16.2 12.9
          rs:12,4 | 21.4 18.3 15.9 12.5
          """)
  void nines_by_repair_time(String scheme, String expected) {
    int[] hours = {1, 6, 24, 168};
    for (int i = 0; i < hours.length; i++) {
      double loss =
          closed(Redundancy.parse(scheme), FailureRate.ofAfrPercent(1), Duration.ofHours(hours[i]));
      assertThat(nines(loss))
          .as("%s at %d h", scheme, hours[i])
          .isCloseTo(Double.parseDouble(expected.split(" ", -1)[i]), within(0.0501));
    }
  }
}
