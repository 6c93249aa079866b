package ninebark.lifecycle.pack;

import java.io.IOException;
import java.util.Optional;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Report;
import ninebark.metadata.Reports;
import ninebark.storagenode.StripeId;

/**
 * The position of compaction in its pass over the {@linkplain PackSearch.Window windows} of a split
 * index. It is a {@link Report} in the index, so that the next background leader continues the
 * pass.
 *
 * <p>Threads: one.
 */
final class CompactionCursor {
  private static final String NAME = Report.PROGRESS + "pack-compaction";

  /**
   * @param after the last pack that the pass has examined
   * @param deletedBytes those that the pass has found so far
   * @param mergesSmall true if the pass merges small packs too
   */
  record Position(StripeId after, long deletedBytes, boolean mergesSmall) {
    private String text() {
      return after.createdMillis() + " " + after.serial() + " " + deletedBytes + " " + mergesSmall;
    }

    private static Position of(Report report) {
      var fields = report.text().split(" ", -1);
      return new Position(
          new StripeId(Long.parseLong(fields[0]), Long.parseLong(fields[1])),
          Long.parseLong(fields[2]),
          Boolean.parseBoolean(fields[3]));
    }
  }

  private final Index index;
  private Optional<Position> position = Optional.empty();
  private boolean isKnown;

  CompactionCursor(Index index) {
    this.index = index;
  }

  /** Returns the position; empty between two passes. */
  Optional<Position> get() throws IOException {
    if (!isKnown) {
      position = index.query(new Query.ListReports(NAME)).stream().findFirst().map(Position::of);
      isKnown = true;
    }
    return position;
  }

  void set(Optional<Position> next) throws IOException {
    if (!next.equals(get())) {
      Reports.save(index, NAME, next.map(Position::text).orElse(""));
      position = next;
    }
  }

  /** Notes that another process may move the cursor. */
  void forget() {
    isKnown = false;
  }
}
