package ninebark.deploy.admin.replicate;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import ninebark.gateway.s3.targets.Arrival;
import ninebark.gateway.services.admin.AdminJson;
import ninebark.metadata.Index;
import ninebark.metadata.Query;

/** Reads the reports of other sites on how far their changes have arrived here. */
final class Arrivals {
  private Arrivals() {}

  static List<ReplicationView.Arrival> read(Index index, Instant now) throws IOException {
    return index.query(new Query.ListReports(Arrival.REPORT)).stream()
        .map(report -> AdminJson.read(report.text(), Arrival.class))
        .map(
            arrival ->
                new ReplicationView.Arrival(
                    arrival.address(),
                    arrival.complete(),
                    arrival
                        .complete()
                        .map(time -> Math.max(0, Duration.between(time, now).toSeconds()))
                        .orElse(0L)))
        .toList();
  }
}
