package ninebark.metadata.rows;

import java.util.Optional;

/** Counts everything that is read from some rows against a {@link WorkBudget}. Threads: one. */
record BudgetedRows(Rows rows, WorkBudget budget) implements Rows {
  @Override
  public Optional<byte[]> get(Family family, byte[] key) {
    var value = rows.get(family, key);
    budget.countLookup(value.isPresent() ? value.get().length : 0);
    return value;
  }

  @Override
  public Optional<Row> last(Family family, byte[] atMost, byte[] atLeast) {
    var row = rows.last(family, atMost, atLeast);
    budget.countRow(row.isPresent() ? row.get().value().length : 0);
    return row;
  }

  @Override
  public Cursor scan(Family family, byte[] from, byte[] until) {
    budget.countRow(0);
    return new CountingCursor(rows.scan(family, from, until), budget);
  }

  /** Counts each row when it moves on, so a page always has at least one row. */
  private record CountingCursor(Cursor cursor, WorkBudget budget) implements Cursor {
    @Override
    public void next() {
      budget.countRow(cursor.valueLength());
      cursor.next();
    }

    @Override
    public void seek(byte[] key) {
      budget.countRow(0);
      cursor.seek(key);
    }

    @Override
    public boolean isValid() {
      return cursor.isValid();
    }

    @Override
    public byte[] key() {
      return cursor.key();
    }

    @Override
    public int keyLength() {
      return cursor.keyLength();
    }

    @Override
    public byte[] value() {
      return cursor.value();
    }

    @Override
    public int valueLength() {
      return cursor.valueLength();
    }

    @Override
    public void close() {
      cursor.close();
    }
  }
}
