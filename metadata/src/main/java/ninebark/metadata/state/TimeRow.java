package ninebark.metadata.state;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import ninebark.metadata.Reply;
import ninebark.metadata.StoreTime;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;

/**
 * The row with the store's time. The root partition decides that time, and takes nothing from a log
 * entry but its readings of the clocks. Other partitions keep the newest time that an entry has
 * brought them from the root partition.
 */
final class TimeRow {
  /** The time that an operator has between reading the date and confirming it. */
  private static final Duration CONFIRMATION_TIME = Duration.ofMinutes(10);

  private TimeRow() {}

  /** Returns the time; empty before it has begun. */
  static Optional<StoreTime> read(Rows rows) {
    return rows.get(Family.SYSTEM, RowKeys.TIME)
        .map(row -> RecordRow.TIME.decode(RowKeys.TIME, row));
  }

  static void begin(Draft rows, StoreTime first) {
    if (read(rows).isEmpty()) {
      write(rows, first);
    }
  }

  /** Applies the time of an entry, and returns the new time; empty if the entry's is outdated. */
  static Optional<StoreTime> advance(Draft rows, StoreTime sent, boolean isRoot) {
    var before = read(rows).orElse(sent);
    if (sent.runningMillis() < before.runningMillis()) {
      return Optional.empty();
    }
    var after = isRoot ? before.advancedTo(sent.runningMillis(), sent.wallMillis()) : sent;
    write(rows, after);
    return Optional.of(after);
  }

  static Reply.ConfirmDate confirm(Draft rows, Instant shown) {
    var time = read(rows).filter(now -> isNear(shown, now.wallMillis()));
    time.ifPresent(now -> write(rows, now.confirmed()));
    return new Reply.ConfirmDate(time.isPresent());
  }

  private static boolean isNear(Instant shown, long wallMillis) {
    var wall = Instant.ofEpochMilli(wallMillis);
    return shown.isAfter(wall.minus(CONFIRMATION_TIME))
        && shown.isBefore(wall.plus(CONFIRMATION_TIME));
  }

  private static void write(Draft rows, StoreTime time) {
    rows.put(Family.SYSTEM, RowKeys.TIME, RecordRow.TIME.encode(RowKeys.TIME, time));
  }
}
