package ninebark.deploy.process;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.deploy.setup.config.ClusterConfig;
import ninebark.deploy.setup.config.ConfigException;
import ninebark.deploy.setup.config.ReplicaConfig;
import ninebark.deploy.setup.plan.ClusterIdentity;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.IndexMembers;
import ninebark.metadata.raft.IndexTransport;
import ninebark.metadata.raft.PartitionedIndex;
import ninebark.metadata.raft.ReplicaMembership;
import ninebark.metadata.raft.SelfRepairingIndex;
import ninebark.storagenode.Deadline;
import ninebark.storagenode.trust.ClusterSecurity;
import ninebark.storagenode.trust.ProcessRole;

/**
 * The index replicas of a cluster, as a client or replica reaches them. The id of the Raft group is
 * that of the cluster.
 */
public record ClusterIndex(IndexGroup group, IndexTransport transport) {

  /** Returns the replicas of the configuration; empty if one process holds the only replica. */
  public static Optional<ClusterIndex> of(ClusterIdentity member, ClusterConfig config) {
    if (config.indexReplicas().isEmpty()) {
      return Optional.empty();
    }
    var peers = config.indexReplicas().stream().map(ReplicaConfig::peer).toList();
    return Optional.of(
        new ClusterIndex(new IndexGroup(member.cluster(), peers), transport(member.security())));
  }

  private static IndexTransport transport(ClusterSecurity security) {
    return switch (security) {
      case ClusterSecurity.MutualTls(var credentials) ->
          new IndexTransport.MutualTls(
              credentials.keys(),
              credentials.trust(
                  EnumSet.of(ProcessRole.INDEX, ProcessRole.GATEWAY), ProcessRole.INDEX),
              credentials::acceptance);
      case ClusterSecurity.PlaintextOnLoopback() -> new IndexTransport.PlaintextOnLoopback();
    };
  }

  public ReplicaMembership replicaMembership(ClusterIdentity member, ClusterConfig config)
      throws ConfigException {
    if (group.peers().stream().noneMatch(peer -> peer.id().equals(member.node()))) {
      throw new ConfigException(
          "configuration of the cluster",
          List.of(
              "cluster.index-replicas: %s has the role index, but is missing here"
                  .formatted(member.node())));
    }
    return config.indexJoins()
        ? new ReplicaMembership.JoiningMember(group, member.node(), transport)
        : new ReplicaMembership.InitialMember(group, member.node(), transport);
  }

  /** Returns a membership for the only replica of a new group, which others can join. */
  public ReplicaMembership singleMember(ClusterIdentity member, ClusterConfig config)
      throws ConfigException {
    var _ = replicaMembership(member, config);
    var self = new IndexGroup(group.id(), List.of(group.peer(member.node())));
    return new ReplicaMembership.InitialMember(self, member.node(), transport);
  }

  /**
   * Connects a tool to all partitions of the index. Its commands leave the time as it is.
   *
   * @param replica the replica in this process, which the caller closes
   */
  public PartitionedIndex index(Optional<SelfRepairingIndex> replica, MeterRegistry meters)
      throws IOException {
    return index(replica, InstantSource.fixed(Instant.EPOCH), meters);
  }

  /** Connects to all partitions of the index, and dates commands with this clock. */
  public PartitionedIndex index(
      Optional<SelfRepairingIndex> replica, InstantSource clock, MeterRegistry meters)
      throws IOException {
    return replica.isPresent()
        ? PartitionedIndex.beside(replica.get(), group, transport, IndexLimits.DEFAULT, clock)
        : PartitionedIndex.connect(group, transport, IndexLimits.DEFAULT, clock, meters);
  }

  /** Connects to the replicas of the root partition. */
  public IndexMembers members() throws IOException {
    return members(group.id());
  }

  /** Connects to the replicas of a partition. */
  public IndexMembers members(UUID partition) throws IOException {
    return IndexMembers.connect(group.of(partition), transport);
  }

  /** Waits until the index responds: its replicas may start at the same time as this process. */
  public static void awaitResponse(Index index, Deadline deadline) throws IOException {
    while (true) {
      try {
        index.query(new Query.ReadGcWatermark());
        return;
      } catch (IOException offline) {
        if (deadline.left().isZero() || Thread.currentThread().isInterrupted()) {
          throw offline;
        }
      }
    }
  }
}
