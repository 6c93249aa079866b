package ninebark.metadata;

import java.io.IOException;
import java.time.Instant;
import java.util.List;

/**
 * The dates that {@code recover index} has given to the writes that it replayed.
 *
 * <p>The state machine assigns the id and the date of a version at its commit, after the recovery
 * record is written. So a replayed version has another id and date than the original, which a
 * backup or a tier may still have. A restore recognizes such a version by its date and its stripes,
 * and gives it back its original identity.
 *
 * @param periods one for each recovery that this index has had
 */
public record ReplayedWrites(List<Period> periods) {
  private static final String ROWS = "recovery/replayed/";

  /** The dates of one recovery; both are included. */
  public record Period(Instant first, Instant last) {
    public void save(Index index) throws IOException {
      Reports.save(index, ROWS + first, last.toString());
    }
  }

  public static ReplayedWrites read(Index index) throws IOException {
    return new ReplayedWrites(
        index.query(new Query.ListReports(ROWS)).stream()
            .map(row ->
                new Period(
                    Instant.parse(row.name().substring(ROWS.length())), Instant.parse(row.text())))
            .toList());
  }

  public boolean include(Instant lastModified) {
    return periods.stream()
        .anyMatch(
            period -> !lastModified.isBefore(period.first) && !lastModified.isAfter(period.last));
  }

  /** Returns true if no replayed version has this date or an earlier date. */
  public boolean areAllAfter(Instant lastModified) {
    return periods.stream().allMatch(period -> period.first.isAfter(lastModified));
  }
}
