package ninebark.metadata.raft;

import java.util.Collection;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;

/**
 * The voters of a Raft group.
 *
 * @param previous those before a change that is not finished; empty otherwise
 */
public record GroupVoters(Set<RaftPeerId> current, Set<RaftPeerId> previous) {
  public static GroupVoters of(RaftConfiguration configuration) {
    return new GroupVoters(
        ids(configuration.getCurrentPeers()), ids(configuration.getPreviousPeers()));
  }

  /** Returns the leader as far as a replica knows it. */
  public static Optional<RaftPeer> leaderOf(RaftServer.Division division) {
    return Optional.ofNullable(division.getInfo().getLeaderId())
        .map(id -> division.getRaftConf().getPeer(id));
  }

  private static Set<RaftPeerId> ids(Collection<RaftPeer> peers) {
    var ids = new HashSet<RaftPeerId>();
    peers.forEach(peer -> ids.add(peer.getId()));
    return ids;
  }

  public boolean isMajority(Set<RaftPeerId> replicas) {
    return isMajority(current, replicas) && (previous.isEmpty() || isMajority(previous, replicas));
  }

  private static boolean isMajority(Set<RaftPeerId> group, Set<RaftPeerId> replicas) {
    return group.stream().filter(replicas::contains).count() > group.size() / 2;
  }
}
