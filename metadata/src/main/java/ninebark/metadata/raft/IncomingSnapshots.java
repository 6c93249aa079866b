package ninebark.metadata.raft;

import java.io.IOException;
import java.nio.file.Path;
import ninebark.metadata.folder.IndexFolder;
import ninebark.storagenode.file.Folders;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.RaftServer;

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
    var chunk = request.getSnapshotChunk();
    long term =
        HostedGroups.division(server, request.getServerRequest()).getInfo().getCurrentTerm();
    if (request.getLeaderTerm() < term) {
      // Ratis refuses a deposed leader, which must not end the transfer of its successor.
      return server.installSnapshot(request);
    }
    if (chunk.getRequestIndex() == 0) {
      transfer = chunk.getRequestId();
      Folders.delete(folder);
    } else if (!chunk.getRequestId().equals(transfer)) {
      throw new IOException(
          "%s: the transfer %s of a snapshot has ended, so it must begin again"
              .formatted(server.getId(), chunk.getRequestId()));
    }
    return server.installSnapshot(request);
  }
}
