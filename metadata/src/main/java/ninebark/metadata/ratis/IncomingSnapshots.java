package ninebark.metadata.ratis;

import java.io.IOException;
import java.nio.file.Path;
import ninebark.storagenode.file.Folders;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.LifeCycle;

/**
 * Passes the chunks of snapshots to one replica.
 *
 * <p>With the last chunk, Ratis discards its log and acknowledges the snapshot, although none of
 * the files is fsynced. It also adopts the voters that each chunk names, even those of a deposed
 * leader. So this class passes on only the files at first. When they are complete, it sends the
 * voters in an empty chunk, makes the snapshot durable, and then sends an empty last chunk.
 *
 * <p>It also deletes the files of interrupted transfers, which Ratis leaves behind. Threads: one
 * request at a time, while no entries are appended.
 */
public final class IncomingSnapshots {
  /** The state machine's part in an installation. */
  public interface Receiver {
    /** Takes the received files, so that the replica starts with them after a crash. */
    void keep(Path received, TermIndex position) throws IOException;
  }

  private final Path folder;
  private final Receiver receiver;

  /** The id of the transfer that began last. */
  private String transfer = "";

  /**
   * The chunk that continues that transfer; 0 after its end. If Ratis itself refused a chunk as out
   * of order or outdated, it would count that request as running for good, and never stand for
   * election.
   */
  private int nextChunk;

  /** Deletes the transfers of an earlier start. The replica must not run yet. */
  public IncomingSnapshots(Path folder, Receiver receiver) throws IOException {
    this.folder = folder;
    this.receiver = receiver;
    Folders.delete(folder);
  }

  /** Fails while the state machine has not loaded the last snapshot. */
  static void requireInstalled(RaftServer.Division replica) throws IOException {
    if (replica.getStateMachine().getLifeCycleState() != LifeCycle.State.RUNNING) {
      throw CorrectedReplica.refusal(replica, "is installing a snapshot");
    }
  }

  /** Lets Ratis send its term to a deposed leader. */
  static InstallSnapshotReplyProto refuse(
      RaftServer.Division replica, InstallSnapshotRequestProto request) throws IOException {
    return replica.getRaftServer().installSnapshot(filesOf(request));
  }

  private static InstallSnapshotRequestProto filesOf(InstallSnapshotRequestProto request) {
    var files = request.toBuilder().clearLastRaftConfigurationLogEntryProto();
    files.getSnapshotChunkBuilder().setDone(false);
    // Without the number of its call, no chunk looks outdated to Ratis.
    files.getServerRequestBuilder().clearCallId();
    return files.build();
  }

  InstallSnapshotReplyProto receive(
      RaftServer.Division replica, InstallSnapshotRequestProto request) throws IOException {
    requireInstalled(replica);
    requireApplied(replica);
    var chunk = request.getSnapshotChunk();
    if (chunk.getRequestIndex() == 0) {
      transfer = chunk.getRequestId();
      Folders.delete(folder);
    } else if (!chunk.getRequestId().equals(transfer)) {
      throw CorrectedReplica.refusal(replica, "has ended the transfer " + chunk.getRequestId());
    } else if (chunk.getRequestIndex() != nextChunk) {
      throw CorrectedReplica.refusal(replica, "expects chunk " + nextChunk + " of a snapshot");
    }
    nextChunk = 0;
    var reply = replica.getRaftServer().installSnapshot(filesOf(request));
    if (reply.getResult() == InstallSnapshotResult.SUCCESS) {
      fsyncFiles(chunk);
      if (chunk.getDone()) {
        install(replica, request);
        Folders.delete(folder);
      }
    }
    if (!chunk.getDone() && reply.getResult() != InstallSnapshotResult.NOT_LEADER) {
      nextChunk = chunk.getRequestIndex() + 1;
    }
    return reply;
  }

  /**
   * An older change of voters, if applied later, would overwrite the file with the snapshot's
   * voters.
   */
  private static void requireApplied(RaftServer.Division replica) throws IOException {
    if (replica.getInfo().getLastAppliedIndex() < replica.getRaftLog().getLastCommittedIndex()) {
      throw CorrectedReplica.refusal(replica, "is still applying earlier entries");
    }
  }

  private Path received() {
    return folder.resolve("snapshot-" + transfer);
  }

  /** Fsyncs each file when it is complete, because the leader would not wait for all at once. */
  private void fsyncFiles(SnapshotChunkProto chunk) throws IOException {
    for (var file : chunk.getFileChunksList()) {
      if (file.getDone()) {
        var name = Path.of(file.getFilename());
        Folders.fsync(
            received().resolve(name.subpath(name.getNameCount() - 2, name.getNameCount())));
      }
    }
  }

  private void install(RaftServer.Division replica, InstallSnapshotRequestProto last)
      throws IOException {
    var position = TermIndex.valueOf(last.getSnapshotChunk().getTermIndex());
    var log = replica.getRaftLog();
    // Ratis discards the writes that are still queued.
    Appends.requireFsynced(replica, log.getNextIndex() - 1);
    if (log.contains(position)) {
      // The log has all that the snapshot has. Ratis could not append to it after an installation.
      return;
    }
    // The lock keeps the replica from beginning an election.
    synchronized (replica) {
      if (!replica.getInfo().isFollower()
          || replica.getInfo().getCurrentTerm() != last.getLeaderTerm()) {
        throw CorrectedReplica.refusal(replica, "does not follow the sender of the snapshot");
      }
      // Ratis would keep these entries, although they contradict the snapshot.
      log.truncate(position.getIndex()).join();
      // With a later index, Ratis would forget the voters when the next entry arrives.
      var voters = last.getLastRaftConfigurationLogEntryProto().toBuilder();
      voters.setIndex(Math.min(voters.getIndex(), position.getIndex()));
      pass(replica, emptyChunk(last, 1).setLastRaftConfigurationLogEntryProto(voters));
      receiver.keep(received(), position);
      var end = emptyChunk(last, 2);
      end.getSnapshotChunkBuilder().setDone(true);
      pass(replica, end);
    }
  }

  private static InstallSnapshotRequestProto.Builder emptyChunk(
      InstallSnapshotRequestProto last, int distance) {
    var next = filesOf(last).toBuilder();
    next.getSnapshotChunkBuilder()
        .clearFileChunks()
        .setRequestIndex(last.getSnapshotChunk().getRequestIndex() + distance);
    return next;
  }

  private static void pass(RaftServer.Division replica, InstallSnapshotRequestProto.Builder chunk)
      throws IOException {
    var result = replica.getRaftServer().installSnapshot(chunk.build()).getResult();
    if (result != InstallSnapshotResult.SUCCESS) {
      throw CorrectedReplica.refusal(replica, "cannot finish its snapshot: " + result);
    }
  }
}
