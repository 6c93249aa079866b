package ninebark.deploy.setup.credentials;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.storagenode.RootKeys;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RootKeyTest {
  @TempDir Path folder;
  private Path file;
  private RootKey rootKey;

  @BeforeEach
  void create() {
    file = folder.resolve("root.key");
    rootKey = new RootKey(Map.of(), file, Optional.empty());
  }

  private RootKeys obtain() throws IOException {
    return rootKey.obtain(() -> {});
  }

  private static List<byte[]> keys(RootKeys keys) {
    return keys.versions().stream().map(RootKeys.Version::key).toList();
  }

  @Test
  void the_first_start_creates_a_private_file_that_later_starts_use() throws Exception {
    assertThat(keys(obtain())).hasSize(1).containsExactlyElementsOf(keys(obtain()));
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");

    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
    assertThat(keys(obtain())).hasSize(1);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
  }

  @Test
  void a_malformed_key_is_refused() throws Exception {
    Files.writeString(file, "not a key");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    assertThatThrownBy(this::obtain).hasMessageContaining("64 hexadecimal digits");
    assertThatThrownBy(() ->
            new RootKey(Map.of(RootKey.VARIABLE, "abc"), file, Optional.empty()).require(() -> {}))
        .hasMessageContaining(RootKey.VARIABLE);
  }

  @Test
  void a_new_version_is_saved_after_the_old_ones() throws Exception {
    var keys = obtain();
    keys.add(RootKeys.Version.random());
    assertThat(keys.save()).isTrue();
    assertThat(keys(obtain())).hasSize(2).containsExactlyElementsOf(keys(keys));

    var text = Files.readString(file).strip().replace('\n', ',');
    var given =
        new RootKey(Map.of(RootKey.VARIABLE, text), folder.resolve("none"), Optional.empty())
            .require(() -> {});
    assertThat(keys(given)).containsExactlyElementsOf(keys(keys));
    given.add(RootKeys.Version.random());
    assertThat(given.save()).isFalse();
  }

  @Test
  void a_copy_counts_until_the_key_changes() throws Exception {
    var keys = obtain();
    assertThat(rootKey.hasBackup(keys)).isFalse();
    var disk = Files.createDirectories(file.resolveSibling("d1/containers")).getParent();
    Files.createFile(disk.resolve("identity"));
    assertThatThrownBy(() -> rootKey.backUp(disk.resolve("copy")))
        .hasMessageContaining("outside the store");
    var copy = file.resolveSibling("copy");
    rootKey.backUp(copy);
    assertThat(copy).hasSameTextualContentAs(file);
    assertThat(rootKey.hasBackup(keys)).isTrue();
    rootKey.backUp(copy);
    keys.add(RootKeys.Version.random());
    assertThat(rootKey.hasBackup(keys)).isFalse();
    assertThatThrownBy(() -> rootKey.backUp(copy)).hasMessageContaining("found another file");
  }

  @Test
  void a_copy_does_not_count_for_a_new_version_that_has_not_reached_the_file() throws Exception {
    var keys = obtain();
    rootKey.backUp(file.resolveSibling("copy"));
    Files.createDirectories(file.resolveSibling(RootKey.FILE + ".new/obstacle"));

    keys.add(RootKeys.Version.random());

    assertThat(file).hasSameTextualContentAs(file.resolveSibling("copy"));
    assertThat(rootKey.hasBackup(keys)).isFalse();
  }

  @Test
  void the_server_can_read_that_root_has_made_a_copy() throws Exception {
    assumeTrue(System.getProperty("user.name").equals("root"), "needs root");
    obtain();
    var users = file.getFileSystem().getUserPrincipalLookupService();
    var server = users.lookupPrincipalByName("daemon");
    Files.setOwner(file, server);
    rootKey.backUp(file.resolveSibling("copy"));
    assertThat(Files.getOwner(file.resolveSibling("root.key.saved"))).isEqualTo(server);
  }
}
