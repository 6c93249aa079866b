package ninebark.metadata.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.file.Drive;
import ninebark.storagenode.file.Shortage;
import ninebark.storagenode.fixture.Waiting;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WitnessesTest {
  /** A failure that names a file below this folder has the message of a shortage. */
  private static final String FULL = "No space left on device";

  @TempDir Path folder;
  private final List<DiskLocation> disks = new ArrayList<>();
  private Path home;

  /** Returns the witnesses of a server with three drives, which have stored a first set. */
  private Witnesses start(String drives) throws IOException {
    home = Files.createDirectories(folder.resolve("server/index"));
    for (int i = 1; i <= 3; i++) {
      var disk = Files.createDirectories(folder.resolve(drives).resolve("d" + i));
      Files.writeString(disk.resolve("identity"), "d" + i);
      disks.add(
          new DiskLocation(new DiskId(new UUID(0, i)), "node", "node", "az", 1)
              .withDrive(new Drive(disk.toString(), "", "", "serial-" + i)));
    }
    var witnesses = new Witnesses(home, disks);
    witnesses.publish(disks, List.of());
    Waiting.await(witnesses::isSettled);
    return witnesses;
  }

  /** A folder in the place of a file can be neither read nor replaced. */
  private void breakProposals() throws IOException {
    for (var disk : disks) {
      var file = SetFiles.on(disk).proposals();
      Files.delete(file);
      Files.createDirectory(file);
    }
  }

  @ParameterizedTest
  @CsvSource({"broken, true", FULL + ", false"})
  void a_set_that_most_drives_refuse_does_not_count_and_full_drives_are_not_called_missing(
      String drives, boolean isCalledMissing) throws IOException {
    var witnesses = start(drives);
    var before = witnesses.changes().set();
    breakProposals();

    var failure = catchIOException(() -> witnesses.publish(disks, List.of()));

    assertThat(failure instanceof MissingDrivesException).isEqualTo(isCalledMissing);
    assertThat(Shortage.of(failure).isEmpty()).isEqualTo(isCalledMissing);
    assertThat(witnesses.changes().set()).isEqualTo(before);
    assertThat(witnesses.isChangeDue(disks)).isTrue();
    witnesses.end();
  }

  @Test
  void former_disks_that_cannot_be_read_do_not_vote_for_their_removal() throws IOException {
    var witnesses = start(FULL);
    for (var disk : disks) {
      var file = SetFiles.on(disk).proposals();
      Files.delete(file);
      Files.createSymbolicLink(file, file.getFileName());
    }

    assertThatThrownBy(() -> witnesses.publish(List.of(), List.of()))
        .isInstanceOf(MissingDrivesException.class);
  }

  @Test
  void a_stop_that_cannot_be_noted_does_not_keep_the_drives_from_starting() throws IOException {
    var witnesses = start("drives");
    var note = home.resolveSibling("index-mirrors.stopped");
    Files.createDirectory(Path.of(note + ".new"));

    witnesses.end();

    assertThat(note).doesNotExist();
    assertThat(new Witnesses(home, disks).decide(disks).missing()).isEmpty();
  }
}
