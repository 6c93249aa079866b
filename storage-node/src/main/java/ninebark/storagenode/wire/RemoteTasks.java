package ninebark.storagenode.wire;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import ninebark.storagenode.ClusterMap;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.DiskId;
import ninebark.storagenode.DiskLocation;
import ninebark.storagenode.DiskOfflineException;
import ninebark.storagenode.task.DiskTask;
import ninebark.storagenode.task.DiskTasks;
import ninebark.storagenode.task.PeerUnreachableException;

/**
 * Sends each task to the storage node of its disk, with the names of the other nodes that it needs.
 * All of them first get the addresses of the storage nodes, once for each connection.
 *
 * <p>Threads: safe for any number.
 */
record RemoteTasks(Supplier<StorageNodes.NodeSet> nodes, Supplier<ClusterMap> map)
    implements DiskTasks {
  @Override
  public <R extends DiskTask.Result> R run(DiskId disk, DiskTask<R> task, Set<DiskId> waitingFor)
      throws IOException {
    var client = client(location(disk).node());
    waitingFor.add(disk);
    try {
      var peers = peers(task);
      if (!peers.isEmpty()) {
        var known = nodes.get();
        client.introduce(known);
        // A peer that adds up the shards of its AZ connects to further nodes.
        for (var peer : peers) {
          client(peer.node()).introduce(known);
        }
      }
      return client.run(disk, task, peers, Optional.empty(), Deadline.after(task.timeout()));
    } catch (IOException failure) {
      if (DiskErrors.isUnknownRequest(failure)) {
        throw new PeerUnreachableException(client.node() + " runs an older release");
      }
      throw failure;
    } finally {
      waitingFor.remove(disk);
    }
  }

  private List<Message.Peer> peers(DiskTask<?> task) throws IOException {
    Map<String, Message.Peer> byNode = new TreeMap<>();
    for (var disk : task.otherDisks()) {
      var location = location(disk);

      byNode
          .computeIfAbsent(
              location.node(), node -> new Message.Peer(node, location.az(), new ArrayList<>()))
          .disks()
          .add(disk);
    }
    return List.copyOf(byNode.values());
  }

  private DiskLocation location(DiskId disk) throws DiskOfflineException {
    return map.get()
        .location(disk)
        .orElseThrow(() -> new DiskOfflineException("disk " + disk + " is not in the cluster map"));
  }

  private NodeClient client(String node) throws DiskOfflineException {
    return Optional.ofNullable(nodes.get().clients().get(node))
        .orElseThrow(() -> new DiskOfflineException("unknown node '" + node + "'"));
  }
}
