package ninebark.metadata.folder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import ninebark.metadata.DamagedIndexException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class ChecksummedTextTest {
  private static final String LINES = "ninebark-test 1\n";
  private static final Pattern FORMAT = Pattern.compile(LINES);

  @TempDir Path folder;

  @Test
  void the_scrub_rewrites_a_damaged_file() throws IOException {
    assertRepaired(Files.writeString(folder.resolve("file"), LINES + "crc32c 00000000\n"));
  }

  /** A read of the first page of a process fails with EIO, as that of a bad sector does. */
  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /proc")
  void the_scrub_rewrites_a_file_with_a_bad_sector() throws IOException {
    assertRepaired(Files.createSymbolicLink(folder.resolve("file"), Path.of("/proc/self/mem")));
  }

  private static void assertRepaired(Path file) throws IOException {
    assertThatThrownBy(() -> ChecksummedText.read(file, 1, FORMAT))
        .isInstanceOf(DamagedIndexException.class);

    ChecksummedText.scrub(file, 1, FORMAT, LINES);

    assertThat(ChecksummedText.read(file, 1, FORMAT).group()).isEqualTo(LINES);
  }

  @Test
  void the_scrub_writes_nothing_into_the_mount_point_of_a_missing_drive() throws IOException {
    ChecksummedText.scrub(folder.resolve("file"), 1, FORMAT, LINES);

    assertThat(folder).isEmptyDirectory();
  }
}
