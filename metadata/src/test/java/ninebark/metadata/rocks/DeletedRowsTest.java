package ninebark.metadata.rocks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import ninebark.metadata.fixture.MemoryRows;
import ninebark.metadata.fixture.SkippedRows;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.state.Draft;
import ninebark.storagenode.fixture.Seeds;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Scans over runs of deleted rows, which RocksDB has not compacted yet. */
class DeletedRowsTest {
  private static final Family FAMILY = Family.VERSIONS;
  private static final int KEY_COUNT = 2_000;

  private final RocksMemory memory = new RocksMemory(8 << 20, 64 << 20);
  private final MemoryRows model = new MemoryRows();
  private RocksRowStore store;

  @BeforeEach
  void open(@TempDir Path folder) throws IOException {
    store = RocksRowStore.open(folder, memory);
  }

  @AfterEach
  void close() {
    store.close();
    memory.close();
  }

  private static byte[] key(int number) {
    return ByteBuffer.allocate(4).putInt(number).array();
  }

  private static int numberOf(Row row) {
    return ByteBuffer.wrap(row.key()).getInt();
  }

  private void write(int from, int until, boolean isPresent) throws IOException {
    var changes = new Draft(store.live());
    for (int number = from; number < until; number++) {
      if (isPresent) {
        changes.put(FAMILY, key(number), key(number));
      } else {
        changes.delete(FAMILY, key(number));
      }
    }
    model.write(changes);
    store.write(changes, store.applied());
  }

  /** Returns the first three rows of a range, and its last row. */
  private static List<Integer> read(Rows rows, int from, int until) {
    return Stream.concat(
            rows.first(3, FAMILY, key(from), key(until)).stream(),
            rows.last(FAMILY, key(until), key(from)).stream())
        .map(DeletedRowsTest::numberOf)
        .toList();
  }

  @Test
  void current_and_older_states_read_as_a_sorted_map_does() throws IOException {
    var random = new Random(Seeds.choose());
    for (int round = 0; round < 30; round++) {
      var then = model.copy();
      try (var view = store.view()) {
        for (int step = 0; step < 10; step++) {
          int first = random.nextInt(KEY_COUNT);
          boolean isPresent = random.nextInt(3) > 0;
          write(first, first + 1 + random.nextInt(isPresent ? 3 : 500), isPresent);
          for (int search = 0; search < 4; search++) {
            int from = random.nextInt(KEY_COUNT);
            int until = from + random.nextInt(KEY_COUNT);
            assertThat(read(store.live(), from, until)).isEqualTo(read(model, from, until));
            assertThat(read(view, from, until)).isEqualTo(read(then, from, until));
          }
        }
      }
      if (round % 10 == 5) {
        store.flush();
      }
    }
  }

  @Test
  void a_row_that_was_often_overwritten_is_found_from_both_sides() throws IOException {
    write(0, KEY_COUNT, false);
    write(500, 501, true);
    try (var view = store.view()) {
      for (int count = 0; count < 300; count++) {
        write(499, 502, true);
      }
      assertThat(read(view, 0, KEY_COUNT)).containsExactly(500, 500);
      assertThat(read(store.live(), 0, KEY_COUNT)).containsExactly(499, 500, 501, 501);
    }
  }

  @Test
  void a_row_that_is_written_during_a_search_is_not_hidden_by_its_result() {
    var ranges = new EmptyRanges();
    var _ =
        ranges.first(
            1,
            key(0),
            key(9),
            (_, _) -> {
              ranges.beforeWrite(key(5), 2);
              return Optional.empty();
            });

    assertThat(ranges.first(2, key(0), key(9), (from, _) -> Optional.of(from)))
        .get()
        .isEqualTo(key(5));
  }

  @Test
  void a_queue_that_is_emptied_from_both_ends_steps_over_few_deleted_rows_each_time()
      throws IOException {
    int count = 20_000;
    write(0, count, true);
    for (int deleted = 100; deleted < count / 2; deleted += 100) {
      write(deleted - 100, deleted, false);
      write(count - deleted, count - deleted + 100, false);
      long before = SkippedRows.ofThisThread();

      assertThat(read(store.live(), 0, count)).startsWith(deleted).endsWith(count - deleted - 1);
      assertThat(SkippedRows.ofThisThread() - before).isBetween(1L, 500L);
    }
  }
}
