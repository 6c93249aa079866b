package ninebark.scrubber.state;

import java.time.Instant;
import ninebark.storagenode.DiskId;

/**
 * An offline disk.
 *
 * @param counted true if the outage was long enough to count as a failure
 */
public record OfflineDisk(DiskId disk, Instant since, boolean counted) {}
