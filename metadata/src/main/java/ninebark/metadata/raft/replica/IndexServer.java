package ninebark.metadata.raft.replica;

import java.io.IOException;
import java.nio.file.Path;
import java.util.UUID;
import ninebark.metadata.Partition;
import ninebark.metadata.message.InvitationFormat;
import ninebark.metadata.raft.IndexPeer;
import ninebark.metadata.raft.client.IndexMembers;
import ninebark.metadata.raft.routing.PartitionedIndex;
import ninebark.metadata.raft.transport.ReplicaService.Kind;

/**
 * An index server as seen by its {@link PartitionReplica}s: starts them, and reaches other servers.
 *
 * @param configured its membership in the root partition, with the servers in its configuration
 * @param root its replica of the root partition, which knows all servers
 */
record IndexServer(ReplicaMembership configured, RaftIndex root, ReplicaOptions options) {
  String id() {
    return configured.replicaId();
  }

  /** Starts the replica in a folder; {@code resync} is that of {@link RaftIndex#open}. */
  RaftIndex start(Path folder, UUID group, boolean resync) throws IOException {
    var membership =
        new ReplicaMembership.JoiningMember(
            configured.group().of(group), id(), configured.transport());
    return root.openDataPartition(folder, membership, resync);
  }

  /** Connects to the members of a partition, on whichever servers they are. */
  IndexMembers connect(UUID group) throws IOException {
    var members = IndexMembers.connect(configured.group().of(group), configured.transport());
    members.client().setServers(root::peers);
    return members;
  }

  /** Asks the members of a partition about this server's replica, which must not run. */
  IndexMembers.Standing standing(UUID group) throws IOException {
    try (var members = connect(group)) {
      return members.standing(id());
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
        root.members()
            .client()
            .connections()
            .request(other.address(), Kind.INVITATION, InvitationFormat.encode(partition));
  }
}
