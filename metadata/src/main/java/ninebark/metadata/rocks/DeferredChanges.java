package ninebark.metadata.rocks;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;
import ninebark.metadata.rows.Cursor;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.state.Draft;
import ninebark.storagenode.failure.Failures;

/**
 * Changes that wait in memory while the stored rows must stay as they are. Readers see them on top
 * of the stored rows.
 *
 * <p>Threads: one begins to defer and adds changes, another thread ends that, any number read.
 * Invariant: a draft that readers can see is never changed.
 */
final class DeferredChanges implements Rows {
  /** More changes make the writer wait. Each write copies the references to all earlier ones. */
  static final int MAX_ROWS = 50_000;

  private static final long MAX_BYTES = 16L << 20;

  private final Rows stored;

  /** Empty unless changes are deferred. */
  private volatile Optional<Draft> waiting = Optional.empty();

  private volatile CompletableFuture<Void> end = CompletableFuture.completedFuture(null);
  private int rowCount;
  private long bytes;

  /** Work that needs the stored rows as they are. */
  interface Task {
    void run() throws IOException;
  }

  /** Stores changes. */
  interface Writer {
    void write(Draft changes) throws IOException;
  }

  /**
   * @param stored always reads the current stored rows
   */
  DeferredChanges(Rows stored) {
    this.stored = stored;
  }

  /**
   * Defers all changes while a task runs on another thread, and then stores them. If the task
   * fails, they are never stored.
   *
   * @return complete when the changes are stored
   */
  CompletableFuture<Void> during(Task task, Writer writer) throws IOException {
    awaitEnd();
    var ended = new CompletableFuture<Void>();
    end = ended;
    waiting = Optional.of(new Draft(stored));
    // RocksDB would pin a virtual thread to its carrier.
    Thread.ofPlatform()
        .name("index-copy")
        .start(() -> {
          try {
            task.run();
            store(writer);
            ended.complete(null);
          } catch (IOException | RuntimeException | Error failure) {
            ended.completeExceptionally(failure);
          }
        });
    return ended;
  }

  private synchronized void store(Writer writer) throws IOException {
    writer.write(waiting.orElseThrow());
    waiting = Optional.empty();
    rowCount = 0;
    bytes = 0;
  }

  /** Returns false if the caller must store the changes itself. Waits if too many are deferred. */
  boolean add(Draft changes) throws IOException {
    if (waiting.isEmpty()) {
      return false;
    }
    if (addIfRoom(changes)) {
      return true;
    }
    awaitEnd();
    return false;
  }

  private synchronized boolean addIfRoom(Draft changes) {
    if (waiting.isEmpty() || rowCount >= MAX_ROWS || bytes >= MAX_BYTES) {
      return false;
    }
    changes.forEach((_, key, value) -> {
      rowCount++;
      bytes += key.length + value.map(each -> each.length).orElse(0);
    });
    waiting = Optional.of(waiting.get().plus(changes));
    return true;
  }

  /** Returns when all changes that were added before this call are stored. */
  void awaitEnd() throws IOException {
    try {
      end.join();
    } catch (CompletionException failed) {
      throw new IOException(
          "the rows of the index could not be copied: " + Failures.describe(failed.getCause()),
          failed.getCause());
    }
  }

  /** Returns when no task uses the stored rows any more. */
  void awaitTask() {
    var _ = end.exceptionally(_ -> null).join();
  }

  /**
   * Reads the stored rows together with the deferred changes. Retries if the stored rows may have
   * got newer changes meanwhile, which the deferred ones would hide in part.
   *
   * @param discard releases a result that is not used
   */
  @SuppressWarnings("ReferenceEquality") // Each write makes another draft.
  <T> T read(Function<Optional<Draft>, T> read, Consumer<T> discard) {
    while (true) {
      var before = waiting;
      T result = read.apply(before);
      if (before.isEmpty() || before.get() == waiting.orElse(null)) {
        return result;
      }
      discard.accept(result);
    }
  }

  private Rows rows(Optional<Draft> deferred) {
    return deferred.isPresent() ? deferred.get() : stored;
  }

  @Override
  public Optional<byte[]> get(Family family, byte[] key) {
    return rows(waiting).get(family, key);
  }

  @Override
  public Optional<Row> last(Family family, byte[] atMost, byte[] atLeast) {
    return read(deferred -> rows(deferred).last(family, atMost, atLeast), _ -> {});
  }

  @Override
  public Cursor scan(Family family, byte[] from, byte[] until) {
    return read(deferred -> rows(deferred).scan(family, from, until), Cursor::close);
  }
}
