package ninebark.metadata;

import com.google.re2j.Pattern;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * The latest time at which a replica found that it had applied other changes than its peers. It is
 * a {@link Report}, so that the status of each machine shows it.
 *
 * @param isOutvoted true if a majority agrees on other changes, so that the replica is resynced;
 *     false if no majority agrees
 */
public record Divergence(String replica, Instant at, boolean isOutvoted) {
  private static final String PREFIX = "index-divergence/";
  private static final Pattern TEXT = Pattern.compile("(\\d{1,18}) (outvoted|undecided)");

  public void save(Index root) throws IOException {
    var text = at.toEpochMilli() + (isOutvoted ? " outvoted" : " undecided");
    Reports.update(root, reports -> reports.put(PREFIX + replica, text));
  }

  public static List<Divergence> list(Index root) throws IOException {
    var all = new ArrayList<Divergence>();
    for (var report : root.query(new Query.ListReports(PREFIX))) {
      var words = TEXT.matcher(report.text());
      if (words.matches()) {
        all.add(
            new Divergence(
                report.name().substring(PREFIX.length()),
                Instant.ofEpochMilli(Long.parseLong(words.group(1))),
                words.group(2).equals("outvoted")));
      }
    }
    return List.copyOf(all);
  }
}
