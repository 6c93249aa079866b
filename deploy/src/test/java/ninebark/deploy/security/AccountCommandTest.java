package ninebark.deploy.security;

import static ninebark.deploy.fixture.CommandOutput.printed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import ninebark.deploy.admin.client.LocalServer;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
class AccountCommandTest {
  private static final Pattern KEY = Pattern.compile("access key +(\\S+)\\s+secret key +(\\S+)");

  @TempDir Path folder;

  private static String account(String endpoint, Path data, String... arguments) {
    var all = new ArrayList<>(List.of("account"));
    all.addAll(List.of(arguments));
    all.addAll(List.of("--endpoint", endpoint, "--data", data.toString()));
    return printed(0, all.toArray(String[]::new));
  }

  @Test
  void an_account_is_added_with_a_root_key_and_closed() throws Exception {
    var data = folder.resolve("data");
    try (var store = TestStore.start(data, "", Map.of())) {
      var endpoint = store.endpoint().toString();
      var key = KEY.matcher(account(endpoint, data, "add", "research"));
      assertThat(key.find()).isTrue();
      try (var s3 = store.client(key.group(1), key.group(2))) {
        s3.createBucket(r -> r.bucket("research"));
        assertThat(account(endpoint, data, "list"))
            .containsPattern("root +[0-9]{12} +active")
            .containsPattern("research +[0-9]{12} +active");

        account(endpoint, data, "close", "research");
        assertThatThrownBy(s3::listBuckets).hasMessageContaining("service control policy");
        account(endpoint, data, "reopen", "research");
        s3.listBuckets();

        account(endpoint, data, "key", "research");
        assertThatThrownBy(s3::listBuckets).hasMessageContaining("Access Key Id");
      }
    }
  }

  /** Forwards one request to a store after tidying its path, as Traefik and others do. */
  private static void forward(Socket client, URI store) {
    try (client;
        var server = new Socket(store.getHost(), store.getPort())) {
      var head = new StringBuilder();
      while (head.indexOf("\r\n\r\n") < 0) {
        int next = client.getInputStream().read();
        if (next < 0) {
          return;
        }
        head.append((char) next);
      }
      var changed =
          head.toString()
              .replace("%2F", "/")
              .replace("/a/../", "/")
              .replaceFirst("\r\n", "\r\nconnection: close\r\n");
      server.getOutputStream().write(changed.getBytes(StandardCharsets.ISO_8859_1));
      Thread.startVirtualThread(() -> {
        try {
          client.getInputStream().transferTo(server.getOutputStream());
        } catch (IOException closed) {
          // The response has ended.
        }
      });
      server.getInputStream().transferTo(client.getOutputStream());
    } catch (IOException closed) {
      // The command reports that there is no response.
    }
  }

  @Test
  void the_doctor_shows_what_a_proxy_changes() throws Exception {
    var data = folder.resolve("data");
    try (var store = TestStore.start(data, "", Map.of());
        var proxy = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      var direct = store.endpoint();
      assertThat(printed(0, "check", "proxy", "--endpoint", direct.toString(), "--data", "" + data))
          .doesNotContain("changed", "The proxy must");

      Thread.startVirtualThread(() -> {
        try {
          while (true) {
            var client = proxy.accept();
            Thread.startVirtualThread(() -> forward(client, direct));
          }
        } catch (IOException stopped) {
          // The test has ended.
        }
      });
      var behind = "http://127.0.0.1:" + proxy.getLocalPort();
      assertThat(printed(1, "check", "proxy", "--endpoint", behind, "--data", "" + data))
          .contains("sent /ninebark-doctor-/a%2Fb, received /ninebark-doctor-/a/b")
          .containsPattern("dots +changed path")
          .containsOnlyOnce("http.sanitizePath: false")
          .doesNotContain("client_max_body_size", "passHostHeader")
          .containsPattern("double slash +ok")
          .containsPattern("upload of 2 MiB +ok")
          .containsPattern("upload in chunks +ok");
      var root = LocalServer.key(data);
      try (var s3 = store.client(root.accessKeyId(), root.secret())) {
        assertThat(s3.listBuckets().buckets()).as("temporary buckets").isEmpty();
      }
    }
  }
}
