package ninebark.deploy.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.function.Function;
import ninebark.deploy.TopCommands;
import ninebark.deploy.admin.client.AdminClient;
import ninebark.deploy.fixture.AdminPages;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import ninebark.gateway.client.AdminConnection;
import ninebark.gateway.client.ClientKey;
import ninebark.storagenode.trust.ClusterAuthority;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server with a certificate, whose admin listener serves HTTPS as well. */
@Tag("gate")
class AdminHttpsTest {
  private static final ClientKey ROOT =
      new ClientKey(StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY, Optional.empty());

  @TempDir private Path folder;

  @Test
  void administrators_connect_by_https_from_here_and_from_elsewhere() throws Exception {
    var now = Instant.now();
    var authority = ClusterAuthority.init(folder.resolve("ca"), new UUID(1, 1), now);
    var issued = authority.issue(folder, "store", List.of("localhost"), Duration.ofDays(10), now);

    var tls =
        "tls: [{certificate: \"%s\", key: \"%s\"}]\n".formatted(issued.certificate(), issued.key());
    try (var store = TestStore.start(folder.resolve("data"), tls)) {
      // The certificate expires soon, which needs attention.
      assertThat(TopCommands.run("status", "--admin", store.admin())).isEqualTo(3);
      assertThat(
              AdminPages.sum(
                  store.parts().metrics(), "ninebark_tls_certificate_expiry_timestamp_seconds"))
          .isEqualTo((double) now.plus(Duration.ofDays(10)).getEpochSecond());

      var endpoint = URI.create("https://localhost:" + store.admin().split(":", 2)[1]);
      assertThat(status(endpoint, Optional.of(authority.certificateFile()), ROOT))
          .contains("the TLS certificate expires in");
      assertThatThrownBy(() -> status(endpoint, Optional.empty(), ROOT))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("--ca");
      assertConcurrentRequestsFollowRedirect(URI.create("http://" + store.admin()));
      var stranger = new ClientKey("STRANGER", "unknown secret", Optional.empty());
      assertThatThrownBy(() -> status(endpoint, Optional.of(authority.certificateFile()), stranger))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("403");
    }
  }

  private static String status(URI endpoint, Optional<Path> authority, ClientKey key)
      throws Exception {
    return new AdminClient(endpoint, authority, () -> key).query("/status", Map.of());
  }

  /** The second request ends while the first is on its way, as those of a backlog do. */
  private static void assertConcurrentRequestsFollowRedirect(URI plain) throws Exception {
    try (var connection = AdminConnection.open(plain, Optional.empty())) {
      Function<URI, HttpRequest.Builder> request =
          endpoint -> HttpRequest.newBuilder(endpoint.resolve("/status"));
      var timeout = Duration.ofMinutes(1);
      var second =
          new FutureTask<>(() -> connection.send(request, timeout, BodyHandlers.discarding()));
      var first =
          connection.send(
              endpoint -> {
                second.run();
                return request.apply(endpoint);
              },
              timeout,
              BodyHandlers.discarding());
      assertThat(first.statusCode()).isEqualTo(second.get().statusCode()).isNotEqualTo(308);
    }
  }
}
