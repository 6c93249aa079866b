package ninebark.deploy.setup.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import ninebark.storagenode.file.KeptFolders;
import ninebark.storagenode.file.KeptFolders.Kind;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FormerDataFolderTest {
  /** Reading its beginning fails with EIO, like a bad sector. */
  private static final Path UNREADABLE = Path.of("/proc/self/mem");

  @TempDir Path folder;

  @ParameterizedTest
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc")
  @CsvSource({
    "FORMAT, OTHER_STORE",
    "root.key, OTHER_STORE",
    "audit/audit-000000000001.jsonl, AUDIT_LOG"
  })
  void what_cannot_be_read_is_kept_under_a_name_that_status_shows(String name, Kind kind)
      throws IOException {
    var disk = folder.resolve("disk");
    var former = disk.resolve("server");
    try (var data = DataFolder.open(folder.resolve("data"))) {
      var present = data.root().resolve(name);
      if (Files.notExists(present)) {
        Files.createDirectories(present.getParent());
        Files.writeString(present, "content");
      }
      Files.createDirectories(former.resolve(name).getParent());
      Files.createSymbolicLink(former.resolve(name), UNREADABLE);

      new FormerDataFolder(former, data).retire();
    }

    assertThat(former).doesNotExist();
    assertThat(KeptFolders.in(disk)).map(kept -> Kind.of(kept).orElseThrow()).containsExactly(kind);
  }
}
