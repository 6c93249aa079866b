package ninebark.deploy.releases;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.deploy.admin.events.EventEndpoints;
import ninebark.deploy.alerts.AlertEndpoints;
import ninebark.deploy.setup.config.ReceiverConfig;
import ninebark.gateway.events.destination.DestinationConfig;
import ninebark.gateway.http.message.QueryParameters;
import ninebark.gateway.services.admin.AdminEndpoint.Request;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.storagenode.trust.AuthorityTrust;
import ninebark.storagenode.trust.ClusterAuthority;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** The authority of a receiver or destination, which was a {@link Path} until release 0.4.0. */
@Tag("gate")
class StoredAuthoritiesTest {
  private static final JsonMapper JSON = new JsonMapper();

  @TempDir Path folder;

  /** The field as those releases declare it. */
  private record Released(Optional<Path> authority) {}

  @Test
  void a_stored_file_name_is_read_and_written_again_unchanged() throws Exception {
    var file = certificate();
    var stored = JSON.valueToTree(new Released(Optional.of(file))).path("authority");

    var receiver = AdminJson.read(receiver(stored.toString()), ReceiverConfig.class);
    var destination = JSON.readValue(destination(stored.toString()), DestinationConfig.class);

    assertThat(DestinationConfig.tls(receiver.authority())).isNotNull();
    assertThat(DestinationConfig.tls(destination.authority())).isNotNull();
    for (var written : List.of(AdminJson.write(receiver), JSON.writeValueAsString(destination))) {
      assertThat(JSON.readTree(written).path("authority").toString()).isEqualTo(stored.toString());
    }
  }

  @Test
  void certificates_are_not_stored_as_text_while_such_a_release_may_return() throws Exception {
    var file = certificate();
    var text = JSON.writeValueAsString(AuthorityTrust.text(Optional.of(file)));
    var index = MemoryIndex.atLevel(AuthorityTrust.TEXT_LEVEL - 1);
    var alerts = new AlertEndpoints(null, index, null, null).endpoints();
    var events =
        new EventEndpoints(index, null, List::of, null, InstantSource.system()).endpoints();

    for (var response :
        List.of(
            alerts.get("/alerts/add").handler().handle(request(receiver(text))),
            events.get("/events/add").handler().handle(request(destination(text))))) {
      assertThat(response.status()).isEqualTo(409);
      assertThat(response.text()).contains("ninebark upgrade finish");
    }
  }

  private Path certificate() throws IOException {
    return ClusterAuthority.init(folder.resolve("ca"), new UUID(1, 1), Instant.now())
        .certificateFile();
  }

  private static Request request(String document) {
    return new Request(QueryParameters.NONE, document, "key");
  }

  private static String receiver(String authority) {
    return "{\"kind\":\"webhook\",\"url\":\"https://a/\",\"authority\":%s}".formatted(authority);
  }

  private static String destination(String authority) {
    return "{\"url\":\"https://a\",\"authority\":%s,\"properties\":{}}".formatted(authority);
  }
}
