package ninebark.metadata.raft.storage;

import java.time.Duration;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.raft.IndexLimits;
import ninebark.metadata.ratis.RatisInternals;
import ninebark.storagenode.file.Folders;
import org.apache.ratis.server.RaftServer;

/**
 * Purges the log of a replica after a snapshot.
 *
 * <p>A leader keeps the entries that a follower still needs. Otherwise a follower that receives a
 * large snapshot would need the next snapshot when the first one has arrived, for ever.
 *
 * <p>Threads: safe.
 */
public final class LogPurge {
  /** No entries are kept for a follower that is silent for longer. A restart takes less time. */
  private static final Duration MAX_SILENCE = Duration.ofSeconds(30);

  /** The longest log that is kept for followers, as a multiple of the snapshot thresholds. */
  private static final int MAX_SNAPSHOT_COUNT = 10;

  private final IndexLimits config;
  private final IndexFolder folder;
  private final RaftServer.Division division;
  private final boolean isStandalone;

  public LogPurge(
      IndexLimits config, IndexFolder folder, RaftServer.Division division, boolean isStandalone) {
    this.isStandalone = isStandalone;
    this.config = config;
    this.folder = folder;
    this.division = division;
  }

  /**
   * Purges the entries before a snapshot that no follower needs, or all if the log is too long.
   *
   * @param keepsSplit true if any other replica may still need the entry of a split
   */
  public void purgeUnneeded(long snapshotIndex, boolean keepsSplit) {
    if (keepsSplit && !isTooLong()) {
      return;
    }
    long replicated = replicatedIndex();
    purgeBefore(replicated >= snapshotIndex || isTooLong() ? snapshotIndex : replicated);
  }

  /** Purges the entries before this index. Ratis needs that entry to send the following ones. */
  public void purgeBefore(long index) {
    var log = division.getRaftLog();
    var reserve = folder.reserve();
    // Ratis deletes the files in the background, and logs a failure.
    if (livesOnReserve() && index > log.getStartIndex()) {
      // The usual tail is counted in entries, so it can be larger than the whole reserve.
      var _ = RatisInternals.purgeWithTail(log, index - 1).thenRun(reserve::refill);
    } else {
      var _ = log.purge(index - 1);
    }
  }

  /**
   * Returns true if each new file of the log uses up a part of the reserve. That concerns only a
   * standalone replica, because a full voter waits for room.
   */
  public boolean livesOnReserve() {
    return isStandalone && folder.reserve().shortage().isPresent();
  }

  /** Returns the last entry that all responding followers have, including a joining one. */
  private long replicatedIndex() {
    // Both are in the same order. Ratis returns null unless this replica leads.
    var matched = division.getInfo().getFollowerMatchIndices();
    var followers = division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList();
    long least = Long.MAX_VALUE;
    for (int i = 0; matched != null && i < Math.min(matched.length, followers.size()); i++) {
      if (followers.get(i).getLastRpcElapsedTimeMs() < MAX_SILENCE.toMillis()) {
        least = Math.min(least, matched[i]);
      }
    }
    return least;
  }

  /**
   * Returns true if the log must not grow further. Each entry takes memory in Ratis. The files may
   * become as large as the rows, because until then they are cheaper to send.
   */
  private boolean isTooLong() {
    var log = division.getRaftLog();
    long entryCount = log.getNextIndex() - log.getStartIndex();
    long logBytes = Folders.fileBytes(folder.segments());
    return entryCount / MAX_SNAPSHOT_COUNT >= config.snapshotEntries()
        || (logBytes / MAX_SNAPSHOT_COUNT >= config.snapshotBytes()
            && logBytes >= Folders.fileBytes(folder.rows()));
  }
}
