package ninebark.deploy.server;

import static ninebark.deploy.fixture.CommandOutput.printed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.admin.client.LocalServer;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Commands on the machine of a server, which find its addresses and an access key by themselves.
 */
@Tag("gate")
class LocalServerTest {
  @TempDir Path folder;

  @Test
  void all_commands_find_a_server_whose_addresses_and_keys_are_not_the_usual_ones()
      throws Exception {
    var keys = Map.of("MINIO_ROOT_USER", "minioadmin", "MINIO_ROOT_PASSWORD", "minioadmin123");
    // The test may run beside other servers, so it names the folder.
    var data = folder.resolve("data").toString();
    try (var store = TestStore.start(folder.resolve("data"), "", keys)) {
      assertThat(printed(0, "user", "add", "site", "--policy", "readonly", "--data", data))
          .contains("secret key");
      assertThat(printed(0, "user", "list", "--data", data)).contains("site");
      assertThat(printed(0, "account", "list", "--data", data)).contains("number");
      assertThat(printed(0, "bucket", "quota", "show", "--data", data)).contains("quota");
      assertThat(printed(0, "check", "proxy", "--data", data)).contains("upload in chunks");
      var copy = folder.resolve("copy").toString();
      assertThat(printed(0, "keys", "root", "backup", copy, "--data", data))
          .contains(copy, "of the store in " + data);

      // The two addresses are easily confused.
      var server = LocalServer.find(Optional.of(folder.resolve("data")), Map.of()).orElseThrow();
      assertThatThrownBy(() ->
              new AdminClient(store.endpoint(), Optional.empty(), server::key)
                  .query("/status", Map.of()))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("found an S3 endpoint, expected the admin address")
          .message()
          .doesNotContain("<");

      // A server of an older release responds in the same way to a command of this release.
      var admin = new AdminClient(server.admin(), Optional.empty(), server::key);
      assertThatThrownBy(() -> admin.query("/of-a-later-release", Map.of()))
          .isInstanceOf(IOException.class)
          .hasMessageContainingAll("does not know this command", "older release");
    }
  }

  @Test
  void a_restart_keeps_the_key_of_commands_that_are_running() throws Exception {
    var data = folder.resolve("data");
    try (var _ = TestStore.start(data, "")) {
      assertThat(LocalServer.find(Optional.of(data), Map.of())).isPresent();
    }
    assertThat(LocalServer.find(Optional.of(data), Map.of())).isEmpty();
    var key = LocalServer.key(data);
    try (var _ = TestStore.start(data, "")) {
      assertThat(LocalServer.find(Optional.of(data), Map.of()).orElseThrow().key()).isEqualTo(key);
    }
  }
}
