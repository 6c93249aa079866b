package ninebark.gateway.events.destination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.access.StoredDestinations;
import ninebark.gateway.http.TestCertificate;
import ninebark.storagenode.trust.AuthorityTrust;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
class DestinationsTest {
  private record Stored(Map<String, String> destinations) implements StoredDestinations {
    @Override
    public void setDestination(String name, Optional<String> declaration) {
      destinations.compute(name, (_, _) -> declaration.orElse(null));
    }
  }

  private static DestinationConfig kafka(Map<String, String> properties) {
    return new DestinationConfig(
        "kafka://127.0.0.1:1",
        Optional.of("t"),
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        properties);
  }

  @Test
  void a_stored_destination_with_a_forbidden_property_fails_alone() throws IOException {
    var stored = new Stored(new HashMap<>());
    try (var destinations = new Destinations(Map.of(), stored)) {
      var valid = destinations.add("valid", kafka(Map.of()));
      var old = destinations.add("old", kafka(Map.of("client.id", "s3cret")));
      stored.destinations().replaceAll((_, text) -> text.replace("client.id", "config.providers"));

      assertThat(destinations.find(valid)).isPresent();
      assertThat(destinations.all())
          .extracting(Destinations.Declared::arn)
          .containsExactly(old, valid);
      var refused = destinations.find(old).orElseThrow();
      assertThatThrownBy(() -> refused.send("id", "key", new byte[0]))
          .isInstanceOf(IOException.class)
          .hasMessageStartingWith("properties: found 'config.providers'")
          .hasMessageNotContaining("s3cret");

      destinations.add("old", kafka(Map.of()));
      assertThat(destinations.find(old).orElseThrow()).isNotSameAs(refused);
    }
  }

  @Test
  void a_request_names_no_file_but_one_that_an_earlier_release_stored_is_still_read(
      @TempDir Path folder) throws Exception {
    var file = TestCertificate.create(folder, "localhost").certificate();
    var stored = new Stored(new HashMap<>());
    try (var destinations = new Destinations(Map.of(), stored)) {
      for (var name :
          List.of(file.toString(), file.toUri().toString(), "-----BEGIN CERTIFICATE-----")) {
        assertThatThrownBy(() -> destinations.add("a", webhook(name)))
            .hasMessageContaining("not the name of a file");
      }
      assertThat(stored.destinations()).isEmpty();

      var text = AuthorityTrust.text(Optional.of(file)).orElseThrow();
      destinations.add("a", webhook(text));
      assertThat(destinations.all().getFirst().config().authority()).contains(text);

      stored.setDestination(
          "a",
          Optional.of(
              "{\"url\":\"https://a\",\"authority\":\"%s\",\"properties\":{}}"
                  .formatted(file.toUri())));
      assertThat(destinations.all().getFirst().config().tls()).isNotNull();
    }
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void a_stored_name_opens_no_device_and_does_not_reveal_which_files_exist() {
    for (var name : List.of("/dev/ptmx", "/proc/kmsg", "/etc/passwd", "/etc", "/missing")) {
      assertThatThrownBy(webhook(name)::tls)
          .hasMessage(name + ": expected a readable file with up to 4 MiB of certificates in PEM");
    }
  }

  private static DestinationConfig webhook(String authority) {
    return new DestinationConfig(
        "https://a",
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.of(authority),
        Map.of());
  }
}
