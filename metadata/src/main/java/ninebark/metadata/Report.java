package ninebark.metadata;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import ninebark.erasure.checksum.Sha256;

/**
 * A text that one process leaves for all others, such as the state of work that only it does.
 * {@link Reports} changes it.
 *
 * @param name begins with the kind of the report
 */
public record Report(String name, String text) {
  /** Begins the names of reports that only save a worker from repeating some of its work. */
  public static final String PROGRESS = "progress/";

  /** Begins the names of the scrubber's reports, which describe the disks and not the objects. */
  public static final String SCRUB = "scrub/";

  /** The name of the report with the last finished consistency check. */
  public static final String CHECK_RESULT = "consistency-check-result";

  /** Begins the names of the results of comparisons with a second site. */
  public static final String VERIFICATION = "verification/";

  /** Begins the names of the reports that other sites send. */
  public static final String ARRIVAL = "arrival/";

  /** Ends the names of the reports that say how far a backup or a remote tier has come. */
  private static final String WRITTEN = "backup/written";

  /**
   * Returns true if a change of this report is not worth a new snapshot of the index, and does not
   * keep the store awake.
   */
  public boolean isHousekeeping() {
    return Stream.of(PROGRESS, SCRUB, CHECK_RESULT, VERIFICATION, ARRIVAL)
            .anyMatch(name::startsWith)
        || name.endsWith(WRITTEN);
  }

  /** Returns true for the state of the backup, or of the archive of a remote tier. */
  public boolean isOfArchive() {
    return name.contains("backup/");
  }

  /** Returns the digest by which {@link Command.ChangeReports} recognizes unchanged reports. */
  public static String digest(List<Report> reports) {
    var all = new StringBuilder();
    for (var report : reports) {
      all.append(report.name.length()).append(':').append(report.name);
      all.append(report.text.length()).append(':').append(report.text);
    }
    return Sha256.hex(all.toString().getBytes(StandardCharsets.UTF_8));
  }
}
