package ninebark.metadata.ratis;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.SnapshotInfo;

/**
 * Sends a leader's entries and snapshots to one follower, and repeats them if their last
 * acknowledgement was lost.
 *
 * <p>After a broken connection, Ratis sends only heartbeats, whose replies acknowledge nothing. The
 * entry then waits for the next one. But a new leader accepts no further entry before it has
 * committed its first, so the group would stand still for good.
 *
 * <p>After the last chunk of a snapshot, Ratis waits without a timeout, and sends no heartbeats. If
 * the follower loses its power at that moment, nothing would show that the connection is dead. So
 * this class reconnects if the follower stays silent, which makes Ratis repeat the transfer.
 */
final class ResendingAppender extends GrpcLogAppender {
  /** Opens when the last transfer of a snapshot has ended. Only the appender's thread sets it. */
  private CountDownLatch transferEnd = new CountDownLatch(0);

  ResendingAppender(RaftServer.Division leader, LeaderState state, FollowerInfo follower) {
    super(leader, state, follower);
  }

  /** Ratis calls this method with the lock that guards its pending requests. */
  @Override
  public AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean isHeartbeat)
      throws RaftLogIOException {
    transferEnd.countDown();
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

  @Override
  public Iterable<InstallSnapshotRequestProto> newInstallSnapshotRequests(
      String requestId, SnapshotInfo snapshot) {
    var end = new CountDownLatch(1);
    transferEnd = end;
    Thread.ofVirtual().name("snapshot-timeout").start(() -> reconnectIfSilent(end));
    return super.newInstallSnapshotRequests(requestId, snapshot);
  }

  private void reconnectIfSilent(CountDownLatch end) {
    var properties = getServer().getRaftServer().getProperties();
    // Twice the timeout of the other chunks, because all groups share the connection.
    long timeoutMillis =
        2L
            * GrpcConfigKeys.Server.installSnapshotRequestElementLimit(properties)
            * GrpcConfigKeys.Server.installSnapshotRequestTimeout(properties)
                .toLong(TimeUnit.MILLISECONDS);
    try {
      while (!end.await(timeoutMillis, TimeUnit.MILLISECONDS) && isRunning()) {
        if (getFollower().getLastRpcResponseTime().elapsedTimeMs() >= timeoutMillis) {
          getServerRpc().getProxies().resetProxy(getFollowerId());
          return;
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
