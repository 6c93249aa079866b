package ninebark.metadata.raft.storage;

import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import ninebark.metadata.Command;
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
      if (command.has(Command.Trait.HOUSEKEEPING)) {
        continue;
      }
      if (!isInSnapshotBucket(command, rows)) {
        isChange = true;
        isDemand = !command.has(Command.Trait.FOLLOWS_CHANGE);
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
}
