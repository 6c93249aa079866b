package ninebark.metadata.raft.replica;

import java.util.Optional;
import ninebark.metadata.mirror.IndexMirrors;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.client.QueryBatcher;

/** The role of a running {@link RaftIndex}, with the parts that only this role has. */
sealed interface ReplicaRole {
  /** The only replica of an index, without a network. */
  record Standalone(Optional<IndexMirrors> mirrors) implements ReplicaRole {}

  /** A voter of a Raft group. */
  sealed interface Voter extends ReplicaRole {
    Peers peers();
  }

  /**
   * A replica of the root partition, which also has buckets, identities and the cluster map.
   *
   * @param partitions this server's replicas of data partitions
   * @param settingsPoll asks the root partition's replicas; shared by all partitions of this server
   */
  record RootPartition(Peers peers, Partitions partitions, MajorityPoll settingsPoll)
      implements Voter {}

  /**
   * A replica of a partition that a split created.
   *
   * @param root this server's replica of the root partition
   */
  record DataPartition(Peers peers, RaftIndex root) implements Voter {}

  /** The clients with which a voter reaches the other replicas of its group. */
  record Peers(IndexVoters voters, LeaderCheck leaderCheck, QueryBatcher queries) {}
}
