package ninebark.deploy.setup.minio;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.RootCredentials;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MinioVariablesTest {
  @TempDir Path folder;

  private RootCredentials keys(Map<String, String> environment) throws Exception {
    return RootCredentials.find(
            MinioVariables.read(environment).environment(), folder.resolve("none"))
        .orElseThrow();
  }

  @Test
  void the_user_page_has_the_table_of_all_variables() throws Exception {
    assertThat(Files.readString(Path.of("docs/start/MINIO.md"))).contains(MinioVariables.table());
  }

  @Test
  void variables_with_an_equal_setting_change_the_configuration() throws Exception {
    var config =
        MinioVariables.read(
                Map.of(
                    "MINIO_ADDRESS", ":9100",
                    "MINIO_SITE_REGION", "eu-1",
                    "MINIO_DOMAIN", "s3.example.org,s3.lan",
                    "MINIO_STORAGE_CLASS_STANDARD", "EC:3",
                    "MINIO_COMPRESSION_ENABLE", "on"))
            .configure(NinebarkConfig.DEFAULT);
    var standard = config.classes().get("STANDARD");
    assertThat(config.listen().toString()).contains("0.0.0.0").contains(":9100");
    assertThat(config.gateway().limits().region()).isEqualTo("eu-1");
    assertThat(config.gateway().baseDomains()).containsExactly("s3.example.org", "s3.lan");
    assertThat(standard.survivesDisksCount()).isEqualTo(Optional.of(3));
    assertThat(standard.compression()).isPresent();
    assertThat(config.admin()).isEqualTo(NinebarkConfig.DEFAULT.admin());
  }

  @Test
  void a_wrong_value_stops_the_start() throws Exception {
    var wrong = MinioVariables.read(Map.of("MINIO_STORAGE_CLASS_STANDARD", "EC:two"));
    assertThatThrownBy(() -> wrong.configure(NinebarkConfig.DEFAULT))
        .hasMessageContaining("survives-disks-count: found 'two'");
  }

  @Test
  void all_variables_without_an_effect_are_refused_at_once_and_without_their_values() {
    assertThatThrownBy(
            () ->
                MinioVariables.read(
                    Map.of(
                        "MINIO_KMS_SECRET_KEY", "key:c2VjcmV0",
                        "MINIO_UNKNOWN", "c2VjcmV0",
                        "MINIO_BROWSER", "off",
                        "MINIO_BROWSER_REDIRECT_URL", "https://store.example.org/minio/ui",
                        "MINIO_ROOT_PASSWORD", "c2VjcmV0")))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("MINIO_KMS_SECRET_KEY: has no effect here")
        .hasMessageContaining("MINIO_UNKNOWN: has no effect here")
        .hasMessageContaining("MINIO_BROWSER: has no effect here")
        .hasMessageContaining("below a path")
        .message()
        .doesNotContain("MINIO_ROOT_PASSWORD")
        .doesNotContain("c2VjcmV0");
  }

  @Test
  void what_is_true_anyway_or_comes_from_kubernetes_is_accepted() throws Exception {
    var accepted =
        Map.of(
            "MINIO_BROWSER", "on",
            "MINIO_KMS_AUTO_ENCRYPTION", "on",
            "MINIO_SERVER_URL", "https://s3.example.org",
            "MINIO_NOTIFY_WEBHOOK_ENABLE_A", "off",
            "MINIO_PROMETHEUS_URL", "",
            "MINIO_PORT", "tcp://10.0.0.1:9000",
            "MINIO_SERVICE_HOST", "10.0.0.1",
            "MINIO_CONSOLE_PORT_9001_TCP_ADDR", "10.0.0.1");
    assertThat(MinioVariables.read(accepted).settings()).isEmpty();
    assertThatThrownBy(() -> MinioVariables.read(Map.of("MINIO_API_PORT_NUMBER", "9000")))
        .hasMessageContaining("MINIO_API_PORT_NUMBER");
  }

  @Test
  void root_keys_come_from_old_names_and_files_too() throws Exception {
    assertThat(keys(Map.of("MINIO_ACCESS_KEY", "old", "MINIO_SECRET_KEY", "old-secret")))
        .extracting(RootCredentials::accessKey, RootCredentials::secretKey)
        .containsExactly("old", "old-secret");
    var secret = Files.writeString(folder.resolve("secret"), "from-a-file\n");
    var variables = folder.resolve("config.env");
    Files.writeString(
        variables, "# keys\nexport MINIO_ROOT_USER=\"admin\"\nMINIO_OPTS='--quiet --json'\n");
    var environment =
        Map.of(
            "MINIO_CONFIG_ENV_FILE",
            variables.toString(),
            "MINIO_ROOT_USER",
            "other",
            "MINIO_ROOT_PASSWORD_FILE",
            secret.toString(),
            "MINIO_VOLUMES",
            "/mnt/d1 /mnt/d2");
    assertThat(keys(environment))
        .extracting(RootCredentials::accessKey, RootCredentials::secretKey)
        .containsExactly("admin", "from-a-file");
    assertThat(MinioVariables.read(environment).options()).isEqualTo(List.of("--quiet", "--json"));
    assertThat(MinioVariables.read(environment).folders()).isEqualTo(List.of("/mnt/d1", "/mnt/d2"));
    assertThatThrownBy(() -> keys(Map.of("MINIO_ROOT_USER_FILE", folder + "/missing")))
        .hasMessageContaining("MINIO_ROOT_USER_FILE: cannot read");
  }
}
