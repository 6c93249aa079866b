package ninebark.deploy.status;

import java.util.Optional;

/**
 * Progress of restoring the data of a disk that was replaced or emptied.
 *
 * @param groups placement groups that the disk belongs to
 * @param completeGroups those in which the disk has proven that it holds all its shards
 * @param expectedBytes size of the complete data, estimated from the other disks
 * @param secondsLeft empty until the speed is known
 */
public record DiskRestoration(
    int groups,
    int completeGroups,
    long restoredBytes,
    long expectedBytes,
    Optional<Long> secondsLeft) {}
