package ninebark.metadata.raft;

import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/**
 * Lets one replica vote also for a candidate that joined while it was offline, as Raft requires
 * (Ongaro's dissertation, 4.1). Ratis 3.3.0 refuses that, so a majority may never elect a leader. A
 * voter that is missing from its own configuration still refuses.
 *
 * <p>Ratis gets such a request in the voter's own name, and compares the logs as usual. Each term
 * still has one vote: the request must begin a new term, and Ratis refuses other names afterwards.
 * If the voter stands in that term meanwhile, either the request ends its candidacy, or it has won
 * and refuses with its newer log. Threads: safe; no other request may come between the check of the
 * term and the vote.
 */
final class Votes {
  /** Returns the reply of a server. Its term and vote are not durable yet. */
  synchronized RequestVoteReplyProto request(RaftServer server, RequestVoteRequestProto request)
      throws IOException {
    var header = request.getServerRequest();
    var voter = server.getDivision(RaftGroupId.valueOf(header.getRaftGroupId().getId()));
    var candidate = RaftPeerId.valueOf(header.getRequestorId());
    boolean isKnown =
        voter.getRaftConf().getCurrentPeers().stream()
            .anyMatch(peer -> peer.getId().equals(candidate));
    // A leader knows all members, and its reply stops a removed one.
    return isKnown || voter.getInfo().isLeader()
        ? server.requestVote(request)
        : requestForUnknown(server, voter, request);
  }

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
}
