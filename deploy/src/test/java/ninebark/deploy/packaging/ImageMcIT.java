package ninebark.deploy.packaging;

import java.nio.file.Path;
import java.time.Duration;
import ninebark.deploy.fixture.Program;
import ninebark.deploy.fixture.StoreProcess;
import ninebark.deploy.fixture.TestStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The script {@code mc} of the image with MinIO's defaults, outside a container. */
class ImageMcIT {
  @Test
  void a_set_up_creates_objects_users_policies_and_rules(@TempDir Path folder) throws Exception {
    var defaults = "gateway: {minio-compatibility: {bucket-defaults: true}}\n";
    try (var store = TestStore.start(folder.resolve("data"), TestStore.FEW_DISKS + defaults)) {
      var script =
          new ProcessBuilder(
              "bash",
              Path.of("src/test/resources/minio/own-mc.sh").toAbsolutePath().toString(),
              store.endpoint().toString(),
              StoreProcess.ACCESS_KEY,
              StoreProcess.SECRET_KEY);
      var programs = Path.of("package").toAbsolutePath();
      script.environment().putAll(StoreProcess.thisBuild());
      script.environment().put("HOME", folder.toString());
      script
          .environment()
          .put("PATH", programs + "/image:" + programs + ":" + System.getenv("PATH"));
      Program.run(script.directory(folder.toFile()), Duration.ofMinutes(10));
    }
  }
}
