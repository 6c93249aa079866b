package ninebark.deploy.admin.durability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import ninebark.deploy.durability.LabPage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class DurabilityCommandTest {
  private record Run(int exitCode, String out, String err) {
    JsonNode json() {
      return JsonMapper.builder().build().readTree(out);
    }
  }

  private static Run run(String line) {
    return run(new DurabilityCommand(), line);
  }

  private static Run run(Object command, String line) {
    var out = new StringWriter();
    var err = new StringWriter();
    int exitCode =
        new CommandLine(command)
            .setCaseInsensitiveEnumValuesAllowed(true)
            .setOut(new PrintWriter(out))
            .setErr(new PrintWriter(err))
            .execute(line.isEmpty() ? new String[0] : line.split(" ", -1));
    return new Run(exitCode, out.toString(), err.toString());
  }

  @Test
  void the_options_of_the_help_example_give_a_claim() {
    var run = run("--scheme rs:6,2 --azs 2/2/2/2 --afr 1.6 --repair 6h");
    assertThat(run.err()).isEmpty();
    assertThat(run.exitCode()).isZero();
    assertThat(run.out())
        .startsWith("CLAIM  RS(6,2): 9.4 nines per stripe and year")
        .contains("3.22e-10", "survives the loss of any one AZ, with no redundancy left")
        .contains("Counted\n  + independent failures", "Not counted\n", "- one AZ destroyed");
  }

  @Test
  void the_first_year_has_one_day_in_another_scheme_and_the_loss_of_the_index() {
    var line = "--scheme rs:10,4 --first-day rs:6,2 --afr 1.6 --repair 6h --index-copies ";
    assertThat(run(line + 3).out()).contains("First year of an object: 12.0 nines");
    assertThat(run(line + 1).out()).contains("First year of an object: 6.5 nines");
  }

  @Test
  void without_options_the_claim_uses_the_defaults() {
    assertThat(run("").out()).contains("RS(6,2)", "16 TB on the disk", "299 peers at 20 MB/s");
  }

  @ParameterizedTest
  @EnumSource(DurabilityCommand.Method.class)
  void every_method_prints_text_and_json(DurabilityCommand.Method method) {
    var options = "--scheme rs:6,2 --repair 6h --method " + method;
    assertThat(run(options).exitCode()).isZero();
    var estimates = run(options + " --json").json().get("estimates");
    assertThat(estimates.size()).isEqualTo(method == DurabilityCommand.Method.all ? 3 : 1);
    for (var estimate : estimates) {
      assertThat(Math.log10(estimate.get("lossPerYear").asDouble())).isCloseTo(-9.5, within(0.5));
    }
  }

  @Test
  void every_option_appears_in_the_claim() {
    var run =
        run(
            "--scheme rs:5,4 --azs 3 --afr 2 --detect 10m --queue 5m --disk 8TB --peers 50 --bw"
                + " 10MB --repair-order serial --repair-spread lognormal:1 --batch 10%:5"
                + " --corruption 1e-4 --scrub 7d --az-loss-rate 1e-4 --az-repair 3d --urgent 30m --nodes 90"
                + " --groups 270 --lost-nodes 7 --events 0.02 --floor 1e-9 --ack 8 --objects 1e6"
                + " --stripes 3");
    assertThat(run.err()).isEmpty();
    assertThat(run.out())
        .contains(
            "2 per 100 disk-years", "10 min to detect", "5 min in the queue", "8 TB", "50 peers")
        .contains("one at a time", "log-normal, sigma 1.0", "10% of stripes", "scrub every 7 d")
        .contains("repaired in 3 d", "in 30 min", "7 of 90 nodes", "270 placement groups")
        .contains("1e-9 per stripe-year", "8 of 9 shards", "1e6 objects of 3 stripes")
        .contains("Nines after each cause of loss");
  }

  @Test
  void explain_prints_the_formulas_with_numbers() {
    assertThat(run("--repair 6h --explain").out())
        .contains("L = (t+1) F l (lT)^t = n C(n-1,m) l (lT)^m")
        .contains("L = 3 x 56 x 0.016 x (1.1e-5)^2 = 3.22e-10 per year");
  }

  @Test
  void the_command_of_the_readme_goes_on_to_two_changes_that_each_reach_eleven_nines()
      throws IOException {
    var options = "--scheme 'RS(6,2)' --repair 6h --explain";
    assertThat(Path.of("../README.md")).content().contains("./ninebark durability " + options);
    assertThat(run(options.replace("'", "")).out())
        .containsSubsequence(
            "9.4 nines",
            "f = 3.22e-10 / 1e-11 = 32.2",
            "T = 1 h instead of 6 h: L = 8.95e-12 per year = 11.0 nines",
            "RS(6,3), which stores 1.5 bytes per byte instead of 1.33")
        .endsWith("= 13.9 nines\n");
    assertThat(run("--scheme rs:6,2 --repair 1hour").out()).contains("11.0 nines, 8.95e-12");
    assertThat(run("--scheme rs:6,3 --repair 6h --explain").out())
        .contains(": 13.9 nines")
        .doesNotContain("to eleven nines");
  }

  @Test
  void explain_leaves_out_a_change_that_cannot_reach_eleven_nines() {
    assertThat(run("--scheme rs:4,0 --repair 6h --explain").out())
        .contains("with more parity", "RS(4,3)")
        .doesNotContain("with a faster repair");
    assertThat(run("--scheme lrc:12,2,1 --repair 2d --explain").out())
        .contains("with a faster repair")
        .doesNotContain("with more parity");
  }

  @Test
  void one_group_is_lost_rarely_and_with_all_its_objects() {
    assertThat(run("--repair 6h --groups 1").out())
        .contains("loses data once in 3.1e9 years", "1e9 objects each time")
        .doesNotContain("once in 3.1 years");
  }

  /** The expected years are those between rebuilds without redundancy that meet a bad shard. */
  @ParameterizedTest
  @CsvSource({
    "3+1 --corruption 1e-4, 15.6",
    "6+2 --corruption 1e-4, 12700",
    "3+1 --read-errors 1e-15, 49"
  })
  void a_rebuild_without_redundancy_loses_data_to_a_single_bad_shard(String options, double years) {
    var claim = run("--repair 2d --objects 4e6 --groups 1 --json --scheme " + options).json();
    // Several bad shards in one stripe are fatal at other times too.
    assertThat(1 / claim.get("claim").get("lossEventsPerYear").asDouble())
        .isBetween(years / 2, years * 1.01);
  }

  @ParameterizedTest
  @ValueSource(strings = {"rs:290,10", "rs:300,100", "rs:334,666", "clay:990,10"})
  void a_wide_code_gets_finite_figures(String scheme) {
    var run =
        run(
            "--method all --explain --corruption 1e-4 --read-errors 1e-15 --azs 5 --az-loss-rate 1e-4 --nodes 2000 --lost-nodes 9 --scheme "
                + scheme);
    assertThat(run.err()).isEmpty();
    assertThat(run.out())
        .containsPattern("^CLAIM .*: [\\d.]+ nines")
        .doesNotContain("NaN", "Infinity");
  }

  @Test
  void the_error_of_fixed_windows_is_a_factor_above_one_in_its_real_direction() {
    assertThat(run("--scheme lrc:12,2,2 --explain").out()).contains("too high by a factor of 1.");
    assertThat(run("--scheme 17+3 --explain").out()).contains("too low by a factor of 3.98:");
  }

  @Test
  void a_failure_rate_may_have_a_percent_sign() {
    assertThat(run("--afr 2.5%").out()).contains("2.5 per 100").isEqualTo(run("--afr 2.5").out());
  }

  @Test
  void repair_onto_one_spare_takes_two_days() {
    assertThat(run("--single-spare 100MB").out()).contains("44.7 h");
  }

  @Test
  void compare_prints_one_row_per_scheme() {
    var run = run("compare rs:6,2 rs:5,4 3x --azs 3 --az-loss-rate 1e-3");
    assertThat(run.err()).isEmpty();
    assertThat(run.exitCode()).isZero();
    assertThat(run.out().lines().map(String::strip).toList())
        .anySatisfy(line -> assertThat(line).startsWith("RS(6,2)").contains("3/3/2", "LOST"))
        .anySatisfy(line -> assertThat(line).startsWith("RS(5,4)").contains("3/3/3", " 1 "));
    var json = run("compare rs:6,2 rs:5,4 --json").json().get("claims");
    assertThat(json.size()).isEqualTo(2);
    assertThat(json.get(1).get("shardsPerAz").toString()).isEqualTo("[3,3,3]");
  }

  @Test
  void common_mistakes_are_printed_all_or_one_by_name() {
    assertThat(run("--common-mistakes").out()).contains("cube\n", "windows\n", "They say", "But");
    assertThat(run("--common-mistakes=cube").out()).contains("16 h").doesNotContain("windows\n");
    assertThat(run("--common-mistakes --json").json().get("mistakes").size()).isGreaterThan(10);
    var unknown = run("--common-mistakes=flat-earth");
    assertThat(unknown.exitCode()).isEqualTo(2);
    assertThat(unknown.err()).contains("no mistake is called 'flat-earth'; there are cube, ");
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --scheme raid6                 | expected a scheme such as RS(6,2)
          --scheme rs:6                  | expected 2 numbers after 'rs', found 1 in 'rs:6'
          --azs 3/3/3                     | RS(6,2) has 8 shards, but the AZs 3/3/3 hold 9
          --azs three                     | expected --azs as shards per AZ (2/2/2/2) or a number of AZs (4), found 'three'
          --az-loss-rate 1e-4                      | --az-loss-rate: expected --azs as well
          --repair 6x                    | found '6x', expected a duration such as
          --repair 0h                    | repair time must be more than zero
          --repair 6h --peers 9          | --repair is the whole repair time
          --single-spare 90MB --peers 9  | --single-spare repairs onto one disk
          --afr zero                     | found 'zero', expected a percentage
          --afr 0                        | found '0'
          --disk sixteen                 | found 'sixteen', expected a size such as
          --batch 50%:5                  | share x multiplier must be at most 1
          --repair-spread weird          | expected constant, exponential or lognormal:SIGMA, found 'weird'
          --read-errors 1e14             | expected a rate such as 1e-14
          --scheme rs:1000,1             | k+m <= 1000, found k=1000, m=1
          --scheme clay:4,1              | Clay(k,m) needs k >= 2, m >= 2
          --ack 3                        | needs 6 to 8 fsynced shards, found 3
          --lost-nodes 400                     | lost nodes must be 0 to 300 of the fleet, found 400
          --method guess                 | Invalid value for option '--method'
          --bogus                        | Unknown option: '--bogus'
          compare rs:6,2 nonsense        | found 'nonsense'
          """)
  void invalid_arguments_are_reported_with_exit_code_two(String line, String message) {
    var run = run(line);
    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.out()).isEmpty();
    assertThat(run.err()).contains(message);
  }

  @Test
  void availability_is_printed_as_downtime_and_refuses_impossible_inputs() {
    assertThat(run(new AvailabilityCommand(), "--az-up 99.9%").out())
        .startsWith("AVAILABILITY  RS(5,4) on 3/3/3: a read has 4.1 nines, 39.1 min of downtime")
        .containsPattern("majority of 3 AZs +3e-6 ")
        .contains("one pair of customers in 28");
    for (var line :
        List.of("--az-up 101", "--shared 200", "--azs 11", "--gateways 0", "--cells 1")) {
      var refused = run(new AvailabilityCommand(), line);
      assertThat(refused.exitCode()).as(line).isEqualTo(2);
      assertThat(refused.err()).as(line).contains(": found ", ", expected ");
    }
  }

  @Test
  void the_teaching_page_does_not_overwrite_a_file(@TempDir Path folder) throws IOException {
    var file = folder.resolve("nines.html");
    assertThat(run("page " + file).exitCode()).isZero();
    assertThat(file).content(StandardCharsets.UTF_8).isEqualTo(LabPage.html());
    var again = run("page " + file);
    assertThat(again.exitCode()).isEqualTo(2);
    assertThat(again.err()).contains("expected a new file, found " + file);
  }

  private static double lossPerStripe(String options) {
    return run(options + " --json").json().at("/claim/perStripe/lossPerYear").asDouble();
  }

  @ParameterizedTest
  @CsvSource({"1, 4.105e-4", "2, 1.500e-7", "3, 3.082e-11", "4, 3.377e-15"})
  void fixed_windows_reproduce_the_table_that_backblaze_has_published(int m, double published) {
    var options = "--scheme rs:%d,%d --afr 10 --repair 1d --method ".formatted(6 - m, m);
    assertThat(lossPerStripe(options + "window") / published).isCloseTo(1, within(0.001));
    assertThat(lossPerStripe(options + "exact") / published / (m + 1)).isCloseTo(1, within(0.02));
  }

  /** The pools that the calculator R2-C2 compares, and their classic rates of loss. */
  @ParameterizedTest
  @CsvSource({
    "6+2, 3, 4.269e-7",
    "9+3, 2, 5.596e-10",
    "3+1, 6, 3.658e-4",
    "2x, 12, 1.219e-4",
    "1x, 24, 0.7310"
  })
  void pools_of_zfs_lose_data_as_often_as_the_classic_formula_says(
      String vdev, int vdevs, double classic) {
    var json =
        run("--scheme %s --groups %d --afr 3.046 --repair 2d --json".formatted(vdev, vdevs)).json();
    assertThat(json.at("/claim/lossEventsPerYear").asDouble() / classic).isCloseTo(1, within(0.01));
  }

  /** The binomial probabilities, if 3 % of the drives fail within the year. */
  @ParameterizedTest
  @CsvSource({"2x, 9e-4", "4+2, 5.044e-4", "9+3, 3.304e-4", "1x, 0.03"})
  void without_replacements_the_loss_within_a_year_is_the_binomial_probability(
      String scheme, double binomial) {
    var options = "--scheme " + scheme + " --afr 3.046 --repair 36500d --groups 1";
    for (var more :
        List.of("", " --method window", " --repair-order serial --repair-spread lognormal:1")) {
      assertThat(-Math.expm1(-lossPerStripe(options + more)) / binomial)
          .as(more)
          .isCloseTo(1, within(0.02));
    }
  }

  @Test
  void long_repairs_show_the_first_year_of_the_whole_pool_beside_the_long_run() {
    assertThat(run("--scheme 2x --afr 3.046 --repair 36500d --groups 12 --explain").out())
        .contains(
            "CLAIM  2x: 3.0 nines",
            "1.83e-2 per year in the long run",
            "L = 8.97e-4 instead of 1.83e-2")
        .containsPattern(
            "whole fleet +1.9 nines, a loss in the first year has the probability 1.07e-2");
  }

  /** With a repair of T years, rare losses of a mirror are 2 l^2 T (1 - T (1 - e^(-1/T))). */
  @ParameterizedTest
  @ValueSource(ints = {15, 60, 365, 3650})
  void the_first_year_of_a_mirror_follows_its_formula_for_any_long_repair(int days) {
    double years = days / 365.25;
    assertThat(
            lossPerStripe("--scheme 2x --afr 0.01 --repair " + days + "d")
                / (2e-8 * years * (1 + years * Math.expm1(-1 / years))))
        .isCloseTo(1, within(0.001));
  }
}
