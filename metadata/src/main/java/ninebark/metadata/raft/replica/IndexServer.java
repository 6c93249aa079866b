package ninebark.metadata.raft.replica;

import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;
import ninebark.metadata.Partition;
import ninebark.metadata.message.InvitationFormat;
import ninebark.metadata.raft.IndexPeer;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.routing.PartitionedIndex;
import ninebark.metadata.raft.transport.ReplicaService.Kind;

/**
 * An index server as seen by its {@link PartitionReplica}s: starts them, and reaches other servers.
 *
 * @param configured its mode in the root partition, with the servers in its configuration
 * @param root its replica of the root partition, which knows all servers
 */
record IndexServer(ReplicaMode configured, RaftIndex root, ReplicaOptions options) {
  String id() {
    return configured.replicaId();
  }

  /** Starts the replica in a folder; {@code resync} is that of {@link RaftIndex#open}. */
  RaftIndex start(Path folder, UUID group, boolean resync) throws IOException {
    var mode =
        new ReplicaMode.JoiningVoter(configured.group().of(group), id(), configured.transport());
    return root.openDataPartition(folder, mode, resync);
  }

  /** Connects to the voters of a partition, on whichever servers they are. */
  IndexVoters connect(UUID group) throws IOException {
    var voters = IndexVoters.connect(configured.group().of(group), configured.transport());
    voters.client().setServers(root::peers);
    return voters;
  }

  /** Asks the voters of a partition about this server's replica, which must not run. */
  IndexVoters.Standing standing(UUID group) throws IOException {
    try (var voters = connect(group)) {
      return voters.standing(id());
    }
  }

  /** Connects to all partitions. */
  PartitionedIndex connect() {
    return new PartitionedIndex(
        root,
        PartitionedIndex.connector(
            configured.group(),
            root::peers,
            configured.transport(),
            options.limits(),
            options.clock()));
  }

  /** Asks another server to start a replica of a partition, without waiting for it. */
  void invite(IndexPeer other, Partition partition) {
    var _ =
        root.voters()
            .client()
            .connections()
            .request(other.address(), Kind.INVITATION, InvitationFormat.encode(partition));
  }
}
