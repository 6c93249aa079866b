package ninebark.bench.profile;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import ninebark.bench.client.FakeS3;
import ninebark.bench.report.Report;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

@Tag("gate")
class BenchProfileTest {
  @TempDir private Path folder;

  @Test
  void each_selected_load_has_a_line_in_the_table_and_a_result_file() throws Exception {
    var said = new ByteArrayOutputStream();
    var before = System.out;
    System.setOut(new PrintStream(said, true, StandardCharsets.UTF_8));
    int code;
    try (var server = new FakeS3()) {
      code =
          new CommandLine(new BenchProfile())
              .execute(
                  "--endpoint",
                  server.endpoint().toString(),
                  "--only",
                  "(put|get)-4k-alone",
                  "--first-warmup",
                  "0s",
                  "--warmup",
                  "0s",
                  "--duration",
                  "200ms",
                  "--server-pid",
                  Long.toString(ProcessHandle.current().pid()),
                  "--json-dir",
                  folder.toString(),
                  "--",
                  "--anonymous",
                  "--keys",
                  "5");
    } finally {
      System.setOut(before);
    }

    assertThat(code).isZero();
    assertThat(said.toString(StandardCharsets.UTF_8))
        .containsPattern("put-4k-alone +[0-9.]+ ms p50 +(ok|not) 1.00 ms p50")
        .containsPattern("get-4k-alone +[0-9.]+ ms p50 +(ok|not) 0.50 ms p50")
        .doesNotContain("put-64m");
    var report = Report.read(folder.resolve("get-4k-alone.json"));
    assertThat(report.command()).isEqualTo("s3 get");
    assertThat(report.runs().getFirst().serverCpuSeconds())
        .containsOnlyKeys(ProcessHandle.current().pid());
  }

  @Test
  void a_target_is_a_minimum_for_throughput_and_a_maximum_for_latency() {
    var rate = Load.all().getFirst();
    assertThat(rate.isTargetReached(rate.target() + 1)).isTrue();
    assertThat(rate.isTargetReached(rate.target() - 1)).isFalse();
    var latency =
        Load.all().stream().filter(load -> load.name().equals("list")).findFirst().orElseThrow();
    assertThat(latency.isTargetReached(latency.target() - 1)).isTrue();
    assertThat(latency.isTargetReached(latency.target() + 1)).isFalse();
  }
}
