package ninebark.metadata.raft.replica;

import java.io.IOException;
import java.nio.file.Path;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.StoreTooOldException;
import ninebark.metadata.Upgrade;
import ninebark.metadata.folder.IndexFolder;
import ninebark.metadata.raft.revert.ReplicaResync;
import ninebark.metadata.rocks.ClosedRows;
import ninebark.metadata.rows.DamagedRowException;
import ninebark.metadata.rows.LedgerRows;
import ninebark.metadata.rows.NumbersRow;
import ninebark.metadata.rows.RowKeys;
import ninebark.storagenode.shard.RocksMemory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses an index that has a cluster map, but is below {@link Upgrade#OLDEST_LEVEL} or lacks a
 * part of its ledger. All other code relies on both. A new store gets them before its first map.
 *
 * <p>The files are checked before anything is opened, so that a refusal changes none of them. The
 * open index is checked again before the process submits its first command, because it may lie on
 * other machines, or come from a log, a mirror or a snapshot.
 */
public final class OldIndexCheck {
  private static final Logger LOG = LoggerFactory.getLogger(OldIndexCheck.class);
  private static final long CACHE_BYTES = 1 << 20;

  private OldIndexCheck() {}

  /**
   * Checks an open index. After the upgrade to this release, that needs only the root partition.
   *
   * @param folder names the store in the message
   */
  public static void check(Index index, Path folder) throws IOException {
    var level = new Query.ReadFeatureLevel();
    if (index.query(level) > Upgrade.OLDEST_LEVEL
        || index.query(new Query.ReadClusterMap()).isEmpty()) {
      return;
    }
    // The level is read again, because another process may just have set up a new store.
    if (index.query(level) < Upgrade.OLDEST_LEVEL
        || !index.query(new Query.ReadLedgerStatus()).isComplete()) {
      throw new StoreTooOldException(folder);
    }
  }

  /** Checks the flushed rows of the root partition, if the folder has a replica. */
  public static void checkFiles(Path folder) throws StoreTooOldException {
    if (IndexFolder.exists(folder) && hasOldRows(folder)) {
      throw new StoreTooOldException(folder);
    }
  }

  private static boolean hasOldRows(Path folder) {
    try (var memory = new RocksMemory(CACHE_BYTES);
        var rows = new ClosedRows(IndexFolder.rows(folder), memory)) {
      boolean hasLevel =
          rows.get(RowKeys.LEVEL)
              .filter(row -> NumbersRow.decode(RowKeys.LEVEL, row, 1)[0] >= Upgrade.OLDEST_LEVEL)
              .isPresent();
      boolean hasLedger =
          rows.get(LedgerRows.PROGRESS_KEY)
              .filter(row -> LedgerRows.PROGRESS.decode(LedgerRows.PROGRESS_KEY, row).isComplete())
              .isPresent();
      return !(hasLevel && hasLedger)
          && rows.get(RowKeys.MAP).isPresent()
          && !isCatchingUp(folder, rows);
    } catch (IOException | DamagedRowException unreadable) {
      // The start reports or repairs the damage, and then checks the open index.
      LOG.debug("the feature level in {} cannot be read", folder, unreadable);
      return false;
    }
  }

  /** A replica that replays the log of its peers passes through all their earlier states. */
  private static boolean isCatchingUp(Path folder, ClosedRows rows) throws IOException {
    long appliedIndex =
        rows.get(RowKeys.APPLIED)
            .map(row -> NumbersRow.decode(RowKeys.APPLIED, row, 2)[1])
            .orElse(0L);
    return ReplicaResync.isPending(folder) || ReplicaResync.precedesJoin(folder, appliedIndex);
  }
}
