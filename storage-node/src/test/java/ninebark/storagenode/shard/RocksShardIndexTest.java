package ninebark.storagenode.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import ninebark.storagenode.ShardKey;
import ninebark.storagenode.file.Folders;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RocksShardIndexTest {
  private static final int BUFFER_BYTES = 1 << 20;
  private static final ShardKey KEY = SimulatedDisk.key(0);
  private static final ShardLocation PLACE = new ShardLocation(new LogPosition(1, 4096), 100, 500);

  @TempDir Path folder;
  private final RocksMemory memory = new RocksMemory(8 << 20, 4 << 20);

  @AfterEach
  void close() {
    memory.close();
  }

  /** Stores so many rows that the first block of the table holds only those of shards. */
  @BeforeEach
  void storeRows() throws IOException {
    var shards = new HashMap<ShardKey, Optional<ShardLocation>>();
    IntStream.range(0, 2000).forEach(at -> shards.put(SimulatedDisk.key(at), Optional.of(PLACE)));
    try (var index = new RocksShardIndex(folder, memory, BUFFER_BYTES)) {
      index.apply(new ShardIndex.Change(shards, Map.of(), Optional.empty()));
      index.flush();
    }
  }

  @Test
  void the_tables_have_no_mark_that_the_previous_release_takes_for_damage() throws IOException {
    assertThat(Folders.list(folder, "OPTIONS-*"))
        .isNotEmpty()
        .allSatisfy(file ->
            assertThat(file)
                .content()
                .contains("format_version=6", "uniform_cv_threshold=-1")
                .doesNotContainPattern("uniform_cv_threshold=\\d"));
  }

  @Test
  void a_damaged_table_is_an_error_and_never_the_absence_of_a_shard() throws IOException {
    try (var files = Files.newDirectoryStream(folder, "*.sst")) {
      for (var table : files) {
        var bytes = Files.readAllBytes(table);
        bytes[100] ^= 1;
        Files.write(table, bytes);
      }
    }

    try (var index = new RocksShardIndex(folder, memory, BUFFER_BYTES)) {
      assertThat(index.isSuspect()).isFalse();
      assertThatThrownBy(() -> index.find(KEY)).isInstanceOf(IOException.class);
      assertThat(index.isSuspect()).isTrue();
      assertThatThrownBy(() -> index.list(Optional.empty(), 10))
          .isInstanceOf(IOException.class)
          .hasMessageContaining(folder.toString());
    }
  }

  @Test
  void an_index_that_cannot_be_marked_as_damaged_still_answers() throws IOException {
    Files.createSymbolicLink(folder.resolve("DAMAGED"), folder.resolve("no/such/folder"));
    try (var index = new RocksShardIndex(folder, memory, BUFFER_BYTES)) {
      index.markDamaged();

      assertThat(index.find(KEY)).contains(PLACE);
    }
  }

  @Test
  void an_unusable_index_on_a_read_only_drive_says_why_it_is_not_rebuilt() throws IOException {
    Files.writeString(folder.resolve("CURRENT"), "damaged");

    assertThatThrownBy(() -> ReadOnlyShardIndex.open(folder, memory, BUFFER_BYTES))
        .hasMessageContaining("must be rebuilt, but lies on a read-only file system")
        .hasCauseInstanceOf(IOException.class);
  }
}
