package ninebark.deploy.setup.config;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.metadata.SplitLimits;
import ninebark.metadata.raft.IndexGroup;

/**
 * Settings of one process of a cluster. A store in one process needs none of them.
 *
 * @param id UUID of a cluster without certificates, which works on the loopback address only
 * @param node name of this process, as in its certificate
 * @param az AZ of this process
 * @param diskCount disks of a storage node: folders in its data folder
 * @param listen address where a storage node serves its disks
 * @param nodes all storage nodes; for gateways and index replicas
 * @param indexReplicas all index replicas; empty if the gateway holds the only one
 * @param indexJoins true if the replica of this process is added to an existing index
 * @param partitionLimits above which a gateway splits a partition of the index
 * @param credentials file with the keys of the root account, the same for all gateways; by default
 *     one in the data folder
 * @param tls certificate of this process
 */
public record ClusterConfig(
    Optional<String> id,
    String node,
    String az,
    int diskCount,
    InetSocketAddress listen,
    List<NodeConfig> nodes,
    List<ReplicaConfig> indexReplicas,
    boolean indexJoins,
    SplitLimits partitionLimits,
    Optional<Path> credentials,
    Optional<TlsConfig> tls) {
  public static final ClusterConfig DEFAULT =
      new ClusterConfig(
          Optional.empty(),
          "node-1",
          "az-1",
          2,
          InetSocketAddress.createUnresolved("127.0.0.1", 9100),
          List.of(),
          List.of(),
          false,
          SplitLimits.DEFAULT,
          Optional.empty(),
          Optional.empty());

  public ClusterConfig {
    nodes = List.copyOf(nodes);
    indexReplicas = List.copyOf(indexReplicas);
    // Both constructors check names and addresses.
    new IndexGroup(new UUID(0, 0), indexReplicas.stream().map(ReplicaConfig::peer).toList());
    if (diskCount < 1 || diskCount > 256) {
      throw new IllegalArgumentException("disk-count: found " + diskCount + ", expected 1 to 256");
    }
    if (indexReplicas.isEmpty() && !partitionLimits.equals(SplitLimits.DEFAULT)) {
      throw new IllegalArgumentException(
          "partition-limits: found limits, but no index-replicas; the index of a single server is"
              + " never split");
    }
    var names = new HashSet<String>();
    for (var each : nodes) {
      if (!names.add(each.name())) {
        throw new IllegalArgumentException("nodes: found " + each.name() + " twice");
      }
    }
  }
}
