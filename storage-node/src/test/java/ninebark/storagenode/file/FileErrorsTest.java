package ninebark.storagenode.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** How the small tools for files react to errors of the system. */
class FileErrorsTest {
  @TempDir Path folder;

  @Test
  @EnabledOnOs(OS.LINUX)
  void an_unreadable_file_has_a_bad_sector_only_if_its_drive_responds() throws IOException {
    // Each read of the address 0 fails with EIO.
    var unreadable = Path.of("/proc/self/mem");
    IoError.Probe deadDrive =
        () -> {
          throw new IOException("Input/output error");
        };

    assertThat(BadSectors.findIn(unreadable, () -> {})).contains(unreadable);
    assertThatThrownBy(() -> BadSectors.findIn(unreadable, deadDrive))
        .isInstanceOf(IOException.class)
        .isNotInstanceOf(BadSectorException.class);
  }

  @Test
  void an_unknown_file_system_is_reported_with_its_folder() {
    var missing = folder.resolve("missing");

    assertThatThrownBy(() -> Folders.fileSystem(missing))
        .hasMessageStartingWith(missing + ": cannot find its file system");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void a_folder_whose_mode_cannot_be_changed_is_used_as_it_is() {
    assertThatCode(() -> PrivateFolder.restrict(Path.of("/proc/self/task")))
        .doesNotThrowAnyException();
  }

  @Test
  void the_previous_content_stays_in_use_until_a_changed_file_can_be_read() throws IOException {
    var file = Files.writeString(folder.resolve("certificate"), "old");
    var reloaded = new ReloadedFiles<>(List.of(file), () -> Files.readString(file));
    var changed = FileTime.fromMillis(0);

    Files.delete(file);
    assertThat(reloaded.reload()).isEqualTo("old");
    Files.setLastModifiedTime(Files.write(file, new byte[] {(byte) 0xFF}), changed);
    assertThat(reloaded.reload()).isEqualTo("old");
    Files.setLastModifiedTime(Files.writeString(file, "new"), changed);
    assertThat(reloaded.reload()).isEqualTo("new");
  }
}
