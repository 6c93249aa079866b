package ninebark.deploy.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import ninebark.deploy.fixture.Bodies;
import ninebark.deploy.fixture.Mounts;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.sync.RequestBody;

/** The launcher of the packages on a host with unusual settings. */
class UnusualHostIT {
  @TempDir Path folder;

  @Test
  void a_server_needs_only_its_data_folder_and_sets_the_modes_of_its_files_under_any_umask()
      throws Exception {
    var volume = Files.createDirectory(folder.resolve("volume"));
    var data = volume.resolve("data");
    var config = Files.writeString(folder.resolve("ninebark.yaml"), TestStore.FEW_DISKS);
    // This umask takes a right from the owner, and gives all rights to everybody else.
    var host =
        """
        mount --bind %1$s %1$s && mount -o remount,bind,noexec %1$s \
        && for d in / /tmp /var/tmp /dev/shm; do \
        mount -o remount,bind,ro $(findmnt -no TARGET --first-only --target $d); done \
        && ! touch %2$s/written 2>/dev/null && umask 200\
        """
            .formatted(volume, folder);
    var launcher = new ArrayList<>(Mounts.running(host));
    launcher.add(Path.of("package/ninebark").toAbsolutePath().toString());
    var environment = new HashMap<>(StoreProcess.thisBuild());
    environment.put("NINEBARK_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
    var body = Bodies.of(1, 200_000);

    try (var store = StoreProcess.startPackaged(launcher, data, environment, "--config=" + config);
        var s3 = store.client()) {
      s3.createBucket(r -> r.bucket("first"));
      s3.putObject(r -> r.bucket("first").key("key"), RequestBody.fromBytes(body));
      assertThat(s3.getObjectAsBytes(r -> r.bucket("first").key("key")).asByteArray())
          .isEqualTo(body);
      assertThat(store.stop()).isZero();
    }

    try (var files = Files.walk(data)) {
      assertThat(files.toList())
          .hasSizeGreaterThan(20)
          .allSatisfy(file ->
              assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                  .as("%s", file)
                  .isEqualTo(Files.isDirectory(file) ? "rwx------" : "rw-------"));
    }
  }
}
