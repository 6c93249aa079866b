package ninebark.metadata.recovery;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.metadata.rocks.RocksRowStore;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.state.Draft;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.record.RecordCodec;
import ninebark.storagenode.shard.RocksMemory;

/**
 * Sorted tables on disk for the intermediate results of a recovery, which would not fit into the
 * heap.
 *
 * <p>After a crash, the tables are as they were at some {@link #commit}, of at most half a minute
 * before. So a step that commits its cursor together with its results can be resumed. Threads: one.
 */
final class Scratch implements AutoCloseable {
  /** The key of a table that has a single row. */
  static final byte[] ONLY = new byte[0];

  private static final Family FAMILY = Family.STRIPES;
  private static final AppliedPosition POSITION = new AppliedPosition(0, 0);
  private static final Duration FLUSH_INTERVAL = Duration.ofSeconds(30);

  private final RocksRowStore store;
  private Draft changes;
  private Deadline nextFlush = Deadline.after(FLUSH_INTERVAL);

  /**
   * A map from keys in bytes to values of one type.
   *
   * @param id a letter that no other table has
   */
  record Table<V>(char id, RecordCodec<V> codec) {
    static <V> Table<V> of(char id, Class<V> type) {
      return new Table<>(id, RecordCodec.of(type));
    }

    private byte[] row(byte[] key) {
      return ByteBuffer.allocate(1 + key.length).put((byte) id).put(key).array();
    }
  }

  Scratch(Path folder, RocksMemory memory) throws IOException {
    store = RocksRowStore.open(folder, memory);
    changes = new Draft(store.live());
  }

  <V> void put(Table<V> table, byte[] key, V value) {
    changes.put(FAMILY, table.row(key), table.codec.encode(value));
  }

  void delete(Table<?> table, byte[] key) {
    changes.delete(FAMILY, table.row(key));
  }

  <V> Optional<V> get(Table<V> table, byte[] key) throws IOException {
    var value = changes.get(FAMILY, table.row(key));
    return value.isPresent() ? Optional.of(table.codec.decode(value.get())) : Optional.empty();
  }

  /** Returns a reader of a table, which begins at its lowest key. */
  <V> Pages<V> read(Table<V> table) {
    return new Pages<>(table);
  }

  /** Reads the committed values of a table in the order of their keys. */
  final class Pages<V> {
    private final Table<V> table;
    private byte[] from;

    private Pages(Table<V> table) {
      this.table = table;
      from = table.row(ONLY);
    }

    /** Returns the next values; none at the end. */
    List<V> next(int limit) throws IOException {
      var values = new ArrayList<V>();
      for (var row : store.live().first(limit, FAMILY, from, RowKeys.after(table.row(ONLY)))) {
        values.add(table.codec.decode(row.value()));
        from = Arrays.copyOf(row.key(), row.key().length + 1);
      }
      return values;
    }
  }

  /** Writes the changes since the last commit atomically, and frees their memory. */
  void commit() throws IOException {
    store.write(changes, POSITION);
    changes = new Draft(store.live());
    if (!nextFlush.left().isPositive()) {
      store.flush();
      nextFlush = Deadline.after(FLUSH_INTERVAL);
    }
  }

  /** Commits, and returns when that is durable. */
  void fsync() throws IOException {
    commit();
    store.flush();
  }

  /** Keeps what was committed. */
  @Override
  public void close() throws IOException {
    try (store) {
      store.flush();
    }
  }
}
