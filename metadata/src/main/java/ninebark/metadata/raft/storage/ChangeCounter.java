package ninebark.metadata.raft.storage;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.metadata.Command;
import ninebark.metadata.Report;
import ninebark.metadata.rows.Family;
import ninebark.metadata.snapshot.SnapshotNames;
import ninebark.metadata.state.Draft;
import ninebark.storagenode.background.Activity;

/**
 * Counts the applied commands whose effect a recovery from an older snapshot would miss. The
 * housekeeping of workers does not count, because they do it again after a recovery.
 *
 * <p>Threads: one counts; any may read.
 */
public final class ChangeCounter {
  /** The start differs from that of any replica which this process has opened before. */
  private final AtomicLong count = new AtomicLong(System.nanoTime());

  private volatile Activity activity = Activity.constant();

  /** Reports all further entries to a process. Housekeeping does not keep that process awake. */
  public void reportTo(Activity process) {
    activity = process;
  }

  /** Counts the commands of an entry, once its changes are written. */
  public void add(List<Command<?>> commands, Draft changes) {
    int added = 0;
    for (var command : commands) {
      added += isHousekeeping(command) ? 0 : 1;
    }
    // Deleted parts count as referenced until garbage collection has removed their rows.
    count.addAndGet(added == 0 && changes.isChanged(Family.PARTS) ? 1 : added);
    if (added > 0 && !commands.stream().allMatch(each -> isHousekeeping(each) || isOfCopy(each))) {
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

  public long get() {
    return count.get();
  }

  /**
   * Returns true for the commands of snapshots and backups, which follow changes and are no new
   * demand. A client that uses such a key has reported its demand with its request.
   */
  private static boolean isOfCopy(Command<?> command) {
    return (command instanceof Command.PutObject put && SnapshotNames.mayBeOfSnapshot(put.key()))
        || (command instanceof Command.DeleteObject deletion
            && SnapshotNames.mayBeOfSnapshot(deletion.key()))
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
