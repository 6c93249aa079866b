package ninebark.metadata.ratis;

import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLogIOException;

/**
 * Sends a leader's entries to one follower, and repeats the last entry if its acknowledgement was
 * lost.
 *
 * <p>After a broken connection, Ratis sends only heartbeats, whose replies acknowledge nothing. The
 * entry then waits for the next one. But a new leader accepts no further entry before it has
 * committed its first, so the group would stand still for good.
 */
final class ResendingAppender extends GrpcLogAppender {
  ResendingAppender(RaftServer.Division leader, LeaderState state, FollowerInfo follower) {
    super(leader, state, follower);
  }

  /** Ratis calls this method with the lock that guards its pending requests. */
  @Override
  public AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean isHeartbeat)
      throws RaftLogIOException {
    var request = super.newAppendEntriesRequest(callId, isHeartbeat);
    if (request != null && request.getEntriesCount() == 0 && isIdle()) {
      getFollower()
          .computeNextIndex(next -> next - 1 > getFollower().getMatchIndex() ? next - 1 : next);
    }
    return request;
  }

  /** Returns true if the follower responds, and no entry is on its way or waits to be sent. */
  private boolean isIdle() {
    return !hasPendingDataRequests()
        && !hasAppendEntries()
        && getFollower().getLastRpcResponseTime().elapsedTimeMs()
            < getServer().properties().maxRpcTimeoutMs();
  }
}
