package ninebark.deploy.membership;

import java.util.List;
import java.util.Optional;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.record.Since;

/**
 * The request with which a member asks another for the list of members, as JSON.
 *
 * @param self the sender's own entry, from which the receiver learns a new address
 * @param newDisks present if a machine without a gateway asks for these disks to be added to the
 *     cluster map, and wants to know which of its disks the map has
 * @param isStarting true if the sender has not opened its port yet, and wants to know if another
 *     process responds there with its key
 */
public record Greeting(
    Machine self, Optional<List<DiskLocation>> newDisks, @Since(4) boolean isStarting) {}
