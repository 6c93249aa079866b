package ninebark.metadata.ratis;

import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The rules for replicas that have lost entries, which Raft itself does not cover. They only refuse
 * requests, which Raft tolerates like lost messages. Threads: safe; the methods may block.
 */
public interface RequestGuard {
  /**
   * Fails if this replica must not vote for a candidate. Returns false if the candidate was not
   * examined, and so may only learn this replica's term.
   */
  boolean admit(RequestVoteRequestProto request) throws IOException;

  /** Fails if this replica must not follow the sender of entries or of a heartbeat. */
  void admit(AppendEntriesRequestProto request) throws IOException;

  /** Fails if this replica must not follow the sender of a snapshot. */
  void admit(InstallSnapshotRequestProto request) throws IOException;

  /** Fails if the log has another entry with the same term and index as one of the request. */
  void requireOneLeader(AppendEntriesRequestProto request) throws IOException;

  /** Returns false if a candidate may lack entries that this replica has acknowledged and lost. */
  boolean mayVoteFor(TermIndex lastOfCandidate) throws IOException;

  /** Returns true if the log has all entries that were acknowledged under this replica's id. */
  boolean isComplete();
}
