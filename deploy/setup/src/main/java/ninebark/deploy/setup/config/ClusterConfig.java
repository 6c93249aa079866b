package ninebark.deploy.setup.config;

import java.nio.file.Path;
import java.util.Optional;
import ninebark.metadata.SplitLimits;

/**
 * Settings of a member of a cluster. Its name, roles and peers are in the list of members instead.
 *
 * @param diskCount the disks that a new machine without listed drives creates in its data folder
 * @param partitionLimits above which a gateway splits a partition of the index
 * @param credentials file with the keys of the root account; by default one in the data folder
 * @param internal what the file has left from an earlier release
 */
public record ClusterConfig(
    int diskCount,
    SplitLimits partitionLimits,
    Optional<Path> credentials,
    FormerClusterKeys internal) {
  /** With four disks each, three machines can hold twelve shards. */
  public static final ClusterConfig DEFAULT =
      new ClusterConfig(4, SplitLimits.DEFAULT, Optional.empty(), FormerClusterKeys.NONE);

  public ClusterConfig {
    if (diskCount < 1 || diskCount > 256) {
      throw new IllegalArgumentException("disk-count: found " + diskCount + ", expected 1 to 256");
    }
  }

  ClusterConfig with(FormerClusterKeys former) {
    return new ClusterConfig(diskCount, partitionLimits, credentials, former);
  }
}
