package ninebark.deploy.setup.plan;

import java.io.IOException;
import java.util.List;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;

/** Creates the disks that {@code ninebark disk add} adds to a running store. */
public interface JoiningDisks {
  /** A member creates its disks when it starts. */
  JoiningDisks OF_MEMBER =
      (_, _) -> {
        throw new IOException(
            "in a cluster, add the folder of the new drive to 'disks' of its machine, and restart that machine");
      };

  /**
   * Returns empty disks that are ready to be used.
   *
   * @param az may be empty
   * @throws IOException with the reason if there are no such disks
   */
  List<DiskLocation> find(ClusterMap map, String az) throws IOException;
}
