package ninebark.metadata.ratis;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;

/** Passes a leader's entries and heartbeats to Ratis. Threads: one request at a time. */
final class Appends {
  private final RaftServer.Division replica;
  private volatile boolean isReplacing;

  Appends(RaftServer.Division replica) {
    this.replica = replica;
  }

  /**
   * Returns true while entries that may replace others are unsynced. Ratis still reports the old
   * ones as fsynced, so as a leader it would count itself for entries that it has not written.
   */
  boolean isReplacing() {
    return isReplacing;
  }

  /**
   * @param isWriting true while entries are unsynced. If they replace others, Ratis assumes that
   *     they are fsynced, and would commit them
   */
  CompletableFuture<AppendEntriesReplyProto> heartbeat(
      AppendEntriesRequestProto request, boolean isWriting) throws IOException {
    return pass(isWriting ? request.toBuilder().setLeaderCommit(-1).build() : request);
  }

  CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request)
      throws IOException {
    // Until Ratis has seen the request's term, the replica may lead, and append entries of its own.
    boolean mayGrow = replica.getInfo().getCurrentTerm() < request.getLeaderTerm();
    var last = TermIndex.valueOf(request.getEntriesList().getLast());
    if (replica.getRaftLog().contains(last)) {
      return repeat(request, last);
    }
    return mayGrow || request.getEntries(0).getIndex() < replica.getRaftLog().getNextIndex()
        ? replace(request)
        : pass(request);
  }

  /**
   * Appends entries that may replace others. Ratis notes their changes of voters first, and forgets
   * them when it truncates its log, so they are noted again. Both happen under the replica's lock,
   * so that no election begins in between.
   */
  private CompletableFuture<AppendEntriesReplyProto> replace(AppendEntriesRequestProto request)
      throws IOException {
    var uncommitted = request.toBuilder().setLeaderCommit(-1).build();
    var info = replica.getInfo();
    if (!info.isFollower()) {
      // A heartbeat makes the replica a follower first. It is passed without the lock, because
      // Ratis waits for the threads of the former role, which may need it.
      var _ = pass(uncommitted.toBuilder().clearEntries().clearPreviousLog().build());
    }
    synchronized (replica) {
      if (!info.isFollower() && info.getCurrentTerm() <= request.getLeaderTerm()) {
        throw CorrectedReplica.refusal(replica, "does not follow the sender of the entries");
      }
      var reply = pass(uncommitted);
      if (replica.getRaftLog().contains(TermIndex.valueOf(request.getEntriesList().getLast()))) {
        RatisInternals.noteVoters(replica, request.getEntriesList());
      }
      isReplacing = true;
      return reply.whenComplete((_, _) -> isReplacing = false);
    }
  }

  /**
   * Acknowledges entries that the log has already, like a heartbeat after the last of them. Ratis
   * would forget the changes of voters that follow them, although these stay in its log.
   */
  private CompletableFuture<AppendEntriesReplyProto> repeat(
      AppendEntriesRequestProto request, TermIndex last) throws IOException {
    requireFsynced(replica, last.getIndex());
    return pass(request.toBuilder().clearEntries().setPreviousLog(last.toProto()).build())
        .thenApply(reply -> {
          var toEntries = reply.toBuilder().setIsHearbeat(false);
          if (reply.getResult() == AppendResult.SUCCESS) {
            toEntries.setMatchIndex(last.getIndex()).setNextIndex(last.getIndex() + 1);
          }
          return toEntries.build();
        });
  }

  /** Fails while a former leader is still writing its own entries. */
  static void requireFsynced(RaftServer.Division replica, long index) throws IOException {
    if (replica.getRaftLog().getFlushIndex() < index) {
      throw CorrectedReplica.refusal(replica, "has not fsynced entry " + index + " yet");
    }
  }

  /**
   * A request without a previous entry commits only the entries that it contains. Ratis would
   * commit one more, which the leader may have replaced (ServerImplUtils.effectiveCommitIndex).
   */
  private CompletableFuture<AppendEntriesReplyProto> pass(AppendEntriesRequestProto request)
      throws IOException {
    long last = request.getEntriesCount() - 1L;
    boolean isCompared = request.hasPreviousLog() || request.getLeaderCommit() <= last;
    return replica
        .getRaftServer()
        .appendEntriesAsync(
            isCompared ? request : request.toBuilder().setLeaderCommit(last).build());
  }
}
