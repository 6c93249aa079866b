package ninebark.metadata.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.state.Draft;
import ninebark.storagenode.fixture.Waiting;
import ninebark.storagenode.shard.RocksMemory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The rows are copied for a split while entries are applied. Each entry replaces the only row. */
@Tag("gate")
class BackgroundCopyTest {
  private static final byte[] FIRST = key(0);
  private static final byte[] LAST = key(Integer.MAX_VALUE);

  @TempDir Path folder;

  private final RocksMemory memory = new RocksMemory(8 << 20, 8 << 20);
  private final CompletableFuture<Boolean> mayCopy = new CompletableFuture<>();
  private RocksRowStore store;

  @BeforeEach
  void open() throws IOException {
    store = RocksRowStore.open(folder.resolve("rows"), memory);
    apply(1);
  }

  @AfterEach
  void close() {
    mayCopy.complete(true);
    store.close();
    memory.close();
  }

  private static byte[] key(int number) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
  }

  private void apply(int entry) throws IOException {
    var changes = new Draft(store.live());
    changes.delete(Family.OBJECTS, key(entry - 1));
    changes.put(Family.OBJECTS, key(entry), key(entry));
    store.write(changes, new AppliedPosition(1, entry));
  }

  private static List<Integer> entriesIn(Rows rows) {
    return rows.first(10, Family.OBJECTS, FIRST, LAST).stream()
        .map(row -> ByteBuffer.wrap(row.key()).getInt())
        .toList();
  }

  private List<Integer> entriesInFolder(String name) throws IOException {
    try (var copy = RocksRowStore.open(folder.resolve(name), memory)) {
      assertThat(entriesIn(copy.live())).containsExactly((int) copy.applied().index());
      return entriesIn(copy.live());
    }
  }

  private CompletableFuture<Void> copyLater() throws IOException {
    return store.copyInBackground(copy -> {
      var _ = mayCopy.join();
      copy.into(folder.resolve("copy"));
    });
  }

  private interface Call {
    void run() throws IOException;
  }

  /** Starts a call, and returns when its thread waits. */
  private static Future<Void> startWaiting(Call call) throws InterruptedException {
    var ended = new CompletableFuture<Void>();
    var thread =
        Thread.ofPlatform()
            .start(() -> {
              try {
                call.run();
                ended.complete(null);
              } catch (IOException failure) {
                ended.completeExceptionally(failure);
              }
            });
    Waiting.await(() -> thread.getState() == Thread.State.WAITING || ended.isDone());
    assertThat(ended).isNotDone();
    return ended;
  }

  @Test
  void later_entries_are_visible_at_once_but_not_in_the_copy() throws Exception {
    var copied = copyLater();
    apply(2);
    apply(3);

    assertThat(store.applied().index()).isEqualTo(3);
    assertThat(entriesIn(store.live())).containsExactly(3);
    assertThat(store.live().get(Family.OBJECTS, key(1))).isEmpty();
    try (var view = store.view()) {
      mayCopy.complete(true);
      copied.get();
      apply(4);

      assertThat(entriesIn(view)).containsExactly(3);
      assertThat(view.last(Family.OBJECTS, LAST, FIRST).orElseThrow().key()).isEqualTo(key(3));
    }
    assertThat(entriesIn(store.live())).containsExactly(4);
    assertThat(entriesInFolder("copy")).containsExactly(1);
  }

  @Test
  void a_flush_and_a_checkpoint_wait_for_the_copy_and_have_the_later_entries() throws Exception {
    var _ = copyLater();
    apply(2);

    var flush = startWaiting(store::flush);
    var checkpoint = startWaiting(() -> store.checkpoint(folder.resolve("checkpoint")));
    mayCopy.complete(true);

    flush.get();
    checkpoint.get();
    assertThat(store.flushed().index()).isEqualTo(2);
    assertThat(entriesInFolder("checkpoint")).containsExactly(2);
  }

  /** Otherwise, the next start could not retry the copy. */
  @Test
  void no_later_entry_reaches_the_disk_if_the_copy_fails() throws Exception {
    var copied = copyLater();
    apply(2);

    mayCopy.completeExceptionally(new IOException("the disk is full"));

    assertThatThrownBy(copied::get).hasMessageContaining("the disk is full");
    apply(3);
    assertThatThrownBy(store::flush).hasMessageContaining("the disk is full");
    store.close();
    store = RocksRowStore.open(folder.resolve("rows"), memory);
    assertThat(entriesIn(store.live())).containsExactly(1);
  }

  @Test
  void entries_wait_for_the_copy_if_too_many_rows_are_in_memory() throws Exception {
    var _ = copyLater();
    var many = new Draft(store.live());
    for (int row = 0; row < DeferredChanges.MAX_ROWS; row++) {
      many.put(Family.VERSIONS, key(row), key(row));
    }
    store.write(many, store.applied());

    var next = startWaiting(() -> apply(2));
    mayCopy.complete(true);

    next.get();
    assertThat(entriesIn(store.live())).containsExactly(2);
    assertThat(store.live().get(Family.VERSIONS, key(7))).isPresent();
  }

  /** The deferred changes would hide a part of the newer ones. */
  @Test
  void a_read_is_retried_if_the_copy_has_ended_meanwhile() throws Exception {
    var changes = new DeferredChanges(store.live());
    var stored = changes.during(mayCopy::join, _ -> {});
    var discarded = new ArrayList<Boolean>();

    boolean hadDeferred =
        changes.read(
            deferred -> {
              mayCopy.complete(true);
              stored.join();
              return deferred.isPresent();
            },
            discarded::add);

    assertThat(hadDeferred).isFalse();
    assertThat(discarded).containsExactly(true);
  }

  @Test
  void readers_see_whole_entries_and_none_too_old_while_copies_begin_and_end() throws Exception {
    var isDone = new AtomicBoolean();
    try (var threads = Executors.newCachedThreadPool()) {
      var readers = Stream.generate(() -> threads.submit(() -> read(isDone))).limit(4).toList();
      try {
        for (int entry = 2; entry < 3_000; entry += 3) {
          var hasApplied = new CompletableFuture<Boolean>();
          var copied = store.copyInBackground(_ -> hasApplied.join());
          apply(entry);
          hasApplied.complete(true);
          apply(entry + 1);
          copied.get();
          apply(entry + 2);
        }
      } finally {
        isDone.set(true);
      }
      for (var reader : readers) {
        reader.get();
      }
    }
  }

  private void read(AtomicBoolean isDone) {
    while (!isDone.get()) {
      int applied = (int) store.applied().index();
      try (var view = store.view()) {
        for (var rows : List.of(view, store.live())) {
          assertThat(entriesIn(rows)).hasSize(1).allMatch(entry -> entry >= applied);
        }
      }
    }
  }
}
