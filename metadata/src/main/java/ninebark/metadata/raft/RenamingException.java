package ninebark.metadata.raft;

import java.io.IOException;
import java.util.List;
import ninebark.metadata.PartitionBounds;
import ninebark.metadata.Query;
import ninebark.metadata.Transfer;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.state.Transfers;

/**
 * A query concerns the sources of renames to other partitions. Only those partitions know whether
 * the sources still exist.
 */
public final class RenamingException extends IOException {
  private static final long serialVersionUID = 1L;

  private final transient List<Transfer> transfers;

  public RenamingException(List<Transfer> transfers) {
    super("an object is being renamed to another partition of the index");
    this.transfers = transfers;
  }

  /** Refuses a query that may show the source of an unfinished rename. */
  public static void requireNone(Query<?> query, Rows rows, PartitionBounds bounds)
      throws RenamingException {
    var transfers = Transfers.shownBy(query, rows, bounds);
    if (!transfers.isEmpty()) {
      throw new RenamingException(transfers);
    }
  }

  public List<Transfer> transfers() {
    return transfers;
  }
}
