package ninebark.metadata.ratis;

import java.io.IOException;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The votes of one replica. Raft requires that it votes without regard to the voters that it knows
 * (Ongaro's dissertation, 4.1), because its log may lack their latest change. Ratis refuses if that
 * log lacks the candidate or the voter, so a running majority might never elect a leader. This
 * class decides those cases, and leaves all others to Ratis.
 *
 * <p>Threads: one request at a time.
 */
record Votes(RaftServer.Division voter, HardState hardState, RequestGuard guard) {

  /** Returns the reply, whose term and vote are durable by then. */
  RequestVoteReplyProto request(RequestVoteRequestProto request) throws IOException {
    // A founder that starts late looks like one that lost its folder. Ratis ignores
    // such votes, but only if the candidate knows of committed entries, which a crash erases.
    if (!hardState.knowsTerm() && request.getCandidateLastEntry().getTerm() > 0) {
      throw CorrectedReplica.refusal(voter, "does not vote without a log");
    }

    boolean mayVote = guard.mayVoteFor(TermIndex.valueOf(request.getCandidateLastEntry()));
    var candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
    boolean areMembers = isVoter(candidate) && isVoter(voter.getId());
    var reply =
        areMembers ? voter.getRaftServer().requestVote(request).toBuilder() : decide(request);
    boolean isGranted =
        mayVote
            && reply.getServerReply().getSuccess()
            && (request.getPreVote()
                || hardState.saveVote(request.getCandidateTerm(), candidate.toString()));
    hardState.saveTerm(reply.getTerm());
    reply.getServerReplyBuilder().setSuccess(isGranted);
    return reply.build();
  }

  /** Applies Raft's rule for votes (dissertation, figure 3.1 and section 9.6). */
  private RequestVoteReplyProto.Builder decide(RequestVoteRequestProto request) throws IOException {
    var reply = RequestVoteReplyProto.newBuilder();
    var header = request.getServerRequest();
    synchronized (voter) {
      var last = lastBeforeRemoval().orElseGet(this::last);
      boolean isGranted =
          TermIndex.valueOf(request.getCandidateLastEntry()).compareTo(last) >= 0
              && !voter.getInfo().isLeader()
              && (request.getPreVote()
                  ? !hearsLeader()
                  : request.getCandidateTerm() > voter.getInfo().getCurrentTerm());
      if (isGranted && !request.getPreVote()) {
        RatisInternals.follow(voter, request.getCandidateTerm());
      }
      reply
          .getServerReplyBuilder()
          .setRequestorId(header.getRequestorId())
          .setReplyId(voter.getId().toByteString())
          .setRaftGroupId(header.getRaftGroupId())
          .setCallId(header.getCallId())
          .setSuccess(isGranted);
      return reply.setTerm(voter.getInfo().getCurrentTerm()).setLastEntry(last.toProto());
    }
  }

  private boolean hearsLeader() {
    var leader = voter.getInfo().getRoleInfoProto().getFollowerInfo().getLeaderInfo();

    return voter.getInfo().getLeaderId() != null
        && leader.getLastRpcElapsedTimeMs() < voter.properties().minRpcTimeoutMs();
  }

  private TermIndex last() {
    return Optional.ofNullable(voter.getRaftLog().getLastEntryTermIndex())
        .orElseGet(voter.getStateMachine()::getLastAppliedTermIndex);
  }

  /**
   * Returns the entry that a candidate must have, if the log removes this replica. The others may
   * still need its vote, while Ratis does not let it stand, even if its log is the longest. It may
   * disregard its removal and all later entries, because they are committed only on a majority of
   * the remaining voters, and that majority overlaps each majority of the former voters.
   *
   * <p>If the number of the former voters is even, each of their majorities contains a majority of
   * the remaining ones. The replica then also disregards the uncommitted entries before its
   * removal, because all running voters may lack them. If that number is odd, a majority of the
   * remaining voters needs no further vote.
   */
  Optional<TermIndex> lastBeforeRemoval() throws IOException {
    if (isVoter(voter.getId())) {
      return Optional.empty();
    }
    var log = voter.getRaftLog();
    long newest = Math.min(voter.getRaftConf().getLogEntryIndex(), log.getNextIndex() - 1);
    var applied =
        Optional.ofNullable(voter.getStateMachine().getLastAppliedTermIndex())
            .filter(position -> position.getIndex() > 0);
    long oldest = Math.min(newest, applied.map(TermIndex::getIndex).orElse(0L));
    for (long index = newest; index >= Math.max(1, oldest); index--) {
      var entry = log.get(index);
      if (entry != null
          && entry.getConfigurationEntry().getOldPeersList().stream()
              .anyMatch(peer -> peer.getId().equals(voter.getId().toByteString()))) {
        boolean isEven = entry.getConfigurationEntry().getOldPeersCount() % 2 == 0;
        // A leader changes the voters only after an entry of its own term.
        return Optional.of(
            TermIndex.valueOf(entry.getTerm(), isEven ? lastCommitBefore(index) : index - 1));
      }
    }
    // The first step of the removal is applied, and may have left the log.
    return applied.filter(position -> position.getIndex() < newest);
  }

  /**
   * Returns the last index before a change of voters that is known to be committed. That includes
   * the previous change, because a leader commits one change before it begins the next.
   */
  private long lastCommitBefore(long change) throws IOException {
    var log = voter.getRaftLog();
    for (long index = change - 1; ; index--) {
      var entry = index > log.getLastCommittedIndex() ? log.get(index) : null;
      if (entry == null || entry.hasConfigurationEntry()) {
        return index;
      }
    }
  }

  /** Returns true if the log of this replica names a voter. */
  boolean isVoter(RaftPeerId id) {
    return voter.getRaftConf().getCurrentPeers().stream().anyMatch(peer -> peer.getId().equals(id));
  }
}
