package ninebark.scrubber.state;

import java.io.IOException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import ninebark.metadata.Report;
import ninebark.metadata.Reports;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.file.DeviceClass;
import ninebark.storagenode.record.RecordCodec;

/**
 * Everything that a store has measured of its failures and rebuilds. It is the report {@code
 * scrub/history} in the index, from which every gateway calculates the nines.
 *
 * @param offline the outages that have not ended, so that a new leader does not count them again
 * @param rebuilds the last measured rebuild of each device class that had one
 */
public record FailureHistory(
    FailureStatistics statistics,
    Map<DiskId, OfflineDisk> offline,
    Map<DeviceClass, MeasuredRebuild> rebuilds) {
  private static final String NAME = Report.SCRUB + "history";
  private static final RecordCodec<FailureHistory> CODEC = RecordCodec.of(FailureHistory.class);

  public FailureHistory {
    offline = Map.copyOf(offline);
    rebuilds = Map.copyOf(rebuilds);
  }

  public static FailureHistory none(Instant since) {
    return new FailureHistory(FailureStatistics.none(since), Map.of(), Map.of());
  }

  /** Returns the stored history; empty if nothing has been measured yet. */
  public static Optional<FailureHistory> read(Reports reports) throws IOException {
    return reports.get(NAME).flatMap(text -> ReportFormat.decode(CODEC, text));
  }

  public void write(Reports reports) {
    reports.put(NAME, ReportFormat.encode(CODEC, this));
  }
}
