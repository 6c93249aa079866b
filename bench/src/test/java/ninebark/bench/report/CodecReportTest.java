package ninebark.bench.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.xml.parsers.DocumentBuilderFactory;
import ninebark.bench.report.CodecReport.Row;
import ninebark.bench.report.CodecReport.Setting;
import ninebark.bench.report.CodecReport.Speed;
import ninebark.bench.report.CodecReport.Status;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.xml.sax.InputSource;

class CodecReportTest {
  private static final Setting SETTING = new Setting("encode", 4096, "hot", 1);
  private static final CodecReport.Scheme SCHEME = new CodecReport.Scheme("RS(6,2)", 8 / 6.0);
  private static final String CODER = "<b>\"mine\"";

  private static Optional<CodeFigures> figures(double traffic, boolean isSample) {
    return Optional.of(
        new CodeFigures(
            6,
            1,
            1,
            Collections.nCopies(8, new CodeFigures.Repair(traffic, 4, 6, 6)),
            List.of(1.0, 1.0),
            9.57,
            new CodeFigures.Evidence(36, isSample, false, ""),
            Optional.of(2.0),
            List.of()));
  }

  private static CodecReport report(Row... rows) {
    return report(SCHEME, Map.of("Ninebark", "1.2.3"), "cpu", rows);
  }

  private static CodecReport report(
      CodecReport.Scheme scheme, Map<String, String> versions, String cpu, Row... rows) {
    var coders = new LinkedHashMap<>(Map.of(CODER, "<script>"));
    Arrays.stream(rows).forEach(row -> coders.putIfAbsent(row.coder(), ""));
    return new CodecReport(
        CodecReport.FORMAT,
        CodecReport.COMMAND,
        "2026-01-01T00:00:00Z",
        "ninebark bench codec --seed 7",
        versions,
        Map.of("forks", "1"),
        new BenchHost(cpu, 2, 1, "os", "java"),
        List.of("avx2"),
        coders,
        Map.of("encode", "computes; counts data bytes"),
        "assumed",
        List.of(scheme),
        List.of(rows),
        List.of());
  }

  private static CodecReport around(double gigabytes) {
    var samples = List.of(gigabytes * 0.99e9, gigabytes * 1e9, gigabytes * 1.01e9);
    var speeds = List.of(Speed.of(SETTING, List.of(samples)));
    return report(new Row(CODER, "RS(6,2)", Status.CORRECT, "", figures(6, false), speeds));
  }

  private static CodecReport failed() {
    return report(
        new Row(CODER, "RS(6,2)", Status.FAILED, "lost shards {1,2}", Optional.empty(), List.of()));
  }

  @Test
  void the_interval_of_several_forks_is_that_of_their_means() {
    var three = Speed.of(SETTING, List.of(List.of(9.0, 9.0), List.of(10.0), List.of(10.0, 12.0)));
    assertThat(three.bytesPerSecond()).isEqualTo(10);
    // Student's t is 4.303 for two degrees of freedom, and 12.706 for one.
    assertThat(three.most()).isCloseTo(10 + 4.303 / Math.sqrt(3), within(0.001));
    var two = Speed.of(SETTING, List.of(List.of(99.0), List.of(101.0)));
    assertThat(two.least()).isCloseTo(100 - 12.706, within(0.001));
  }

  @Test
  void only_a_loss_beyond_the_intervals_or_a_new_failure_is_worse() throws IOException {
    assertThat(CodecComparison.of(around(10), around(9.8)).isWorse()).isFalse();
    assertThat(CodecComparison.of(around(10), around(12)).text()).contains("+20.0 %  faster");
    assertThat(CodecComparison.of(around(10), around(12)).isWorse()).isFalse();
    assertThat(CodecComparison.of(around(10), around(9)).text()).contains("-10.0 %  SLOWER");
    assertThat(CodecComparison.of(around(10), around(9)).isWorse()).isTrue();
    assertThat(CodecComparison.of(around(10), failed()).isWorse()).isTrue();
  }

  @Test
  void runs_without_a_common_result_are_not_compared() {
    assertThatThrownBy(() -> CodecComparison.of(failed(), around(10)))
        .hasMessageContaining("no result in both runs");
  }

  @Test
  void names_of_coders_are_escaped_in_the_page_and_in_csv() throws IOException {
    assertThat(CodecPage.html(around(10)))
        .contains("&lt;b>&quot;mine&quot;", "10.0 GB/s")
        .doesNotContain("<script>", CODER, "NaN");
    assertThat(CodecTable.csv(around(10)).lines().toList().get(1))
        .startsWith("\"<b>\"\"mine\"\"\",\"RS(6,2)\",encode,4096,hot,1,10000000000,")
        .contains(",data bytes,6.0000,1.3333,9.5,6.0000,4.0000,6.0000,1,all 36,");
  }

  @Test
  void every_form_of_a_report_contains_its_command_versions_and_machine(@TempDir Path folder)
      throws IOException {
    var report = around(10);
    report.write(folder.resolve("a.json"));
    assertThat(CodecReport.read(folder.resolve("a.json"))).isEqualTo(report);
    assertThat(List.of(CodecPage.html(report), CodecTable.text(report), CodecTable.csv(report)))
        .allSatisfy(CodecReportTest::assertRepeatable);
    assertThat(CodecPage.plots(report).values()).allSatisfy(CodecReportTest::assertRepeatable);
  }

  private static void assertRepeatable(String text) {
    assertThat(text).contains("ninebark bench codec --seed 7", "1.2.3", "cpu, 2 cores, avx2");
  }

  @Test
  void each_plot_of_the_page_can_be_saved_as_a_well_formed_svg_file() throws Exception {
    var plots = CodecPage.plots(around(10));
    assertThat(plots.keySet())
        .containsExactly(
            "repair-traffic-by-overhead.svg",
            "nines-by-overhead.svg",
            "rs-6-2-encode-hot-cache-1-thread.svg");
    for (var svg : plots.values()) {
      var parser = DocumentBuilderFactory.newDefaultNSInstance().newDocumentBuilder();
      assertThat(parser.parse(new InputSource(new StringReader(svg))).getDocumentElement())
          .matches(root -> root.getNamespaceURI().equals("http://www.w3.org/2000/svg"));
      assertThat(svg).doesNotContain("light-dark", "var(", "NaN");
      assertThat(CodecPage.html(around(10)))
          .contains(Base64.getEncoder().encodeToString(svg.getBytes(StandardCharsets.UTF_8)));
    }
  }

  @Test
  void the_pareto_front_has_the_codes_that_no_other_beats_on_both_axes() {
    var cheap = new Chart.Point(1.2, MeasuredValue.exactly(10), false, "cheap");
    var equal = new Chart.Point(1.2, MeasuredValue.exactly(10), false, "equal");
    var worse = new Chart.Point(1.2, MeasuredValue.exactly(12), false, "worse");
    var between = new Chart.Point(1.5, MeasuredValue.exactly(10), false, "between");
    var copies = new Chart.Point(3, MeasuredValue.exactly(1), false, "copies");
    var all = List.of(copies, between, worse, cheap, equal);
    assertThat(CodecCharts.front(all, CodecCharts.Better.LESS))
        .containsExactly(cheap, equal, copies);
    assertThat(CodecCharts.front(all, CodecCharts.Better.MORE)).containsExactly(worse);
  }

  @Test
  void coders_share_a_line_only_if_their_codes_have_the_same_figures() {
    var report =
        report(
            new Row("thrifty", "RS(6,2)", Status.CORRECT, "", figures(3.5, false), List.of()),
            new Row("one", "RS(6,2)", Status.CORRECT, "", figures(6, false), List.of()),
            new Row("two", "RS(6,2)", Status.CORRECT, "", figures(6, false), List.of()));
    assertThat(report.codes())
        .map(CodecReport.Code::label)
        .containsExactly("RS(6,2) thrifty", "RS(6,2)");
  }

  @Test
  void nines_that_rest_on_a_sample_say_so() throws IOException {
    var sampled =
        report(new Row(CODER, "RS(6,2)", Status.CORRECT, "", figures(6, true), List.of()));
    assertThat(CodecPage.html(sampled))
        .contains("<b>9.5</b> <small>only sampled", "are not proven");
    assertThat(CodecTable.text(sampled)).contains("9.5 (sampled)");
    assertThat(CodecPage.html(around(10))).doesNotContain("sampled", "not proven");
  }

  @Test
  void nines_that_count_unexamined_losses_as_fatal_are_called_a_lower_bound() throws IOException {
    var all = figures(6, false).orElseThrow();
    var some =
        new CodeFigures(
            6,
            4096,
            1,
            all.repairs(),
            List.of(1.0),
            5,
            all.evidence(),
            Optional.empty(),
            List.of());
    var report =
        report(new Row(CODER, "RS(6,2)", Status.CORRECT, "", Optional.of(some), List.of()));
    assertThat(CodecTable.text(report)).contains("5.0 (at least)", "are a lower bound");
    assertThat(CodecPage.html(report)).contains("<b>5.0</b> <small>at least", "are a lower bound");
    assertThat(CodecPage.plots(report).get("nines-by-overhead.svg")).contains("(at least)");
    assertThat(CodecPage.html(around(10))).doesNotContain("at least", "lower bound");
  }

  @Test
  void the_speed_of_each_position_follows_from_its_share_of_the_time() {
    var mean = Speed.of(SETTING, List.of(List.of(6.0, 6.0)));
    assertThat(mean.dividedBy(List.of(1L, 3L)).byPosition()).containsExactly(12.0, 4.0);
  }

  @Test
  void a_report_of_the_first_release_is_compared_without_its_repairs() throws IOException {
    var old = CodecReport.read(Path.of("src/test/resources/codec-report-0.1.0.json"));
    var samples = List.of(List.of(1e9, 1e9));
    var speeds =
        List.of(Speed.of(SETTING, samples), Speed.of(SETTING.withOperation("repair"), samples));
    var now = report(new Row("table", "RS(6,2)", Status.CORRECT, "", figures(6, false), speeds));
    assertThat(CodecComparison.of(old, now).text()).contains("encode").doesNotContain("repair");
  }

  private static Row timed(String coder, double... gigabytes) {
    var samples = Arrays.stream(gigabytes).mapToObj(it -> it * 1e9).toList();
    return new Row(
        coder,
        "RS(6,2)",
        Status.CORRECT,
        "",
        figures(6, false),
        List.of(Speed.of(SETTING, List.of(samples))));
  }

  @Test
  void the_overview_names_a_fastest_coder_only_if_no_other_interval_reaches_its_own()
      throws IOException {
    var steady = timed("steady", 3.99, 4, 4.01);
    assertThat(CodecPage.html(report(steady, timed("fast", 4.99, 5, 5.01))))
        .contains("<b>5.00</b> <small>±1% fast</small>")
        .doesNotContain("no clear winner", "Noisy");
    assertThat(CodecPage.html(report(steady, timed("lucky", 2, 5, 8))))
        .contains("<b>5.00</b> <small>±150%* no clear winner: lucky, steady</small>");
  }

  @Test
  void a_noisy_speed_is_marked_in_every_form() throws IOException {
    var report = report(timed("lucky", 2, 5, 8));
    assertThat(CodecTable.text(report)).contains("5.00 +-150%*", "Noisy speeds: 1 of 1");
    assertThat(CodecTable.csv(report)).contains("\",true,6,any 2,");
    assertThat(CodecPage.plots(report).get("rs-6-2-encode-hot-cache-1-thread.svg"))
        .contains("class=\"mark noisy\"", "Hollow marks are noisy");
    assertThat(Latex.files(report).get("table-speed-4kib-hot-cache-1-thread.tex"))
        .contains("5.00 $\\pm$150\\%*", "* A noisy measurement");
  }

  @Test
  void the_interval_of_a_share_is_that_of_wilson_and_never_rules_out_rare_failures() {
    assertThat(MeasuredValue.ofShare(50, 100).least()).isCloseTo(0.4038, within(1e-4));
    assertThat(MeasuredValue.ofShare(100, 100).least()).isCloseTo(0.9630, within(1e-4));
    assertThat(MeasuredValue.ofShare(100, 100).most()).isEqualTo(1);
  }

  /** Returns a run of RS(k,2) with these losses. */
  private static CodecReport withLosses(int k, LossFigures... losses) {
    var plain = figures(k, false).orElseThrow();
    var repairs = Collections.nCopies(k + 2, new CodeFigures.Repair(k, 4, k, k));
    var figures =
        new CodeFigures(
            k,
            1,
            1,
            repairs,
            plain.decodable(),
            9,
            plain.evidence(),
            Optional.of(2.0),
            List.of(losses));
    var scheme = new CodecReport.Scheme("RS(" + k + ",2)", (k + 2.0) / k);
    return report(
        scheme,
        Map.of("Ninebark", "1.2.3"),
        "cpu",
        new Row(
            CODER,
            scheme.name(),
            Status.CORRECT,
            "",
            Optional.of(figures),
            timed(CODER, 1, 1).speeds()));
  }

  private static LossFigures loss(String lost, MeasuredValue share) {
    var basis = share.isExact() ? LossFigures.Basis.ALL : LossFigures.Basis.SAMPLE;
    return new LossFigures(
        lost, basis, 9, share, new MeasuredValue(6, 5.5, 6.5), MeasuredValue.exactly(4));
  }

  @Test
  void merged_runs_are_drawn_over_losses_and_over_k() throws IOException {
    var merged =
        CodecMerge.of(
            CodecMerge.of(withLosses(6, loss("1", MeasuredValue.exactly(1))), withLosses(12)),
            withLosses(6, loss("2", new MeasuredValue(0.999999, 0.98, 1))));
    assertThat(CodecTable.text(merged))
        .containsPattern("1 +100.00 +6.00 +4.00")
        .containsPattern("2 +99.99 \\(98.00 to 100.00\\) +6.00 \\+-0.50");
    assertThat(CodecTable.csv(merged)).contains(",repair 2,", ",2,0.999999,0.98,1.0,6.0,5.5,6.5,");
    var files = Latex.files(merged);
    assertThat(files.get("repair-traffic-by-k.tex"))
        .containsSubsequence("(6,6)", "(12,12)", "{RS(k,2)}");
    assertThat(files.get("repair-traffic-by-losses.tex")).contains("(2,6) += (0,0.5) -= (0,0.5)");
    assertThat(files)
        .containsKeys(
            "decodable-patterns-by-losses.tex", "speed-of-encode-by-k-4kib-hot-cache-1-thread.tex");
    assertThat(files.get("table-losses.tex"))
        .contains("RS(6,2) $<$b$>$\"mine\" & 1.33 & 1 & 100.00");
    assertThat(files.get("repair-traffic-by-losses.tex")).contains("{RS(6,2), overhead 1.33}");
    assertThat(files.values()).allSatisfy(CodecReportTest::assertRepeatable);
    files.keySet().stream()
        .filter(it -> !it.equals("all.tex"))
        .forEach(it -> assertThat(files.get("all.tex")).contains("\\input{" + it + "}"));
  }

  @Test
  void a_merge_takes_the_later_speed_but_keeps_the_failure_of_a_coder() throws IOException {
    assertThat(CodecMerge.of(around(10), around(12)).rows()).isEqualTo(around(12).rows());
    assertThat(CodecMerge.of(failed(), around(12)).rows()).isEqualTo(failed().rows());
    assertThat(CodecMerge.of(around(12), failed()).rows()).isEqualTo(failed().rows());
  }

  @Test
  void a_merge_forgets_a_timeout_however_it_is_worded() throws IOException {
    var late =
        report(
            new Row(
                CODER,
                "RS(6,2)",
                Status.FAILED,
                "late",
                Optional.empty(),
                List.of(),
                Optional.of(true)));
    assertThat(CodecMerge.of(late, around(12)).rows()).isEqualTo(around(12).rows());
  }

  @Test
  void runs_of_other_processors_or_of_other_versions_of_a_coder_are_not_merged() {
    assertThatThrownBy(() -> CodecMerge.of(around(10), report(SCHEME, Map.of(), "other")))
        .hasMessageContaining("expected the processor of the others");
    assertThatThrownBy(
            () -> CodecMerge.of(around(10), report(SCHEME, Map.of("coder " + CODER, "2"), "cpu")))
        .hasMessageContaining("two versions of the coder");
  }

  @Test
  void a_degraded_read_costs_whole_shards_if_the_coder_reads_parts_of_them() {
    var report =
        report(
            timed("one", 1, 1),
            new Row("thrifty", "RS(6,2)", Status.CORRECT, "", figures(3.5, false), List.of()));
    assertThat(report.codes())
        .map(it -> it.figures().degradedReadBytes(1, 100))
        .containsExactly(6.0, 350.0);
    assertThat(CodecTable.text(report)).containsPattern("RS\\(6,2\\) +24.0 +12.0 +12.0\n");
  }

  @Test
  void a_report_of_the_previous_release_is_drawn_without_the_figures_that_it_lacks()
      throws IOException {
    var old = CodecReport.read(Path.of("src/test/resources/codec-report-0.3.0.json"));
    assertThat(CodecTable.text(old)).containsPattern("RS\\(4,2\\) +16.0 +- +-\n");
    assertThat(Latex.files(old))
        .containsKey("table-costs.tex")
        .doesNotContainKey("table-losses.tex");
  }

  @Test
  void a_run_without_any_speed_still_shows_its_failure() throws IOException {
    assertThat(CodecPage.html(failed())).contains("lost shards {1,2}");
    assertThat(CodecTable.text(failed())).contains("lost shards {1,2}").doesNotContain("9.5");
    assertThat(CodecTable.csv(failed()).lines()).hasSize(1);
  }

  @Test
  void clay_and_hitchhiker_have_the_names_of_their_papers() {
    var report =
        report(
            new Row("clay", "RS(6,2)", Status.CORRECT, "", figures(3.5, false), List.of()),
            new Row("hitchhiker", "RS(6,2)", Status.CORRECT, "", figures(4.5, false), List.of()));
    assertThat(report.codes())
        .map(CodecReport.Code::label)
        .containsExactly("Clay(6,2)", "Hitchhiker(6,2)");
  }

  @Test
  void codes_that_differ_in_a_single_pattern_have_different_figures() {
    var plain = figures(6, false).orElseThrow();
    var repairs = Collections.nCopies(55, plain.repairs().getFirst());
    assertThat(List.of(341_053, 341_054))
        .map(decoded ->
            new CodeFigures(
                    48,
                    1,
                    1,
                    repairs,
                    List.of(1.0, 1.0, 1.0, decoded / 341_055.0),
                    9,
                    plain.evidence(),
                    Optional.empty(),
                    List.of())
                .survives())
        .containsExactly(
            "any 3, 99.9994 % of 4 (341,053 of 341,055)",
            "any 3, 99.9997 % of 4 (341,054 of 341,055)");
  }
}
