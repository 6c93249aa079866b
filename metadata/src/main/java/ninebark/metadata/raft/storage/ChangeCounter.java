package ninebark.metadata.raft.storage;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.metadata.Command;
import ninebark.metadata.Report;
import ninebark.metadata.rows.CommandFormat;
import ninebark.metadata.rows.Family;
import ninebark.metadata.rows.Rows;
import ninebark.metadata.snapshot.IndexSnapshots;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.metadata.state.Draft;
import ninebark.metadata.state.PartitionState;
import ninebark.storagenode.background.Activity;

/**
 * Counts the applied entries whose effect a recovery from an older snapshot would miss. The
 * housekeeping of workers does not count, because they do it again after a recovery.
 *
 * <p>Threads: one counts; any may read.
 */
public final class ChangeCounter {
  /** The start differs from that of any replica which this process has opened before. */
  private final AtomicLong count = new AtomicLong(System.nanoTime());

  private final AtomicLong deletedFileCount = new AtomicLong();

  private volatile Activity activity = Activity.constant();

  /** Reports all further entries to a process. Housekeeping does not keep that process awake. */
  public void reportTo(Activity process) {
    activity = process;
  }

  /**
   * Counts an entry, once its changes are written.
   *
   * @param rows are read instead of the draft, whose budget may be used up
   */
  public void add(List<Command<?>> commands, Draft changes, Rows rows) {
    // Deleted parts count as referenced until garbage collection has removed their rows.
    boolean isChange = changes.isChanged(Family.PARTS);
    boolean isDemand = false;
    // After the first command of a client, the others need not be examined.
    for (int at = 0; at < commands.size() && !isDemand; at++) {
      var command =
          commands.get(at) instanceof Command.InPartition(var _, var inner)
              ? CommandFormat.decode(inner)
              : commands.get(at);
      if (isHousekeeping(command)) {
        continue;
      }
      if (!isInSnapshotBucket(command, rows)) {
        isChange = true;
        isDemand = !isOfCopy(command);
      } else if (command instanceof Command.DeleteObject) {
        deletedFileCount.incrementAndGet();
      }
    }
    count.addAndGet(isChange ? 1 : 0);
    if (isDemand) {
      activity.noteDemand();
    } else {
      activity.noteChange();
    }
  }

  /** Counts a snapshot that has replaced the rows. */
  public void addSnapshot() {
    count.incrementAndGet();
    activity.noteDemand();
  }

  /** Wakes the process for a new leader or new voters, which change no rows. */
  public void noteGroupChange() {
    activity.noteDemand();
  }

  public IndexSnapshots.Changes get() {
    return new IndexSnapshots.Changes(count.get(), deletedFileCount.get());
  }

  private static boolean isInSnapshotBucket(Command<?> command, Rows rows) {
    return (command instanceof Command.PutObject || command instanceof Command.DeleteObject)
        && command instanceof Command.Keyspace<?> ofKey
        && PartitionState.bucket(rows, ofKey.bucket()).filter(SnapshotNames::isOwn).isPresent();
  }

  /** Backups, tiers and the partitions' copies of buckets follow changes, and are no new demand. */
  private static boolean isOfCopy(Command<?> command) {
    return command instanceof Command.CopyBucket
        || (command instanceof Command.ChangeReports(var _, var changes)
            && changes.stream().allMatch(Report::isOfArchive));
  }

  private static boolean isHousekeeping(Command<?> command) {
    return command instanceof Command.RaiseGcWatermark
        || command instanceof Command.RedateStripes
        || command instanceof Command.RecordTime
        // A release wakes the cluster, so that another gateway takes the lease.
        || (command instanceof Command.AcquireLease(var _, long millis) && millis > 0)
        || command instanceof Command.RemoveGarbage
        || command instanceof Command.ForgetCompletedUploads
        || command instanceof Command.ForgetTombstones
        || command instanceof Command.SaveLifecycleProgress
        || (command instanceof Command.SaveReport(var report) && report.isHousekeeping())
        || (command instanceof Command.ChangeReports(var _, var changes)
            && changes.stream().allMatch(Report::isHousekeeping))
        || command instanceof Command.SaveReencoding
        || command instanceof Command.WatchChanges
        || command instanceof Command.RemoveQueuedVersions;
  }
}
