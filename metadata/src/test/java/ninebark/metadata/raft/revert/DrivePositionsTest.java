package ninebark.metadata.raft.revert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DrivePositionsTest {
  private static final String FILE = "drive-positions";

  @TempDir Path home;
  @TempDir Path disk;

  @Test
  void a_failed_read_does_not_replace_the_id_by_which_the_drives_reveal_a_revert()
      throws IOException {
    var file = makeUnreadable(home);
    assertThatIOException().isThrownBy(this::load);
    assertThat(file).isSymbolicLink();
  }

  @Test
  void a_damaged_id_is_replaced_and_an_unreadable_drive_prevents_no_start() throws IOException {
    var file = Files.writeString(home.resolve(FILE), "damaged");
    makeUnreadable(disk);
    load();
    var renewed = Files.readString(file);
    load();
    assertThat(file).content().startsWith("ninebark-drive-positions").isEqualTo(renewed);
  }

  @Test
  void positions_that_a_drive_has_refused_are_written_again() throws IOException {
    Files.createFile(disk.resolve("identity"));
    var group = UUID.randomUUID();
    var positions = new DrivePositions(() -> List.of(disk), _ -> true);
    positions.load(home);
    var obstacle = Files.createDirectory(disk.resolve(FILE + ".new"));
    positions.advance(group, 7);
    positions.finish(Deadline.after(Waiting.TIMEOUT));

    Files.delete(obstacle);
    positions.finish(Deadline.after(Waiting.TIMEOUT));

    var restarted = new DrivePositions(() -> List.of(disk), _ -> true);
    restarted.load(home);
    assertThat(restarted.commitIndex(group)).contains(7L);
  }

  private void load() throws IOException {
    new DrivePositions(() -> List.of(disk), _ -> true).load(home);
  }

  /** Even root cannot read a link to itself. */
  private static Path makeUnreadable(Path folder) throws IOException {
    return Files.createSymbolicLink(folder.resolve(FILE), Path.of(FILE));
  }
}
