package ninebark.metadata.raft;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import ninebark.metadata.folder.IndexFolder;
import ninebark.storagenode.file.Folders;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.LogProtoUtils;

/**
 * Passes the chunks of snapshots to one replica, and deletes what interrupted transfers have left.
 * Ratis 3.3.0 receives each attempt into a new folder and never deletes it, although it may be as
 * large as the partition.
 *
 * <p>Threads: safe. Invariant: a transfer whose files were deleted accepts no further chunk.
 */
final class IncomingSnapshots {
  private final Path folder;

  /** The id of the transfer that began last. */
  private String transfer = "";

  private IncomingSnapshots(Path folder) {
    this.folder = folder;
  }

  /** Deletes the transfers of an earlier start. The replica must not run yet. */
  static IncomingSnapshots open(IndexFolder replica) throws IOException {
    Folders.delete(replica.incoming());
    return new IncomingSnapshots(replica.incoming());
  }

  /** Passes a chunk to Ratis, and returns its reply. */
  synchronized InstallSnapshotReplyProto receive(
      RaftServer server, InstallSnapshotRequestProto request) throws IOException {
    var replica = HostedGroups.division(server, request.getServerRequest());
    // A deposed leader must not end the transfer of its successor. Ratis refuses its chunk.
    if (request.getLeaderTerm() >= replica.getInfo().getCurrentTerm()) {
      beginOrContinue(request.getSnapshotChunk());
    }
    var reply =
        server.installSnapshot(
            request.toBuilder().clearLastRaftConfigurationLogEntryProto().build());
    synchronized (replica) {
      if (request.hasLastRaftConfigurationLogEntryProto()
          && request.getLeaderTerm() == replica.getInfo().getCurrentTerm()) {
        adoptMembers(replica, request.getLastRaftConfigurationLogEntryProto());
      }
    }
    return reply;
  }

  private void beginOrContinue(SnapshotChunkProto chunk) throws IOException {
    if (chunk.getRequestIndex() == 0) {
      transfer = chunk.getRequestId();
      Folders.delete(folder);
    } else if (!chunk.getRequestId().equals(transfer)) {
      throw new IOException(
          "snapshot for %s: its transfer %s has ended, so it must begin again"
              .formatted(folder, chunk.getRequestId()));
    }
  }

  /**
   * Adopts the members that come with a chunk, like SnapshotInstallationHandler of Ratis 3.3.0.
   * That class does so without the replica's lock, and even for a deposed leader, whose members may
   * be outdated.
   */
  private static void adoptMembers(RaftServer.Division replica, LogEntryProto members)
      throws IOException {
    var state = RatisFields.get(replica, "state");
    var _ = RatisFields.call(state, "truncate", members.getIndex());
    if (!replica.getRaftConf().equals(LogProtoUtils.toRaftConfiguration(members))) {
      var _ = RatisFields.call(state, "updateConfiguration", List.of(members));
      var _ = RatisFields.call(state, "writeRaftConfiguration", members);
      replica
          .getStateMachine()
          .event()
          .notifyConfigurationChanged(
              members.getTerm(), members.getIndex(), members.getConfigurationEntry());
    }
  }
}
