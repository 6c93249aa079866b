package ninebark.metadata.rocks;

import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import ninebark.metadata.DamagedIndexException;
import ninebark.metadata.fixture.DamagedTables;
import ninebark.metadata.rows.Family;
import ninebark.metadata.state.Draft;
import ninebark.storagenode.file.Folders;
import ninebark.storagenode.file.Reserve;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.PerfLevel;
import org.rocksdb.RocksDB;

@Tag("gate")
class RocksRowStoreTest {
  private static final byte[] KEY = {'k'};
  private static final byte[] KEY_BEFORE_ALL = {};

  @TempDir Path folder;

  @Test
  void the_tables_have_no_mark_that_the_previous_release_takes_for_damage() throws IOException {
    try (var memory = new RocksMemory(8 << 20, 8 << 20)) {
      RocksRowStore.open(folder, memory).close();
    }
    assertThat(Folders.list(folder, "OPTIONS-*"))
        .isNotEmpty()
        .allSatisfy(file ->
            assertThat(file)
                .content()
                .contains("format_version=6", "uniform_cv_threshold=-1")
                .doesNotContainPattern("uniform_cv_threshold=\\d"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"flush", "copy", "shrink"})
  void whatever_writes_tables_borrows_from_the_reserve_during_a_shortage(String work)
      throws Exception {
    Files.createFile(folder.resolve("identity"));
    var reserve = new Reserve(folder, 4, 4);
    reserve.keep();
    var piece = Files.writeString(folder.resolve("reserve/3"), "kept");
    try (var memory = new RocksMemory(8 << 20, 8 << 20);
        var store = RocksRowStore.open(folder.resolve("rows"), memory).borrowingFrom(reserve)) {
      store.flush();
      assertThat(piece).hasContent("kept");

      reserve.note(new IOException("Disk quota exceeded"));
      switch (work) {
        case "flush" -> store.flush();
        case "copy" -> store.checkpoint(folder.resolve("copy"));
        default -> store.shrink(0);
      }

      assertThat(piece).as("a piece that was allocated again").hasBinaryContent(new byte[4]);
    }
  }

  /** Reads the files without closing the store, as after a crash. */
  @Test
  void a_flush_during_writes_is_consistent_after_a_crash() throws Exception {
    int last = 0;
    try (var memory = new RocksMemory(8 << 20, 8 << 20);
        var store = RocksRowStore.open(folder.resolve("rows"), memory, 1 << 20)) {
      var written = new AtomicBoolean();
      try (var threads = Executors.newSingleThreadExecutor()) {
        var flushes =
            threads.submit(() -> {
              while (!written.get()) {
                store.flush();
              }
              return null;
            });
        while (last < 3000 || (store.flushed().index() <= 0 && !flushes.isDone())) {
          last++;
          var changes = new Draft(store.live());
          changes.put(Family.OBJECTS, KEY, number(last, 4));
          changes.put(Family.CONTENTS, KEY, number(last, 2000));
          store.write(changes, new AppliedPosition(1, last));
        }
        written.set(true);
        flushes.get();
      }
      var flushed = store.flushed();
      assertThat(flushed.index()).isPositive();

      try (var after = RocksRowStore.open(crashed(folder.resolve("rows")), memory, 1 << 20)) {
        assertThat(after.applied().index()).isBetween(flushed.index(), (long) last);
        for (var family : new Family[] {Family.OBJECTS, Family.CONTENTS}) {
          var row = after.live().get(family, KEY).orElseThrow();
          assertThat(ByteBuffer.wrap(row).getInt()).isEqualTo((int) after.applied().index());
        }
      }
    }
  }

  @Test
  void a_search_backwards_does_not_step_over_deleted_rows_before_its_range() throws Exception {
    try (var memory = new RocksMemory(8 << 20, 8 << 20);
        var store = RocksRowStore.open(folder.resolve("rows"), memory);
        var any = RocksDB.open(folder.resolve("other").toString())) {
      var changes = new Draft(store.live());
      IntStream.range(0, 1_000).forEach(row -> changes.delete(Family.VERSIONS, key(row)));
      store.write(changes, new AppliedPosition(1, 1));
      // These counters belong to the thread, whichever database it reads.
      any.setPerfLevel(PerfLevel.ENABLE_COUNT);
      var counters = any.getPerfContext();
      counters.reset();

      try (var view = store.view()) {
        assertThat(view.last(Family.VERSIONS, key(1_001), key(1_000))).isEmpty();
      }
      assertThat(store.live().last(Family.VERSIONS, key(1_001), key(1_000))).isEmpty();

      assertThat(counters.getInternalDeleteSkippedCount()).isLessThan(10);
    }
  }

  /** Otherwise the half of a partition that was split for its size would be split again. */
  @Test
  void a_range_of_deleted_rows_and_their_bodies_soon_no_longer_count() throws Exception {
    int count = 40_000;
    try (var memory = new RocksMemory(8 << 20, 64 << 20);
        var store = RocksRowStore.open(folder.resolve("rows"), memory)) {
      var random = new Random(1);
      var added = new Draft(store.live());
      for (int row = 0; row < count; row++) {
        for (var family : List.of(Family.OBJECTS, Family.CONTENTS)) {
          var value = new byte[family == Family.OBJECTS ? 400 : 1_024];
          random.nextBytes(value);
          added.put(family, key(row), value);
        }
      }
      store.write(added, new AppliedPosition(1, 1));
      store.flush();
      long before = store.bytes();
      assertThat(before).isCloseTo(count * (400 + 1_024L), withinPercentage(10));

      var deleted = new Draft(store.live());
      for (int row = 0; row < count * 2 / 5; row++) {
        deleted.delete(Family.OBJECTS, key(row));
        deleted.delete(Family.CONTENTS, key(row));
      }
      store.write(deleted, new AppliedPosition(1, 2));
      store.flush();

      Waiting.awaitAsserted(
          Waiting.TIMEOUT, () -> assertThat((double) store.bytes() / before).isBetween(0.55, 0.65));
    }
  }

  /** Writes eight blob files with 500 bodies of 12 KiB each, and returns their names. */
  private List<String> fillWithBodies(RocksRowStore store) throws IOException {
    for (int first = 0; first < 4_000; first += 500) {
      change(store, IntStream.range(first, first + 500), IntStream.empty());
    }
    return blobFiles();
  }

  private static void change(RocksRowStore store, IntStream added, IntStream deleted)
      throws IOException {
    var changes = new Draft(store.live());
    var body = new byte[12 << 10];
    new Random(1).nextBytes(body);
    added.forEach(row -> changes.put(Family.CONTENTS, key(row), body));
    deleted.forEach(row -> changes.delete(Family.CONTENTS, key(row)));
    store.write(changes, new AppliedPosition(1, store.applied().index() + 1));
    store.flush();
  }

  private List<String> blobFiles() throws IOException {
    try (var files = Files.list(folder.resolve("rows"))) {
      return files.map(Path::toString).filter(name -> name.endsWith(".blob")).sorted().toList();
    }
  }

  @Test
  void a_few_overwrites_rewrite_no_file_of_bodies() throws Exception {
    List<String> filled;
    try (var memory = new RocksMemory(8 << 20, 64 << 20);
        var store = RocksRowStore.open(folder.resolve("rows"), memory)) {
      filled = fillWithBodies(store);
      long before = store.bytes();
      for (int round = 0; round < 8; round++) {
        change(
            store,
            IntStream.of(4_000 + round),
            IntStream.iterate(round, row -> row < 4_000, row -> row + 100));
        assertThat(store.collectGarbage(Long.MAX_VALUE)).isFalse();
      }
      // The estimate falls when a compaction has found the deleted bodies.
      Waiting.awaitAsserted(
          Waiting.TIMEOUT, () -> assertThat(store.bytes()).isLessThan(before - 30 * (12 << 10)));
    }
    assertThat(blobFiles()).hasSize(16).containsAll(filled);
  }

  @Test
  void files_that_are_mostly_garbage_are_rewritten_without_further_writes() throws Exception {
    try (var memory = new RocksMemory(8 << 20, 64 << 20);
        var store = RocksRowStore.open(folder.resolve("rows"), memory)) {
      var filled = fillWithBodies(store);
      long before = store.tableBytes();
      change(store, IntStream.empty(), IntStream.range(0, 2_000).filter(row -> row % 10 != 0));
      Waiting.awaitAsserted(
          Waiting.TIMEOUT,
          () -> {
            assertThat(store.collectGarbage(Long.MAX_VALUE)).isFalse();
            assertThat((double) store.tableBytes() / before).isLessThan(0.7);
          });
      assertThat(blobFiles()).containsAll(filled.subList(4, 8));
    }
  }

  /** Each partition of the index has a store, and all share the memory of one process. */
  @Test
  void many_stores_keep_a_few_small_rows_in_memory() throws Exception {
    try (var memory = new RocksMemory(64 << 20)) {
      var stores = new ArrayList<RocksRowStore>();
      for (int number = 0; number < 30; number++) {
        stores.add(RocksRowStore.open(folder.resolve("rows-" + number), memory));
      }
      for (int index = 1; index <= 50; index++) {
        for (var store : stores) {
          var changes = new Draft(store.live());
          for (var family : Family.values()) {
            changes.put(family, key(index), number(index, 100));
          }
          store.write(changes, new AppliedPosition(1, index));
        }
      }
      try (var files = Files.walk(folder)) {
        assertThat(files.map(Path::toString).filter(file -> file.endsWith(".sst"))).isEmpty();
      }
      for (var store : stores) {
        store.close();
      }
    }
  }

  /** RocksDB itself would never return. */
  @Test
  void a_changed_bit_that_makes_a_record_look_like_one_of_a_reused_log_is_damage()
      throws Exception {
    var rows = folder.resolve("rows");
    try (var memory = new RocksMemory(8 << 20)) {
      RocksRowStore.open(rows, memory).close();
      var manifest = rows.resolve(Files.readString(rows.resolve("CURRENT")).strip());
      var bytes = Files.readAllBytes(manifest);
      bytes[6] ^= 4;
      Files.write(manifest, bytes);
      assertThatThrownBy(() -> RocksRowStore.open(rows, memory))
          .isInstanceOf(DamagedIndexException.class);
      assertThatThrownBy(() -> RocksRowStore.inspect(rows, memory))
          .isInstanceOf(DamagedIndexException.class);
    }
  }

  private static byte[] key(int number) {
    return "a/long/common/prefix/%06d".formatted(number).getBytes(StandardCharsets.US_ASCII);
  }

  private static int numberOf(byte[] key) {
    return Integer.parseInt(new String(key, key.length - 6, 6, StandardCharsets.US_ASCII));
  }

  @Test
  void the_middle_is_found_by_estimates_in_large_ranges_and_exactly_in_small_ones()
      throws Exception {
    var random = new Random(1);
    try (var memory = new RocksMemory(8 << 20, 8 << 20);
        var store = RocksRowStore.open(folder.resolve("rows"), memory)) {
      var changes = new Draft(store.live());
      for (int i = 0; i < 30_000; i++) {
        var value = new byte[200];
        random.nextBytes(value);
        changes.put(Family.OBJECTS, key(i), value);
        if (i % 3000 == 0) {
          changes.put(Family.VERSIONS, key(i), value);
        }
      }
      store.write(changes, new AppliedPosition(1, 1));
      store.flush();
      var end = new byte[] {'b'};
      assertThat(store.middle(Family.OBJECTS, KEY_BEFORE_ALL, end))
          .hasValueSatisfying(middle -> assertThat(numberOf(middle)).isBetween(14_500, 15_500));
      assertThat(store.middle(Family.VERSIONS, KEY_BEFORE_ALL, end))
          .hasValueSatisfying(middle -> assertThat(numberOf(middle)).isEqualTo(15_000));
      assertThat(store.middle(Family.UPLOADS, KEY_BEFORE_ALL, end)).isEmpty();
    }
  }

  private static byte[] number(int value, int length) {
    return ByteBuffer.allocate(length).putInt(value).array();
  }

  /** Copies the files as they are at one moment, although RocksDB may still be merging some. */
  private Path crashed(Path rows) throws IOException {
    for (int i = 0; ; i++) {
      var copy = Files.createDirectory(folder.resolve("copy-" + i));
      var names = names(rows);
      try {
        for (var name : names) {
          Files.copy(rows.resolve(name), copy.resolve(name));
        }
        if (names(rows).equals(names)) {
          return copy;
        }
      } catch (NoSuchFileException _) {
        // RocksDB has merged and deleted the file meanwhile.
      }
      assertThat(i).isLessThan(100);
    }
  }

  private static Set<String> names(Path rows) throws IOException {
    try (var files = Files.list(rows)) {
      return files.map(file -> file.getFileName().toString()).collect(toSet());
    }
  }

  private Path withDamaged(Family family, RocksMemory memory) throws Exception {
    var rows = folder.resolve("rows");
    try (var store = RocksRowStore.open(rows, memory)) {
      var changes = new Draft(store.live());
      changes.put(family, KEY, KEY);
      store.write(changes, new AppliedPosition(1, 1));
      store.flush();
    }
    DamagedTables.damageNewest(rows, family);
    return rows;
  }

  @Test
  void rows_with_an_unreadable_position_are_damaged_and_are_not_left_locked() throws Exception {
    try (var memory = new RocksMemory(8 << 20)) {
      var rows = withDamaged(Family.SYSTEM, memory);

      for (int attempt = 0; attempt < 2; attempt++) {
        assertThatThrownBy(() -> RocksRowStore.open(rows, memory))
            .isInstanceOf(DamagedIndexException.class)
            .hasMessageContaining("cannot read the rows");
      }
    }
  }

  @Test
  void a_damaged_table_does_not_look_like_the_end_of_a_scan() throws Exception {
    try (var memory = new RocksMemory(8 << 20);
        var store = RocksRowStore.open(withDamaged(Family.OBJECTS, memory), memory)) {
      assertThatThrownBy(() -> store.live().all(Family.OBJECTS, KEY))
          .hasCauseInstanceOf(DamagedIndexException.class);
      assertThatThrownBy(() -> store.live().last(Family.OBJECTS, KEY, KEY_BEFORE_ALL))
          .hasCauseInstanceOf(DamagedIndexException.class);
    }
  }

  @Test
  void a_copy_into_a_missing_folder_fails_and_only_an_inspection_takes_a_missing_file_for_damage()
      throws Exception {
    var target = folder.resolve("missing/copy");
    try (var memory = new RocksMemory(8 << 20);
        var store = RocksRowStore.open(folder.resolve("rows"), memory)) {
      assertThatIOException()
          .isThrownBy(() -> store.checkpoint(target))
          .isNotInstanceOf(DamagedIndexException.class)
          .withMessageContaining("cannot copy the rows of the index to " + target);
      assertThatThrownBy(() -> store.checkpointToInspect(target))
          .isInstanceOf(DamagedIndexException.class);
      assertThat(target.getParent()).doesNotExist();
    }
  }
}
