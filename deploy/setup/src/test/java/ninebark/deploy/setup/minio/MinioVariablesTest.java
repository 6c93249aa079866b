package ninebark.deploy.setup.minio;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.RootCredentials;
import ninebark.deploy.setup.credentials.RootKey;
import ninebark.gateway.services.declare.DeclareConfig;
import ninebark.storagenode.failure.ConfigException;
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
    Files.writeString(Path.of("setup/target/minio-variables.md"), MinioVariables.table());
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
    assertThat(config.durability().parity()).isEqualTo(Map.of("STANDARD", 3));
    assertThat(standard.compression()).isPresent();
    assertThat(config.admin()).isEqualTo(NinebarkConfig.DEFAULT.admin());
  }

  @Test
  void a_wrong_value_stops_the_start() throws Exception {
    var wrong = MinioVariables.read(Map.of("MINIO_STORAGE_CLASS_STANDARD", "EC:two"));
    assertThatThrownBy(() -> wrong.configure(NinebarkConfig.DEFAULT))
        .hasMessageContaining("parity.STANDARD: found 'two'");
  }

  @Test
  void all_variables_that_promise_a_missing_protection_are_refused_without_their_values() {
    var refused =
        List.of(
            "MINIO_KMS_KES_ENDPOINT",
            "MINIO_IDENTITY_LDAP_SERVER_ADDR",
            "MINIO_IDENTITY_PLUGIN_URL",
            "MINIO_POLICY_PLUGIN_URL",
            "MINIO_AUDIT_WEBHOOK_ENDPOINT_B",
            "MINIO_API_ROOT_ACCESS",
            "MINIO_WORM",
            "MINIO_DISTRIBUTED_MODE_ENABLED");
    var environment = new HashMap<>(Map.of("MINIO_AUDIT_WEBHOOK_ENABLE_A", "off"));
    refused.forEach(name -> environment.put(name, "c2VjcmV0"));
    environment.put("MINIO_AUDIT_WEBHOOK_ENDPOINT_A", "c2VjcmV0");
    assertThatThrownBy(() -> MinioVariables.read(environment))
        .isInstanceOf(ConfigException.class)
        .message()
        .contains(refused)
        .doesNotContain("MINIO_AUDIT_WEBHOOK_ENDPOINT_A", "c2VjcmV0");
  }

  @Test
  void harmless_variables_get_a_warning_without_their_values() throws Exception {
    var harmless =
        Map.of(
            "MINIO_BUCKET_OF_THE_APPLICATION", "c2VjcmV0",
            "MINIO_PROMETHEUS_URL", "c2VjcmV0",
            "MINIO_UPDATE", "on",
            "MINIO_BROWSER_REDIRECT_URL", "https://store.example.org/c2VjcmV0");
    var warnings = MinioVariables.read(harmless).warnings();
    assertThat(warnings)
        .map(warning -> warning.substring(0, warning.indexOf(':')))
        .containsExactlyInAnyOrderElementsOf(harmless.keySet());
    assertThat(warnings.toString()).doesNotContain("c2VjcmV0");
  }

  @Test
  void buckets_origins_web_servers_and_the_name_of_the_store_are_translated() throws Exception {
    var variables =
        MinioVariables.read(
            Map.of(
                "MINIO_DEFAULT_BUCKETS", "logs,my.media:download; site:public",
                "MINIO_API_CORS_ALLOW_ORIGIN", "https://a.example, https://*.b.example",
                "MINIO_API_PORT_NUMBER", "9100",
                "MINIO_SERVER_URL", "https://files.example.org:8443",
                "MINIO_NOTIFY_WEBHOOK_ENABLE_APP", "on",
                "MINIO_NOTIFY_WEBHOOK_ENDPOINT_APP", "http://app:3000/events",
                "MINIO_NOTIFY_WEBHOOK_AUTH_TOKEN_APP", "Bearer token"));
    var config = variables.configure(NinebarkConfig.DEFAULT);
    assertThat(config.declare().buckets()).containsOnlyKeys("logs", "my.media", "site");
    assertThat(config.declare().buckets().values())
        .map(DeclareConfig.BucketConfig::publicRead)
        .containsExactly(false, true, true);
    assertThat(variables.warnings()).singleElement().asString().contains("only read", "site");
    assertThat(config.gateway().minioCompatibility().corsOrigins())
        .containsExactly("https://a.example", "https://*.b.example");
    assertThat(config.listen().getPort()).isEqualTo(9100);
    assertThat(config.gateway().baseDomains()).contains("localhost", "files.example.org");
    assertThat(config.gateway().destinations().get("APP").secret()).contains("token");
  }

  @Test
  void the_static_key_becomes_the_root_key_but_never_of_a_store_that_has_another()
      throws Exception {
    var variables =
        MinioVariables.read(Map.of("MINIO_KMS_SECRET_KEY", "name:" + "A".repeat(43) + "="));
    assertThat(variables.environment()).containsEntry(RootKey.VARIABLE, "0".repeat(64));

    var config = ConfigFile.ofServer(Optional.empty(), Optional.of(folder));
    variables.check(config);
    Files.writeString(folder.resolve(RootKey.FILE), "");
    assertThatThrownBy(() -> variables.check(config)).hasMessageContaining("created without it");
    assertThatThrownBy(() -> MinioVariables.read(Map.of("MINIO_KMS_SECRET_KEY", "name:c2VjcmV0")))
        .hasMessageContaining("32 bytes")
        .hasMessageNotContaining("c2VjcmV0");
  }

  @Test
  void https_without_a_certificate_is_refused() throws Exception {
    var variables = MinioVariables.read(Map.of("MINIO_SCHEME", "https"));
    assertThatThrownBy(() -> variables.check(NinebarkConfig.DEFAULT))
        .hasMessageContaining("no certificate");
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
    assertThat(MinioVariables.read(accepted).warnings()).isEmpty();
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

  @Test
  void reduced_redundancy_has_a_parity_of_its_own_and_no_parity_is_answered_with_a_warning()
      throws Exception {
    var variables =
        MinioVariables.read(
            Map.of("MINIO_STORAGE_CLASS_STANDARD", "EC:0", "MINIO_STORAGE_CLASS_RRS", "EC:1"));
    assertThat(variables.configure(NinebarkConfig.DEFAULT).durability().parity())
        .isEqualTo(Map.of("REDUCED_REDUNDANCY", 1));
    assertThat(variables.warnings()).singleElement().asString().contains("all data has parity");
  }
}
