package ninebark.metadata.raft.revert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CommitFileTest {
  @TempDir Path folder;

  @Test
  void a_revert_counts_despite_a_failed_write_which_the_next_update_repeats() throws IOException {
    var file = new CommitFile(folder);
    // Every write to a closed file fails.
    file.close();

    assertThatIOException()
        .isThrownBy(() -> file.update(_ -> new CommitFile.Progress(Map.of(), true)));

    assertThat(file.progress().isReverted()).isTrue();
    assertThatIOException().isThrownBy(() -> file.update(same -> same));
  }
}
