package ninebark.deploy.drives;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import ninebark.deploy.admin.status.StatusCommand;
import ninebark.deploy.fixture.Await;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.Owner;
import ninebark.deploy.fixture.TestStore;
import ninebark.storagenode.file.Hardware;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The figures of a running server whose folders share physical drives. */
public class CountedDrivesTest {
  @TempDir Path folder;

  /** Declares that the disks below a folder lie on so many drives. */
  public static void declare(Path data, int driveCount) throws IOException {
    try (var files = Files.walk(data.resolve("disks"), 3)) {
      var identities = files.filter(file -> file.endsWith("identity")).sorted().toList();
      for (int at = 0; at < identities.size(); at++) {
        Files.writeString(
            identities.get(at).resolveSibling(Hardware.DECLARATION), "name d" + at % driveCount);
      }
    }
  }

  private static double nines(TestStore store) throws Exception {
    return store.pages().json("/status").at("/durability/nines").asDouble();
  }

  private static String status(TestStore store) throws Exception {
    return CommandOutput.withExitCode(
        new StatusCommand(), List.of("--details", "--admin", store.admin()));
  }

  @Test
  void the_figures_follow_the_drives_the_declarations_and_the_root_key() throws Exception {
    var data = Files.createDirectory(folder.resolve("data"));
    Files.writeString(data.resolve(Hardware.DECLARATION), "name system");
    var config = TestStore.configure(data, "");
    try (var store = TestStore.start(config)) {
      assertThat(status(store))
          .contains("OK: everything works", "16 disks on 1 physical drive", "1.7 nines against")
          .containsPattern("damaged shards +0 +work");
    }

    Files.writeString(data.resolve(Hardware.DECLARATION), "name system\nmirror");
    try (var store = TestStore.start(config)) {
      Await.await(Owner.TIMEOUT, () -> status(store).contains("declared to be a mirror"));
      assertThat(nines(store)).isBetween(4.0, 6.0);
    }

    declare(data, 16);
    try (var store = TestStore.start(config)) {
      Await.await(Owner.TIMEOUT, () -> status(store).contains("16 disks on 16 physical drives"));
      assertThat(status(store))
          .as("the key is only in the data folder")
          .contains("1.7 nines against", "copy the root key");
      CommandOutput.printed(
          0, "keys", "root", "backup", folder.resolve("key").toString(), "--data", data.toString());
      assertThat(nines(store)).as("without a delay").isGreaterThan(6);
    }
  }
}
