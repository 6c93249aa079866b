package ninebark.bench.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import ninebark.bench.report.CodecReport.Row;
import ninebark.bench.report.CodecReport.Setting;
import ninebark.bench.report.CodecReport.Speed;
import ninebark.bench.report.CodecReport.Status;
import org.junit.jupiter.api.Test;

class CodecReportTest {
  private static final Setting SETTING = new Setting("encode", 4096, "hot", 1);
  private static final String CODER = "<b>\"mine\"";

  private static CodecReport report(Row row) {
    return new CodecReport(
        CodecReport.FORMAT,
        CodecReport.COMMAND,
        "2026-01-01T00:00:00Z",
        Map.of("forks", "1"),
        new Machine("cpu", 2, 1, "os", "java"),
        List.of("avx2"),
        Map.of(CODER, "<script>"),
        Map.of("encode", "computes; counts data bytes"),
        "assumed",
        List.of(new CodecReport.Scheme("RS(6,2)", 8 / 6.0, 2, 6, "9.5", 36, false)),
        List.of(row),
        List.of());
  }

  private static CodecReport around(double gigabytes) {
    var samples = List.of(gigabytes * 0.99e9, gigabytes * 1e9, gigabytes * 1.01e9);
    var speeds = List.of(Speed.of(SETTING, List.of(samples)));
    return report(new Row(CODER, "RS(6,2)", Status.CORRECT, "", 6, speeds));
  }

  private static CodecReport failed() {
    return report(new Row(CODER, "RS(6,2)", Status.FAILED, "lost shards {1,2}", 0, List.of()));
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
        .endsWith(",data bytes,6.0000,1.3333,9.5");
  }

  @Test
  void a_run_without_any_speed_still_shows_its_failure() throws IOException {
    assertThat(CodecPage.html(failed())).contains("lost shards {1,2}");
    assertThat(CodecTable.text(failed())).contains("lost shards {1,2}");
    assertThat(CodecTable.csv(failed()).lines()).hasSize(1);
  }
}
