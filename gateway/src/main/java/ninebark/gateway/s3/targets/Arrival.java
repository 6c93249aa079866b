package ninebark.gateway.s3.targets;

import java.time.Instant;
import java.util.Optional;

/**
 * Report of another site that replicates its changes to this site. After its loss, it says what may
 * be missing here.
 *
 * @param address from which the report came
 * @param complete time until which all changes of the source have arrived; empty while objects from
 *     before the start of replication are still arriving
 */
public record Arrival(String address, Optional<Instant> complete) {
  /** Beginning of the names of the reports, each of which ends with the id of a site. */
  public static final String REPORT = "arrival/";
}
