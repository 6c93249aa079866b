package ninebark.deploy.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import ninebark.deploy.fixture.ClientTools;
import ninebark.deploy.fixture.Program;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * {@code bench stores} with the real MinIO, Garage and SeaweedFS. Its loads have a number of
 * requests instead of a duration, so they end on a machine of any speed. No rate is asserted.
 */
@Tag("soak")
class BenchStoresIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(20);
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();

  @TempDir Path folder;

  private String shell(String script) throws Exception {
    var shell = new ProcessBuilder("sh", "-ec", script).directory(folder.toFile());
    shell.environment().put("NINEBARK", ROOT.resolve("deploy/package/ninebark").toString());
    shell.environment().put("NINEBARK_JAVA", System.getProperty("java.home") + "/bin/java");
    shell.environment().put("NINEBARK_JAR", ROOT.resolve("deploy/target/ninebark.jar").toString());
    shell.environment().put("NINEBARK_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
    return Program.run(shell, TIMEOUT);
  }

  @Test
  void all_peers_are_measured_and_separate_runs_publish_one_page_with_its_chart() throws Exception {
    for (var program : List.of("minio", "garage", "weed")) {
      ClientTools.require(program, !shell("command -v " + program + " || true").isBlank());
    }
    Files.createDirectories(folder.resolve("deploy/docs/images"));
    Files.createDirectories(folder.resolve("bench"));
    Files.copy(ROOT.resolve("bench/NUMBERS.md"), folder.resolve("bench/NUMBERS.md"));
    var bench =
        "\"$NINEBARK\" bench stores --dir run --first-warmup 1s --warmup 100ms --duration 100ms"
            + " --rounds 1 --objects 200 ";

    shell(bench + "--only 'list-5k|sync-1m'");
    assertThat(shell(bench + "--only 'list-5k|sync-1m' --resume --publish"))
        .doesNotContain("starting");

    var page = Files.readString(folder.resolve("bench/NUMBERS.md"));
    assertThat(page)
        .contains("| rate | Ninebark | MinIO | Garage | SeaweedFS |")
        .containsPattern(
            "small bucket, one client( \\| only \\*\\*200\\*\\* objects: [^|]+){4} \\|")
        .containsPattern("PUT 1 MiB, one client( \\| ([\\d.,]+|unknown)){4} \\|")
        .contains("(../deploy/docs/images/stores.svg)");
    var original = Files.readString(ROOT.resolve("bench/NUMBERS.md"));
    assertThat(page)
        .as("the sections after the generated part stay as they were")
        .endsWith(original.substring(original.indexOf("## Erasure codecs")));
    assertThat(Files.readString(folder.resolve("deploy/docs/images/stores.svg")))
        .contains("Garage", "SeaweedFS");
    assertThat(folder.resolve("run/logs/server-garage.log")).exists();
    assertThat(folder.resolve("run/running")).doesNotExist();
  }
}
