package ninebark.storagenode;

import java.util.ArrayList;
import java.util.List;
import ninebark.storagenode.units.Amounts;

/**
 * The errors of the drive below one disk since its owner last cleared them, as in {@code zpool
 * status}.
 *
 * @param readCount places that the drive could not read
 * @param writeCount writes and fsyncs that have failed
 * @param checksumCount places that the drive has returned with other bytes than were written
 * @param outageCount times that the drive has vanished or stalled, and then returned
 */
public record DriveErrors(
    long readCount, long writeCount, long checksumCount, long outageCount, Trend trend) {
  public static final DriveErrors NONE = new DriveErrors(0, 0, 0, 0, Trend.QUIET);

  /** What the errors say about the future of the drive, in ascending order of severity. */
  public enum Trend {
    /** There were no errors, or only isolated ones. */
    QUIET,
    /** The errors have come in a series, which deserves a warning. */
    RISING,
    /** The series is so long that the data should leave the drive. */
    FAILING
  }

  /** Returns the counts that are not zero, such as "2 read errors, 1 outage". */
  public String description() {
    List<String> parts = new ArrayList<>();
    add(parts, readCount, "read error");
    add(parts, writeCount, "write error");
    add(parts, checksumCount, "checksum error");
    add(parts, outageCount, "outage");
    return parts.isEmpty() ? "no errors" : String.join(", ", parts);
  }

  private static void add(List<String> parts, long count, String name) {
    if (count > 0) {
      parts.add(Amounts.count(count, name));
    }
  }
}
