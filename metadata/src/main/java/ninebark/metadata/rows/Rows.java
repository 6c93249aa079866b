package ninebark.metadata.rows;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A consistent state of all rows, sorted by unsigned bytes. */
public interface Rows {
  Optional<byte[]> get(Family family, byte[] key);

  /** Returns the value of a row that holds one number. */
  default Optional<Long> number(Family family, byte[] key) {
    return get(family, key).map(value -> NumbersRow.decode(key, value, 1)[0]);
  }

  /** Returns the last row whose key is at most {@code atMost} and at least {@code atLeast}. */
  Optional<Row> last(Family family, byte[] atMost, byte[] atLeast);

  /**
   * Returns a cursor on the first row from {@code from} (inclusive) to {@code until} (exclusive).
   */
  Cursor scan(Family family, byte[] from, byte[] until);

  /** Returns the budget against which the work on these rows is counted. */
  default WorkBudget budget() {
    return WorkBudget.UNLIMITED;
  }

  /** Returns all rows whose keys begin with {@code prefix}. */
  default List<Row> all(Family family, byte[] prefix) {
    return first(Integer.MAX_VALUE, family, prefix, RowKeys.after(prefix));
  }

  /** Returns the first rows from {@code from} (inclusive) to {@code until} (exclusive). */
  default List<Row> first(int limit, Family family, byte[] from, byte[] until) {
    var found = new ArrayList<Row>();
    try (var walk = scan(family, from, until)) {
      for (; walk.isValid() && found.size() < limit; walk.next()) {
        found.add(walk.row());
      }
    }
    return found;
  }
}
