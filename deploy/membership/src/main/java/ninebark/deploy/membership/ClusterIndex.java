package ninebark.deploy.membership;

import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.metadata.raft.IndexGroup;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.replica.ReplicaMode;
import ninebark.metadata.raft.replica.SelfRepairingIndex;
import ninebark.metadata.raft.routing.PartitionedIndex;
import ninebark.metadata.raft.transport.IndexTransport;
import ninebark.storagenode.background.Activity;

/**
 * The index replicas of a cluster, as a client or replica reaches them. The id of the Raft group is
 * that of the cluster.
 */
public record ClusterIndex(IndexGroup group, IndexTransport transport) {

  /** Returns a mode for the only replica of a new group, which others can join. */
  public ReplicaMode singleVoter(String name) {
    var self = new IndexGroup(group.id(), List.of(group.peer(name)));
    return new ReplicaMode.InitialVoter(self, name, transport);
  }

  /**
   * Connects a tool to all partitions of the index. Its commands leave the time as it is.
   *
   * @param replica the replica in this process, which the caller closes
   */
  public PartitionedIndex index(Optional<SelfRepairingIndex> replica, MeterRegistry meters)
      throws IOException {
    return index(replica, InstantSource.fixed(Instant.EPOCH), meters, Activity.constant());
  }

  /** Connects to all partitions of the index, and dates commands with this clock. */
  public PartitionedIndex index(
      Optional<SelfRepairingIndex> replica,
      InstantSource clock,
      MeterRegistry meters,
      Activity activity)
      throws IOException {
    return replica.isPresent()
        ? PartitionedIndex.beside(replica.get(), group, transport, IndexLimits.DEFAULT, clock)
        : PartitionedIndex.connect(group, transport, IndexLimits.DEFAULT, clock, meters, activity);
  }

  /** Connects to the replicas of the root partition. */
  public IndexVoters voters() throws IOException {
    return voters(group.id());
  }

  /** Connects to the replicas of a partition. */
  public IndexVoters voters(UUID partition) throws IOException {
    return IndexVoters.connect(group.of(partition), transport);
  }
}
