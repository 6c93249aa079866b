package ninebark.metadata.rows;

import java.util.function.BooleanSupplier;

/**
 * The limit on the work of a log entry or a query, counted in rows and bytes as they are read and
 * changed. The rows do the counting, so no command or query can leave it out.
 *
 * <p>The budget is {@linkplain #isSpent spent} after one <i>step</i>. A log entry then starts no
 * further command, and a command or query that can be continued stops where it is. Atomic work may
 * take longer, because S3's own limits bound it: a completion of 10,000 parts takes several steps'
 * worth. Whatever goes on to the <i>hard limit</i> fails with {@link ExceededException}.
 *
 * <p>The counts decide where a log entry ends, so they are part of the replicated behaviour, and
 * may change only with a new feature level. That is why they leave out two things. Deleted rows
 * differ between replicas, and the row store jumps over them. Lookups of small rows change with
 * almost every edit of the code, so they end an entry only when they approach the hard limit.
 *
 * <p>Threads: one.
 */
public final class WorkBudget {
  /** The feature level from which log entries have a budget. Queries always have one. */
  public static final int LEVEL = 4;

  /** A step is large enough for a full log entry of ordinary uploads. */
  public static final int STEP_ROWS = 5_000;

  public static final int STEP_BYTES = 2 << 20;
  public static final int MAX_ROWS = 250_000;
  private static final long MAX_BYTES = 256L << 20;

  /** The size from which a row's lookup counts towards a step. */
  public static final int LARGE_ROW_BYTES = 1 << 10;

  /** Counts nothing, so any number of threads may use it. */
  public static final WorkBudget UNLIMITED = new WorkBudget(() -> false);

  /** A command or query has reached the hard limit. */
  public static final class ExceededException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private ExceededException(String message) {
      super(message);
    }
  }

  private final BooleanSupplier isEnforced;
  private boolean hasHardLimit = true;
  private long rowCount;
  private long lookupCount;
  private long bytes;

  private WorkBudget(BooleanSupplier isEnforced) {
    this.isEnforced = isEnforced;
  }

  /**
   * Returns the same rows with a new budget, unless they have a budget already.
   *
   * @param isEnforced is asked only when it matters, which spares ordinary entries a lookup
   */
  public static Rows limit(Rows rows, BooleanSupplier isEnforced) {
    return rows.budget().equals(UNLIMITED)
        ? new BudgetedRows(rows, new WorkBudget(isEnforced))
        : rows;
  }

  /** Returns false for a log entry below {@link #LEVEL}, which must act as in release 0.3.0. */
  public boolean isEnforced() {
    return isEnforced.getAsBoolean();
  }

  public boolean isSpent() {
    return (rowCount >= STEP_ROWS || bytes >= STEP_BYTES || lookupCount >= MAX_ROWS / 2)
        && isEnforced();
  }

  /** Lets work go on whose failure would do more harm than any delay. */
  public void liftHardLimit() {
    hasHardLimit = false;
  }

  /** Counts a row that is scanned or changed. */
  public void countRow(int rowBytes) {
    count(1, 0, rowBytes);
  }

  void countLookup(int rowBytes) {
    count(0, 1, rowBytes < LARGE_ROW_BYTES ? 0 : rowBytes);
  }

  private void count(int rows, int lookups, int moreBytes) {
    if (equals(UNLIMITED)) {
      return;
    }
    rowCount += rows;
    lookupCount += lookups;
    bytes += moreBytes;
    if (hasHardLimit
        && (Math.max(rowCount, lookupCount) > MAX_ROWS || bytes > MAX_BYTES)
        && isEnforced()) {
      throw new ExceededException(
          "one step of the index has used %d rows with %d bytes, expected at most %d rows with %d bytes"
              .formatted(Math.max(rowCount, lookupCount), bytes, MAX_ROWS, MAX_BYTES));
    }
  }
}
