package ninebark.deploy.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import ninebark.deploy.process.Store;
import ninebark.deploy.setup.config.ConfigFile;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.deploy.setup.credentials.RootKey;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;

/**
 * The files and modes that platforms leave in a volume. Owners need root rights, so the whole table
 * of volumes is a test of the packages: deploy/package/containers/volumes.jsonl.
 */
@Tag("gate")
class VolumesTest {
  @TempDir Path folder;

  @Test
  void a_server_starts_twice_among_the_files_and_modes_of_all_platforms() throws Exception {
    var volume = folder.resolve("volume");
    for (var name : List.of("lost+found", "#recycle", ".snapshot", "System Volume Information")) {
      Files.createDirectories(volume.resolve(name));
    }
    handOver(volume);
    var config =
        ConfigFile.override(
            NinebarkConfig.DEFAULT,
            Map.of("data", volume.toString(), "listen", "127.0.0.1:0", "admin", "127.0.0.1:0"),
            "test");
    var body = "x".repeat(100_000);
    try (var store = Store.start(config, TestStore.KEYS, TestStore::fail);
        var s3 = MinioProfileTest.client(store, StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY)) {
      s3.createBucket(request -> request.bucket("first"));
      s3.putObject(request -> request.bucket("first").key("key"), RequestBody.fromString(body));
    }

    handOver(volume);
    try (var store = Store.start(config, TestStore.KEYS, TestStore::fail);
        var s3 = MinioProfileTest.client(store, StoreProcess.ACCESS_KEY, StoreProcess.SECRET_KEY)) {
      assertThat(s3.getObjectAsBytes(request -> request.bucket("first").key("key")).asUtf8String())
          .isEqualTo(body);
      s3.putObject(request -> request.bucket("first").key("next"), RequestBody.fromString(body));
    }
    assertThat(Files.getPosixFilePermissions(volume.resolve(RootKey.FILE)))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
  }

  /** Gives the group access to everything, as Kubernetes does, and litters each folder. */
  private static void handOver(Path volume) throws IOException {
    try (var walk = Files.walk(volume)) {
      for (var entry : walk.filter(each -> !each.toString().contains("@eaDir")).toList()) {
        var mode = Files.getPosixFilePermissions(entry);
        mode.addAll(List.of(PosixFilePermission.GROUP_READ, PosixFilePermission.GROUP_WRITE));
        Files.setPosixFilePermissions(entry, mode);
        if (Files.isDirectory(entry)) {
          Files.createDirectories(entry.resolve("@eaDir"));
          Files.writeString(entry.resolve("@eaDir/SYNOINDEX_MEDIA_INFO"), "Synology");
          Files.writeString(entry.resolve(".DS_Store"), "macOS");
        } else if (!entry.getFileName().toString().startsWith(".")) {
          Files.writeString(entry.resolveSibling("._" + entry.getFileName()), "macOS");
        }
      }
    }
  }
}
