package ninebark.metadata.raft;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.UUID;
import ninebark.metadata.Partition;
import ninebark.metadata.message.InvitationFormat;
import ninebark.metadata.raft.ReplicaService.Kind;

/**
 * An index server as seen by its {@link PartitionReplica}s: starts them, and reaches other servers.
 *
 * @param first its replica of the first partition, which knows all servers
 * @param configured the servers in its configuration
 */
record IndexServer(
    String id,
    RaftIndex first,
    IndexGroup configured,
    IndexTransport transport,
    IndexLimits limits,
    InstantSource clock,
    Starter starter) {
  /** Starts the replica in a folder; {@code resync} is that of {@link RaftIndex#open}. */
  interface Starter {
    RaftIndex start(Path folder, ReplicaMembership membership, boolean resync) throws IOException;
  }

  RaftIndex start(Path folder, UUID group, boolean resync) throws IOException {
    return starter.start(
        folder, new ReplicaMembership.JoiningMember(configured.of(group), id, transport), resync);
  }

  /** Connects to the members of a partition, on whichever servers they are. */
  IndexMembers connect(UUID group) throws IOException {
    var members = IndexMembers.connect(configured.of(group), transport);
    members.client().setServers(first::peers);
    return members;
  }

  /** Connects to all partitions. */
  PartitionedIndex connect() {
    return new PartitionedIndex(
        first, PartitionedIndex.connector(configured, first::peers, transport, limits, clock));
  }

  /** Asks another server to start a replica of a partition, without waiting for it. */
  void invite(IndexPeer other, Partition partition) {
    var _ =
        first
            .members()
            .client()
            .connections()
            .request(other.address(), Kind.INVITATION, InvitationFormat.encode(partition));
  }
}
