package ninebark.deploy.setup.config;

import com.google.re2j.Pattern;
import java.nio.file.Path;
import java.util.Optional;
import ninebark.metadata.SplitLimits;

/**
 * Settings of a member of a cluster. Its name, roles and peers are in the list of members instead.
 *
 * @param diskCount the disks that a new machine without listed drives creates in its data folder
 * @param rack the rack of this machine within its AZ, unless an option names it
 * @param partitionLimits above which a gateway splits a partition of the index
 * @param credentials file with the keys of the root account; by default one in the data folder
 * @param internal what the file has left from an earlier release
 */
public record ClusterConfig(
    int diskCount,
    Optional<String> rack,
    SplitLimits partitionLimits,
    Optional<Path> credentials,
    FormerClusterKeys internal) {
  /** With four disks each, three machines can hold twelve shards. */
  public static final ClusterConfig DEFAULT =
      new ClusterConfig(
          4, Optional.empty(), SplitLimits.DEFAULT, Optional.empty(), FormerClusterKeys.NONE);

  public ClusterConfig {
    if (rack.filter(name -> !Pattern.matches("[a-zA-Z0-9][a-zA-Z0-9._-]{0,62}", name))
        .isPresent()) {
      throw new IllegalArgumentException(
          "rack: found '%s', expected 1 to 63 letters, digits, dots, dashes and underscores"
              .formatted(rack.get()));
    }
    if (diskCount < 1 || diskCount > 256) {
      throw new IllegalArgumentException("disk-count: found " + diskCount + ", expected 1 to 256");
    }
  }

  ClusterConfig with(FormerClusterKeys former) {
    return new ClusterConfig(diskCount, rack, partitionLimits, credentials, former);
  }
}
