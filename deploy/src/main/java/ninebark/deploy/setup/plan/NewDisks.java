package ninebark.deploy.setup.plan;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.deploy.setup.config.HostPort;
import ninebark.deploy.setup.config.NinebarkConfig;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.shard.LocalDisks;
import ninebark.storagenode.wire.StorageNodes;

/** Sources of disks that join while the store is used. */
public final class NewDisks {
  private NewDisks() {}

  /** Returns the source of a store in one process: new folders. */
  public static JoiningDisks ofServer(LocalDisks disks, DataFolder data) {
    return (map, az, address) -> {
      if (address.isPresent()) {
        throw new IOException("this server has its own disks; storage nodes cannot join it");
      }
      if (DiskFolders.hasDrives(data)) {
        throw new IOException(
            "this server uses only the drives that 'disks' names; add the folder of the new drive there, and restart the server");
      }
      return new JoiningDisks.Found(
          List.of(disks.add(map.disks(), az.isEmpty() ? smallestAz(map) : az, UUID::randomUUID)),
          Map.of());
    };
  }

  /** The AZs of a single server only spread the shards over its disks. */
  private static String smallestAz(ClusterMap map) {
    var sizes =
        map.disks().stream()
            .collect(Collectors.groupingBy(DiskLocation::az, TreeMap::new, Collectors.counting()));
    return Collections.min(sizes.entrySet(), Map.Entry.comparingByValue()).getKey();
  }

  /** Returns the source of a cluster: the disks of a storage node that the map lacks. */
  public static JoiningDisks of(StorageNodes nodes, Duration timeout) {
    return (map, name, address) -> {
      var known = nodes.address(name);
      if (known.isEmpty() && address.isEmpty()) {
        throw new IOException(
            "unknown node '%s', expected one of the cluster; for a new node give HOST:PORT too"
                .formatted(name));
      }
      if (known.isPresent() && address.isPresent()) {
        throw new IOException(
            known.get() + " is known already; retry the command without the address");
      }
      var node =
          known.isPresent() ? known.get() : new StorageNodes.Address(name, parse(address.get()));
      var joining = nodes.findNewDisks(node, map.disks(), Deadline.after(timeout));
      if (joining.isEmpty()) {
        throw new IOException(name + " has no new disk");
      }
      return new JoiningDisks.Found(
          joining, address.isPresent() ? Map.of(name, address.get()) : Map.of());
    };
  }

  private static InetSocketAddress parse(String address) throws IOException {
    return HostPort.parse(address)
        .orElseThrow(() -> new IOException("expected HOST:PORT, found '" + address + "'"));
  }

  /** Returns the nodes that joined while the cluster was used, from its map. */
  public static List<StorageNodes.Address> joinedNodes(ClusterMap map) {
    return addresses(map.addresses());
  }

  public static List<StorageNodes.Address> addresses(Map<String, String> byName) {
    var nodes = new ArrayList<StorageNodes.Address>();
    byName.forEach(
        (name, address) ->
            HostPort.parse(address)
                .ifPresent(socket -> nodes.add(new StorageNodes.Address(name, socket))));
    return nodes;
  }

  /** Returns a source whose disks have their device classes. */
  public static JoiningDisks labelled(JoiningDisks source, NinebarkConfig config) {
    return (map, where, address) -> {
      var found = source.find(map, where, address);
      try {
        return new JoiningDisks.Found(
            DeviceClasses.label(found.disks(), config), found.addresses());
      } catch (ConfigException ambiguous) {
        throw new IOException(ambiguous.getMessage(), ambiguous);
      }
    };
  }
}
