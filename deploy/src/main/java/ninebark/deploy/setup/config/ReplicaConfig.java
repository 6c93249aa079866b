package ninebark.deploy.setup.config;

import java.net.InetSocketAddress;
import ninebark.metadata.raft.IndexPeer;

/** An index replica and its address for the others. One that lost its folder needs a new name. */
public record ReplicaConfig(String name, InetSocketAddress address, String az) {
  public IndexPeer peer() {
    return new IndexPeer(name, address.getHostString(), address.getPort(), az);
  }
}
