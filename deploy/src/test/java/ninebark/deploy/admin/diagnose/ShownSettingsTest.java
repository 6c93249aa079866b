package ninebark.deploy.admin.diagnose;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.gateway.services.admin.AdminJson;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class ShownSettingsTest {
  private static final JsonNode SETTINGS =
      JsonMapper.shared()
          .readTree(
              """
              {"data": "/var/lib/ninebark", "addedLater": "s3cret-of-tomorrow",
               "traces": {"endpoint": "https://user:s3cret@collector:4318"},
               "gateway": {"destinations": {
                 "chat.topic": {"url": "https://chat.example/hooks/s3cret?token=s3cret"},
                 "jobs": {"url": "kafka://a:1,b:2", "topic": "uploads",
                          "properties": {"ssl.keystore.key": "s3cret-key", "topic": "s3cret"}}}}}
              """);

  @Test
  void only_listed_texts_and_the_hosts_of_addresses_are_shown() {
    assertThat(ShownSettings.of(SETTINGS, _ -> {}).toString())
        .doesNotContain("s3cret")
        .contains("/var/lib/ninebark", "https://collector:4318", "https://chat.example/[removed]")
        .contains("kafka://a:1,b:2", "uploads", "ssl.keystore.key", "addedLater");
  }

  @Test
  void a_text_that_is_not_shown_is_removed_from_the_log_too() throws IOException {
    var line = "https://user:s3cret@collector:4318 /hooks/s3cret?token=s3cret s3cret-of-tomorrow";
    assertThat(Secrets.of(Map.of(), SETTINGS, List.of()).removeFrom(line)).doesNotContain("s3cret");
  }

  @Test
  void the_defaults_are_shown_completely() {
    var defaults = JsonMapper.shared().readTree(AdminJson.write(NinebarkConfig.DEFAULT));
    assertThat(ShownSettings.of(defaults, _ -> {}).toPrettyString())
        .isEqualTo(defaults.toPrettyString());
  }

  @ParameterizedTest
  @CsvSource({
    "-Xmx256m, -Xmx256m",
    "-XX:MaxDirectMemorySize=1g, -XX:MaxDirectMemorySize=1g",
    "-Djavax.net.ssl.keyStorePassword=s3cret, -Djavax.net.ssl.keyStorePassword=[removed]",
    "-XX:OnError=curl https://a/s3cret, -XX:OnError=[removed]",
    "-javaagent:a.jar=s3cret, -javaagent:[removed]"
  })
  void only_listed_options_of_the_jvm_have_their_values(String option, String shown) {
    assertThat(ShownSettings.ofOption(option)).isEqualTo(shown);
  }
}
