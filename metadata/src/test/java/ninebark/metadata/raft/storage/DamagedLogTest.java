package ninebark.metadata.raft.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import ninebark.metadata.Bucket;
import ninebark.metadata.DamagedIndexException;
import ninebark.metadata.Query;
import ninebark.metadata.fixture.StandaloneIndex;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.replica.RaftIndex;
import ninebark.metadata.raft.replica.RaftIndexTest;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A torn last write is trimmed, damage is not. The tests delete the rows that a crash would have
 * left behind the log, so that the log alone must restore the state.
 */
@Tag("gate")
class DamagedLogTest {
  private static final RocksMemory MEMORY = new RocksMemory(8 << 20, 8 << 20);
  private static final int PUTS = 20;

  @TempDir Path folder;
  private Bucket bucket;

  @AfterAll
  static void closeMemory() {
    MEMORY.close();
  }

  private RaftIndex open() throws IOException {
    return StandaloneIndex.open(folder, IndexLimits.DEFAULT, MEMORY);
  }

  @BeforeEach
  void fill() throws IOException {
    try (var index = open()) {
      bucket = RaftIndexTest.bucket(index, "bucket");
      for (int i = 0; i < PUTS; i++) {
        index.submit(RaftIndexTest.put(bucket, "k" + i, "body " + i));
      }
    }
  }

  private void loseRows() throws IOException {
    try (var files = Files.walk(folder.resolve("rows"))) {
      for (var file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  private Path segment() throws IOException {
    try (var files = Files.walk(folder.resolve("log"))) {
      return files
          .filter(file -> file.getFileName().toString().startsWith("log_"))
          .findFirst()
          .orElseThrow();
    }
  }

  private static int end(byte[] bytes) {
    int end = bytes.length;
    while (bytes[end - 1] == 0) {
      end--;
    }
    return end;
  }

  private long objects() throws IOException {
    try (var index = open()) {
      return index.query(new Query.CountObjects(bucket.id())).objects();
    }
  }

  @Test
  void the_state_is_restored_from_the_log_alone() throws Exception {
    loseRows();
    assertThat(objects()).isEqualTo(PUTS);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 40, 150})
  void a_torn_last_write_is_trimmed_at_any_length(int lost) throws Exception {
    var bytes = Files.readAllBytes(segment());
    Arrays.fill(bytes, end(bytes) - lost, bytes.length, (byte) 0);
    Files.write(segment(), bytes);
    loseRows();
    assertThat(objects()).isEqualTo(PUTS - 1);
  }

  @Test
  void a_torn_write_at_the_end_of_the_file_is_trimmed() throws Exception {
    var bytes = Files.readAllBytes(segment());
    Files.write(segment(), Arrays.copyOf(bytes, end(bytes) - 7));
    loseRows();
    assertThat(objects()).isEqualTo(PUTS - 1);
  }

  @Test
  void damage_in_the_middle_is_never_trimmed() throws Exception {
    var bytes = Files.readAllBytes(segment());
    bytes[end(bytes) / 2] ^= 1;
    Files.write(segment(), bytes);
    loseRows();
    assertThatThrownBy(this::open)
        .isInstanceOf(IOException.class)
        .hasMessageContaining("damaged at byte")
        .hasMessageContaining("so this is no torn write");
    assertThat(Files.readAllBytes(segment())).isEqualTo(bytes);
  }

  @Test
  void zeros_in_the_middle_of_the_log_are_damage() throws Exception {
    var bytes = Files.readAllBytes(segment());
    int middle = end(bytes) / 2;
    Arrays.fill(bytes, middle, middle + 512, (byte) 0);
    Files.write(segment(), bytes);
    loseRows();
    assertThatThrownBy(this::open).hasMessageContaining("so this is no torn write");
  }

  @Test
  void a_damaged_entry_that_was_applied_is_no_torn_write() throws Exception {
    var bytes = Files.readAllBytes(segment());
    bytes[end(bytes) - 10] ^= 1;
    Files.write(segment(), bytes);
    assertThatThrownBy(this::open).hasMessageContaining("the rows have applied it");
  }

  @Test
  void a_missing_or_truncated_log_is_refused() throws Exception {
    var segment = segment();
    var bytes = Files.readAllBytes(segment);
    Files.write(segment, Arrays.copyOf(bytes, 8));
    assertThatThrownBy(this::open).hasMessageContaining("the end of the log is missing");
    Files.delete(segment);
    assertThatThrownBy(this::open).hasMessageContaining("missing, but the rows have applied entry");
  }

  @Test
  void a_missing_hard_state_is_restored_from_its_copy_and_refused_without_it() throws Exception {
    Files.delete(segment().resolveSibling("raft-meta"));
    assertThat(objects()).isEqualTo(PUTS);
    Files.delete(segment().resolveSibling("raft-meta"));
    Files.delete(folder.resolve("hard-state"));
    assertThatThrownBy(this::open).hasMessageContaining("could vote twice");
  }

  @Test
  void an_emptied_hard_state_is_never_reset_while_the_replica_has_entries() throws Exception {
    var ofRatis = segment().resolveSibling("raft-meta");
    Files.writeString(ofRatis, "");
    assertThat(objects()).isEqualTo(PUTS);
    Files.writeString(ofRatis, "");
    Files.delete(folder.resolve("hard-state"));
    assertThatThrownBy(this::open).hasMessageContaining("raft-meta");
    assertThat(ofRatis).isEmptyFile();
  }

  @Test
  void a_replica_that_lost_rows_and_log_does_not_start_empty() throws Exception {
    Files.delete(segment());
    loseRows();
    assertThatThrownBy(this::open)
        .isInstanceOf(DamagedIndexException.class)
        .hasMessageContaining("is missing too");
  }
}
