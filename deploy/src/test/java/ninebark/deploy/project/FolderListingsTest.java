package ninebark.deploy.project;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/**
 * On a failing drive, the JDK's listings throw unchecked exceptions, which pass every handler of
 * I/O errors. So the store lists its folders with {@code Folders}.
 */
class FolderListingsTest {
  /** These classes read /proc, foreign folders or those of a trial, or only open a folder. */
  private static final String EXEMPT =
      "Folders|LocalServers|StallWatchdog|MinioCertificates|MinioVolume|LocalCluster|LogOpening";

  @Test
  void the_folders_of_a_store_are_listed_only_in_ways_that_fail_with_an_io_exception()
      throws IOException {
    assertThat(
            ProjectFiles.find(
                ProjectFiles.mainSources(),
                "\\bFiles\\.(?:list|newDirectoryStream|walk|find)\\(",
                EXEMPT))
        .isEmpty();
  }
}
