package ninebark.metadata.time;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import ninebark.metadata.ClockReadings;
import ninebark.metadata.raft.IndexPeer;
import ninebark.metadata.raft.client.IndexVoters;
import ninebark.metadata.raft.replica.SelfRepairingIndex;

/**
 * The machines that run a replica of the index, as the clocks of a cluster. They include those that
 * do not vote.
 *
 * @param listed returns the replicas of the list of members
 * @param replica the replica in this process, if there is one
 */
public record IndexPeers(
    String self,
    IndexVoters voters,
    Supplier<List<IndexPeer>> listed,
    Optional<SelfRepairingIndex> replica)
    implements Timekeeper.Peers {
  @Override
  public ClockReadings read() throws IOException {
    return voters.readClocks(listed.get());
  }

  @Override
  public void handOver(List<String> successors) throws IOException {
    if (replica.isPresent()) {
      replica.get().handOver(successors);
    }
  }
}
