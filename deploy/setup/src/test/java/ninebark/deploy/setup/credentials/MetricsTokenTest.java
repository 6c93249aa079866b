package ninebark.deploy.setup.credentials;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import ninebark.storagenode.RootKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MetricsTokenTest {
  @TempDir Path data;

  @Test
  void the_environment_replaces_the_file() throws Exception {
    var created = MetricsToken.obtain(Map.of(), data);
    assertThat(MetricsToken.obtain(Map.of(), data)).isEqualTo(created);

    assertThat(MetricsToken.obtain(Map.of(MetricsToken.VARIABLE, "shared-by-all-nodes"), data))
        .isEqualTo("shared-by-all-nodes");
    assertThatThrownBy(() -> MetricsToken.obtain(Map.of(MetricsToken.VARIABLE, "short"), data))
        .hasMessageStartingWith("NINEBARK_METRICS_TOKEN: expected");
  }

  @Test
  void a_new_data_folder_with_the_same_root_key_gets_the_same_token() throws Exception {
    var first = RootKeys.Version.random();
    var lost = Files.createDirectory(data.resolve("lost"));
    var restored = Files.createDirectory(data.resolve("restored"));
    var token = MetricsToken.obtain(Map.of(), lost, keys(first));
    var rotated = keys(first, RootKeys.Version.random());
    assertThat(MetricsToken.obtain(Map.of(), restored, rotated)).isEqualTo(token);

    assertThat(MetricsToken.obtain(Map.of(), data, keys(RootKeys.Version.random())))
        .isNotEqualTo(token);
  }

  private static RootKeys keys(RootKeys.Version... versions) {
    return new RootKeys("root key", List.of(versions), _ -> {});
  }
}
