package ninebark.metadata.raft;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import ninebark.metadata.Partition;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * The replicas of one index.
 *
 * @param id the same for all replicas; usually the cluster's id
 * @param peers the known replicas; for a client one reachable replica is enough
 */
public record IndexGroup(UUID id, List<IndexPeer> peers) {
  /** Each server has a replica of the root partition, a majority of which confirms each read. */
  public static final int MAX_REPLICAS = 15;

  public IndexGroup {
    peers = List.copyOf(peers);
    var ids = new HashSet<String>();
    for (var peer : peers) {
      if (!ids.add(peer.id())) {
        throw new IllegalArgumentException("replica " + peer.id() + ": found twice in the group");
      }
    }
  }

  public static IndexGroup of(Partition partition) {
    return new IndexGroup(
        partition.group(),
        partition.replicas().stream()
            .map(each -> new IndexPeer(each.id(), each.host(), each.port(), each.az()))
            .toList());
  }

  /** Returns the group of another partition on the same servers. */
  public IndexGroup of(UUID partition) {
    return new IndexGroup(partition, peers);
  }

  /** Returns a partition's group on these servers, beginning with those that probably have it. */
  public IndexGroup around(Partition partition) {
    var known = new ArrayList<>(of(partition).peers);
    peers.stream().filter(each -> !partition.replicaIds().contains(each.id())).forEach(known::add);
    return new IndexGroup(partition.group(), known);
  }

  /** Returns the replicas as partitions name them. */
  public List<Partition.Replica> replicas() {
    return peers.stream()
        .map(each -> new Partition.Replica(each.id(), each.host(), each.port(), each.az()))
        .toList();
  }

  public IndexPeer peer(String id) {
    return peers.stream()
        .filter(peer -> peer.id().equals(id))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException("unknown replica " + id + ", expected one of " + peers));
  }

  /**
   * Returns the replica that stands first for election in this partition, so that the partitions
   * share the servers.
   *
   * @param leader leads the root partition, which has most to do
   */
  public Optional<String> firstCandidate(String leader) {
    var others = peers.stream().map(IndexPeer::id).filter(each -> !each.equals(leader)).sorted();
    var candidates = others.toList();
    return candidates.isEmpty()
        ? Optional.empty()
        : Optional.of(candidates.get(Math.floorMod(id.hashCode(), candidates.size())));
  }

  public RaftGroupId raftId() {
    return RaftGroupId.valueOf(id);
  }

  public RaftGroup raftGroup() {
    return RaftGroup.valueOf(raftId(), peers.stream().map(IndexGroup::raftPeer).toList());
  }

  public static RaftPeer raftPeer(IndexPeer peer) {
    return RaftPeer.newBuilder()
        .setId(RaftPeerId.valueOf(peer.id()))
        .setAddress(peer.address())
        .build();
  }
}
