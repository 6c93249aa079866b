package ninebark.metadata.ratis;

import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.statemachine.StateMachine;

/**
 * The Raft groups of one Ratis server: one for each partition of which this process has a replica.
 * They share its port and its connections. Threads: safe.
 */
public final class HostedGroups implements StateMachine.Registry {
  private final Map<RaftGroupId, StateMachine> stateMachines = new ConcurrentHashMap<>();
  private final Map<RaftGroupId, CorrectedReplica> starting = new ConcurrentHashMap<>();
  private final Map<RaftGroupId, CorrectedReplica> serving = new ConcurrentHashMap<>();

  private final ServerFitness fitness;

  public HostedGroups(ServerFitness fitness) {
    this.fitness = fitness;
  }

  /** Adds a group before Ratis creates its replica. */
  public void add(RaftGroupId id, StateMachine stateMachine) {
    stateMachines.put(id, stateMachine);
  }

  @Override
  public StateMachine apply(RaftGroupId id) {
    return Objects.requireNonNull(
        stateMachines.get(id), () -> "Raft group " + id + ": has no replica in this process");
  }

  /** Corrects a voter of a group, while Ratis initializes its state machine. */
  public void correct(
      RaftServer.Division replica,
      HardState hardState,
      RequestGuard guard,
      IncomingSnapshots snapshots) {
    starting.put(
        replica.getMemberId().getGroupId(),
        new CorrectedReplica(replica, hardState, guard, fitness, snapshots, stateMachines::size));
  }

  /** Lets the requests of other replicas reach a corrected voter that Ratis has started. */
  public void serve(RaftGroupId id) throws IOException {
    var replica = starting.remove(id);
    replica.start();
    serving.put(id, replica);
  }

  /** Refuses the requests to a group that is being closed. */
  public void refuse(RaftGroupId id) {
    serving.remove(id);
  }

  /** Removes a group whose replica is closed. */
  public void remove(RaftGroupId id) {
    stateMachines.remove(id);
  }

  /**
   * Returns the replica that a request concerns.
   *
   * @throws ServerNotReadyException if the replica does not run, as is usual during a split or
   *     move. Ratis logs its own refusals with stack traces, but not this exception
   */
  public CorrectedReplica receiver(RaftRpcRequestProto request) throws ServerNotReadyException {
    var id = RaftGroupId.valueOf(request.getRaftGroupId().getId());
    var found = serving.get(id);
    if (found == null) {
      throw new ServerNotReadyException("Raft group " + id + ": its replica does not run here");
    }
    return found;
  }

  /**
   * Lets a follower in this term stand for election without a pre-vote; returns false if it cannot.
   */
  public boolean standAgainst(RaftGroupId id, long term) throws IOException {
    var follower = serving.get(id);
    return follower != null && follower.standAgainst(term);
  }

  /** Returns true if a candidate of this term lacks entries of the replica in this process. */
  public boolean hasOutdatedCandidate(RaftGroupId id, long term) {
    var voter = serving.get(id);
    return voter != null && voter.hasOutdatedCandidate(term);
  }
}
