package ninebark.metadata.rows;

import java.util.List;
import ninebark.metadata.Change;

/**
 * Consecutive changes of a bucket that one log entry has made. The row's key has the number of the
 * last one. A row for each change would cost RocksDB an insertion and a deletion for each.
 */
public record ChangesRow(List<Change> changes) {
  public ChangesRow {
    changes = List.copyOf(changes);
  }
}
