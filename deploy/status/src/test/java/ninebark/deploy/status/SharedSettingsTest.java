package ninebark.deploy.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.metadata.Command;
import ninebark.metadata.fixture.MemoryIndex;
import ninebark.metadata.raft.Features;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SharedSettingsTest {
  @TempDir Path folder;

  private final MemoryIndex index = new MemoryIndex(Instant::now);
  private final Set<String> gateways = new HashSet<>(Set.of("a", "b"));

  /** Starts a gateway, and returns what it reports. */
  private List<String> findingsOf(String name, String yaml) throws Exception {
    var config = ConfigFile.read(Files.writeString(folder.resolve(name), yaml));
    try (var settings = new SharedSettings(index, name, () -> gateways, config)) {
      var _ = settings.run();
      return settings.findings().stream().map(Finding::what).toList();
    }
  }

  @Test
  void a_difference_is_named_until_it_is_corrected_or_its_gateway_is_removed() throws Exception {
    index.submit(new Command.RaiseFeatureLevel(Features.LEVEL));
    var other = "scrub: {hdd-interval: 30 d}\ngarbage-collection: {orphan-age: 3 d}";
    assertThat(findingsOf("b", other)).isEmpty();

    assertThat(findingsOf("a", "access-log: true"))
        .singleElement()
        .asString()
        .contains(
            "differ in 2 settings",
            "scrub.hdd-interval is 14 d on a, but 30 d on b",
            "garbage-collection.orphan-age");
    assertThat(findingsOf("a", other + "\naccess-log: true")).isEmpty();
    gateways.remove("b");
    assertThat(findingsOf("a", "access-log: true")).isEmpty();
  }

  @Test
  void device_classes_must_be_equal_because_the_leader_labels_all_new_disks() throws Exception {
    index.submit(new Command.RaiseFeatureLevel(Features.LEVEL));
    assertThat(findingsOf("b", "device-classes: {hdd: [node-2]}")).isEmpty();

    assertThat(findingsOf("a", "access-log: true"))
        .singleElement()
        .asString()
        .contains("device-classes.hdd is not set on a");
  }
}
