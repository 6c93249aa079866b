package ninebark.storagenode.wire;

import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskInspector;
import ninebark.storagenode.DiskState;
import ninebark.storagenode.DiskStatus;
import ninebark.storagenode.Disks;
import ninebark.storagenode.ShardDisk;
import ninebark.storagenode.file.DeviceClass;

/**
 * The disks of a cluster map, each reached through its node. Follows changes of the map.
 *
 * <p>Threads: safe for any number.
 */
public final class RemoteDisks implements Disks {
  private final Supplier<StorageNodes.NodeSet> nodes;
  private final Supplier<ClusterMap> map;
  private final Function<DiskId, Optional<ShardDisk>> ownDisks;
  private volatile DisksOfMap current = new DisksOfMap(-1, -1, Map.of());

  /** The disks of one epoch of the map, for one set of nodes. */
  private record DisksOfMap(long epoch, long nodes, Map<DiskId, RemoteDisk> disks) {}

  RemoteDisks(
      Supplier<StorageNodes.NodeSet> nodes,
      Supplier<ClusterMap> map,
      Function<DiskId, Optional<ShardDisk>> ownDisks) {
    this.ownDisks = ownDisks;
    this.nodes = nodes;
    this.map = map;
  }

  private Map<DiskId, RemoteDisk> disks() {
    var now = current;
    var currentMap = map.get();
    var currentNodes = nodes.get();
    if (currentMap.epoch() != now.epoch || currentNodes.version() != now.nodes) {
      var disks = new LinkedHashMap<DiskId, RemoteDisk>();
      for (var location : currentMap.disks()) {
        var node = currentNodes.clients().get(location.node());
        if (node != null) {
          var id = location.disk();
          disks.put(id, new RemoteDisk(id, node, () -> ownDisks.apply(id)));
        }
      }
      now = new DisksOfMap(currentMap.epoch(), currentNodes.version(), disks);
      current = now;
    }
    return now.disks;
  }

  private Optional<RemoteDisk> reachable(DiskId id) {
    return Optional.ofNullable(disks().get(id)).filter(disk -> disk.state() != DiskState.OFFLINE);
  }

  @Override
  public Optional<ShardDisk> disk(DiskId id) {
    return reachable(id).map(ShardDisk.class::cast);
  }

  @Override
  public Optional<DiskInspector> inspector(DiskId id) {
    return reachable(id).map(DiskInspector.class::cast);
  }

  @Override
  public DiskStatus status(DiskId id) {
    return Optional.ofNullable(disks().get(id)).map(RemoteDisk::status).orElse(DiskStatus.OFFLINE);
  }

  @Override
  public DeviceClass deviceClass(DiskId id) {
    return Optional.ofNullable(disks().get(id))
        .map(RemoteDisk::deviceClass)
        .orElse(DeviceClass.FLASH);
  }

  @Override
  public void replace(DiskId id) throws IOException {
    require(id).beginReplacement();
  }

  @Override
  public void cancelReplacement(DiskId id) throws IOException {
    require(id).cancelReplacement();
  }

  @Override
  public void clearErrors(DiskId id) throws IOException {
    require(id).clearErrors();
  }

  private RemoteDisk require(DiskId id) throws IOException {
    return Optional.ofNullable(disks().get(id))
        .orElseThrow(() -> new IOException("disk " + id + ": its node is unknown"));
  }

  @Override
  public Collection<? extends ShardDisk> all() {
    return List.copyOf(disks().values());
  }

  /** Closes the disks; the connections belong to the nodes' clients. */
  @Override
  public void close() {
    disks().values().forEach(RemoteDisk::close);
  }
}
