package ninebark.deploy.setup.credentials;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeyServiceMonitorTest {
  private static final Duration LONGEST_OUTAGE = Duration.ofSeconds(3);

  @TempDir Path folder;
  private Instant now = Instant.parse("2026-01-01T00:00:00.900Z");

  @Test
  void the_key_is_used_until_the_longest_outage_is_over() throws Exception {
    var file = folder.resolve("root.key");
    var rootKey = new RootKey(Map.of(), file, Optional.empty());
    var keys = rootKey.obtain(() -> {});
    try (var monitor = new KeyServiceMonitor(rootKey, keys, LONGEST_OUTAGE, () -> now)) {
      // A missing file fails as an unavailable key service does.
      var aside = Files.move(file, folder.resolve("aside"));
      now = now.plus(LONGEST_OUTAGE).minusMillis(1);
      monitor.verify();
      assertThat(monitor.fault().orElseThrow()).contains("are refused from 2026-01-01T00:00:03Z");
      assertThat(keys.outage()).isEmpty();

      now = now.plusMillis(1);
      monitor.verify();
      assertThat(keys.outage().orElseThrow()).contains("are refused since 2026-01-01T00:00:03Z");

      Files.move(aside, file);
      monitor.verify();
      assertThat(monitor.fault()).isEmpty();
      assertThat(keys.outage()).isEmpty();
    }
  }
}
