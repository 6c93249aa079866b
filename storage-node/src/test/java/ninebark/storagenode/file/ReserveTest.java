package ninebark.storagenode.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReserveTest {
  @Test
  void the_end_of_a_start_takes_no_space_from_a_running_write(@TempDir Path folder)
      throws IOException {
    Files.createFile(folder.resolve("identity"));
    var reserve = new Reserve(folder, 4, 4);

    try (var _ = reserve.lendIfShort()) {
      reserve.keep();
      assertThat(folder.resolve("reserve")).doesNotExist();
    }

    assertThat(folder.resolve("reserve")).isDirectory();
  }
}
