package ninebark.metadata.raft;

import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import ninebark.metadata.folder.IndexFolder;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.LifeCycle;

/**
 * The votes of one replica. Raft requires that it votes without regard to the members that it knows
 * (Ongaro's dissertation, 4.1), because its log may lack their latest change. Ratis 3.3.0 deviates
 * in two cases, and in each a running majority might never elect a leader:
 *
 * <ul>
 *   <li>It refuses a candidate that joined while the voter was offline.
 *   <li>The others need a new member's vote as soon as their logs name it. But until its own log
 *       does, Ratis either keeps it <em>initializing</em>, in which state it refuses all
 *       candidates, or closes it at its first election timeout.
 * </ul>
 *
 * <p>Threads: safe; no other request may come between the check of the term and the vote.
 */
final class Votes {
  private final IndexFolder folder;
  private final HardState hardState;

  Votes(IndexFolder folder, HardState hardState) {
    this.folder = folder;
    this.hardState = hardState;
  }

  /** Keeps a new member initializing, and so without election timeouts, until its log names it. */
  static AppendEntriesRequestProto deferCandidacy(
      RaftServer server, AppendEntriesRequestProto request) throws IOException {
    var replica = HostedGroups.division(server, request.getServerRequest());
    return isInitializing(replica) && !isMember(replica, replica.getId())
        ? request.toBuilder().setInitializing(true).build()
        : request;
  }

  /** Returns the reply of a server, whose term and vote are durable by then. */
  synchronized RequestVoteReplyProto request(RaftServer server, RequestVoteRequestProto request)
      throws IOException {
    // A founder that starts late looks like one that lost its folder. Ratis ignores
    // such votes, but only if the candidate knows of committed entries, which a crash erases.
    if (!hardState.knowsTerm() && request.getCandidateLastEntry().getTerm() > 0) {
      throw new ServerNotReadyException(server.getId() + ": does not vote without a log");
    }
    var reply = decide(server, request).toBuilder();
    if (!request.getPreVote() && reply.getServerReply().getSuccess()) {
      hardState.save();
      // The replica's own election may have overwritten the vote in Ratis' file with an older one.
      reply.getServerReplyBuilder().setSuccess(hardState.isSaved(request.getCandidateTerm()));
    } else {
      hardState.saveTerm(reply.getTerm());
    }
    if (!hardState.mayVote() && !isNewcomerTo(request)) {
      reply.getServerReplyBuilder().setSuccess(false);
    }
    return reply.build();
  }

  private RequestVoteReplyProto decide(RaftServer server, RequestVoteRequestProto request)
      throws IOException {
    var header = request.getServerRequest();
    var voter = HostedGroups.division(server, header);
    // Ratis changes the term of an initializing replica only under this lock.
    synchronized (voter) {
      if (isInitializing(voter) && hasLoadedState(voter)) {
        return requestWhileInitializing(voter, request);
      }
    }
    var candidate = RaftPeerId.valueOf(header.getRequestorId());
    // A leader knows all members, and its reply stops a removed one.
    return isMember(voter, candidate) || voter.getInfo().isLeader()
        ? server.requestVote(request)
        : requestForUnknown(server, voter, request);
  }

  /** Applies Raft's rule for votes (dissertation, figure 3.1) to the state that Ratis keeps. */
  private RequestVoteReplyProto requestWhileInitializing(
      RaftServer.Division voter, RequestVoteRequestProto request) throws IOException {
    var state = RatisFields.get(voter, "state");
    var last =
        Objects.requireNonNullElse(
            (TermIndex) RatisFields.call(state, "getLastEntry"), TermIndex.INITIAL_VALUE);
    boolean hasReachedJoin = !ReplicaResync.precedesJoin(folder, last.getIndex());
    if (hasReachedJoin && isMember(voter, voter.getId())) {
      // Its log may be the longest, so it must be able to stand for election itself.
      var _ = RatisFields.call(voter, "startAsPeer", RaftPeerRole.FOLLOWER);
    }
    boolean isGranted =
        (hasReachedJoin || isNewcomerTo(request))
            && TermIndex.valueOf(request.getCandidateLastEntry()).compareTo(last) >= 0
            && (request.getPreVote()
                || request.getCandidateTerm() > voter.getInfo().getCurrentTerm());
    var header = request.getServerRequest();
    if (isGranted && !request.getPreVote()) {
      var _ = RatisFields.call(state, "updateCurrentTerm", request.getCandidateTerm());
      var _ = RatisFields.call(state, "grantVote", RaftPeerId.valueOf(header.getRequestorId()));
      var _ = RatisFields.call(state, "persistMetadata");
    }
    return RequestVoteReplyProto.newBuilder()
        .setServerReply(
            RaftRpcReplyProto.newBuilder()
                .setRequestorId(header.getRequestorId())
                .setReplyId(voter.getId().toByteString())
                .setRaftGroupId(header.getRaftGroupId())
                .setCallId(header.getCallId())
                .setSuccess(isGranted))
        .setTerm(voter.getInfo().getCurrentTerm())
        .setLastEntry(last.toProto())
        .build();
  }

  /**
   * Passes the request to Ratis in the voter's own name, which then compares the logs as usual.
   * Each term still has one vote: the request must begin a new term, and Ratis refuses other names
   * afterwards. If the voter stands in that term meanwhile, either the request ends its candidacy,
   * or it has won and refuses with its newer log.
   */
  private static RequestVoteReplyProto requestForUnknown(
      RaftServer server, RaftServer.Division voter, RequestVoteRequestProto request)
      throws IOException {
    if (!request.getPreVote() && request.getCandidateTerm() <= voter.getInfo().getCurrentTerm()) {
      return server.requestVote(request);
    }
    var renamed = request.toBuilder();
    renamed.getServerRequestBuilder().setRequestorId(server.getId().toByteString());
    var reply = server.requestVote(renamed.build()).toBuilder();
    reply.getServerReplyBuilder().setRequestorId(request.getServerRequest().getRequestorId());
    return reply.build();
  }

  private boolean isNewcomerTo(RequestVoteRequestProto request) throws IOException {
    return ReplicaResync.isNewcomerTo(folder, TermIndex.valueOf(request.getCandidateLastEntry()));
  }

  private static boolean isInitializing(RaftServer.Division replica) {
    return replica.getInfo().getLifeCycleState() == LifeCycle.State.STARTING;
  }

  private static boolean hasLoadedState(RaftServer.Division replica) {
    return ((AtomicBoolean) RatisFields.get(replica, "startComplete")).get();
  }

  /** Returns true if the log of a replica names this member. */
  private static boolean isMember(RaftServer.Division replica, RaftPeerId id) {
    return replica.getRaftConf().getCurrentPeers().stream()
        .anyMatch(peer -> peer.getId().equals(id));
  }
}
