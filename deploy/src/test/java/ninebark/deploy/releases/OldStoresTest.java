package ninebark.deploy.releases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import ninebark.deploy.fixture.TestStore;
import ninebark.metadata.StoreTooOldException;
import ninebark.storagenode.file.Folders;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Starts real data folders that have not finished their upgrade to release 0.3.0. The sample lacks
 * their containers, which a refusal never reaches.
 */
@Tag("gate")
class OldStoresTest {
  @TempDir private Path temporary;
  private Path stores;

  @BeforeEach
  void extract() throws Exception {
    stores = Files.createDirectory(temporary.resolve("stores"));
    ReleaseSample.extract(ReleaseSample.RELEASES.resolve("too-old.tar.zst"), stores);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "server-0.1.0",
        "server-0.2.0",
        "member-0.2.0",
        "configured-replica-0.2.0",
        "configured-storage-node-0.2.0",
        "unfinished-upgrade-0.3.0",
        "unfinished-ledger-0.3.0"
      })
  void an_older_store_is_refused_untouched(String name) throws Exception {
    var data = stores.resolve(name);
    var before = filesIn(data);

    assertRefused(data, "");

    assertThat(filesIn(data)).isEqualTo(before);
  }

  @Test
  void a_configured_gateway_does_not_become_an_empty_server() throws Exception {
    var data = stores.resolve("configured-replica-0.2.0");
    Folders.delete(data.resolve("index"));
    var before = filesIn(data);

    assertRefused(data, "cluster: {node: gateway-1, tls: {key: gateway-1.key}}");

    assertThat(filesIn(data)).isEqualTo(before);
  }

  @ParameterizedTest
  @ValueSource(strings = {"server-0.2.0", "unfinished-ledger-0.3.0"})
  void an_index_that_comes_from_a_mirror_is_refused_too(String name) throws Exception {
    Folders.delete(stores.resolve(name).resolve("index"));

    assertRefused(stores.resolve(name), "");
  }

  private static void assertRefused(Path data, String settings) {
    assertThatThrownBy(() -> TestStore.start(data, settings).close())
        .isInstanceOf(StoreTooOldException.class)
        .hasMessageContainingAll(data.toString(), "release 0.3.0", "ninebark upgrade finish");
  }

  /** Returns each name below a folder, with a hash of its content. */
  private static Map<Path, Integer> filesIn(Path folder) throws IOException {
    var hashes = new TreeMap<Path, Integer>();
    try (var all = Files.walk(folder)) {
      for (var path : all.toList()) {
        hashes.put(path, Files.isRegularFile(path) ? Arrays.hashCode(Files.readAllBytes(path)) : 0);
      }
    }
    return hashes;
  }
}
