package ninebark.storagenode.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PinnedFolderTest {
  @TempDir Path folder;

  @Test
  void a_link_ends_with_its_last_holder() throws IOException {
    var pin = PinnedFolder.pinPrivately(folder);
    try (var held = pin.hold()) {
      pin.close();
      assertThat(held.path()).isSymbolicLink();
    }
    assertThat(folder).isEmptyDirectory();
    assertThatThrownBy(pin::hold).isInstanceOf(IOException.class);
  }

  @Test
  void a_copy_that_takes_the_place_of_a_pinned_folder_is_noticed_and_takes_no_write()
      throws IOException {
    var data = Files.createDirectory(folder.resolve("data"));
    try (var pin = PinnedFolder.pin(data)) {
      var file = PinnedFolder.locate(data.resolve("table"));
      var copy = Files.createDirectory(folder.resolve("copy"));
      Files.copy(pin.path(), copy.resolve(pin.path().getFileName()), LinkOption.NOFOLLOW_LINKS);
      assertThat(PinnedFolder.isLost(file)).isFalse();
      var original = Files.move(data, folder.resolve("original"));
      Files.move(copy, data);

      assertThat(PinnedFolder.isLost(file)).isTrue();
      assertThatThrownBy(() -> Folders.write(file, "rows")).isInstanceOf(IOException.class);
      assertThat(data).isEmptyDirectory();

      Files.delete(data);
      Files.move(original, data);
      assertThat(PinnedFolder.isLost(file)).isFalse();
    }
  }

  @Test
  void a_link_that_has_only_got_another_inode_stays_in_use() throws IOException {
    try (var pin = PinnedFolder.pin(folder)) {
      var other = Files.copy(pin.path(), folder.resolve("other"), LinkOption.NOFOLLOW_LINKS);
      Files.move(other, pin.path(), StandardCopyOption.ATOMIC_MOVE);

      assertThat(PinnedFolder.isLost(PinnedFolder.locate(folder.resolve("table")))).isFalse();
    }
  }

  @Test
  void the_search_for_bad_sectors_reads_the_files_behind_a_link() throws IOException {
    Files.writeString(folder.resolve("table"), "rows");
    try (var pin = PinnedFolder.pinPrivately(folder)) {
      assertThat(BadSectors.filesIn(pin.path())).map(Files::readString).containsExactly("rows");
    }
  }

  @Test
  void a_file_in_the_place_of_a_new_folder_is_an_error_and_is_kept() throws IOException {
    var file = Files.writeString(folder.resolve("index"), "somebody's");

    assertThatThrownBy(() -> PinnedFolder.createDirectories(file.resolve("rows")))
        .isInstanceOf(FileAlreadyExistsException.class);
    assertThat(file).hasContent("somebody's");
  }
}
