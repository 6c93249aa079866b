package ninebark.gateway.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AwsKeysTest {
  @TempDir private Path home;

  @BeforeEach
  void write() throws IOException {
    Files.createDirectory(home.resolve(".aws"));
    Files.writeString(
        home.resolve(".aws/credentials"),
        """
        [default]
        aws_access_key_id = FIRST
        aws_secret_access_key = one=1

        # for the store
        [store]
        aws_access_key_id=SECOND
        aws_secret_access_key=two
        aws_session_token=token
        """);
    Files.writeString(
        home.resolve(".aws/config"),
        """
        [default]
        region = eu-central-1
        [profile other]
        aws_access_key_id = THIRD
        aws_secret_access_key = three
        """);
  }

  private Optional<ClientKey> find(String profile, String... variables) throws IOException {
    var environment = new HashMap<>(Map.of("HOME", home.toString()));
    for (int at = 0; at < variables.length; at += 2) {
      environment.put(variables[at], variables[at + 1]);
    }
    return AwsKeys.find(environment, Optional.of(profile).filter(name -> !name.isEmpty()));
  }

  @Test
  void keys_come_from_the_environment_or_a_profile_like_those_of_the_aws_cli() throws Exception {
    assertThat(find("")).contains(new ClientKey("FIRST", "one=1", Optional.empty()));
    assertThat(find("", "AWS_PROFILE", "store"))
        .contains(new ClientKey("SECOND", "two", Optional.of("token")));
    assertThat(find("other")).contains(new ClientKey("THIRD", "three", Optional.empty()));
    assertThat(find("", "AWS_ACCESS_KEY_ID", "A", "AWS_SECRET_ACCESS_KEY", "B"))
        .contains(new ClientKey("A", "B", Optional.empty()));
    assertThat(find("other", "AWS_ACCESS_KEY_ID", "A", "AWS_SECRET_ACCESS_KEY", "B"))
        .contains(new ClientKey("THIRD", "three", Optional.empty()));
  }

  @Test
  void a_profile_without_keys_is_refused_by_name() {
    assertThatThrownBy(() -> find("missing"))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("missing");
  }
}
