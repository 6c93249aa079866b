package ninebark.deploy.setup.plan;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.failure.ConfigException;
import ninebark.storagenode.planner.DeviceClasses;
import ninebark.storagenode.shard.LocalDisks;

/** Sources of disks that join while the store is used. */
public final class NewDisks {
  private NewDisks() {}

  /** Returns the source of a store in one process: new folders. */
  public static JoiningDisks ofServer(LocalDisks disks, DataFolder data, NinebarkConfig config) {
    return (map, az) -> {
      if (DiskFolders.hasDrives(data)) {
        throw new IOException(
            "this server uses only the drives that 'disks' names; add the folder of the new drive there, and restart the server");
      }
      var added = disks.add(map.disks(), az.isEmpty() ? smallestAz(map) : az, UUID::randomUUID);
      try {
        return DeviceClasses.labelBeside(map.disks(), List.of(added), config.planner());
      } catch (ConfigException ambiguous) {
        throw new IOException(ambiguous.getMessage(), ambiguous);
      }
    };
  }

  /** The AZs of a single server only spread the shards over its disks. */
  private static String smallestAz(ClusterMap map) {
    var sizes =
        map.disks().stream()
            .collect(Collectors.groupingBy(DiskLocation::az, TreeMap::new, Collectors.counting()));
    return Collections.min(sizes.entrySet(), Map.Entry.comparingByValue()).getKey();
  }
}
