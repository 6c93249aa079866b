package ninebark.metadata.raft.replica;

import java.io.IOException;
import java.nio.file.Path;
import ninebark.metadata.Index;
import ninebark.metadata.Query;
import ninebark.metadata.Report;
import ninebark.metadata.Reports;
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
  private static final String PASSED = Report.PROGRESS + "ledger-check";

  private OldIndexCheck() {}

  /**
   * Checks an open index. After {@link #remember} or the upgrade to this release, that needs only
   * the root partition.
   *
   * @param folder names the store in the message
   */
  public static void check(Index index, Path folder) throws IOException {
    if (!needsCheck(index)) {
      return;
    }
    // The level is read again, because another process may just have set up a new store.
    if (index.query(new Query.ReadFeatureLevel()) < Upgrade.OLDEST_LEVEL
        || !index.query(new Query.ReadLedgerStatus()).isComplete()) {
      throw new StoreTooOldException(folder);
    }
  }

  /**
   * Records that the index has passed the {@link #check}, so that a partition without a majority
   * keeps no machine from starting. A complete ledger never becomes incomplete again.
   */
  public static void remember(Index index) throws IOException {
    if (needsCheck(index) && index.query(new Query.ReadLedgerStatus()).isComplete()) {
      Reports.save(index, PASSED, "passed");
    }
  }

  private static boolean needsCheck(Index index) throws IOException {
    return index.query(new Query.ReadFeatureLevel()) <= Upgrade.OLDEST_LEVEL
        && index.query(new Query.ListReports(PASSED)).isEmpty()
        && index.query(new Query.ReadClusterMap()).isPresent();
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
