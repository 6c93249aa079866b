package ninebark.metadata.raft.storage;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import ninebark.metadata.Upgrade;
import ninebark.metadata.rocks.AppliedPosition;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.RecordRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.state.Draft;
import ninebark.storagenode.record.RecordCodec;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * The outline of a group's log, which stays in the rows when the log is purged. It shows whether
 * two replicas have applied the same entries, like the timeline history of PostgreSQL.
 *
 * <p>Terms alone cannot show that, because a reverted replica can help to elect a second leader for
 * the same term. So the outline has each entry of Raft itself, with which every term begins, and
 * the checksum of the entry after it. These entries are its <em>anchors</em>. Pure.
 *
 * @param anchors oldest first
 */
public record LogHistory(List<EntryId> anchors) {

  /** Enough for a replica that was offline during 250 elections. */
  private static final int MAX_ANCHORS = 512;

  private static final RecordRow<LogHistory> ROW =
      new RecordRow<>("log history", 'h', RecordCodec.of(LogHistory.class));

  /**
   * Identifies an entry of the log.
   *
   * @param checksum of its commands; empty if it has none, or if they are not known
   */
  public record EntryId(AppliedPosition position, Optional<Integer> checksum) {
    public static EntryId at(AppliedPosition position) {
      return new EntryId(position, Optional.empty());
    }

    public static EntryId of(LogEntryProto entry) {
      var position = new AppliedPosition(entry.getTerm(), entry.getIndex());
      if (!entry.hasStateMachineLogEntry()) {
        return at(position);
      }
      var crc = new CRC32C();
      crc.update(entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer());
      return new EntryId(position, Optional.of((int) crc.getValue()));
    }

    public long index() {
      return position.index();
    }

    public boolean matches(EntryId found) {
      return checksum.isEmpty() ? position.equals(found.position) : equals(found);
    }
  }

  /** A committed entry, with the newest anchor up to it. */
  public record Commit(EntryId entry, Optional<EntryId> anchor) {}

  /** The entries that a log still has. */
  public interface Entries {
    Optional<EntryId> at(long index) throws IOException;
  }

  public static LogHistory of(Rows rows) {
    return rows.get(Family.SYSTEM, RowKeys.HISTORY)
        .map(row -> ROW.decode(RowKeys.HISTORY, row))
        .orElse(new LogHistory(List.of()));
  }

  /** Returns the outline after the next entry, and adds it to the changes of that entry. */
  public LogHistory add(EntryId entry, Draft changes) {
    boolean isAnchor =
        anchors.isEmpty()
            ? changes.number(Family.SYSTEM, RowKeys.LEVEL).orElse(0L) >= Upgrade.OLDEST_LEVEL
            : entry.checksum.isEmpty() || anchors.getLast().checksum.isEmpty();
    if (!isAnchor) {
      return this;
    }
    var retained = anchors.stream().skip(anchors.size() < MAX_ANCHORS ? 0 : 1);
    var next = new LogHistory(Stream.concat(retained, Stream.of(entry)).toList());
    changes.put(Family.SYSTEM, RowKeys.HISTORY, ROW.encode(RowKeys.HISTORY, next));
    return next;
  }

  public Commit commitOf(EntryId entry) {
    return new Commit(
        entry,
        anchors.reversed().stream().filter(each -> each.index() <= entry.index()).findFirst());
  }

  /**
   * Returns true if a commit is of a different log.
   *
   * @param appliedIndex the last entry that this outline has seen
   * @param log the entries of the same replica, of which those after that index must be present
   */
  public boolean contradicts(Commit commit, long appliedIndex, Entries log) throws IOException {
    if (log.at(commit.entry.index()).filter(own -> !commit.entry.matches(own)).isPresent()) {
      return true;
    }
    if (commit.entry.index() <= appliedIndex) {
      return hasOtherAnchor(commit.entry, commit.anchor);
    }
    // An entry without a checksum matches any entry that a second leader of its term has written.
    if (commit.anchor.isEmpty()) {
      return false;
    }
    var anchor = commit.anchor.get();
    return anchor.index() <= appliedIndex
        ? hasOtherAnchor(anchor, commit.anchor)
        : log.at(anchor.index()).filter(own -> !own.equals(anchor)).isPresent();
  }

  private boolean hasOtherAnchor(EntryId entry, Optional<EntryId> expected) {
    var own = commitOf(entry).anchor;
    return own.isPresent() && !own.equals(expected);
  }
}
