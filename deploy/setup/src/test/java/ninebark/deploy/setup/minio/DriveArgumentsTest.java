package ninebark.deploy.setup.minio;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import ninebark.storagenode.failure.ConfigException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DriveArgumentsTest {
  private static List<Path> paths(String... names) {
    return Stream.of(names).map(Path::of).toList();
  }

  @Test
  void patterns_name_the_folders_that_they_name_for_minio() throws Exception {
    assertThat(DriveArguments.folders(List.of("/mnt/d{1...3}")))
        .isEqualTo(paths("/mnt/d1", "/mnt/d2", "/mnt/d3"));
    assertThat(DriveArguments.folders(List.of("/mnt/d{08...10}")))
        .isEqualTo(paths("/mnt/d08", "/mnt/d09", "/mnt/d10"));
    assertThat(DriveArguments.folders(List.of("/mnt/{a...c}")))
        .isEqualTo(paths("/mnt/a", "/mnt/b", "/mnt/c"));
    assertThat(DriveArguments.folders(List.of("/r{1...2}/d{1...2}/x", "/more")))
        .isEqualTo(paths("/r1/d1/x", "/r1/d2/x", "/r2/d1/x", "/r2/d2/x", "/more"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/mnt/d{1..4}",
        "/mnt/d{4...1}",
        "/mnt/d{1...}",
        "/mnt/d{1...4",
        "/mnt/d{x...z}",
        "/mnt/{1...4}{",
        "/mnt/d{1...99999999}",
        ""
      })
  void a_pattern_that_names_no_folders_is_refused(String pattern) {
    assertThatThrownBy(() -> DriveArguments.folders(List.of(pattern)))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("'" + pattern + "': expected");
  }

  @Test
  void addresses_are_refused_with_the_command_for_the_same_drives() {
    assertThatThrownBy(() -> DriveArguments.folders(List.of("http://localhost:9000/d{1...2}")))
        .hasMessageContaining("ninebark server /d1 /d2");
    assertThatThrownBy(
            () -> DriveArguments.folders(List.of("https://minio{1...4}.lan:9000/data{1...2}")))
        .hasMessageContaining("found 4 machines")
        .hasMessageContaining("NINEBARK_PEERS=minio1.lan,minio2.lan,minio3.lan,minio4.lan\n")
        .hasMessageContaining("ninebark server /data1 /data2")
        .hasMessageContaining("GROW.md");
    assertThatThrownBy(() -> DriveArguments.folders(List.of("s3://bucket")))
        .hasMessageContaining("'s3://bucket': expected a folder of this machine");
  }
}
