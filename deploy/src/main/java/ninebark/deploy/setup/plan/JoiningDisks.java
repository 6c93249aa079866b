package ninebark.deploy.setup.plan;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskLocation;

/** Finds or creates disks that join the cluster. */
public interface JoiningDisks {
  /** Empty disks that are ready to be used, and the addresses of new nodes by name. */
  record Found(List<DiskLocation> disks, Map<String, String> addresses) {
    public Found {
      disks = List.copyOf(disks);
      addresses = Map.copyOf(addresses);
    }
  }

  /**
   * @param where a storage node with disks that the map does not contain; an AZ, or nothing, if the
   *     disks are in this process
   * @param address the address of a new node
   * @throws IOException with the reason if there are no such disks
   */
  Found find(ClusterMap map, String where, Optional<String> address) throws IOException;
}
