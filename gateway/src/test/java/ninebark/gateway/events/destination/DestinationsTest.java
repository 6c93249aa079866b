package ninebark.gateway.events.destination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import ninebark.gateway.access.StoredDestinations;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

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
}
