package ninebark.metadata.rocks;

import java.util.Arrays;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import ninebark.metadata.rows.Cursor;
import ninebark.metadata.rows.Row;
import ninebark.metadata.rows.RowKeys;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Snapshot;
import org.rocksdb.Status;

/**
 * A scan over a range of one column family in a snapshot. Each move steps over a few deleted rows
 * at most, and leaves longer runs of them to {@link EmptyRanges}. Keys and values are copied into
 * reused arrays, and values only when they are requested.
 *
 * <p>Threads: one.
 */
final class RocksCursor implements Cursor {
  /** Stepping over this many deleted rows costs about as much as jumping over them. */
  private static final int MAX_SKIPPED_ROWS = 64;

  /** One column family in one snapshot. */
  record Source(RocksDB db, ColumnFamilyHandle family, EmptyRanges empty, Snapshot snapshot) {
    /** Returns the last row from {@code from} to before {@code until}. */
    Optional<Row> last(byte[] from, byte[] until) {
      try (var scan = new BoundedIterator(this, from, until, MAX_SKIPPED_ROWS)) {
        var iterator = scan.iterator;
        iterator.seekToLast();
        if (!iterator.isValid() && scan.hasGivenUp()) {
          empty
              .last(snapshot.getSequenceNumber(), from, until, search(RocksIterator::seekToLast))
              .ifPresent(scan::moveToRow);
        }
        return iterator.isValid()
            ? Optional.of(new Row(iterator.key(), iterator.value()))
            : Optional.empty();
      }
    }

    private Optional<byte[]> firstKey(byte[] from, byte[] until) {
      return empty.first(
          snapshot.getSequenceNumber(), from, until, search(RocksIterator::seekToFirst));
    }

    private EmptyRanges.Search search(Consumer<RocksIterator> seek) {
      return (from, until) -> {
        try (var scan = new BoundedIterator(this, from, until, Long.MAX_VALUE)) {
          seek.accept(scan.iterator);
          scan.requireSuccess();
          return scan.iterator.isValid() ? Optional.of(scan.iterator.key()) : Optional.empty();
        }
      };
    }
  }

  /** An iterator of RocksDB with the native objects that must live as long as it does. */
  private static final class BoundedIterator implements AutoCloseable {
    private final Slice start;
    private final Slice end;
    private final ReadOptions options;
    private final RocksIterator iterator;

    BoundedIterator(Source source, byte[] from, byte[] until, long maxSkippedRows) {
      start = new Slice(from);
      end = new Slice(until);
      options =
          new ReadOptions()
              .setSnapshot(source.snapshot)
              .setIterateLowerBound(start)
              .setIterateUpperBound(end)
              .setMaxSkippableInternalKeys(maxSkippedRows);
      iterator = source.db.newIterator(source.family, options);
    }

    /** Returns true if the last move has met too many deleted rows. */
    boolean hasGivenUp() {
      var failure = failure();
      var code = failure.map(RocksDBException::getStatus).map(Status::getCode);
      if (failure.isPresent() && !code.equals(Optional.of(Status.Code.Incomplete))) {
        throw RocksRowStore.unreadable(failure.get());
      }
      return failure.isPresent();
    }

    /** Moves to a row that exists, for which nothing has to be skipped. */
    void moveToRow(byte[] key) {
      iterator.seek(key);
      requireSuccess();
    }

    void requireSuccess() {
      var failure = failure();
      if (failure.isPresent()) {
        throw RocksRowStore.unreadable(failure.get());
      }
    }

    /** Returns the reason why the last move has failed. */
    private Optional<RocksDBException> failure() {
      try {
        iterator.status();
        return Optional.empty();
      } catch (RocksDBException e) {
        return Optional.of(e);
      }
    }

    @Override
    public void close() {
      iterator.close();
      options.close();
      end.close();
      start.close();
    }
  }

  private final Source source;
  private final byte[] from;
  private final byte[] until;
  private final Runnable afterClose;
  private final BoundedIterator scan;
  private byte[] key = new byte[128];
  private byte[] value = new byte[512];
  private int keyLength;
  private int valueLength;
  private boolean hasValue;
  private boolean isValid;

  /**
   * @param afterClose releases the snapshot, if it was taken for this cursor alone
   */
  RocksCursor(Source source, byte[] from, byte[] until, Runnable afterClose) {
    this.source = source;
    this.from = from;
    this.until = until;
    this.afterClose = afterClose;
    scan = new BoundedIterator(source, from, until, MAX_SKIPPED_ROWS);
    try {
      seek(from);
    } catch (RuntimeException failure) {
      close();
      throw failure;
    }
  }

  @Override
  public void next() {
    scan.iterator.next();
    finishMove(() -> RowKeys.justAfter(Arrays.copyOf(key, keyLength)));
  }

  @Override
  public void seek(byte[] target) {
    var start = Arrays.compareUnsigned(target, from) < 0 ? from : target;
    scan.iterator.seek(start);
    finishMove(() -> start);
  }

  /**
   * @param start the lowest key at which the move may end
   */
  private void finishMove(Supplier<byte[]> start) {
    hasValue = false;
    isValid = scan.iterator.isValid();
    if (!isValid && scan.hasGivenUp()) {
      source.firstKey(start.get(), until).ifPresent(scan::moveToRow);
      isValid = scan.iterator.isValid();
    }
    if (isValid) {
      keyLength = scan.iterator.key(key);
      if (keyLength > key.length) {
        key = new byte[keyLength * 2];
        keyLength = scan.iterator.key(key);
      }
    }
  }

  private void readValue() {
    if (!hasValue) {
      valueLength = scan.iterator.value(value);
      if (valueLength > value.length) {
        value = new byte[valueLength * 2];
        valueLength = scan.iterator.value(value);
      }
      hasValue = true;
    }
  }

  @Override
  public boolean isValid() {
    return isValid;
  }

  @Override
  public byte[] key() {
    return key;
  }

  @Override
  public int keyLength() {
    return keyLength;
  }

  @Override
  public byte[] value() {
    readValue();
    return value;
  }

  @Override
  public int valueLength() {
    readValue();
    return valueLength;
  }

  @Override
  public void close() {
    scan.close();
    afterClose.run();
  }
}
