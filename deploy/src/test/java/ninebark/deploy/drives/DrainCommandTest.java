package ninebark.deploy.drives;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import ninebark.deploy.fixture.CommandOutput;
import ninebark.deploy.fixture.Owner;
import ninebark.deploy.fixture.TestStore;
import ninebark.storagenode.file.Hardware;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("gate")
class DrainCommandTest {

  @TempDir Path folder;

  @Test
  void a_server_loses_a_drive_that_its_code_needs_or_changes_its_parity_only_if_its_owner_agrees()
      throws Exception {
    var drives = new ArrayList<Path>();
    for (int number = 0; number < 5; number++) {
      drives.add(Files.createDirectories(folder.resolve("d" + number).resolve("disk")));
      Files.writeString(drives.getLast().resolveSibling(Hardware.DECLARATION), "name d" + number);
    }
    var drive = drives.getFirst().toString();
    var data = "--data=" + folder.resolve("data");
    try (var store = TestStore.start(folder.resolve("data"), "disks: " + drives)) {
      // A drain is refused until the ledger of the new store is complete.
      Waiting.awaitAsserted(
          Owner.TIMEOUT,
          () ->
              assertThat(CommandOutput.printed(1, "disk", "drain", drive, data))
                  .contains(
                      "Draining",
                      "Before:",
                      "RS(2,3)",
                      "After:",
                      "RS(2,2) survives any 2 drives of 4",
                      "nines"));
      assertThatThrownBy(() -> new Owner(store.pages()).drainAndRemove(drives.getFirst()))
          .hasMessageContaining("--accept-less-protection");
      CommandOutput.printed(0, "disk", "drain", drive, data, "--yes", "--accept-less-protection");
      CommandOutput.printed(0, "disk", "cancel", drive, data);

      assertThat(CommandOutput.printed(0, "disk", "codes", "--parity=2", data))
          .contains("RS(2,3)", "RS(3,2) survives any 2 drives of 5", "Nothing was changed");
      CommandOutput.printed(1, "disk", "codes", "--parity=2", data, "--yes");
      CommandOutput.printed(
          0, "disk", "codes", "--parity=2", data, "--yes", "--accept-less-protection");
      assertThat(CommandOutput.printed(0, "disk", "codes", data))
          .contains("RS(3,2)", "nothing to change");
      assertThat(store.pages().json("/status").toString())
          .contains("RS(3,2)")
          .doesNotContain("below the goal");
    }
  }
}
