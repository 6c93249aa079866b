package ninebark.metadata.raft.revert;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import ninebark.metadata.Command;
import ninebark.metadata.raft.storage.LogHistory;
import ninebark.metadata.raft.storage.LogHistory.Commit;
import ninebark.metadata.raft.storage.LogHistory.EntryId;
import ninebark.metadata.raft.storage.ReplicaRows;
import ninebark.metadata.state.Draft;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Records the entries that a voter of a group applies: in its {@link LogHistory}, its {@link
 * CommitFile} and its {@link DrivePositions}.
 *
 * <p>Threads: only the thread on which Ratis applies entries may call {@link #add}. Any thread may
 * compare the history with that of another replica.
 */
public final class ReplicaHistory {
  private final ReplicaRows rows;
  private final CommitFile file;
  private final DrivePositions drives;
  private volatile Applied applied;

  private record Applied(LogHistory outline, long index) {}

  ReplicaHistory(ReplicaRows rows, CommitFile file, DrivePositions drives) {
    this.rows = rows;
    this.file = file;
    this.drives = drives;
  }

  /** Reads the rows at the start, and after a snapshot has replaced them. */
  public void load() throws IOException {
    record(LogHistory.of(rows.store().live()), EntryId.at(rows.applied()));
  }

  /** Records an entry before its changes are written. */
  public void add(EntryId entry, List<Command<?>> commands, Draft changes) throws IOException {
    record(applied.outline.add(entry, changes), entry);
    // Leases and other housekeeping must not keep the drives awake.
    if (commands.stream()
        .anyMatch(each -> each instanceof Command.Settings || !(each instanceof Command.Root))) {
      drives.advance(rows.folder().group(), entry.index());
    }
  }

  private void record(LogHistory outline, EntryId entry) throws IOException {
    applied = new Applied(outline, entry.index());
    file.advance(outline.commitOf(entry));
  }

  /** Returns the position of the last entry, which may only be in the rows. */
  TermIndex last(RaftLog log) {
    var inLog = log.getLastEntryTermIndex();
    var inRows = rows.applied();
    return inLog != null && inLog.getIndex() >= inRows.index()
        ? inLog
        : TermIndex.valueOf(inRows.term(), inRows.index());
  }

  /** Returns the index of the last fsynced entry, without waiting for the lock of the log. */
  long lastIndex(RaftLog log) {
    return Math.max(log.getFlushIndex(), rows.applied().index());
  }

  /** Returns true if this replica certainly does not have a committed entry. */
  boolean lacks(Commit commit, RaftLog log) throws IOException {
    var now = applied;
    return commit.entry().index() > last(log).getIndex()
        || now.outline.contradicts(commit, now.index, index -> entry(index, log).map(EntryId::of));
  }

  /** Returns true if the log has a different entry with the same term and index. */
  boolean conflictsWith(LogEntryProto sent, RaftLog log) throws IOException {
    return sent.getIndex() < log.getNextIndex()
        && entry(sent.getIndex(), log)
            .filter(own ->
                own.getTerm() == sent.getTerm() && !EntryId.of(own).matches(EntryId.of(sent)))
            .isPresent();
  }

  private Optional<LogEntryProto> entry(long index, RaftLog log) throws IOException {
    // Entries that a snapshot has replaced may still be in the log.
    return index > rows.folder().installedPosition().index()
        ? Optional.ofNullable(log.get(index))
        : Optional.empty();
  }
}
