package ninebark.gateway.services.sites;

import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Report;
import ninebark.metadata.Reports;

/**
 * Report of another site that replicates its changes to this site. After its loss, it says what may
 * be missing here.
 *
 * @param site id of the other store
 * @param address from which the report came
 * @param received by the clock of this site
 */
public record Arrival(String site, String address, Instant received, State state) {
  /** Beginning of the names of the reports, each of which ends with the id of a site. */
  private static final String REPORT = Report.ARRIVAL;

  /**
   * The state of all buckets that the source replicates to this site.
   *
   * @param complete time until which all changes of the source were sent; empty during a resync
   * @param equalAt the oldest verified equality of a bucket; empty if one has none
   * @param missing some of the versions that {@code missingCount} counts
   */
  public record State(
      Optional<Instant> complete,
      Optional<Instant> equalAt,
      long missingCount,
      List<MissingVersion> missing) {
    public State {
      missing = List.copyOf(missing);
      // The report is from another store, and the status computes with its times.
      if (missingCount < 0
          || Stream.of(complete, equalAt).flatMap(Optional::stream).anyMatch(State::isAbsurd)) {
        throw new IllegalArgumentException("report: expected times of our era, and a count from 0");
      }
    }

    private static boolean isAbsurd(Instant time) {
      return time.isBefore(Instant.EPOCH) || time.getEpochSecond() > 1L << 37;
    }
  }

  /** Returns the newest report of each source. */
  public static List<Arrival> all(Index index) throws IOException {
    return index.query(new Query.ListReports(REPORT)).stream()
        .map(report -> AdminJson.read(report.text(), Arrival.class))
        .toList();
  }

  public void save(Index index) throws IOException {
    Reports.save(index, REPORT + site, AdminJson.write(this));
  }

  /** Removes the report of a site that no longer replicates to this store. */
  public static void forget(Index index, String site) throws IOException {
    Reports.save(index, REPORT + site, "");
  }
}
