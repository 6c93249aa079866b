package ninebark.metadata.raft;

import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import ninebark.metadata.folder.IndexFolder;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.statemachine.StateMachine;

/**
 * The Raft groups of one Ratis server: one for each partition of which this process has a replica.
 * They share its port and its connections. Threads: safe.
 */
final class HostedGroups implements StateMachine.Registry {
  private record Group(
      HardState hardState,
      RatisStateMachine stateMachine,
      Votes votes,
      IncomingSnapshots snapshots) {}

  private final Map<RaftGroupId, Group> groups = new ConcurrentHashMap<>();
  private final Set<RaftGroupId> serving = ConcurrentHashMap.newKeySet();

  /** Adds a group before Ratis creates its replica. */
  void add(RaftGroupId id, IndexFolder folder, HardState hardState, RatisStateMachine stateMachine)
      throws IOException {
    groups.put(
        id,
        new Group(
            hardState, stateMachine, new Votes(folder, hardState), IncomingSnapshots.open(folder)));
  }

  /** Lets the requests of other replicas reach a group that has started. */
  void serve(RaftGroupId id) {
    serving.add(id);
  }

  /** Refuses the requests to a group that is being closed. */
  void refuse(RaftGroupId id) {
    serving.remove(id);
  }

  /** Removes a group whose replica is closed. */
  void remove(RaftGroupId id) {
    groups.remove(id);
  }

  int count() {
    return groups.size();
  }

  private Group group(RaftGroupId id) {
    var found = groups.get(id);
    if (found == null) {
      throw new IllegalStateException("Raft group " + id + ": has no replica in this process");
    }
    return found;
  }

  @Override
  public StateMachine apply(RaftGroupId id) {
    return group(id).stateMachine;
  }

  /**
   * Returns the hard state that a request concerns.
   *
   * @throws ServerNotReadyException if the replica does not run, as is usual during a split or
   *     move. Ratis logs its own refusals with stack traces, but not this exception
   */
  HardState hardState(RaftRpcRequestProto request) throws ServerNotReadyException {
    return served(request).hardState;
  }

  /** Returns the votes that a request concerns, or fails like {@link #hardState}. */
  Votes votes(RaftRpcRequestProto request) throws ServerNotReadyException {
    return served(request).votes;
  }

  /** Returns the guard that must admit a request, or fails like {@link #hardState}. */
  RevertGuard guard(RaftRpcRequestProto request) throws ServerNotReadyException {
    return served(request).stateMachine.guard();
  }

  /** Returns the receiver of a snapshot, or fails like {@link #hardState}. */
  IncomingSnapshots snapshots(RaftRpcRequestProto request) throws ServerNotReadyException {
    return served(request).snapshots;
  }

  /** Returns the replica in Ratis that a request concerns. */
  static RaftServer.Division division(RaftServer server, RaftRpcRequestProto request)
      throws IOException {
    return server.getDivision(RaftGroupId.valueOf(request.getRaftGroupId().getId()));
  }

  private Group served(RaftRpcRequestProto request) throws ServerNotReadyException {
    var id = RaftGroupId.valueOf(request.getRaftGroupId().getId());
    var found = groups.get(id);
    if (found == null || !serving.contains(id)) {
      throw new ServerNotReadyException("Raft group " + id + ": its replica does not run here");
    }
    return found;
  }
}
