package ninebark.storagenode.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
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
